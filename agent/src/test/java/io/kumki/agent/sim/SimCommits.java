package io.kumki.agent.sim;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Commits of one server that wait for its standbys, as PostgreSQL does it: by {@code
 * synchronous_standby_names} and what streams from here. Reads the setting by itself, so that a
 * mistake of the agent's reading shows.
 */
final class SimCommits {

    private static final Pattern SEVERAL = Pattern.compile("(?:ANY )?(\\d+) \\((.*)\\)");

    private final SimNode node;
    private final Deque<Long> waiting = new ArrayDeque<>();
    private Setting setting = Setting.parse("");
    private int life = -1;

    SimCommits(SimNode node) {
        this.node = node;
    }

    /** The server has written a commit that ends at its end of the log. */
    void written() {
        SimServer server = node.server();
        if (life != server.life()) {
            waiting.clear();
            life = server.life();
        }
        waiting.add(server.end());
        confirm();
    }

    /** Something streamed, or the setting changed: who waits for enough lets the client go on. */
    void confirm() {
        SimServer server = node.server();
        if (life != server.life() || !server.primary() || server.held()) {
            return;
        }
        while (!waiting.isEmpty() && confirmed(waiting.getFirst())) {
            node.parts().cluster().invariants().acknowledged(server, waiting.removeFirst());
        }
    }

    private boolean confirmed(long at) {
        Setting now = setting();
        if (!node.server().workload().commitsWait() || now.count() == 0) {
            return !node.server().workload().commitsWait();
        }
        int missing = now.count();
        for (SimNode other : node.parts().cluster().nodes()) {
            if (missing > 0
                    && other.server().end() >= at
                    && other.replication().streamsFrom(node.name())
                    && (now.names().contains("*")
                            || now.names().contains(other.name()) && other.server().confirms())) {
                missing--;
            }
        }
        return missing == 0;
    }

    /** As {@code pg_stat_replication} shows a standby. */
    String state(String name) {
        Setting now = setting();
        if (!now.names().contains("*") && !now.names().contains(name)) {
            return "async";
        }
        return now.text().startsWith("ANY") ? "quorum" : "sync";
    }

    private Setting setting() {
        if (!setting.text().equals(node.server().syncNames())) {
            setting = Setting.parse(node.server().syncNames());
        }
        return setting;
    }

    private record Setting(String text, int count, List<String> names) {
        static Setting parse(String text) {
            Matcher several = SEVERAL.matcher(text);
            return several.matches()
                    ? new Setting(
                            text,
                            Integer.parseInt(several.group(1)),
                            List.of(several.group(2).split(",")))
                    : new Setting(text, text.isEmpty() ? 0 : 1, List.of(text.split(",")));
        }
    }
}
