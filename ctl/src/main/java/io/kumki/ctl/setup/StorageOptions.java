package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.Spelling;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * pgBackRest's options for a repository in an object store. None of them names a program.
 *
 * @param changedIn the revision in which {@code kumkictl storage change} wrote them, or 0. A
 *     machine with an older revision replaces its own options
 */
public record StorageOptions(SortedMap<String, String> values, int changedIn) {

    public static final StorageOptions NONE = new StorageOptions(new TreeMap<>());

    static final String FILE = "storage.conf";

    private static final String TYPE = "repo1-type";
    static final String CHANGED = "# Changed in revision ";

    /** A file with this line can hold any value, also one that quotes can't enclose. */
    private static final String LITERAL = "# Each value is the whole rest of its line.";

    private static final Pattern NAME =
            Pattern.compile(
                    "(?!.*cmd)repo1-(?:type|bundle|block|(?:s3|gcs|azure|sftp|storage)-[a-z-]+)");

    /** In double quotes, in single quotes or bare, and then perhaps a comment. */
    private static final Pattern VALUE =
            Pattern.compile("(?:\"([^\"]*)\"|'([^']*)'|([^\"'].*?))(?:\\s+[#;].*)?");

    /** Word processors and stray quotes add the rest. */
    private static final Pattern PLAIN =
            Pattern.compile("(?![\"'#; ])(?:[ ]|[^\\p{C}\\p{Z}\\p{Pi}\\p{Pf}])++(?<![ \"'])");

    /** Only for finding misspelled names. A newer pgBackRest may have more. */
    private static final List<String> KNOWN =
            Stream.of(
                            """
                            type bundle block azure-account azure-container azure-endpoint azure-key
                            azure-key-type azure-uri-style azure-ca-file azure-ca-path azure-host
                            azure-port azure-verify-tls gcs-bucket gcs-endpoint gcs-key gcs-key-type
                            gcs-user-project s3-bucket s3-ca-file s3-ca-path s3-endpoint s3-host s3-key
                            s3-key-secret s3-key-type s3-kms-key-id s3-port s3-region s3-requester-pays
                            s3-role s3-service s3-sse-customer-key s3-token s3-uri-style s3-verify-ssl
                            s3-verify-tls sftp-host sftp-host-fingerprint sftp-host-key-check-type
                            sftp-host-key-hash-type sftp-host-port sftp-host-user sftp-known-host
                            sftp-private-key-file sftp-private-key-passphrase sftp-public-key-file
                            storage-ca-file storage-ca-path storage-host storage-port storage-tag
                            storage-upload-chunk-size storage-verify-tls\
                            """
                                    .split("\\s+", -1))
                    .map(name -> "repo1-" + name)
                    .toList();

