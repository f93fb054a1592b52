package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.config.environment.ImageFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Roles, passwords, the container's user and the place of the data. */
final class Identity {

    static final String SUPERUSER = "postgresql.authentication.superuser";
    static final String REPLICATION = "postgresql.authentication.replication";
    static final String DATA_DIR = "postgresql.data_dir";

    private Identity() {}

    static void apply(Draft draft, Container container) throws IOException {
        draft.copy(Variable.POSTGRES_USER, SUPERUSER + ".username");
        draft.get(Variable.POSTGRES_PASSWORD).ifPresent(given -> password(draft, given));
        draft.copy(Variable.REPLICATION_USER, REPLICATION + ".username");
        draft.copy(Variable.REPLICATION_PASS, REPLICATION + ".password");
        if (draft.isTrue(Variable.RESET_PASSWORD)
                && draft.text(SUPERUSER + ".password").isEmpty()) {
            draft.refuse(Variable.RESET_PASSWORD, "needs the new password in POSTGRES_PASSWORD");
        }
        if (superuser(draft).equals(replicator(draft))) {
            draft.refuse(
                    Variable.POSTGRES_USER,
                    "is also the replication role; set REPLICATION_USER to another name");
            draft.refuse(Variable.REPLICATION_USER, "is also the superuser; choose another name");
        }
        checkId(draft, Variable.POSTGRES_UID, container.id("uid"));
        checkId(draft, Variable.POSTGRES_GID, container.id("gid"));
        dataDirectory(draft, container);
    }

    /** PGPASSWORD may be meant for a client, so it never replaces a configured password. */
    private static void password(Draft draft, Sourced given) {
        String path = SUPERUSER + ".password";
        Optional<String> configured = draft.text(path);
        if (configured.isEmpty() || !given.origin().startsWith("PGPASSWORD")) {
            draft.set(path, given.value(), given.origin());
        } else if (!configured.get().equals(given.value())) {
            draft.ignore(
                    "the superuser's password is already configured", Variable.POSTGRES_PASSWORD);
        }
    }

    static String superuser(Draft draft) {
        return draft.text(SUPERUSER + ".username").orElse("postgres");
    }

    static String replicator(Draft draft) {
        return draft.text(REPLICATION + ".username").orElse("replicator");
    }

    private static void checkId(Draft draft, Variable variable, String actual) {
        draft.get(variable)
                .filter(given -> !given.value().equals(actual))
                .ifPresent(given ->
                        draft.refuse(
                                given,
                                "the container runs with "
                                        + actual
                                        + " and can't change that. Start it with --user UID:GID, on a volume of that owner"));
    }

    /** The variable's path. One outside every volume is a problem. */
    static Optional<Path> inVolume(Draft draft, Container container, Variable variable)
            throws IOException {
        Optional<Path> path = draft.path(variable);
        if (path.isPresent() && !container.inVolume(path.get())) {
            draft.refuse(
                    variable,
                    "isn't in a volume, so the data would be lost with the container. Mount a volume there, or remove the variable");
        }
        return path;
    }

    private static void dataDirectory(Draft draft, Container container) throws IOException {
        Path volume = container.file(ImageFiles.VOLUME);
        Optional<Path> asked = inVolume(draft, container, Variable.PGDATA);
        if (asked.filter(volume::startsWith).isPresent()) {
            draft.refuse(
                    Variable.PGDATA,
                    "holds the agent's files too. Mount the volume at "
                            + volume
                            + "/data and remove the variable");
        }
        asked.ifPresent(path -> draft.set(DATA_DIR, path.toString(), draft.names(Variable.PGDATA)));
        Optional<Path> used = draft.text(DATA_DIR).map(Path::of);
        if (used.isPresent()) {
            OverlookedVolumes.report(draft, container, used.get());
        }
        if (used.isEmpty() || holdsCluster(used.get())) {
            return;
        }
        // An empty database beside the real one would look like lost data.
        for (Path other : usualPlaces(volume)) {
            if (holdsCluster(other)) {
                draft.refuse(
                        draft.get(Variable.PGDATA).map(Sourced::origin).orElse("PGDATA"),
                        "%s holds no database, but %2$s does. Set PGDATA=%2$s to use it, or move it away to start empty"
                                .formatted(used.get(), other));
            }
        }
    }

    static boolean hasData(Draft draft) {
        return draft.text(DATA_DIR).map(Path::of).filter(Identity::holdsCluster).isPresent();
    }

    /** Where this image and others keep the data. */
    private static List<Path> usualPlaces(Path volume) throws IOException {
        List<Path> places =
                new ArrayList<>(
                        List.of(volume, volume.resolve("data"), volume.resolve("data/pgdata")));
        if (Files.isReadable(volume)) {
            for (Path version : Container.list(volume)) {
                places.add(version.resolve("main"));
                places.add(version.resolve("docker"));
            }
        }
        return places;
    }

    static boolean holdsCluster(Path directory) {
        return Files.exists(directory.resolve("PG_VERSION"));
    }
}
