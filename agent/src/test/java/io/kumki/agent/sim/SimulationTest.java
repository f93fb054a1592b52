package io.kumki.agent.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.kumki.agent.sim.Simulation.Mode;
import io.kumki.ha.model.Decision;
import io.kumki.ha.model.Situation;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulation holds over many seeds, repeats itself, and can fail. */
@Tag("slow")
@Tag("seeds")
class SimulationTest {

    private static final long SEEDS = 2_000;

    @ParameterizedTest
    @CsvSource({
        "PLAIN, 2000",
        "REMOTE, 250",
        "FAILSAFE, 500",
        "SYNC, 300",
        "RESTORED, 100",
        "GONE, 250",
        "COPIES, 60",
        "LOST_ARCHIVE, 40",
        "SILENT, 30",
        "LASTING, 20",
        "PAUSED, 60",
        "UNFENCED, 60",
        "FAST, 100",
        "FAST_QUORUM, 100",
        "SICK, 150",
        "BUSY, 90",
        "RELOADS, 40",
        "SITES, 100",
        "SITES_QUORUM, 100",
        "BULK, 10",
        "REINIT, 40",
        "NAMESAKE, 10",
        "SNAPSHOT, 40",
        "STOPS, 90",
        "EMPTIED, 90",
        "PITR, 40",
        "ROLLING, 20",
        "UPGRADE, 40"
    })
    @Timeout(value = 10, unit = TimeUnit.MINUTES)
    void invariantsHoldOverManySeeds(Mode mode, long seeds) throws Exception {
        List<Simulation.Result> failed = SimulationMain.runAll(1, seeds, mode);
        assertThat(failed)
                .as(() ->
                        failed.stream()
                                .map(result ->
                                        SimulationMain.replay(result, mode)
                                                + ": "
                                                + result.violation().orElseThrow())
                                .toList()
                                .toString())
                .isEmpty();
    }

    @Test
    @Timeout(60)
    void aSeedRunTwiceGivesTheSameTrace() {
        for (long seed : List.of(7L, 42L, 1_001L)) {
            Simulation.Result first = Simulation.run(seed, true);
            Simulation.Result second = Simulation.run(seed, true);
            assertThat(second.trace()).hasSizeGreaterThan(100).isEqualTo(first.trace());
            assertThat(Simulation.run(seed, false).events()).isEqualTo(first.events());
        }
    }

    @Test
    void theDigestChangesOnlyWithTheDecisions() {
        assertThat(Digest.of(1, 5, Mode.PLAIN))
                .isEqualTo(Digest.of(1, 5, Mode.PLAIN))
                .isNotEqualTo(Digest.of(1, 5, Mode.PLAIN, BrokenRules::promotesWithoutLease));
    }

