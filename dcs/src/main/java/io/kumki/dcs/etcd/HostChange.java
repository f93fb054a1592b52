package io.kumki.dcs.etcd;

import io.etcd.jetcd.api.RangeRequest;
import io.kumki.dcs.etcd.EtcdCalls.Repeat;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Puts a reloaded list of etcd's servers in force. Store's context only.
 *
 * <p>Members that moved to another etcd one by one could elect two leaders, and a list without a
 * working server would end the lease. So each server is first asked on a connection of its own:
 *
 * <ul>
 *   <li>If one belongs to another etcd cluster, the old list stays.
 *   <li>If none answers, the old list stays, and they are asked again.
 *   <li>Otherwise the list applies. A new server that is silent is left out, and asked again.
 * </ul>
 */
final class HostChange {

    private static final Logger LOG = LoggerFactory.getLogger(HostChange.class);
    private static final Duration AGAIN = Duration.ofSeconds(15);

    /** A connection that knows only one server. */
    record Trial(EtcdEndpoints endpoint, EtcdCalls calls) {}

    private final Vertx vertx;
    private final EtcdCalls calls;
    private final EtcdEndpoints endpoints;
    private final RangeRequest read;
    private final Function<URI, Trial> trials;
    private List<URI> inForce;
    private long round;
    private String logged = "";

    /**
     * @param key any key that this client may read
     */
    HostChange(
            Vertx vertx,
            EtcdCalls calls,
            EtcdEndpoints endpoints,
            String key,
            Function<URI, Trial> trials) {
        this.vertx = vertx;
        this.calls = calls;
        this.endpoints = endpoints;
        this.read = RangeRequest.newBuilder().setKey(EtcdApi.bytes(key)).setKeysOnly(true).build();
        this.trials = trials;
        this.inForce = endpoints.configured();
    }

    /** Replaces an earlier change that is still under way. */
    void to(List<URI> servers) {
        round++;
        logged = "";
        List<URI> wanted = EtcdEndpoints.inOneSpelling(servers);
        if (!wanted.equals(inForce)) {
            attempt(wanted, round);
        }
    }

    void close() {
        round++;
    }

    private void attempt(List<URI> wanted, long inRound) {
        if (inRound != round) {
            return;
        }
        Future<Optional<Long>> ours = clusterId(calls, Repeat.FREELY);
        List<Future<Optional<Long>>> theirs = wanted.stream().map(this::ask).toList();
        Future.all(ours, Future.all(theirs))
                .onComplete(_ -> {
                    if (inRound == round
                            && !settle(
                                    wanted,
                                    ours.result(),
                                    theirs.stream().map(Future::result).toList())) {
                        vertx.setTimer(AGAIN.toMillis(), _ -> attempt(wanted, inRound));
                    }
                });
    }

    /** Returns false if it must be tried again. */
    private boolean settle(List<URI> wanted, Optional<Long> ours, List<Optional<Long>> theirs) {
        if (ours.isEmpty() || theirs.stream().allMatch(Optional::isEmpty)) {
            warn(
                    wanted,
                    "the changed etcd3.hosts isn't in force, because none of its servers or none of the old ones answers. The agent keeps trying. If all servers have moved, restart it");
            return false;
        }
        List<URI> usable = new ArrayList<>();
        List<URI> silent = new ArrayList<>();
        for (int i = 0; i < wanted.size(); i++) {
            URI server = wanted.get(i);
            if (theirs.get(i).isPresent() && !theirs.get(i).equals(ours)) {
                warn(
                        List.of(server),
                        "the changed etcd3.hosts isn't in force, because it names another etcd cluster. Correct it, or restart all agents to move there");
                return true;
            }
            (theirs.get(i).isPresent() || inForce.contains(server) ? usable : silent).add(server);
        }
        if (!usable.equals(inForce)) {
            inForce = usable;
            endpoints.replace(usable);
            LOG.atInfo()
                    .addKeyValue("endpoints", usable)
                    .log("the changed etcd3.hosts is in force");
        }
        if (!silent.isEmpty()) {
            warn(
                    silent,
                    "a new server in etcd3.hosts doesn't answer. The agent uses it as soon as it does");
        }
        return silent.isEmpty();
    }

    private void warn(List<URI> servers, String message) {
        if (!logged.equals(servers + message)) {
            logged = servers + message;
            LOG.atWarn().addKeyValue("endpoints", servers).log(message);
        }
    }

    private Future<Optional<Long>> ask(URI server) {
        Trial trial = trials.apply(server);
        trial.endpoint().start();
        return clusterId(trial.calls(), Repeat.ONCE)
                .andThen(_ -> {
                    trial.calls().close();
                    trial.endpoint().close();
                });
    }

    /** From a read that a majority has confirmed; empty if there is no such answer. */
    private Future<Optional<Long>> clusterId(EtcdCalls through, Repeat repeat) {
        return through.call(EtcdApi.RANGE, read, repeat, calls.deadlineNanos())
                .map(answer -> Optional.of(answer.message().getHeader().getClusterId()))
                .otherwise(failure -> {
                    LOG.atDebug()
                            .addKeyValue("error", EtcdCalls.text(failure))
                            .log("a server in etcd3.hosts gave no answer");
                    return Optional.empty();
                });
    }
}
