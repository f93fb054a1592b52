package io.kumki.agent.sim;

import io.kumki.ha.model.LocalServer;
import io.kumki.ha.restore.RestoreFacts.Disk;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The prepared and kept data beside one machine's data directory. It outlives agents and crashes.
 */
final class SimShelf {

    private final SimNode node;
    private final SortedMap<String, SimServer> directories = new TreeMap<>();
    private boolean missing;
    private Optional<Disk> seen = Optional.empty();

    SimShelf(SimNode node) {
        this.node = node;
    }

    void look() {
        SimServer live = node.server();
        boolean hasControlFile =
                live.initialized()
                        || live.unfinished().equals(Optional.of(LocalServer.UnfinishedWork.REWIND));
        seen =
                Optional.of(
                        new Disk(
                                hasControlFile
                                        ? OptionalLong.of(live.generation())
                                        : OptionalLong.empty(),
                                names(),
                                missing,
                                false,
                                live.diskFull() ? 0 : Long.MAX_VALUE));
    }

    /** As of the last {@link #look}. */
    Optional<Disk> seen() {
        return seen;
    }

    List<String> names() {
        return List.copyOf(directories.keySet());
    }

    Optional<SimServer> get(String name) {
        return Optional.ofNullable(directories.get(name));
    }

    /** All complete data on this machine, including the data directory. */
    Stream<SimServer> copies() {
        return Stream.concat(Stream.of(node.server()), directories.values().stream())
                .filter(SimServer::initialized);
    }

    SimServer create(String name) {
        SimServer directory = new SimServer(node.world(), node);
        SimServer earlier = directories.put(name, directory);
        if (earlier != null) {
            directories.put(name + "." + node.world().now(), earlier);
        }
        return directory;
    }

    /** The first rename. */
    void vacate() {
        SimServer live = node.server();
        if (live.initialized()) {
            live.moveTo(create(Disk.KEPT + live.generation()));
        } else if (live.unfinished().isPresent()) {
            live.moveTo(create(Disk.KEPT + "incomplete"));
        }
        missing = true;
    }

    /** The second rename. */
    void install(String name) {
        get(name).orElseThrow().moveTo(node.server());
        directories.remove(name);
        missing = false;
    }

    void createEmptyDataDirectory() {
        missing = false;
    }

    void delete(String prefix) {
        directories.keySet().removeIf(name -> name.startsWith(prefix));
        node.parts().cluster().restores().afterLoss(node);
    }
}
