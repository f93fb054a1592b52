package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.util.Optional;
import java.util.stream.Collectors;

/** Reads the key {@code restore} and the member keys as a {@link ProcedureStatus}. */
record RestoreProgress(ClusterView view) {

    /** Empty if the agents are done. */
    Optional<ProcedureStatus> status() {
        Optional<Request> started = view.restore().started();
        return started.map(request ->
                        view.restore().proposal().isPresent()
                                ? "Waiting for the other groups"
                                : preparation(request))
                .or(() -> view.restore().currentOf(view.systemIdentifier()).flatMap(this::activity))
                .map(activity -> new ProcedureStatus("restore", activity, started.isPresent()));
    }

    private static String preparation(Request request) {
        String work = request.detail().isEmpty() ? "preparing the data" : request.detail();
        return request.phase() == Phase.STOPPING
                ? "Stopping the primary"
                : request.member() + " is " + work;
    }

    private Optional<String> activity(Generation current) {
        if (current.stage() == Stage.SWITCHING) {
            return Optional.of(
                    view.member(current.member()).isPresent()
                            ? "Starting "
                                    + current.member()
                                    + " with the "
                                    + (current.undoes() ? "kept" : "restored")
                                    + " data"
                                    + (current.undoes() && !current.detail().isEmpty()
                                            ? ", after this error: " + current.detail()
                                            : "")
                            : current.member()
                                    + " is down. Start it, or run kumkictl restore --undo --member NAME");
        }
        String behind =
                view.members().values().stream()
                        .filter(member -> !follows(member, current))
                        .map(member -> member.name().value())
                        .collect(Collectors.joining(", "));
        if (current.stage() == Stage.CONFIRMED || view.hasRunningPrimary() && behind.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                view.hasRunningPrimary()
                        ? "The primary is running. Waiting for " + behind
                        : "Waiting for a primary");
    }

    private boolean follows(Member member, Generation current) {
        return member.wal().timeline() >= current.timeline()
                && (view.leadership().heldBy(member.name())
                        || member.tags().nostream()
                        || member.streams());
    }
}