    static Stream<Arguments> brokenRules() {
        return Stream.of(
                argumentSet(
                        "a standby frees the key half a second early",
                        Mode.FAST,
                        (Function<Situation, Decision>) BrokenRules::freesTooEarly,
                        "the fence",
                        3L),
                argumentSet(
                        "a standby frees the key without the guard's promise",
                        Mode.FAST,
                        (Function<Situation, Decision>) BrokenRules::assumesPromise,
                        "the fence",
                        15L),
                argumentSet(
                        "a primary that answers counts as healthy",
                        Mode.SICK,
                        (Function<Situation, Decision>) BrokenRules::ignoresStalls,
                        "commits flow",
                        3L),
                argumentSet(
                        "an idle checkpointer has read the setting",
                        Mode.RELOADS,
                        new BrokenRules.WrongFact(BrokenRules::trustsWaitEvent),
                        "no acknowledged commit is lost",
                        16L),
                argumentSet(
                        "a refused value can't come into force",
                        Mode.RELOADS,
                        new BrokenRules.WrongFact(BrokenRules::ignoresWrittenValue),
                        "no acknowledged commit is lost",
                        17L),
                argumentSet(
                        "a restart hides damaged WAL",
                        Mode.SICK,
                        (Function<Situation, Decision>) BrokenRules::restartsDamagedStandby,
                        "no acknowledged commit is lost",
                        81L),
                argumentSet(
                        "replaced data is elected",
                        Mode.PITR,
                        (Function<Situation, Decision>) BrokenRules::electsReplacedData,
                        "replaced data takes no commits",
                        2L),
                argumentSet(
                        "the usual rules run during an upgrade",
                        Mode.UPGRADE,
                        (Function<Situation, Decision>) BrokenRules::startsReserve,
                        "linked data is never started",
                        4L),
                argumentSet(
                        "a snapshot may lead",
                        Mode.SNAPSHOT,
                        (Function<Situation, Decision>) BrokenRules::ignoresSnapshots,
                        "no acknowledged commit is lost",
                        3L),
                argumentSet(
                        "a marked snapshot is started",
                        Mode.SNAPSHOT,
                        (Function<Situation, Decision>) BrokenRules::startsMarkedSnapshots,
                        "never started again",
                        2L),
                argumentSet(
                        "votes aren't final",
                        Mode.UNFENCED,
                        (Function<Situation, Decision>) BrokenRules::countsEveryVote,
                        "no acknowledged commit is lost",
                        39L),
                argumentSet(
                        "a lag bars a synchronous standby",
                        Mode.BULK,
                        (Function<Situation, Decision>) BrokenRules::limitsEveryLag,
                        "nobody leads",
                        1L),
                argumentSet(
                        "a long promotion is ended",
                        Mode.BULK,
                        (Function<Situation, Decision>) BrokenRules::endsLongPromotions,
                        "takes no writes",
                        4L),
                argumentSet(
                        "each reinitialization removes the old data",
                        Mode.REINIT,
                        (Function<Situation, Decision>) BrokenRules::removesDataOnRequest,
                        "two standbys never lose their data",
                        17L),
                argumentSet(
                        "data is removed while there is no leader",
                        Mode.REINIT,
                        (Function<Situation, Decision>) BrokenRules::removesDataWithoutLeader,
                        "the last complete copy is never removed",
                        1L),
                argumentSet(
                        "an interrupted copy is started",
                        Mode.REINIT,
                        (Function<Situation, Decision>) BrokenRules::startsInterruptedCopy,
                        "unfinished copies are never started",
                        9L),
                argumentSet(
                        "a name proves leadership",
                        Mode.NAMESAKE,
                        (Function<Situation, Decision>) BrokenRules::trustsItsName,
                        "one writer|a copy never ends the original",
                        1L),
                argumentSet(
                        "a foreign timeline may lead",
                        Mode.COPIES,
                        (Function<Situation, Decision>) BrokenRules::acceptsEveryTimeline,
                        "a restored copy never leads",
                        64L),
                argumentSet(
                        "promotion without the lease",
                        Mode.PLAIN,
                        (Function<Situation, Decision>) BrokenRules::promotesWithoutLease,
                        "one writer|one line",
                        1L),
                argumentSet(
                        "no stop when the lease ends",
                        Mode.PLAIN,
                        (Function<Situation, Decision>) BrokenRules::neverStops,
                        "one writer|one line",
                        3L),
                argumentSet(
                        "no comparison of logs",
                        Mode.PLAIN,
                        (Function<Situation, Decision>) BrokenRules::comparesNothing,
                        "the best wins",
                        580L),
                argumentSet(
                        "no comparison of logs before following",
                        Mode.PLAIN,
                        (Function<Situation, Decision>) BrokenRules::followsUnseen,
                        "nobody is sent to another's log",
                        40L),
                argumentSet(
                        "hand-over without the last record",
                        Mode.PLAIN,
                        (Function<Situation, Decision>) BrokenRules::handsOverBlindly,
                        "a switchover loses nothing",
                        376L),
                argumentSet(
                        "a restarted primary lets clients in at once",
                        Mode.SYNC,
                        (Function<Situation, Decision>) BrokenRules::letsClientsIn,
                        "what a client sees is never lost",
                        18L),
                argumentSet(
                        "in maintenance mode old data may lead",
                        Mode.PAUSED,
                        (Function<Situation, Decision>) BrokenRules::letsAnyPrimaryLead,
                        "no acknowledged commit is lost",
                        8L),
                argumentSet(
                        "nobody notices that etcd was restored",
                        Mode.RESTORED,
                        (Function<Situation, Decision>) BrokenRules::believesEveryBackup,
                        "no acknowledged commit is lost",
                        232L));
    }

