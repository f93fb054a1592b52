package io.kumki.ctl.command.base;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.WaitLimit;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of a command that stops servers, and its report on the transactions in its way. */
public final class PlannedChange {

    @Option(
            names = "--max-wait",
            paramLabel = "TIME",
            description =
                    "how long to wait for long transactions, such as 0, 60 or 5min; default: 15 s")
    private @Nullable String maxWait;

    @Option(
            names = "--give-up",
            description =
                    "if transactions are still open after --max-wait, give up instead of ending them")
    private boolean giveUp;

    public boolean given() {
        return maxWait != null || giveUp;
    }

    public WaitLimit limit() {
        Map<String, String> fields =
                maxWait == null ? Map.of() : Map.of(WaitLimit.MAX_WAIT, maxWait);
        return new WaitLimit(
                WaitLimit.parse(
                                fields,
                                why ->
                                        new CtlException(
                                                why.replace(WaitLimit.MAX_WAIT, "--max-wait")))
                        .time(),
                giveUp);
    }

    /**
     * Prints the long transactions on these members, runs the change, and prints those that it
     * ended.
     *
     * @return the exit code of the change
     */
    public int run(Session session, Collection<Member> members, IntSupplier change) {
        boolean needsSupport = limit().givesUp() || given() && limit().time().isPositive();
        Instant began = session.clock().instant();
        List<Member> listing = new ArrayList<>();
        for (Member member : members) {
            try {
                print(
                        session,
                        "Long transaction on " + member.name(),
                        ask(session, member, began).path("open"));
                listing.add(member);
            } catch (ApiUnreachableException e) {
                // without these options, the change itself reports a member that is down
                if (needsSupport) {
                    throw new CtlException(
                            "--max-wait and --give-up can't be used with "
                                    + member.name()
                                    + ": "
                                    + e.getMessage(),
                            e);
                }
            }
        }
        try {
            return change.getAsInt();
        } finally {
            listing.forEach(member -> printEnded(session, member, began));
        }
    }

    private static void printEnded(Session session, Member member, Instant began) {
        try {
            print(
                    session,
                    "Ended a transaction on " + member.name(),
                    ask(session, member, began).path("ended"));
        } catch (ApiUnreachableException e) {
            session.console()
                    .printError(
                            "Can't list the transactions that "
                                    + member.name()
                                    + " ended, so see its log: "
                                    + e.getMessage());
        }
    }

    private static JsonNode ask(Session session, Member member, Instant since)
            throws ApiUnreachableException {
        long seconds =
                Math.max(0, Duration.between(since, session.clock().instant()).toSeconds()) + 1;
        ApiAnswer answer =
                session.api()
                        .send(
                                member,
                                "GET",
                                "transactions?within=" + seconds,
                                null,
                                MemberApi.PROBE);
        // Patroni takes an unknown path for a health check
        if (answer.status() != 200 && answer.status() != 503) {
            throw new ApiUnreachableException(
                    "it answered " + answer.status() + ", " + answer.body());
        }
        if (!answer.json().has("ended")) {
            throw new ApiUnreachableException("it runs Patroni");
        }
        return answer.json();
    }

    private static void print(Session session, String title, JsonNode sessions) {
        sessions.forEach(one ->
                session.console().print(title + ": " + one.asText().replaceAll("\\p{Cntrl}", "?")));
    }
}
