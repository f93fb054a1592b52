package io.kumki.ctl.command.inspect;

import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.explain.EventFeed;
import io.kumki.ctl.explain.EventText;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.EventStream.Event;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Prints the events of all members as they happen, until Ctrl-C. */
@Command(name = "events", description = "Follow what happens on the members.")
public final class EventsCommand extends ClusterCommand {

    private static final Logger LOG = LoggerFactory.getLogger(EventsCommand.class);

    /** Between two checks for new members and lost connections. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    enum Format {
        pretty,
        json
    }

    @Parameters(
            arity = "0..*",
            paramLabel = "[CLUSTER_NAME] [MEMBER_NAMES...]",
            hideParamSyntax = true,
            description = "default: all members of the configured cluster")
    private List<String> words = List.of();

    @Option(
            names = "--recent",
            description = "print the events that the agents still have, then exit")
    private boolean recent;

    @Option(
            names = {"-a", "--all"},
            description = "also print routine events")
    private boolean all;

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            description = "pretty, or json with one event on each line")
    private Format format = Format.pretty;

    @Override
    public Integer call() {
        Target target = target(words);
        try (ClusterAccess cluster = open(target.cluster(), chosenGroup())) {
            List<Member> members = named(target, existing(cluster));
            return recent ? printRecent(members) : follow(cluster, target, members);
        }
    }

    private int printRecent(List<Member> members) {
        List<Event> events = new ArrayList<>();
        int exitCode = FAILED;
        if (members.isEmpty()) {
            throw new CtlException("no agent of the cluster is running");
        }
        for (Member member : members) {
            try {
                events.addAll(EventFeed.recent(session().api(), member));
                exitCode = DONE;
            } catch (ApiUnreachableException e) {
                console().printError(member.name() + ": " + e.getMessage());
            }
        }
        events.sort(Comparator.comparing(event -> EventText.time(event, session().clock())));
        events.forEach(this::show);
        return exitCode;
    }

    private int follow(ClusterAccess cluster, Target target, List<Member> first) {
        Map<Member.Addresses, EventFeed> feeds = new HashMap<>();
        try {
            for (List<Member> members = first;
                    !console().outputClosed();
                    members = reread(cluster, members)) {
                members.stream()
                        .filter(member ->
                                target.members().isEmpty()
                                        || target.members().contains(member.name().value()))
                        .forEach(member ->
                                feeds.computeIfAbsent(
                                                member.addresses().withoutToken(),
                                                _ -> new EventFeed(session(), this::show))
                                        .connect(member));
                session().sleep(INTERVAL);
            }
            return DONE;
        } finally {
            feeds.values().forEach(EventFeed::stop);
        }
    }

    /** Events matter most while etcd is down. The etcd client logs the outage once. */
    private static List<Member> reread(ClusterAccess cluster, List<Member> before) {
        try {
            return cluster.readGroups().members();
        } catch (CtlException e) {
            LOG.debug("following the members that were last seen", e);
            return before;
        }
    }

    private void show(Event event) {
        if (all || !EventText.routine(event)) {
            print(
                    format == Format.json
                            ? EventText.json(event)
                            : EventText.line(event, session().clock()));
        }
    }
}
