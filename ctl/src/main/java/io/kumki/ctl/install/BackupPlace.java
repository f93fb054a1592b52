package io.kumki.ctl.install;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Passwords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the bundle's repository looks like from this machine.
 *
 * @param major PostgreSQL's version in the newest backup; empty if the cluster has no backup there
 */
record BackupPlace(Optional<Integer> major, List<Preparation> preparations, List<String> warnings) {

    /** The status of {@code pgbackrest info} for a repository that it can't read. */
    private static final int UNREADABLE = 99;

    static SortedMap<String, String> options(Bundle bundle) {
        SortedMap<String, String> options = new TreeMap<>(bundle.storage().values());
        options.put("repo1-path", bundle.cluster().options().backups().orElseThrow());
        options.put("repo1-cipher-type", "aes-256-cbc");
        options.put("repo1-cipher-pass", bundle.passwords().of(Passwords.Use.backups));
        return options;
    }

    static BackupPlace inspect(Bundle bundle) throws IOException {
        if (bundle.cluster().options().backups().isEmpty()) {
            return new BackupPlace(Optional.empty(), List.of(), List.of());
        }
        if (!bundle.storage().isDirectory()) {
            return new BackupPlace(newestMajor(bundle), List.of(), List.of());
        }
        Path path = Path.of(bundle.cluster().options().backups().get());
        if (!Files.isDirectory(path)) {
            throw new CtlException(
                    "the backups' directory "
                            + path
                            + " doesn't exist. Mount the same shared directory there on all machines");
        }
        List<String> warnings =
                isOnRootVolume(path)
                        ? List.of(
                                path
                                        + " is on this machine's own disk. Backups work only if all machines share that directory.")
                        : List.of();
        if (!LocalProgram.asPostgres(Map.of(), "test", "-w", path.toString()).succeeded()) {
            return new BackupPlace(
                    Optional.empty(), List.of(MachineChecks.handOver(path)), warnings);
        }
        return new BackupPlace(newestMajor(bundle), List.of(), warnings);
    }

    private static boolean isOnRootVolume(Path path) throws IOException {
        return Files.getAttribute(path, "unix:dev")
                .equals(Files.getAttribute(Path.of("/"), "unix:dev"));
    }

    private static Optional<Integer> newestMajor(Bundle bundle) {
        Map<String, String> variables = new TreeMap<>();
        options(bundle)
                .forEach((key, value) ->
                        variables.put(
                                "PGBACKREST_" + key.toUpperCase(Locale.ROOT).replace('-', '_'),
                                value));
        LocalProgram info =
                LocalProgram.asPostgres(
                        variables,
                        "pgbackrest",
                        "--no-config",
                        "--io-timeout=15",
                        "--log-level-console=off",
                        "--log-level-stderr=warn",
                        "--stanza=" + bundle.cluster().name(),
                        "--output=json",
                        "info");
        if (!info.succeeded()) {
            throw new CtlException("pgBackRest can't use the repository: " + info.errors());
        }
        JsonNode stanza = info.json().path(0);
        if (stanza.at("/status/code").asInt() == UNREADABLE) {
            throw new CtlException(
                    "the repository can't be read. If it has the backups of an earlier cluster %s, use that cluster's bundles or another path. pgBackRest says: %s"
                            .formatted(
                                    bundle.cluster().name(),
                                    stanza.at("/repo/0/status/message")
                                            .asText()
                                            .lines()
                                            .findFirst()
                                            .orElse("")));
        }
        JsonNode database =
                stanza.path("backup").path(stanza.path("backup").size() - 1).at("/database/id");
        return stanza.path("db")
                .valueStream()
                .filter(entry -> entry.path("id").equals(database))
                .map(entry -> entry.path("version").asInt())
                .findFirst();
    }
}
