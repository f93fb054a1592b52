package io.kumki.agent.lease;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.time.LoopClock;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.ha.model.ShortLease;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the orders for the short lease to the lease guard, and reads its reports. {@code
 * guard/short-lease.c} describes the lines. Loop's context only.
 */
final class GuardLink implements ShortLeasePort {

    private static final Logger LOG = LoggerFactory.getLogger(GuardLink.class);

    /** The guard's limit. Further standbys get no beats, so the lease may decide. */
    private static final int MOST_TARGETS = 32;

    private static final int MOST_ADDRESSES = 4;

    /** The guard sends nothing to this address, and reports the standby as missing. */
    private static final String NO_ADDRESS = "-";

    private static final int FIXED_FIELDS = 6;

    private final GuardSocket socket;
    private final LoopClock clock;
    private final Supplier<InetSocketAddress> listen;
    private final Runnable ended;

    /** The last line of each kind that this guard has got. */
    private final Map<String, String> sent = new HashMap<>();

    private final Set<String> lookups = new HashSet<>();
    private Consumer<ShortLease> listener = _ -> {};
    private Optional<ShortLease> report = Optional.empty();
    private Optional<ShortLease.Beats> beats = Optional.empty();
    private OptionalLong waivedUntil = OptionalLong.empty();
    private OptionalLong holdChanged = OptionalLong.empty();
    private boolean responds = true;

    /**
     * @param listen the REST API's address, unresolved
     * @param ended called when a guard has ended
     */
    GuardLink(Path directory, LoopClock clock, Supplier<InetSocketAddress> listen, Runnable ended)
            throws IOException {
        this.clock = clock;
        this.listen = listen;
        this.ended = ended;
        this.socket =
                new GuardSocket(
                        directory.resolve("socket"), line -> clock.execute(() -> read(line)));
    }

    @Override
    public void onReport(Consumer<ShortLease> toBeTold) {
        listener = toBeTold;
        socket.start();
    }

    void stop() {
        socket.stop();
    }

    boolean isConnected() {
        return report.isPresent();
    }

    void expectGuard() {
        socket.expectGuard();
    }

    /** A guard without a sign of life might not hold the server, so its key is withdrawn. */
    void responds(boolean now) {
        if (responds != now) {
            responds = now;
            clock.execute(this::tellListener);
        }
    }

    @Override
    public void beat(ShortLease.Beats next) {
        beats = Optional.of(next);
        sendOrders();
    }

    @Override
    public void waive(OptionalLong untilNanos) {
        waivedUntil = untilNanos;
        sendOrders();
    }

    @Override
    public void close(long revision) {
        socket.send("close " + revision);
    }

    private void sendOrders() {
        if (!isConnected()) {
            return;
        }
        InetSocketAddress own = listen.get();
        String host = own.getHostString();
        String address =
                Set.of("", "*", "0.0.0.0", "::").contains(host) ? "*" : addresses(host).getFirst();
        if (!address.equals(NO_ADDRESS)) {
            send("listen", address + " " + own.getPort());
        }
        send("waive", String.valueOf(waivedUntil.orElse(0)));
        beats.ifPresent(order ->
                send("beat", order.revision() + " " + order.needed() + targets(order.grantors())));
    }

    private void send(String kind, String arguments) {
        if (!arguments.equals(sent.put(kind, arguments))) {
            socket.send(kind + " " + arguments);
        }
    }

    private String targets(List<Member> grantors) {
        return grantors.stream()
                .flatMap(member -> targets(member).stream())
                .limit(MOST_TARGETS)
                .collect(Collectors.joining());
    }

    private List<String> targets(Member member) {
        String url = member.addresses().apiUrl().orElse("");
        Optional<UrlPlace> place = UrlPlace.parse(url);
        int port =
                place.map(UrlPlace::port)
                        .map(named -> named.orElse(UrlPlace.standardHttpPort(url)))
                        .orElse(0);
        return place.map(found -> addresses(found.host())).orElse(List.of(NO_ADDRESS)).stream()
                .map(address -> " " + member.guardKey().orElseThrow() + " " + address + " " + port)
                .toList();
    }

    /** Doesn't wait for a name server. The orders are sent again when it has answered. */
    private List<String> addresses(String host) {
        if (HostNames.isAddress(host)) {
            // a member key may have any text here
            return List.of(host.matches("[0-9a-fA-F:.]{1,45}") ? host : NO_ADDRESS);
        }
        List<InetAddress> known = HostNames.last(host).orElse(List.of());
        if (known.isEmpty() && lookups.add(host)) {
            HostNames.refresh(host).onComplete(_ -> clock.execute(() -> lookedUp(host)));
        }
        return known.isEmpty()
                ? List.of(NO_ADDRESS)
                : known.stream().limit(MOST_ADDRESSES).map(GuardLink::withoutScope).toList();
    }

    private static String withoutScope(InetAddress address) {
        return address.getHostAddress().replaceFirst("%.*", "");
    }

    /** A lookup that has failed is repeated with the next order. */
    private void lookedUp(String host) {
        sendOrders();
        lookups.remove(host);
    }

    private void read(Optional<String> line) {
        boolean wasHeld = report.filter(ShortLease::held).isPresent();
        report = line.map(GuardLink::parse);
        responds = true;
        if (report.filter(ShortLease::held).isPresent() != wasHeld) {
            logHold(!wasHeld);
            holdChanged = OptionalLong.of(clock.nanos());
        }
        if (line.isEmpty()) {
            sent.clear();
            ended.run();
        }
        sendOrders();
        tellListener();
    }

    private void logHold(boolean begins) {
        if (begins) {
            LOG.warn(
                    "too few standbys answer, so the lease guard has suspended the server. Clients wait until a standby or etcd answers, or another member takes over");
        } else if (isConnected()) {
            LOG.atInfo()
                    .addKeyValue("millis", (clock.nanos() - holdChanged.orElseThrow()) / 1_000_000)
                    .log("the lease guard no longer holds the server");
        }
    }

    private void tellListener() {
        ShortLease now = report.orElse(ShortLease.NONE).withHoldChangedNanos(holdChanged);
        listener.accept(now.withKey(now.key().filter(_ -> responds)));
    }

    static ShortLease parse(String line) {
        List<String> fields = List.of(line.split(" ", -1));
        return new ShortLease(
                Optional.of(fields.get(0)).filter(key -> !key.equals("-")),
                Long.parseLong(fields.get(1)),
                ShortLease.State.valueOf(fields.get(2)),
                Long.parseLong(fields.get(3)),
                Long.parseLong(fields.get(4)),
                fields.get(5).equals("-")
                        ? OptionalLong.empty()
                        : OptionalLong.of(Long.parseLong(fields.get(5))),
                Set.copyOf(fields.subList(FIXED_FIELDS, fields.size())),
                OptionalLong.empty());
    }
}