    @ParameterizedTest
    @MethodSource("brokenRules")
    @Timeout(value = 3, unit = TimeUnit.MINUTES)
    void aBrokenRuleIsFound(
            Mode mode, Function<Situation, Decision> rules, String expected, long likelySeed) {
        assertFound(mode, rules, expected, likelySeed);
    }

    @Test
    @Timeout(value = 3, unit = TimeUnit.MINUTES)
    void aLeaderThatHangsAndKeepsTheLeadershipIsFound() {
        assertFound(Mode.LASTING, BrokenRules::keepsSilentLeader, "takes no writes", 17L);
    }

    @Test
    @Timeout(value = 3, unit = TimeUnit.MINUTES)
    void aStandbyWhoseLogIsGoneAndThatIsNeverCopiedIsFound() {
        assertFound(Mode.GONE, BrokenRules::neverCopiesAnew, "broken\\.waits", 1L);
    }

    /**
     * Some seed must show the violation. The search takes up to a minute, so it begins with the
     * seed that showed it last. After a change of the simulation that may be another one, which is
     * printed.
     */
    private static void assertFound(
            Mode mode, Function<Situation, Decision> rules, String expected, long likelySeed) {
        OptionalLong found =
                LongStream.concat(LongStream.of(likelySeed), LongStream.rangeClosed(1, SEEDS))
                        .filter(seed ->
                                Simulation.run(seed, false, mode, rules)
                                        .violation()
                                        .filter(Pattern.compile(expected).asPredicate())
                                        .isPresent())
                        .findFirst();

        assertThat(found).isPresent();
        if (found.getAsLong() != likelySeed) {
            System.out.printf(
                    "To save time, replace the seed %d of \"%s\" in %s by %d%n",
                    likelySeed, expected, mode, found.getAsLong());
        }
    }

