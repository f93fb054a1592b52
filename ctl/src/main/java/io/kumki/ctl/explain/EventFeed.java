package io.kumki.ctl.explain;

import io.kumki.ctl.console.AbortedException;
import io.kumki.ctl.console.Console;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.EventStream;
import io.kumki.ctl.rest.EventStream.Event;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Follows one member's events. After a lost connection it continues behind the last event. */
public final class EventFeed {

    /** An agent keeps 500 events. The rest is room for those that arrive between two requests. */
    private static final int RECENT = 400;

    private static final Pattern ID = Pattern.compile("([0-9]+-)([0-9]{1,18})");

    private final MemberApi api;
    private final Console console;
    private final Consumer<Event> receiver;
    private @Nullable Thread reader;

    // used by one reader at a time
    private String lastId = "";
    private boolean outage;

    public EventFeed(Session session, Consumer<Event> receiver) {
        this.api = session.api();
        this.console = session.console();
        this.receiver = receiver;
    }

    /** The events that a member still has, oldest first. */
    public static List<Event> recent(MemberApi api, Member member) throws ApiUnreachableException {
        Matcher newest;
        try (EventStream stream = api.events(member, "")) {
            newest = ID.matcher(stream.next().text("id"));
        }
        if (!newest.matches()) {
            throw new ApiUnreachableException("its first event has no id");
        }
        long last = Long.parseLong(newest.group(2));
        long count = Math.min(last, RECENT);
        List<Event> events = new ArrayList<>();
        try (EventStream stream = api.events(member, newest.group(1) + (last - count))) {
            while (events.size() < count
                    && (events.isEmpty() || !events.getLast().type().equals("reset"))) {
                events.add(stream.next());
            }
        }
        return events;
    }

    /** Connects in the background, unless it is connected. */
    public void connect(Member member) {
        if (reader == null || !reader.isAlive()) {
            reader = Thread.startVirtualThread(() -> read(member));
        }
    }

    public void stop() {
        if (reader != null) {
            reader.interrupt();
        }
    }

    private void read(Member member) {
        try (EventStream stream = api.events(member, lastId)) {
            while (true) {
                Event event = stream.next();
                outage = false;
                lastId = event.text("id");
                receiver.accept(event);
            }
        } catch (ApiUnreachableException | AbortedException e) {
            if (!outage && !Thread.currentThread().isInterrupted()) {
                console.printError(member.name() + ": " + e.getMessage() + "; retrying");
            }
            outage = true;
        }
    }
}
