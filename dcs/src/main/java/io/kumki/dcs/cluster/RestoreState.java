package io.kumki.dcs.cluster;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The key {@code restore}: which data the cluster runs on, and what an operator has requested.
 *
 * <p>Each restore and each undo makes a <i>generation</i> of the data. Generations only grow. Data
 * that was never restored has generation 0.
 *
 * @param current the last restore or undo that took effect
 * @param request one that hasn't taken effect, so it can be dropped at any moment
 * @param proposal in a Citus group: the next content of the key, which is written once all groups
 *     have one
 * @param modRevision the key's revision, 0 if there is no key
 */
public record RestoreState(
        Optional<Generation> current,
        Optional<Request> request,
        Optional<RestoreState> proposal,
        long modRevision) {
    /** Any change of the key withdraws a proposal. */
    public RestoreState(Optional<Generation> current, Optional<Request> request, long modRevision) {
        this(current, request, Optional.empty(), modRevision);
    }

    public static final RestoreState NONE = new RestoreState(Optional.empty(), Optional.empty(), 0);

    /** How far a request has come. */
    public enum Phase {
        /** Each member adds its report. The operator then starts the request or drops it. */
        CHECKING,
        /** The member prepares the data beside the running cluster. */
        PREPARING,
        /** The primary stops, and the member gets the leader key. */
        STOPPING,
        FAILED
    }

    /** How far a generation has come. */
    public enum Stage {
        /** Only its member has this data, and it isn't serving the cluster yet. */
        SWITCHING,
        /** The cluster runs, and the members keep the replaced data. */
        KEPT,
        /** The members delete the replaced data. */
        CONFIRMED
    }

    /**
     * @param number the generation that it will make
     * @param target the time to restore to; empty for an undo
     * @param member the member that provides the data
     * @param reports by member
     * @param detail the progress, or why it failed
     */
    public record Request(
            long number,
            Optional<Instant> target,
            MemberName member,
            Phase phase,
            Map<MemberName, Report> reports,
            String detail) {

        public Request {
            reports = Collections.unmodifiableMap(new LinkedHashMap<>(reports));
        }

        public boolean undoes() {
            return target.isEmpty();
        }

        public Request at(Phase next, String newDetail) {
            return new Request(number, target, member, next, reports, newDetail);
        }

        public Request with(MemberName reporter, Report report) {
            Map<MemberName, Report> all = new LinkedHashMap<>(reports);
            all.put(reporter, report);
            return new Request(number, target, member, phase, all, detail);
        }
    }

    /**
     * @param text for the operator: what the member found, or why it can't take part
     */
    public record Report(boolean ok, String text) {}

    /**
     * The data that a restore replaced, and to which an undo returns.
     *
     * @param leader the member that led last, and so has all of its commits
     * @param reusable whether standbys may return to their kept data, instead of copying the leader
     */
    public record Origin(
            long number, MemberName leader, String systemIdentifier, boolean reusable) {}

    /**
     * @param target the time that was restored; empty after an undo
     * @param member its first leader
     * @param timeline its first timeline; 0 while switching
     * @param detail where the replay ended, or what went wrong
     */
    public record Generation(
            long number,
            Optional<Instant> target,
            MemberName member,
            Origin origin,
            Stage stage,
            int timeline,
            String detail) {

        public boolean undoes() {
            return target.isEmpty();
        }

        public Generation withoutReuse() {
            return new Generation(
                    number,
                    target,
                    member,
                    new Origin(origin.number, origin.leader, origin.systemIdentifier, false),
                    stage,
                    timeline,
                    detail);
        }

        public Generation at(Stage next, int firstTimeline, String newDetail) {
            return new Generation(number, target, member, origin, next, firstTimeline, newDetail);
        }
    }

    /** The current generation, unless it belongs to an earlier cluster of the same name. */
    public Optional<Generation> currentOf(Optional<String> systemIdentifier) {
        return current.filter(
                known -> systemIdentifier.equals(Optional.of(known.origin.systemIdentifier)));
    }

    public Optional<Request> requestIn(Phase... phases) {
        return request.filter(open -> List.of(phases).contains(open.phase));
    }

    /** The request that the agents are working on. */
    public Optional<Request> started() {
        return requestIn(Phase.PREPARING, Phase.STOPPING);
    }

    /** A number above all earlier ones. The clock keeps that true if etcd lost the key. */
    public long nextNumber(Instant now) {
        long last =
                Math.max(
                        current.map(Generation::number).orElse(0L),
                        request.map(Request::number).orElse(0L));
        return Math.max(last + 1, now.toEpochMilli());
    }

    public RestoreState with(Request other) {
        return new RestoreState(current, Optional.of(other), modRevision);
    }

    public RestoreState with(Generation other) {
        return new RestoreState(Optional.of(other), request, modRevision);
    }

    public RestoreState withoutRequest() {
        return new RestoreState(current, Optional.empty(), modRevision);
    }

    /** The key after an operator's cancellation; empty if no request is in progress. */
    public Optional<RestoreState> cancelled() {
        return started().map(open -> with(open.at(Phase.FAILED, "an operator cancelled it")));
    }

    public RestoreState proposing(RestoreState next) {
        return new RestoreState(current, request, Optional.of(next), modRevision);
    }
}
