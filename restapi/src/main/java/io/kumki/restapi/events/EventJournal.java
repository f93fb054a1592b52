package io.kumki.restapi.events;

import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.restapi.EventSource;
import io.kumki.restapi.NodeSnapshot;
import io.kumki.restapi.documents.ClusterDocument;
import io.kumki.restapi.http.Json;
import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The latest events of this node, numbered without gaps. One thread writes and any thread may read.
 * Readers never block the writer.
 *
 * <p>An id is {@code EPOCH-NUMBER}. Numbers restart with the agent, and the epoch identifies that
 * start. An id from an earlier start is therefore never mistaken for a current one.
 */
public final class EventJournal implements EventSource {

    /** The number of events kept. A failover produces about thirty, each of up to a kilobyte. */
    public static final int CAPACITY = 500;

    private static final Pattern ID = Pattern.compile("(\\d{1,18})-(\\d{1,18})");

    private final String node;
    private final long epoch;
    private final AtomicReferenceArray<@Nullable Entry> ring = new AtomicReferenceArray<>(CAPACITY);
    private volatile long last;
    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private @Nullable NodeSnapshot before;
    private final Map<MemberName, ClusterDocument.Standing> members = new LinkedHashMap<>();

    /**
     * @param node the name of this node
     * @param started the agent's start time, which must differ between starts
     */
    public EventJournal(String node, Instant started) {
        this.node = node;
        this.epoch = started.toEpochMilli();
    }

    /** An event with its number. Its bytes are cached at the first read. */
    private static final class Entry {
        final long number;
        final Instant time;
        final NodeEvent event;
        volatile @Nullable Buffer wire;

        Entry(long number, Instant time, NodeEvent event) {
            this.number = number;
            this.time = time;
            this.event = event;
        }
    }

    /** Must be called from the writer thread. */
    public void add(Instant time, NodeEvent event) {
        long number = last + 1;
        ring.set(slot(number), new Entry(number, time, event));
        last = number;
        listeners.forEach(Runnable::run);
    }

    /** Adds the differences from the previous snapshot. Must be called from the writer thread. */
    public void published(Instant time, NodeSnapshot now) {
        NodeSnapshot old = before;
        before = now;
        if (old == null) {
            old = now.withCluster(Optional.empty());
        }
        if (!old.server().role().equals(now.server().role())) {
            add(
                    time,
                    new NodeEvent.RoleChanged(
                            now.server().role().text(), old.server().role().text()));
        }
        if (!old.server().state().equals(now.server().state())) {
            add(
                    time,
                    new NodeEvent.StateChanged(
                            now.server().state().text(), old.server().state().text()));
        }
        leader(time, old, now);
        now.cluster().ifPresent(cluster -> members(time, now, cluster.view()));
    }

    private void leader(Instant time, NodeSnapshot old, NodeSnapshot now) {
        Optional<String> was = leader(old);
        Optional<String> is = leader(now);
        if (!was.equals(is) || knowsLeader(old) != knowsLeader(now)) {
            add(time, new NodeEvent.LeaderChanged(is, was, knowsLeader(now)));
        }
    }

    private static Optional<String> leader(NodeSnapshot node) {
        return node.cluster().flatMap(cached -> cached.view().leader()).map(MemberName::value);
    }

    private static boolean knowsLeader(NodeSnapshot node) {
        return node.cluster()
                .filter(cached -> !(cached.view().leadership() instanceof Leadership.Unknown))
                .isPresent();
    }

    private void members(Instant time, NodeSnapshot node, ClusterView view) {
        for (Iterator<MemberName> names = members.keySet().iterator(); names.hasNext(); ) {
            MemberName name = names.next();
            if (!view.members().containsKey(name)) {
                names.remove();
                add(
                        time,
                        new NodeEvent.MemberChanged(
                                NodeEvent.Membership.LEFT, () -> Map.of("name", name.value())));
            }
        }
        for (Member member : view.members().values()) {
            ClusterDocument.Standing now = ClusterDocument.standing(view, node.settings(), member);
            ClusterDocument.Standing old = members.put(member.name(), now);
            if (old == null) {
                add(time, new NodeEvent.MemberChanged(NodeEvent.Membership.JOINED, now::fields));
            } else if (!old.equals(now)) {
                add(time, new NodeEvent.MemberChanged(NodeEvent.Membership.CHANGED, now::fields));
            }
        }
    }

    @Override
    public long last() {
        return last;
    }

    @Override
    public void listen(Runnable listener) {
        listeners.add(listener);
    }

    @Override
    public void forget(Runnable listener) {
        listeners.remove(listener);
    }

    @Override
    public Optional<Buffer> wire(long number) {
        Entry entry = number < 1 ? null : ring.get(slot(number));
        if (entry == null || entry.number != number) {
            return Optional.empty();
        }
        Buffer wire = entry.wire;
        if (wire == null) {
            wire = text(number, entry.time, entry.event.type(), entry.event.fields());
            entry.wire = wire;
        }
        return Optional.of(wire);
    }

    @Override
    public Buffer text(
            long number, Instant time, String type, Map<String, @Nullable Object> fields) {
        Map<String, @Nullable Object> data = new LinkedHashMap<>();
        data.put("id", id(number));
        data.put("time", time.toString());
        data.put("node", node);
        data.putAll(fields);
        return Buffer.buffer("id: " + id(number) + "\nevent: " + type + "\ndata: ")
                .appendBuffer(Json.write(data))
                .appendBytes("\n\n".getBytes(StandardCharsets.US_ASCII));
    }

    String id(long number) {
        return epoch + "-" + number;
    }

    @Override
    public Position position(String lastEventId) {
        if (lastEventId.isEmpty()) {
            return new Position.Lost("first");
        }
        Matcher matcher = ID.matcher(lastEventId);
        if (!matcher.matches()) {
            return new Position.Lost("unknown");
        }
        if (Long.parseLong(matcher.group(1)) != epoch) {
            return new Position.Lost("restarted");
        }
        long number = Long.parseLong(matcher.group(2));
        long newest = last;
        if (number > newest) {
            return new Position.Lost("unknown");
        }
        return newest - number > CAPACITY
                ? new Position.Lost("too-old")
                : new Position.After(number);
    }

    private static int slot(long number) {
        return (int) (number % CAPACITY);
    }
}
