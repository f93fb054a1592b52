package io.kumki.ha.election;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureState;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.ha.Rules;
import io.kumki.ha.Situations;
import io.kumki.ha.model.Action;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.PeerAnswer;
import io.kumki.health.HostIdentity;
import io.kumki.health.Rehearsal;
import io.kumki.health.Report;
import io.kumki.health.SiteLoss;
import io.kumki.health.SiteMap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares {@code kumkictl rehearse} with the agents' decisions after the leader n1 has died. */
class RehearsalTest {

    private static final List<String> SLOTS = List.of("feed", "orders");

    @Test
    void theRehearsalNamesTheStandbysThatTakeTheKeyFirst() {
        Map<Integer, Integer> clustersByWinners = new TreeMap<>();
        for (int seed = 0; seed < 1000; seed++) {
            Cluster cluster = Cluster.generate(new SplittableRandom(seed));
            Rehearsal rehearsal = cluster.rehearsal();
            List<String> elected = cluster.elected();

            assertThat(rehearsal.winners().stream().map(Report::name).toList())
                    .as("seed %d: %s", seed, cluster)
                    .isEqualTo(elected);
            for (Report standby : rehearsal.standbys()) {
                assertThat(rehearsal.verdict(standby).endsWith(" win"))
                        .as("seed %d: %s", seed, standby.name())
                        .isEqualTo(elected.contains(standby.name()));
            }
            clustersByWinners.merge(Math.min(2, elected.size()), 1, Integer::sum);
        }
        assertThat(clustersByWinners.values())
                .as("clusters with no, one and several winners")
                .hasSize(3)
                .allMatch(count -> count > 10);
    }

    @Test
    void theVerdictOnALostSiteAgreesWithTheRules() {
        Map<Boolean, Integer> clustersByVerdict = new TreeMap<>();
        for (int seed = 0; seed < 500; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            Cluster cluster = Cluster.generate(random).inSites(random);
            SiteMap map =
                    new SiteMap(
                            cluster.rehearsal().view(),
                            Roster.NONE,
                            List.of(),
                            List.of(),
                            HostIdentity.AS_WRITTEN);
            SiteLoss loss = new SiteLoss(new Site("a"), map, cluster.rehearsal().standbys());

            List<String> elected = cluster.without(loss).elected();

            assertThat(loss.rehearsal().winners().stream().map(Report::name))
                    .as("seed %d: %s", seed, cluster)
                    .isEqualTo(elected);
            boolean survives = loss.findings().isEmpty() && !map.view().settings().pause();
            assertThat(survives).as("seed %d: %s", seed, cluster).isEqualTo(!elected.isEmpty());
            clustersByVerdict.merge(survives, 1, Integer::sum);
        }
        assertThat(clustersByVerdict.values()).hasSize(2).allMatch(count -> count > 10);
    }

