package io.kumki.ctl.restore;

import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.Groups;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** What the cluster's keys mean for a restore, in words for the operator. Pure. */
public record RestoreStatus(ClusterView view) {

    public Optional<Generation> current() {
        return view.restore().currentOf(view.systemIdentifier());
    }

    public Optional<String> whyNoRestore() {
        return whyNoRequest()
                .or(() ->
                        when(
                                current()
                                        .filter(last -> last.stage() != Stage.CONFIRMED)
                                        .isPresent(),
                                "the members still keep the data that the last restore or undo replaced. kumkictl restore shows what you can do"))
                .or(() ->
                        when(
                                !hasPrimary(),
                                "the cluster has no running primary. Start one, or restore into a new cluster"));
    }

    public Optional<String> whyNoUndo(Optional<MemberName> chosen) {
        Optional<MemberName> member = undoMember(chosen);
        return whyNoRequest()
                .or(() ->
                        when(
                                current().filter(this::canBeUndone).isEmpty(),
                                "there is no restore that can be undone"))
                .or(() ->
                        member.filter(name -> view.member(name).isEmpty())
                                .map(name ->
                                        name
                                                + " isn't a running member. Start it, or use the data of another one with --member"));
    }

    /** An undo that has left no primary can be repeated with the data of another member. */
    private boolean canBeUndone(Generation last) {
        return last.stage() != Stage.CONFIRMED && !(last.undoes() && hasPrimary());
    }

    public Optional<MemberName> undoMember(Optional<MemberName> chosen) {
        return chosen.or(() -> current().map(last -> last.origin().leader()));
    }

    public Optional<String> whyNoConfirmation() {
        return busy().or(() ->
                        when(
                                current().filter(last -> last.stage() == Stage.KEPT).isEmpty(),
                                "there is no finished restore or undo to confirm"))
                .or(() ->
                        when(
                                !hasPrimary(),
                                "the cluster has no running primary, so the kept data may be the last good copy"));
    }

    private Optional<String> whyNoRequest() {
        ClusterSettings settings = Groups.settings(view);
        return busy().or(() ->
                        when(
                                settings.pause(),
                                "the cluster is in maintenance mode. End it with kumkictl resume"))
                .or(() ->
                        when(
                                settings.standbyCluster().isPresent(),
                                "a standby cluster has the data of its source. Restore the source, or promote this cluster first"));
    }

    private Optional<String> busy() {
        return when(
                view.restore().started().isPresent(),
                "a restore or undo is in progress. Follow it with kumkictl restore, or end it with kumkictl restore --cancel");
    }

    private boolean hasPrimary() {
        return view.leaderMember()
                .map(Member::status)
                .filter(status ->
                        status.role().equals("primary") && status.state().equals("running"))
                .isPresent();
    }

    /** The running members that haven't answered a request. */
    List<MemberName> silent(Request request) {
        return Stream.concat(Stream.of(request.member()), view.members().keySet().stream())
                .distinct()
                .filter(name -> !request.reports().containsKey(name))
                .toList();
    }

    /** What the agents are doing; empty if they are done. */
    Optional<String> activity() {
        return view.restore()
                .started()
                .map(request ->
                        request.phase() == Phase.STOPPING
                                ? "Stopping the primary"
                                : request.member()
                                        + " is "
                                        + (request.detail().isEmpty()
                                                ? "preparing the data"
                                                : request.detail()))
                .or(() -> current().flatMap(this::activity));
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
        return when(
                current.stage() == Stage.KEPT && (!hasPrimary() || !behind.isEmpty()),
                hasPrimary()
                        ? "The primary is running. Waiting for " + behind
                        : "Waiting for a primary");
    }

    private boolean follows(Member member, Generation current) {
        return member.wal().timeline() >= current.timeline()
                && (view.leadership().heldBy(member.name())
                        || member.tags().nostream()
                        || member.wal().replicationState().equals(Optional.of("streaming")));
    }

    /** Which data the cluster has, and what the operator can do next. */
    String summary() {
        Generation current = current().orElse(null);
        if (current == null) {
            return "This cluster hasn't been restored. To begin: kumkictl restore --to-time TIME";
        }
        String data =
                current.target()
                        .map(target ->
                                "The cluster was restored to "
                                        + Timestamps.iso(target.atOffset(ZoneOffset.UTC))
                                        + ". "
                                        + current.detail())
                        .orElse(
                                "The restore was undone"
                                        + (current.detail().isEmpty()
                                                ? "."
                                                : " after this error: " + current.detail()))
                        .strip();
        return current.stage() == Stage.CONFIRMED
                ? data
                : data
                        + "\nTo delete the replaced data: kumkictl restore --confirm"
                        + (current.undoes() ? "" : "\nTo return to it: kumkictl restore --undo");
    }

    private static Optional<String> when(boolean applies, String text) {
        return applies ? Optional.of(text) : Optional.empty();
    }
}
