package io.kumki.ctl.install.system;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.dcs.cluster.LineRecord;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs pgBackRest with options that aren't in its file yet. A failure is a {@link CtlException}
 * with pgBackRest's own words, the likely option, and the remedy.
 */
public final class Repository {

    /** The status of {@code pgbackrest info} for a repository that it can't read. */
    private static final int UNREADABLE = 99;

    private static final String DEFAULT_PATH = "/var/lib/pgbackrest";

    private static final String REMEDY =
            "To get corrected bundles, run kumkictl storage change FILE on your machine";

    /** The store's own explanation, in the answer that pgBackRest quotes. */
    private static final Pattern STORE_ERROR =
            Pattern.compile("<Code>([^<]*)</Code>\\s*<Message>([^<\\n]*)");

    /** What to check if an error has these words. The first match counts. */
    private record Cause(String words, String options) {}

    private static final List<Cause> CAUSES =
            List.of(
                    new Cause("InvalidAccessKeyId", "repo1-s3-key"),
                    new Cause("SignatureDoesNotMatch", "repo1-s3-key-secret"),
                    new Cause("NoSuchBucket|InvalidBucketName", "repo1-s3-bucket"),
                    new Cause("AuthorizationHeaderMalformed|PermanentRedirect", "repo1-s3-region"),
                    new Cause("failed with 40[13]", "the key, and its rights in the bucket"),
                    new Cause(
                            "verify certificate|CA certificate",
                            "repo1-storage-ca-file, which the user postgres must be able to read"),
                    new Cause(
                            "HostConnectError|unable to (get address|connect|find hostname)",
                            "the endpoint, repo1-s3-uri-style and the firewall"));

    private final String cluster;
    private final SortedMap<String, String> options;

    public Repository(String cluster, SortedMap<String, String> options) {
        this.cluster = cluster;
        this.options = new TreeMap<>(options);
    }

    /** What {@code pgbackrest info} says about the cluster, also if it has no backup there. */
    public JsonNode stanza() {
        JsonNode stanza =
                run("read", "--stanza=" + cluster, "--output=json", "info").json().path(0);
        if (stanza.at("/status/code").asInt() == UNREADABLE) {
            throw failure("read", stanza.at("/repo/0/status/message").asText());
        }
        return stanza;
    }

    /** The cluster's record of its timelines, for the present database of this {@link #stanza}. */
    public Optional<LineRecord> line(JsonNode stanza) {
        JsonNode id = stanza.path("archive").path(stanza.path("archive").size() - 1).path("id");
        String directory = "archive/" + cluster + "/" + id.asText();
        return id.isTextual()
                        && run("read", "repo-ls", directory)
                                .output()
                                .lines()
                                .anyMatch(LineRecord.FILE::equals)
                ? LineRecord.parse(
                        run(
                                        "read",
                                        "--stanza=" + cluster,
                                        "repo-get",
                                        directory + "/" + LineRecord.FILE)
                                .output())
                : Optional.empty();
    }

    /**
     * Creates and removes a scratch stanza, because archiving and expiry need both rights. It is
     * inside the cluster's archive, because a key may be limited to that path. pgBackRest 2.60 has
     * no command that writes a single file.
     *
     * @param dataDir pgBackRest reads its control file
     */
    public void requireWritable(String machine, Path dataDir) {
        String scratch = "archive/%s/kumki-trial-%s".formatted(cluster, machine);
        // an interrupted trial may have left its stanza, and pgBackRest would then write nothing
        run("delete from", "--recurse", "repo-rm", scratch);
        run(
                "write to",
                "--stanza=trial",
                "--repo1-path="
                        + Path.of(options.getOrDefault("repo1-path", DEFAULT_PATH), scratch),
                "--pg1-path=" + dataDir,
                "--log-level-file=off",
                "--no-online",
                "stanza-create");
        run("delete from", "--recurse", "repo-rm", scratch);
    }

    private LocalProgram run(String verb, String... words) {
        Map<String, String> variables = new TreeMap<>();
        options.forEach((key, value) ->
                variables.put(
                        "PGBACKREST_" + key.toUpperCase(Locale.ROOT).replace('-', '_'), value));
        LocalProgram result =
                LocalProgram.asPostgres(
                        variables,
                        Stream.concat(
                                        Stream.of(
                                                "pgbackrest",
                                                "--no-config",
                                                "--io-timeout=15",
                                                "--log-level-console=off",
                                                "--log-level-stderr=warn"),
                                        Stream.of(words))
                                .toArray(String[]::new));
        // newer versions report mistakes in the options on standard output
        String said = (result.errors() + "\n" + result.output()).strip();
        if (!result.succeeded() || said.contains("environment contains invalid")) {
            throw failure(verb, said);
        }
        return result;
    }

    private CtlException failure(String verb, String said) {
        String summary = summary(said);
        String advice =
                said.contains("unable to load info file") && said.contains("CryptoError")
                        ? "If the repository has the backups of an earlier cluster %s, use that cluster's bundles or another path"
                                .formatted(cluster)
                        : likelyOptions(summary).map(names -> "Check " + names + ". ").orElse("")
                                + REMEDY;
        return new CtlException(
                "pgBackRest can't %s the repository:\n%s%s"
                        .formatted(verb, summary.indent(2), advice));
    }

    private static Optional<String> likelyOptions(String summary) {
        return CAUSES.stream()
                .filter(cause -> Pattern.compile(cause.words()).matcher(summary).find())
                .map(Cause::options)
                .findFirst();
    }

    /** Leaves out the request and its headers, and the result of {@code info}. */
    private static String summary(String said) {
        Matcher store = STORE_ERROR.matcher(said);
        return said.lines()
                        .map(line -> line.strip().replaceFirst("^\\S+ \\S+ P00 +|^P00 +", ""))
                        .takeWhile(line -> !line.startsWith("***"))
                        .filter(line -> !line.isEmpty() && !line.matches("\\[\\{.*|HINT: .*"))
                        .distinct()
                        .collect(Collectors.joining("\n"))
                + (store.find() ? "\n" + store.group(1) + ": " + store.group(2) : "");
    }
}
