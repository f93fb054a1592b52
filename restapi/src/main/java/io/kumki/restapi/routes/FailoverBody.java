package io.kumki.restapi.routes;

import io.kumki.dcs.cluster.FailoverRequest;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.WaitLimit;
import io.kumki.restapi.documents.WireTime;
import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Refusal;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Body of {@code POST /switchover} and {@code /failover}.
 *
 * @param leader if present, the request is a switchover, whatever its path
 * @param scheduledAt as given; null or an empty text means now
 * @param site empty if there is a candidate, which overrides it
 */
record FailoverBody(
        Optional<String> leader,
        Optional<String> candidate,
        @Nullable Object scheduledAt,
        WaitLimit waitLimit,
        boolean preparesCandidate,
        Optional<Site> site) {

    /** The two kinds of leader change, with the words that Patroni's answers use. */
    enum Kind {
        SWITCHOVER("Switchover", "Switched"),
        FAILOVER("Failover", "Failed");

        final String noun;
        final String verb;

        Kind(String noun, String verb) {
            this.noun = noun;
            this.verb = verb;
        }
    }

    Kind kind() {
        return leader.isPresent() ? Kind.SWITCHOVER : Kind.FAILOVER;
    }

    static FailoverBody parse(Map<String, @Nullable Object> body) {
        Optional<String> leader = FailoverHandler.string(body, "leader");
        Optional<String> candidate =
                FailoverHandler.string(body, "candidate")
                        .or(() -> FailoverHandler.string(body, "member"));
        Optional<Site> site = candidate.isPresent() ? Optional.empty() : site(body.get("site"));
        return new FailoverBody(
                leader,
                candidate,
                body.get("scheduled_at"),
                waitLimit(body),
                preparesCandidate(body) || site.isPresent(),
                site);
    }

    /** An empty name is refused, because the switchover would otherwise go to any site. */
    private static Optional<Site> site(@Nullable Object given) {
        if (given == null) {
            return Optional.empty();
        }
        Optional<Site> site = given instanceof String text ? Site.parse(text) : Optional.empty();
        if (site.isEmpty()) {
            throw Refusal.text(
                    400,
                    "site is \""
                            + Answer.shown(given.toString())
                            + "\", but must be "
                            + Site.ALLOWED
                            + " (in quotes if it looks like a number)");
        }
        return site;
    }

    static WaitLimit waitLimit(Map<String, @Nullable Object> body) {
        return WaitLimit.parse(body, why -> Refusal.text(400, Answer.shown(why)));
    }

    private static boolean preparesCandidate(Map<String, @Nullable Object> body) {
        Object given = body.get(FailoverRequest.PREPARE_CANDIDATE);
        return given != null
                && LenientValues.bool(given)
                        .orElseThrow(() ->
                                Refusal.text(
                                        400,
                                        "prepare_candidate is \""
                                                + Answer.shown(given.toString())
                                                + "\", but must be true or false"))
                && FailoverHandler.string(body, "leader").isPresent();
    }

    /**
     * Runs the checks that don't need the cluster's state, in Patroni's order.
     *
     * @return the scheduled time in its stored form; empty for an immediate change
     */
    Optional<String> check(Kind route, boolean paused, Instant now) {
        if (route == Kind.FAILOVER && candidate.isEmpty()) {
            throw Refusal.text(400, "Failover could be performed only to a specific candidate");
        }
        if (route == Kind.SWITCHOVER && leader.isEmpty()) {
            throw Refusal.text(400, "Switchover could be performed only from a specific leader");
        }
        Optional<String> at = Optional.empty();
        if (scheduledAt != null && !"".equals(scheduledAt)) {
            if (route == Kind.FAILOVER) {
                throw Refusal.text(400, "Failover can't be scheduled");
            }
            if (paused) {
                throw Refusal.text(400, "Can't schedule switchover in the paused state");
            }
            at = Optional.of(schedule(scheduledAt, "switchover", now));
        }
        if (paused && candidate.isEmpty()) {
            throw Refusal.text(
                    400, "Switchover is possible only to a specific candidate in a paused state");
        }
        if (leader.isPresent() && leader.equals(candidate)) {
            throw Refusal.text(400, "Switchover target and source are the same");
        }
        if (leader.isPresent() && leaderName().isEmpty()) {
            throw Refusal.text(412, "leader name does not match");
        }
        if (candidate.isPresent() && candidateName().isEmpty()) {
            throw Refusal.text(412, CandidateCheck.NO_SUCH_CANDIDATE);
        }
        return at;
    }

    /** Converts a future time to its stored form. */
    static String schedule(@Nullable Object given, String action, Instant now) {
        return switch (WireTime.parse(given)) {
            case WireTime.Given.NoZone _ ->
                    throw Refusal.text(
                            400, "Timezone information is mandatory for the scheduled " + action);
            case WireTime.Given.Unreadable _ ->
                    throw Refusal.text(
                            422,
                            "Unable to parse scheduled timestamp. It should be in an unambiguous"
                                    + " format, e.g. ISO 8601");
            case WireTime.Given.At(var time) -> {
                if (time.toInstant().isBefore(now)) {
                    throw Refusal.text(422, "Cannot schedule " + action + " in the past");
                }
                yield WireTime.iso(time);
            }
        };
    }

    Optional<MemberName> leaderName() {
        return leader.flatMap(FailoverBody::name);
    }

    Optional<MemberName> candidateName() {
        return candidate.flatMap(FailoverBody::name);
    }

    /** Empty if the text isn't a valid member name. */
    private static Optional<MemberName> name(String text) {
        return text.isBlank() || text.indexOf('/') >= 0
                ? Optional.empty()
                : Optional.of(new MemberName(text));
    }
}
