package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.EtcdMember.State;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Judges the connections between some of etcd's servers. Pure.
 *
 * @param servers learners are left out
 */
public record EtcdLinks(List<EtcdMember> servers) {
    static final String OPEN_PROBLEM = "two etcd servers have no connection";
    static final String REMEDY =
            "Check the network and the certificates of etcd's peer port, usually 2380, in both directions. If they work, restart one of the two servers.";

    public EtcdLinks {
        servers = servers.stream().filter(server -> server.state() != State.LEARNER).toList();
    }

    /** Why etcd isn't complete; empty if it is. */
    public Optional<String> obstacle() {
        return servers.stream()
                .filter(server -> server.state() == State.SILENT)
                .map(server -> "the etcd server " + server.label() + " doesn't answer")
                .findFirst()
                .or(this::broken);
    }

    /** The most votes that one of these servers could get from them. */
    long votes() {
        return running()
                .mapToLong(
                        candidate -> running().filter(voter -> !voter.isCutFrom(candidate)).count())
                .max()
                .orElse(0);
    }

    /** Names the running servers that have no connection to each other. */
    Optional<String> broken() {
        return running()
                .flatMap(one ->
                        running()
                                .filter(other ->
                                        one.label().compareTo(other.label()) < 0
                                                && one.isCutFrom(other))
                                .map(other ->
                                        "the etcd servers "
                                                + one.label()
                                                + " and "
                                                + other.label()
                                                + " have no connection"))
                .reduce((one, other) -> one + "; " + other);
    }

    static Optional<Finding> check(SiteMap map) {
        EtcdLinks all = new EtcdLinks(map.etcd());
        EtcdLinks left = new EtcdLinks(map.votersApartFromLeader());
        return all.broken()
                .map(problem ->
                        Check.etcd
                                .warning(problem, REMEDY)
                                .openly(OPEN_PROBLEM)
                                .answersIf(
                                        left.broken().isPresent()
                                                && left.votes() <= all.servers.size() / 2,
                                        Answer.no,
                                        Question.failover))
                .or(all::untested);
    }

    /** Two servers that answer alone are connected, because each read needs a majority. */
    private Optional<Finding> untested() {
        List<EtcdMember> answering =
                servers.stream().filter(server -> server.state() == State.ANSWERS).toList();
        return answering.size() > 2
                        && answering.stream().filter(server -> server.cutFrom().isEmpty()).count()
                                > 1
                ? Optional.of(
                        Check.etcd
                                .note(
                                        "the connections between etcd's servers weren't checked",
                                        "Let them answer GET /metrics on their client port.")
                                .answers(Answer.unknown, Question.failover))
                : Optional.empty();
    }

    private Stream<EtcdMember> running() {
        return servers.stream().filter(server -> server.state() != State.SILENT);
    }
}
