package io.kumki.agent.features.citus;

import io.kumki.dcs.GroupStore;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.restapi.http.Json;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Finds the groups that have no backup to which a new restore point could belong.
 *
 * @param status asks a member for the body of {@code GET /patroni}
 */
public record GroupBackups(
        GroupStore store, Function<Member, Future<String>> status, InstantSource clock) {

    /** pgBackRest records the end of a backup in whole seconds. */
    private static final Duration ROUNDING = Duration.ofSeconds(2);

    /** The groups in which no member reports a backup. */
    public Future<List<Integer>> lacking(List<Integer> groups) {
        return store.readGroupMembers()
                .compose(views -> {
                    Map<Integer, Future<Boolean>> answers = new TreeMap<>();
                    groups.forEach(group ->
                            answers.put(
                                    group,
                                    hasBackup(views.getOrDefault(group, ClusterView.EMPTY))));
                    return Future.all(List.copyOf(answers.values()))
                            .map(_ ->
                                    answers.entrySet().stream()
                                            .filter(answer -> !answer.getValue().result())
                                            .map(Map.Entry::getKey)
                                            .toList());
                });
    }

    private Future<Boolean> hasBackup(ClusterView group) {
        List<Future<Boolean>> answers =
                group.members().values().stream()
                        .map(member -> status.apply(member).map(this::showsBackup).otherwise(false))
                        .toList();
        return Future.all(answers).map(_ -> answers.stream().anyMatch(Future::result));
    }

    private boolean showsBackup(String body) {
        return Json.object(Buffer.buffer(body))
                .flatMap(document ->
                        document.get("backup") instanceof Map<?, ?> backup
                                        && backup.get("last_success") instanceof String ended
                                ? Optional.of(Instant.parse(ended))
                                : Optional.empty())
                .filter(ended -> !ended.plus(ROUNDING).isAfter(clock.instant()))
                .isPresent();
    }
}