    private static <T> T oneOf(SplittableRandom random, List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private static List<String> mostOf(SplittableRandom random, List<String> names) {
        return names.stream().filter(_ -> random.nextInt(4) > 0).toList();
    }

    private record Standby(String name, boolean reachable, PeerAnswer.Reached answer) {

        static Standby generate(String name, SplittableRandom random) {
            Tags tags =
                    Tags.of(
                            Map.of(
                                    "failover_priority",
                                    oneOf(random, List.of(0, 1, 1, 1, 1, 1, 2, 3))));
            int position = oneOf(random, List.of(400, 950, 1000, 1000, 1000, 1000, 1000, 1100));
            int timeline = oneOf(random, List.of(1, 2, 2, 2, 2, 2, 2, 2, 3));
            PeerAnswer.Reached answer =
                    Situations.peer(false, position, timeline, tags)
                            .withWatchdogFailed(random.nextInt(15) == 0)
                            .withReadySlots(new TreeSet<>(mostOf(random, SLOTS)))
                            .withComplete(random.nextInt(8) > 0);
            return new Standby(
                    name,
                    random.nextInt(10) > 0,
                    random.nextInt(4) == 0 ? answer.withImpaired(Optional.of("no room")) : answer);
        }

        Report report(ClusterView view) {
            ObjectNode status = JsonNodeFactory.instance.objectNode();
            if (reachable) {
                status.put("state", "running")
                        .put("timeline", answer.timeline())
                        .putObject("kumki");
                status.putObject("xlog")
                        .put("replayed_location", answer.position().bytes())
                        .put("received_since_start", answer.complete());
                ObjectNode slots = status.putObject("logical_slots_ready");
                SLOTS.forEach(slot -> slots.put(slot, answer.readySlots().contains(slot)));
                answer.impaired().ifPresent(why -> status.put("impaired", why));
                if (answer.watchdogFailed()) {
                    status.put("watchdog_failed", true);
                }
            }
            return new Report(
                    view.member(new MemberName(name)).orElseThrow(),
                    status,
                    reachable ? Optional.empty() : Optional.of("no answer"),
                    Duration.ZERO,
                    Optional.empty());
        }

        /** It has lost its stream, and has stopped confirming commits. */
        LocalServer.Answer.Standby server() {
            return new LocalServer.Answer.Standby(
                    Situations.INFO,
                    answer.timeline(),
                    answer.complete() ? answer.position() : Lsn.ZERO,
                    answer.position(),
                    Optional.empty(),
                    false,
                    Optional.empty(),
                    false,
                    false,
                    List.of(),
                    false);
        }
    }

    private record Cluster(
            Map<String, Object> settings,
            List<Standby> standbys,
            List<String> synchronous,
            int syncQuorum,
            List<String> failsafe,
            String sites) {

        static Cluster generate(SplittableRandom random) {
            List<String> all =
                    IntStream.rangeClosed(1, random.nextInt(3, 6)).mapToObj(i -> "n" + i).toList();
            List<String> names = all.subList(1, all.size());
            Map<String, Object> settings = new TreeMap<>();
            settings.put("synchronous_mode", oneOf(random, List.of("off", "on", "quorum")));
            settings.put("maximum_lag_on_failover", oneOf(random, List.of(10, 100, 1000)));
            settings.put("check_timeline", random.nextBoolean());
            settings.put("failsafe_mode", random.nextInt(4) == 0);
            settings.put("pause", random.nextInt(30) == 0);
            List<String> synchronous = mostOf(random, names);
            return new Cluster(
                    settings,
                    names.stream().map(name -> Standby.generate(name, random)).toList(),
                    synchronous,
                    random.nextInt(Math.max(1, synchronous.size())),
                    mostOf(random, all),
                    "");
        }

        /** The leader is in the site a. */
        Cluster inSites(SplittableRandom random) {
            String others =
                    standbys.stream()
                            .map(_ -> oneOf(random, List.of("a", "b", "c")))
                            .collect(Collectors.joining());
            return new Cluster(settings, standbys, synchronous, syncQuorum, failsafe, "a" + others);
        }

        Cluster without(SiteLoss loss) {
            List<Standby> left =
                    standbys.stream()
                            .map(one ->
                                    loss.isLost(new MemberName(one.name()))
                                            ? new Standby(one.name(), false, one.answer())
                                            : one)
                            .toList();
            return new Cluster(settings, left, synchronous, syncQuorum, failsafe, sites);
        }

        Situations shared() {
            Situations shared =
                    Situations.standby()
                            .sync(syncQuorum, "n1", synchronous.toArray(String[]::new))
                            .failsafe(failsafe.toArray(String[]::new));
            settings.forEach(shared::set);
            standbys.forEach(
                    standby -> shared.member(standby.name(), "replica", standby.answer().tags()));
            return shared.sites(sites);
        }

        Rehearsal rehearsal() {
            ClusterView keys = shared().get().cluster();
            ClusterView view =
                    new ClusterView(
                            keys.initialize(),
                            keys.leadership(),
                            keys.members(),
                            Optional.of(new DynamicConfig(settings, 1)),
                            keys.failover(),
                            keys.sync(),
                            keys.status(),
                            keys.history(),
                            keys.failsafe(),
                            RestoreState.NONE,
                            ProcedureState.NONE,
                            keys.revision());
            return new Rehearsal(
                    view, standbys.stream().map(standby -> standby.report(view)).toList());
        }

        List<String> elected() {
            return Stream.of(1, 4, 6, 29, 31, 120)
                    .map(seconds -> electedAfter(Duration.ofSeconds(seconds)))
                    .filter(names -> !names.isEmpty())
                    .findFirst()
                    .orElse(List.of());
        }

        List<String> electedAfter(Duration vacancy) {
            return standbys.stream()
                    .filter(Standby::reachable)
                    .filter(standby ->
                            decide(standby, vacancy).actions().stream()
                                    .anyMatch(Action.AcquireLeadership.class::isInstance))
                    .map(Standby::name)
                    .toList();
        }

        Decision decide(Standby standby, Duration vacancy) {
            PeerAnswer.Reached facts = standby.answer();
            PeerAnswer silence = new PeerAnswer.Unreachable("no answer");
            Situations local =
                    shared().named(standby.name())
                            .ledBy("n1")
                            .wrote("n1", 2)
                            .without("n1")
                            .heard("n1", silence)
                            .vacantFor(vacancy, facts.position())
                            .tagged(facts.tags().values())
                            .answers(standby.server());
            SLOTS.forEach(slot -> local.logicalSlot(slot, facts.readySlots().contains(slot)));
            facts.impaired().ifPresent(_ -> local.walRoom(0));
            if (facts.watchdogFailed()) {
                local.unfit("no watchdog");
            }
            for (Standby other : standbys) {
                if (!other.equals(standby)) {
                    local.heard(other.name(), other.reachable() ? other.answer() : silence);
                }
            }
            return Rules.decide(local.get());
        }
    }
}
