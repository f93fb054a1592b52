package io.kumki.agent.features.image;

import io.kumki.config.environment.ImageFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Names the volumes that are mounted where other images keep their data. */
final class OverlookedVolumes {

    /** These mount points may also serve a tablespace, so an empty one causes only a warning. */
    private static final Pattern POSSIBLE =
            Pattern.compile(
                    "var/lib/postgresql/([\\d.]+(/(main|docker|data))?|data|pgdata)"
                            + "|(var/lib/(postgres|pgsql(/[\\d.]+)?)|usr/local/pgsql|bitnami(/postgresql)?|(home/postgres/)?pgdata)(/data)?");

    private OverlookedVolumes() {}

    /**
     * @param used the data directory
     */
    static void report(Draft draft, Container container, Path used) throws IOException {
        Set<Path> mounts = container.mounts().keySet();
        Set<Path> certain = certainPlaces(container);
        Set<Path> places = new TreeSet<>(certain);
        mounts.stream()
                .filter(mount ->
                        POSSIBLE.matcher(container.root().relativize(mount).toString()).matches())
                .forEach(places::add);
        places.removeIf(used::startsWith);
        for (Path place : places) {
            if (!mounts.contains(place) && !Identity.holdsCluster(place)) {
                continue;
            }
            Optional<Path> data =
                    Stream.of(
                                    "",
                                    "data",
                                    "main",
                                    "docker",
                                    "data/userdata",
                                    "userdata",
                                    "pgroot/data",
                                    "postgresql/data")
                            .map(place::resolve)
                            .filter(Identity::holdsCluster)
                            .findFirst();
            String message =
                    "%s, but the data directory is %s. Set PGDATA=%s to use it, or move it away"
                            .formatted(
                                    data.isPresent() ? "holds a database" : "is a volume",
                                    used,
                                    data.orElse(place));
            if (data.isPresent() || certain.contains(place)) {
                draft.refuseFirstStart(place.toString(), message);
            } else {
                draft.warn(place + ": " + message);
            }
        }
    }

    /** Places that have no other use than the data. */
    private static Set<Path> certainPlaces(Container container) throws IOException {
        Path volume = container.file(ImageFiles.VOLUME);
        Set<Path> places = new TreeSet<>(Set.of(container.file("/usr/local/pgsql/data")));
        if (Files.isReadable(volume)) {
            Container.list(volume).stream()
                    .filter(entry -> entry.toString().matches(".*/\\d+"))
                    .forEach(places::add);
        }
        return places;
    }
}