    static Stream<Arguments> foundDefectsOfModes() {
        return Stream.of(
                argumentSet("a voter voted before it had replayed its log", Mode.SYNC, 715L),
                argumentSet("data of the current generation stayed unmarked", Mode.PITR, 63L),
                argumentSet("an undo chose a member that can't be elected", Mode.PITR, 65L),
                argumentSet("a leader without etcd forgot its own timeline", Mode.PITR, 227L),
                argumentSet("a second undo needed data that the first had used", Mode.PITR, 552L),
                argumentSet("a cancelled undo lost the last commits", Mode.PITR, 460_000_350L),
                argumentSet(
                        "an undo waited for a member that failsafe mode bars",
                        Mode.PITR,
                        460_001_531L),
                argumentSet(
                        "an asynchronous leader forgot its own timeline", Mode.PITR, 460_001_562L),
                argumentSet(
                        "a diverged member blocked the last primary", Mode.EMPTIED, 460_001_883L),
                argumentSet("new data was started and undone at once", Mode.PITR, 460_000_513L),
                argumentSet("a question cost a short lease its renewal", Mode.STOPS, 9_100_052L),
                argumentSet("a missed shutdown wasn't published", Mode.STOPS, 460_000_756L),
                argumentSet("an outsider won by such a vote", Mode.SYNC, 1063L),
                argumentSet("an unchecked stream counted as the leader's", Mode.GONE, 320_000_014L),
                argumentSet(
                        "a fence dropped the end of a switchover's WAL", Mode.SYNC, 350_036_475L),
                argumentSet(
                        "a hand-over went on after an operator's start", Mode.PAUSED, 350_036_937L),
                argumentSet(
                        "a promotion replayed a test restore's timeline",
                        Mode.COPIES,
                        360_002_338L),
                argumentSet(
                        "a new agent reported its primary as stopped", Mode.PAUSED, 370_005_337L),
                argumentSet(
                        "a timeline from before a leader's term counted as its own",
                        Mode.COPIES,
                        380_004_399L),
                argumentSet(
                        "the former primary replayed a test restore after a short term",
                        Mode.COPIES,
                        420_015_517L),
                argumentSet(
                        "a missed clean shutdown counted as one that was cut short",
                        Mode.PAUSED,
                        450_047_005L),
                argumentSet(
                        "earlier failed promotions hid the remedy for a blocked election",
                        Mode.LASTING,
                        450_049_373L),
                argumentSet(
                        "a chosen primary led while the sync key named another",
                        Mode.PAUSED,
                        390_011_221L),
                argumentSet(
                        "a standby missed a restore that its timeline showed",
                        Mode.RESTORED,
                        400_005_365L),
                argumentSet(
                        "a copy followed other WAL after three failed starts",
                        Mode.PAUSED,
                        410_000_792L),
                argumentSet("a request promoted whom no leader asks", Mode.FAILSAFE, 387L),
                argumentSet("the named one lagged, the best wasn't named", Mode.FAILSAFE, 947L),
                argumentSet(
                        "a member with more WAL joined after the leader lost etcd",
                        Mode.FAILSAFE,
                        7_000_359L),
                argumentSet(
                        "the last member never started, and asked for no help",
                        Mode.LASTING,
                        7_000_279L),
                argumentSet(
                        "a new lease left no time to stop before the watchdog",
                        Mode.LASTING,
                        7_000_673L),
                argumentSet(
                        "a member voted as a standby while it was promoted",
                        Mode.UNFENCED,
                        7_000_619L),
                argumentSet(
                        "a diverged standby leader left every member lagging",
                        Mode.REMOTE,
                        8_000_109L),
                argumentSet(
                        "a failed promotion in maintenance mode kept the sync key",
                        Mode.PAUSED,
                        9_006_844L),
                argumentSet("an interrupted rewind asked for no help", Mode.LASTING, 9_005_653L),
                argumentSet(
                        "an outage of etcd doubled the start timeout", Mode.LASTING, 9_009_017L),
                argumentSet(
                        "the watchdog stayed armed when maintenance mode began",
                        Mode.PAUSED,
                        9_017_548L),
                argumentSet(
                        "a standby followed a hanging leader with other WAL",
                        Mode.LASTING,
                        9_017_970L),
                argumentSet("comparisons with a hanging leader ran out", Mode.LASTING, 20_001_201L),
                argumentSet(
                        "a promotion replayed a restored copy's timeline",
                        Mode.COPIES,
                        30_000_464L),
                argumentSet(
                        "an outsider won with a timeline that was given up",
                        Mode.PAUSED,
                        50_002_301L),
                argumentSet("a comparison outlived a late promotion", Mode.GONE, 50_003_351L),
                argumentSet(
                        "the last leader was rewound to a stale primary",
                        Mode.UNFENCED,
                        50_021_029L),
                argumentSet(
                        "a reinit copied from a leader that wasn't promoted",
                        Mode.REINIT,
                        50_015_252L),
                argumentSet(
                        "the last leader's report of a foreign timeline was forgotten",
                        Mode.COPIES,
                        50_020_615L),
                argumentSet(
                        "a restart without the leader key showed unconfirmed commits",
                        Mode.PAUSED,
                        60_001_314L),
                argumentSet(
                        "a member that missed a term didn't wait for the switchover",
                        Mode.PAUSED,
                        100_004_131L),
                argumentSet(
                        "a replaced primary was confirmed in failsafe mode",
                        Mode.UNFENCED,
                        110_000_429L),
                argumentSet(
                        "a leader stopped by hand didn't publish its last record",
                        Mode.PAUSED,
                        110_003_270L),
                argumentSet(
                        "a promotion outlived its agent and the leader key",
                        Mode.LASTING,
                        120_005_094L),
                argumentSet(
                        "a new agent voted while its server was promoted",
                        Mode.UNFENCED,
                        120_006_757L),
                argumentSet(
                        "a failed release made a member forget a rollback",
                        Mode.RESTORED,
                        160_000_375L),
                argumentSet(
                        "failed comparisons with a former leader delayed following",
                        Mode.LASTING,
                        170_016_198L),
                argumentSet(
                        "a stop hung after its last record, and asked for no help",
                        Mode.LASTING,
                        170_020_824L),
                argumentSet("two standbys deferred to each other", Mode.FAILSAFE, 95_000_158L),
                argumentSet("a restored copy's timeline led", Mode.COPIES, 200_000_917L),
                argumentSet("the last leader's answer was forgotten", Mode.COPIES, 230_048_029L),
                argumentSet("a short term counted as unpublished", Mode.COPIES, 230_041_287L),
                argumentSet(
                        "an unreachable standby counted as promoted", Mode.COPIES, 230_003_831L),
                argumentSet(
                        "a restored leader key made two primaries", Mode.RESTORED, 200_002_371L),
                argumentSet(
                        "a former standby leader was followed without a comparison",
                        Mode.REMOTE,
                        210_003_126L),
                argumentSet("a view from before a freeze took the key", Mode.FAILSAFE, 2038L),
                argumentSet("no alarm rang in the last turn of a lease", Mode.FAILSAFE, 5547L),
                argumentSet(
                        "a failover in maintenance mode ignored failsafe mode", Mode.PAUSED, 624L),
                argumentSet("strict mode left a standby ahead", Mode.BUSY, 792L));
    }

