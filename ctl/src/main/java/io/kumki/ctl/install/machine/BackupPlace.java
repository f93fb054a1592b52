package io.kumki.ctl.install.machine;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.Preparation;
import io.kumki.ctl.install.system.Repository;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Passwords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the bundle's repository looks like from this machine.
 *
 * @param newest empty if the cluster has no backup there
 */
public record BackupPlace(
        Optional<Backup> newest, List<Preparation> preparations, List<String> warnings) {

    /** A backup, with its version of PostgreSQL. */
    public record Backup(int major, Instant end) {}

    public Optional<Integer> major() {
        return newest.map(Backup::major);
    }

    public static SortedMap<String, String> options(Bundle bundle) {
        SortedMap<String, String> options = new TreeMap<>(bundle.storage().values());
        options.put("repo1-path", bundle.cluster().options().backups().orElseThrow());
        options.put("repo1-cipher-type", "aes-256-cbc");
        options.put("repo1-cipher-pass", bundle.passwords().of(Passwords.Use.backups));
        return options;
    }

    public static BackupPlace inspect(Bundle bundle) throws IOException {
        if (bundle.cluster().options().backups().isEmpty()) {
            return new BackupPlace(Optional.empty(), List.of(), List.of());
        }
        if (!bundle.storage().isDirectory()) {
            return new BackupPlace(readNewest(bundle), List.of(), List.of());
        }
        Path path = Path.of(bundle.cluster().options().backups().get());
        if (!Files.isDirectory(path)) {
            throw new CtlException(
                    "the backups' directory "
                            + path
                            + " doesn't exist. Mount the same shared directory there on all machines");
        }
        requireOwner(path, bundle.stanza(), MachineChecks.postgresId());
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
        return new BackupPlace(readNewest(bundle), List.of(), warnings);
    }

    /** The right to write at the top isn't enough: pgBackRest's files are closed to other users. */
    static void requireOwner(Path repository, String stanza, int postgres) throws IOException {
        for (String part :
                List.of("", "archive", "backup", "archive/" + stanza, "backup/" + stanza)) {
            Path directory = repository.resolve(part);
            if (Files.exists(directory)) {
                int owner = (int) Files.getAttribute(directory, "unix:uid");
                if (owner != 0 && owner != postgres) {
                    throw new CtlException(
                            "the user postgres has the ID %d here, but the owner of %s has the ID %d. If other machines use that directory, give postgres their ID, as in \"Add a machine\" in docs/tasks/machines.md. Otherwise make postgres the owner"
                                    .formatted(postgres, directory, owner));
                }
            }
        }
    }

    private static boolean isOnRootVolume(Path path) throws IOException {
        return Files.getAttribute(path, "unix:dev")
                .equals(Files.getAttribute(Path.of("/"), "unix:dev"));
    }

    private static Optional<Backup> readNewest(Bundle bundle) {
        Repository repository = new Repository(bundle.stanza(), options(bundle));
        JsonNode stanza = repository.stanza();
        // a recovery ignores the backups of a foreign timeline
        repository
                .line(stanza)
                .ifPresent(line -> {
                    for (Iterator<JsonNode> backups = stanza.path("backup").iterator();
                            backups.hasNext(); ) {
                        String end = backups.next().at("/archive/stop").asText();
                        if (end.matches("[0-9A-F]{24}")
                                && line.dismisses(
                                        Integer.parseUnsignedInt(end.substring(0, 8), 16))) {
                            backups.remove();
                        }
                    }
                });
        return newestOf(stanza);
    }

    static Optional<Backup> newestOf(JsonNode stanza) {
        JsonNode backup = stanza.path("backup").path(stanza.path("backup").size() - 1);
        JsonNode database = backup.at("/database/id");
        Instant end = Instant.ofEpochSecond(backup.at("/timestamp/stop").asLong());
        return stanza.path("db")
                .valueStream()
                .filter(entry -> entry.path("id").equals(database))
                .map(entry -> new Backup(entry.path("version").asInt(), end))
                .findFirst();
    }
}
