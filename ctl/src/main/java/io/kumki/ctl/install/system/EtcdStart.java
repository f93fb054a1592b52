package io.kumki.ctl.install.system;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Syntax;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * How a machine's etcd server starts with an empty data directory.
 *
 * @param servers all servers as {@code NAME=PEER_URL}
 * @param joins false if it founds etcd together with them
 * @param removes the server that must leave etcd first
 * @param adds whether etcd must be told of the new server
 */
public record EtcdStart(
        List<String> servers, boolean joins, Optional<Server> removes, boolean adds) {

    /**
     * A server in etcd's own list. One that has never run has no client URL. If it was added later,
     * it has no name either.
     */
    record Server(String id, String name, String peerUrl, Optional<String> clientUrl) {}

    public EtcdStart {
        servers = servers.stream().sorted().toList();
    }

    public static EtcdStart founding(Layout layout) {
        return new EtcdStart(
                layout.etcdMachines().stream()
                        .map(machine -> machine.name() + "=" + machine.peerUrl())
                        .toList(),
                false,
                Optional.empty(),
                false);
    }

    /** For {@code --root}, which doesn't ask etcd. */
    public static EtcdStart assumed(Layout layout, boolean joins) {
        return new EtcdStart(founding(layout).servers(), joins, Optional.empty(), joins);
    }

    /** What the operator must confirm. */
    public List<String> changes() {
        return removes
                .map(old -> "replace the etcd server at " + old.peerUrl() + " with a new one here")
                .stream()
                .toList();
    }

    /** A second server begins without a vote. Otherwise etcd would stop until it has started. */
    public boolean learns() {
        return joins && servers.size() == 2;
    }

    /**
     * Plans the start beside a running etcd. It removes at most one server: a replaced one that is
     * down, or this machine's earlier one, whose data is gone. The plan for an interrupted attempt
     * continues it.
     */
    static EtcdStart beside(
            List<Server> listed, Layout layout, Machine self, Predicate<Server> healthy) {
        Optional<Server> own =
                listed.stream()
                        .filter(server -> server.peerUrl().equals(self.peerUrl()))
                        .findFirst();
        if (own.isPresent() && own.get().clientUrl().isEmpty()) {
            return new EtcdStart(
                    names(without(listed, own), self),
                    self.added() || own.get().name().isEmpty(),
                    Optional.empty(),
                    false);
        }
        Optional<Server> leaving =
                own.or(() ->
                        listed.size() < layout.etcdMachines().size()
                                ? Optional.empty()
                                : Optional.of(predecessor(listed, layout, healthy)));
        List<Server> staying = without(listed, leaving);
        if ((staying.size() < 2 && leaving.isPresent()) || !staying.stream().allMatch(healthy)) {
            throw new CtlException(
                    "an etcd server can be "
                            + (leaving.isPresent() ? "replaced" : "added")
                            + " only while all others are healthy. Check etcd at "
                            + staying.stream().map(Server::peerUrl).toList());
        }
        return new EtcdStart(names(staying, self), true, leaving, true);
    }

    private static Server predecessor(
            List<Server> listed, Layout layout, Predicate<Server> healthy) {
        List<Server> retired =
                listed.stream()
                        .filter(server ->
                                (runsOn(server, layout.retired())
                                                || runsOn(server, layout.machines()))
                                        && !runsOn(server, layout.etcdMachines()))
                        .toList();
        if (retired.isEmpty()) {
            throw new CtlException(
                    "the running etcd has the servers "
                            + listed.stream().map(Server::name).toList()
                            + ", and this bundle replaces none of them. Use the newest bundle");
        }
        return retired.stream()
                .filter(healthy.negate())
                .findFirst()
                .orElseThrow(() -> stillRuns(retired.getFirst(), layout));
    }

    private static CtlException stillRuns(Server old, Layout layout) {
        return new CtlException(
                runsOn(old, layout.machines())
                        ? "this bundle takes over the etcd server of %s, which still runs. If it is the newest bundle, first run there: systemctl disable --now etcd"
                                .formatted(old.name())
                        : "the replaced machine %s still runs. Stop it first: systemctl disable --now kumki etcd"
                                .formatted(old.name()));
    }

    private static boolean runsOn(Server server, List<Machine> machines) {
        return machines.stream().anyMatch(machine -> machine.peerUrl().equals(server.peerUrl()));
    }

    private static List<Server> without(List<Server> servers, Optional<Server> one) {
        return servers.stream().filter(server -> !one.equals(Optional.of(server))).toList();
    }

    private static List<String> names(List<Server> others, Machine self) {
        return Stream.concat(
                        others.stream()
                                .map(server ->
                                        Syntax.MACHINE.check("an etcd server's name", server.name())
                                                + "="
                                                + Syntax.ETCD_URL.check(
                                                        "an etcd server's URL", server.peerUrl())),
                        Stream.of(self.name() + "=" + self.peerUrl()))
                .toList();
    }
}