    @ParameterizedTest
    @MethodSource("foundDefectsOfModes")
    @Timeout(60)
    void aFoundDefectOfAModeStaysFixed(Mode mode, long seed) {
        assertThat(Simulation.run(seed, false, mode).violation()).isEmpty();
    }

    /** Defects that the simulation found, by what each seed showed when it did. */
    static Stream<Arguments> foundDefects() {
        return Stream.of(
                argumentSet("a machine was reset in place of a stop of its server", 96L),
                argumentSet("a longer log won over the timeline of a lost leader", 65_985L),
                argumentSet("an answer from before the promotion hid a primary", 212L),
                argumentSet("a longer log off the cluster's line blocked the election", 164L),
                argumentSet("a failed crash recovery was never tried again", 89L),
                argumentSet("a standby on another timeline of the same number stalled", 26L),
                argumentSet("two timelines of one number that left at one place", 59L),
                argumentSet("a promotion went on after it had counted as failed", 961L),
                argumentSet("a lost lease was replaced and the key taken in one turn", 1151L),
                argumentSet("a second request took the place of the one served", 1011L),
                argumentSet("an unhelpful rewind was repeated without end", 1394L),
                argumentSet("a late release took the key from a writing server", 3472L),
                argumentSet("the key went away while the server was starting", 4454L),
                argumentSet("a broken clone was to be started, seen as it was before", 42415L),
                argumentSet("a new agent gave the key of an unseen primary away", 52540L),
                argumentSet("a candidate didn't ask the old leader", 11464L),
                argumentSet("a lagging member won when the heir was lost", 18093L),
                argumentSet("a log was followed on by another of its number", 94_028_452L),
                argumentSet("a switchover that a crash broke off lost commits", 92_005_972L));
    }

    @ParameterizedTest
    @MethodSource("foundDefects")
    @Timeout(60)
    void aFoundDefectStaysFixed(long seed) {
        assertThat(Simulation.run(seed, false).violation()).isEmpty();
    }
}
