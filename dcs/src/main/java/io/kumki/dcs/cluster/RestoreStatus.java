package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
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
                                !view.hasRunningPrimary(),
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
        return last.stage() != Stage.CONFIRMED && !(last.undoes() && view.hasRunningPrimary());
    }

    public Optional<MemberName> undoMember(Optional<MemberName> chosen) {
        return chosen.or(() -> current().map(last -> last.origin().leader()));
    }

    public Optional<String> whyNoStart(Request checked) {
        List<MemberName> silent = silent(checked);
        return when(
                        !silent.isEmpty(),
                        "no answer from "
                                + silent
                                + ". Patroni and older versions of Kumki can't take part: upgrade such members, or remove them. Nothing was changed")
                .or(() ->
                        when(
                                !checked.reports().values().stream()
                                        .allMatch(RestoreState.Report::ok),
                                "not all members can take part. Nothing was changed"));
    }

    public Optional<String> whyNoConfirmation() {
        return busy().or(() ->
                        when(
                                current().filter(last -> last.stage() == Stage.KEPT).isEmpty(),
                                "there is no finished restore or undo to confirm"))
                .or(() ->
                        when(
                                !view.hasRunningPrimary(),
                                "the cluster has no running primary, so the kept data may be the last good copy"));
    }

    private Optional<String> whyNoRequest() {
        ClusterSettings settings =
                view.config()
                        .map(ClusterSettings::of)
                        .orElseGet(() -> ClusterSettings.of(Map.of()));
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
        if (view.procedures().active().isPresent() || view.reserve().isPresent()) {
            return view.procedureNotice();
        }
        return when(
                view.procedure().filter(ProcedureStatus::cancellable).isPresent(),
                "a restore or undo is in progress. Follow it with kumkictl restore, or end it with kumkictl restore --cancel");
    }

    /** The running members that haven't answered a request. */
    public List<MemberName> silent(Request request) {
        return Stream.concat(Stream.of(request.member()), view.members().keySet().stream())
                .distinct()
                .filter(name -> !request.reports().containsKey(name))
                .toList();
    }

    private static Optional<String> when(boolean applies, String text) {
        return applies ? Optional.of(text) : Optional.empty();
    }
}
