package io.kumki.agent.sim;

import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.util.List;
import java.util.Optional;

/**
 * What a restore must keep besides the {@link Invariants}. Those forget acknowledged commits only
 * at its point of no return, so they also check that a cancelled restore loses nothing.
 */
final class RestoreInvariants {

    private final Cluster cluster;

    /** The last commit of any server. */
    private final Acknowledged latest = new Acknowledged();

    /** What an undo must be able to return to. */
    private final Acknowledged replaced = new Acknowledged();

    private long unelectedTerm = -1;
    private long unchangedGeneration = -1;
    private int restores;
    private int undos;

    RestoreInvariants(Cluster cluster) {
        this.cluster = cluster;
    }

    private RestoreState key() {
        return cluster.etcd().view().restore();
    }

    private long generation() {
        return key().current().map(Generation::number).orElse(0L);
    }

    /** Before etcd applies a member's write. */
    void writes(SimNode node, RestoreState next) {
        cluster.world().trace(() -> node.name() + " writes " + next);
        Generation current = next.current().orElse(null);
        if (current == null || current.number() == generation()) {
            return;
        }
        if (current.undoes()) {
            undos++;
        } else {
            restores++;
            cluster.invariants().keepsWhatWasAcknowledged(node.server());
            replaced.clear();
            replaced.add(node.server().branch(), node.server().end());
        }
        unelectedTerm = -1;
        latest.clear();
        cluster.invariants().dataReplaced();
    }

    /** This undo needed no exchange, so the data from before the restore was never replaced. */
    void leftInPlace(Generation undo) {
        unchangedGeneration = undo.number();
    }

    private boolean belongsTo(Generation current, SimServer data) {
        return data.generation() == current.number()
                || current.number() == unchangedGeneration
                        && data.generation() == current.origin().number();
    }

    void committed(SimServer server) {
        if (restores == 0) {
            return;
        }
        Generation current = key().current().orElseThrow();
        if (!belongsTo(current, server)) {
            violate("replaced data takes no commits: " + server.name());
        }
        if (current.undoes() && current.member().equals(current.origin().leader())) {
            replaced.lackedBy(server)
                    .ifPresent(commit ->
                            violate(
                                    "an undo returns every commit: "
                                            + server.name()
                                            + " lacks "
                                            + commit));
            replaced.clear();
        }
        latest.clear();
        latest.add(server.branch(), server.end());
    }

    /** Whether this member has just taken the leader key because it provides the new data. */
    boolean acquiredWithoutElection(SimNode node) {
        boolean unelected = node.lastRule().equals("restore.takes-leader-key");
        unelectedTerm = unelected ? cluster.etcd().term() : -1;
        return unelected;
    }

    void promoted(SimServer server) {
        if (cluster.etcd().term() == unelectedTerm) {
            latest.lackedBy(server)
                    .ifPresent(commit ->
                            violate(
                                    "a cancelled undo loses no commit: "
                                            + server.name()
                                            + " is promoted without an election, and lacks "
                                            + commit));
        }
    }

    /** After any data was deleted or overwritten. */
    void afterLoss(SimNode node) {
        Generation current = key().current().orElse(null);
        if (current == null) {
            return;
        }
        List<SimServer> copies =
                cluster.nodes().stream().flatMap(one -> one.shelf().copies()).toList();
        boolean exists = !current.undoes() || current.stage() != Stage.SWITCHING;
        if (exists && copies.stream().noneMatch(data -> belongsTo(current, data))) {
            violate("the last copy of the new data is never removed: " + node.name());
        }
        if (current.stage() != Stage.CONFIRMED
                && copies.stream().allMatch(data -> replaced.lackedBy(data).isPresent())) {
            violate(
                    "the last copy of the replaced data is kept until the confirmation: "
                            + node.name());
        }
    }

    /**
     * What is left to do; empty once all members have one generation, and working ones keep no
     * other.
     */
    Optional<String> unfinished() {
        if (key().started().isPresent()
                || key().current().filter(last -> last.stage() != Stage.CONFIRMED).isPresent()) {
            return Optional.of("the restore doesn't end: " + key());
        }
        return cluster.nodes().stream()
                .filter(this::hasOtherData)
                .findFirst()
                .map(node ->
                        "the restore doesn't end: "
                                + node.name()
                                + " has generation "
                                + node.server().generation()
                                + " and keeps "
                                + node.shelf().names());
    }

    private boolean hasOtherData(SimNode node) {
        boolean works =
                node.server().writable()
                        || cluster.etcd()
                                .leader()
                                .filter(node.replication()::streamsFrom)
                                .isPresent();
        return node.server().generation() != generation()
                || works && !node.shelf().names().isEmpty();
    }

    String summary() {
        return restores == 0 ? "" : ", " + restores + " restores, " + undos + " undos";
    }

    private void violate(String what) {
        cluster.world().violate(what);
    }
}
