package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Request;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The keys {@code restore} of all Citus groups, which change together. Each method returns their
 * next contents. A refusal is a {@link ProcedureRefusedException}.
 *
 * @param groups by number. An ordinary cluster is one group
 */
public record GroupRestores(SortedMap<Integer, ClusterView> groups) {
    public GroupRestores {
        groups = new TreeMap<>(groups);
        groups.values().removeIf(view -> view.systemIdentifier().isEmpty());
    }

    /**
     * Asks all members to check a request.
     *
     * @param target empty for an undo
     * @param members those whose data an undo uses, in place of the former leader of their group
     */
    public SortedMap<Integer, RestoreState> check(
            Optional<Instant> target, List<MemberName> members, Instant now) {
        members.forEach(name ->
                ProcedureRefusedException.refuseIf(
                        groups.values().stream().allMatch(view -> view.member(name).isEmpty()),
                        name + " isn't a running member"));
        long number =
                groups.values().stream()
                        .mapToLong(view -> view.restore().nextNumber(now))
                        .max()
                        .orElse(0);
        return each(status -> {
            ClusterView view = status.view();
            Optional<MemberName> chosen =
                    members.stream().filter(name -> view.member(name).isPresent()).findFirst();
            refuse(target.isPresent() ? status.whyNoRestore() : status.whyNoUndo(chosen));
            MemberName source =
                    (target.isPresent() ? view.leader() : status.undoMember(chosen)).orElseThrow();
            return view.restore()
                    .with(new Request(number, target, source, Phase.CHECKING, Map.of(), ""));
        });
    }

    /** Hands a checked request to the agents. */
    public SortedMap<Integer, RestoreState> start(long number) {
        return each(status -> {
            RestoreState key = status.view().restore();
            Request request =
                    checking(key, number)
                            .orElseThrow(() ->
                                    new ProcedureRefusedException(
                                            "request "
                                                    + number
                                                    + " was started, cancelled or replaced by another one"));
            refuse(status.whyNoStart(request));
            return key.with(request.at(Phase.PREPARING, ""));
        });
    }

    /** Removes a request unless it was started. */
    public SortedMap<Integer, RestoreState> withdraw(long number) {
        return each(status -> {
            RestoreState key = status.view().restore();
            return checking(key, number).isPresent() ? key.withoutRequest() : key;
        });
    }

    public SortedMap<Integer, RestoreState> cancel() {
        ProcedureRefusedException.refuseIf(
                groups.values().stream().allMatch(view -> view.restore().started().isEmpty()),
                "there is nothing to cancel. If a restore has taken effect, use --undo");
        return each(status -> status.view().restore().cancelled().orElse(status.view().restore()));
    }

    public SortedMap<Integer, RestoreState> confirm() {
        return each(status -> {
            refuse(status.whyNoConfirmation());
            RestoreState.Generation current = status.current().orElseThrow();
            return status.view()
                    .restore()
                    .withoutRequest()
                    .with(
                            current.at(
                                    RestoreState.Stage.CONFIRMED,
                                    current.timeline(),
                                    current.detail()));
        });
    }

    /** The keys as they are. */
    public SortedMap<Integer, RestoreState> stored() {
        return each(status -> status.view().restore());
    }

    /**
     * For the agents: the next step once all groups propose it, or the end of all requests if one
     * group can't continue. Empty while a group is working.
     */
    public Optional<SortedMap<Integer, RestoreState>> agreement(long number) {
        if (groups.values().stream().noneMatch(view -> started(view, number).isPresent())) {
            return Optional.empty();
        }
        Optional<Integer> lost =
                groups.entrySet().stream()
                        .filter(group ->
                                started(group.getValue(), number)
                                        .flatMap(request ->
                                                group.getValue().member(request.member()))
                                        .isEmpty())
                        .map(Map.Entry::getKey)
                        .findFirst();
        if (lost.isPresent()) {
            return Optional.of(
                    each(status ->
                            started(status.view(), number)
                                    .map(request ->
                                            status.view()
                                                    .restore()
                                                    .with(
                                                            request.at(
                                                                    Phase.FAILED,
                                                                    "group "
                                                                            + lost.get()
                                                                            + " can't take part any more")))
                                    .orElse(status.view().restore())));
        }
        return groups.values().stream().allMatch(view -> view.restore().proposal().isPresent())
                ? Optional.of(each(status -> status.view().restore().proposal().orElseThrow()))
                : Optional.empty();
    }

    private static Optional<Request> started(ClusterView view, long number) {
        return view.restore().started().filter(request -> request.number() == number);
    }

    private static Optional<Request> checking(RestoreState key, long number) {
        return key.requestIn(Phase.CHECKING).filter(request -> request.number() == number);
    }

    private SortedMap<Integer, RestoreState> each(Function<RestoreStatus, RestoreState> change) {
        ProcedureRefusedException.refuseIf(groups.isEmpty(), "etcd has no such cluster");
        SortedMap<Integer, RestoreState> next = new TreeMap<>();
        groups.forEach((group, view) -> {
            try {
                next.put(group, change.apply(new RestoreStatus(view)));
            } catch (ProcedureRefusedException e) {
                throw groups.size() == 1
                        ? e
                        : new ProcedureRefusedException("group " + group + ": " + e.getMessage());
            }
        });
        return next;
    }

    private static void refuse(Optional<String> reason) {
        if (reason.isPresent()) {
            throw new ProcedureRefusedException(reason.get());
        }
    }
}
