package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** pgBackRest's options for a repository in an object store. None of them names a program. */
public record StorageOptions(SortedMap<String, String> values) {

    public static final StorageOptions NONE = new StorageOptions(new TreeMap<>());

    static final String FILE = "storage.conf";

    private static final Pattern OPTION =
            Pattern.compile(
                    "(?![^=]*cmd)(repo1-(?:type|bundle|block|(?:s3|gcs|azure|sftp|storage)-[a-z-]+))\\s*=\\s*(\\P{C}+)");

    public StorageOptions {
        values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    }

    /**
     * Reads lines of pgBackRest's file. An error doesn't show the line, which may have a secret.
     */
    public static StorageOptions parse(String text, String file) {
        SortedMap<String, String> values = new TreeMap<>();
        List<String> lines = text.lines().map(String::strip).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (lines.get(i).matches("|#.*|\\[global]")) {
                continue;
            }
            Matcher option = OPTION.matcher(lines.get(i));
            if (!option.matches() || values.put(option.group(1), option.group(2)) != null) {
                throw new CtlException(
                        "%s: line %d must be a storage option that is given once, such as repo1-type=s3 or repo1-s3-bucket=NAME. Kumki sets the path and the encryption"
                                .formatted(file, i + 1));
            }
        }
        return new StorageOptions(values);
    }

    public boolean isDirectory() {
        return values.getOrDefault("repo1-type", "posix").matches("posix|cifs");
    }

    public String text() {
        return values.entrySet().stream()
                .map(option -> option.getKey() + "=" + option.getValue() + "\n")
                .collect(Collectors.joining());
    }

    @Override
    public String toString() {
        return values.keySet().toString();
    }
}