    public StorageOptions {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    public StorageOptions(SortedMap<String, String> values) {
        this(values, 0);
    }

    /** Whether a storage file may have this option. */
    public static boolean covers(String name) {
        return NAME.matcher(name).matches();
    }

    /**
     * Reads lines of pgBackRest's file, which may also have quotes and comments. An error names the
     * line. It doesn't show the value, which may be a secret.
     */
    public static StorageOptions parse(String text, String file) {
        return text.lines().map(String::strip).anyMatch(LITERAL::equals)
                ? parseLiterally(text, file)
                : parse(text, file, StorageOptions::value);
    }

    /**
     * Like {@link #parse}, but a value is the whole rest of its line, as for pgBackRest. Bundles
     * have that form.
     */
    static StorageOptions parseLiterally(String text, String file) {
        return parse(text, file, value -> Optional.of(value).filter(all -> all.matches("\\P{C}+")));
    }

    /** Gives a literal text the form in which {@link #parse} reads the same values. */
    static String keptLiteral(String text, String file) {
        return text.contains(LITERAL)
                        || parseLiterally(text, file).values().values().stream()
                                .allMatch(value -> readsAs(value, value))
                ? text
                : LITERAL + "\n" + text;
    }

    private static boolean readsAs(String written, String value) {
        return value(written).equals(Optional.of(value));
    }

    private static StorageOptions parse(
            String text, String file, Function<String, Optional<String>> reader) {
        SortedMap<String, String> values = new TreeMap<>();
        int changedIn = 0;
        List<String> lines = text.replace("\uFEFF", "").lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.matches(CHANGED + "\\d{1,9}")) {
                changedIn = Integer.parseInt(line.substring(CHANGED.length()));
            } else if (!line.matches("(\\[global]\\s*)?([#;].*)?")) {
                read(line, file + ": line " + (i + 1), reader, values);
            }
        }
        return new StorageOptions(values, changedIn);
    }

    private static void read(
            String line,
            String place,
            Function<String, Optional<String>> reader,
            Map<String, String> values) {
        String[] parts = line.split("\\s*=\\s*", 2);
        String name = parts[0];
        Optional<String> meant = Spelling.meant(name, KNOWN).filter(known -> !known.equals(name));
        if (parts.length == 2 && meant.isPresent() && name.startsWith("repo")) {
            throw new CtlException(
                    "%s has the unknown option %s. Did you mean %s?"
                            .formatted(place, Syntax.shown(name), meant.get()));
        }
        if (parts.length != 2 || !covers(name)) {
            throw new CtlException(
                    place
                            + " must be a storage option, such as repo1-type=s3 or repo1-s3-bucket=NAME. Kumki sets the path and the encryption");
        }
        String value =
                reader.apply(parts[1])
                        .orElseThrow(() ->
                                new CtlException(
                                        "%s has no usable value for %s. Write it after the =, without quotes or invisible characters"
                                                .formatted(place, name)));
        if (name.equals(TYPE) && !value.matches("s3|gcs|azure|sftp|posix|cifs")) {
            throw new CtlException(
                    "%s: %s is %s, but must be s3, gcs, azure, sftp, posix or cifs"
                            .formatted(place, name, Syntax.shown(value)));
        }
        if (values.put(name, value) != null) {
            throw new CtlException(
                    "%s repeats the storage option %s. Keep only one".formatted(place, name));
        }
    }

    private static Optional<String> value(String text) {
        Matcher value = VALUE.matcher(text);
        if (!value.matches()) {
            return Optional.empty();
        }
        return Stream.of(value.group(1), value.group(2), value.group(3))
                .filter(Objects::nonNull)
                .findFirst()
                .filter(PLAIN.asMatchPredicate());
    }

    /** Whether these options describe a whole repository, and not only a change to one. */
    boolean namesType() {
        return values.containsKey(TYPE);
    }

    StorageOptions over(StorageOptions older) {
        SortedMap<String, String> both = new TreeMap<>(older.values);
        both.putAll(values);
        return new StorageOptions(both);
    }

    /** Refuses the options of another type of store, which pgBackRest would ignore. */
    StorageOptions writtenIn(int revision) {
        for (String name : values.keySet()) {
            String kind = name.split("-", -1)[1];
            if (kind.matches("s3|gcs|azure|sftp") && !kind.equals(type())) {
                throw new CtlException(
                        "the storage option %s needs the line %s=%s, but the type is %s"
                                .formatted(name, TYPE, kind, type()));
            }
        }
        return new StorageOptions(values, revision);
    }

    public boolean isDirectory() {
        return type().matches("posix|cifs");
    }

    private String type() {
        return values.getOrDefault(TYPE, "posix");
    }

    /** For pgBackRest and for bundles. */
    public String text() {
        return text(UnaryOperator.identity());
    }

    /** For {@link #parse}, which would otherwise see a comment in some values. */
    String quotedText() {
        return values.values().stream().allMatch(value -> readsAs(quoted(value), value))
                ? text(StorageOptions::quoted)
                : LITERAL + "\n" + text();
    }

    private static String quoted(String value) {
        return readsAs(value, value)
                ? value
                : (value.contains("\"") ? "'%s'" : "\"%s\"").formatted(value);
    }

    private String text(UnaryOperator<String> form) {
        return values.entrySet().stream()
                        .map(option -> option.getKey() + "=" + form.apply(option.getValue()) + "\n")
                        .collect(Collectors.joining())
                + (changedIn == 0 ? "" : CHANGED + changedIn + "\n");
    }

    @Override
    public String toString() {
        return values.keySet().toString();
    }
}
