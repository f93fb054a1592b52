package io.kumki.agent.features.dump;

import io.kumki.agent.config.DumpSettings;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Which member dumps, when, and which dumps expire. Pure. */
final class DumpPlan {
    private DumpPlan() {}

    /**
     * The members that can dump, the preferred one first. A standby that is tagged to take no
     * readers or no leadership may be delayed, so it comes after the leader.
     */
    static List<Member> candidates(Collection<Member> members, MemberName leader) {
        return members.stream()
                .filter(member -> member.status().running())
                .filter(member -> member.name().equals(leader) || member.streams())
                .sorted(
                        Comparator.comparingInt((Member member) -> rank(member, leader))
                                .thenComparing(Member::name))
                .toList();
    }

    private static int rank(Member member, MemberName leader) {
        if (member.name().equals(leader)) {
            return 1;
        }
        return member.tags().nofailover() || member.tags().noloadbalance() ? 2 : 0;
    }

    /**
     * Intervals count from the epoch, so that all members and restarted agents use the same ones.
     */
    static boolean sameInterval(Instant one, Instant other, Duration interval) {
        return one.getEpochSecond() / interval.toSeconds()
                == other.getEpochSecond() / interval.toSeconds();
    }

    /** The dump that makes the wanted one unnecessary. */
    static Optional<DumpFile> alreadyTaken(
            DumpFile wanted, List<DumpFile> stored, Duration interval) {
        return stored.stream()
                .filter(file ->
                        file.sameSeries(wanted)
                                && sameInterval(file.time(), wanted.time(), interval))
                .max(Comparator.comparing(DumpFile::time));
    }

    /**
     * The dumps that a new one replaces. It counts dumps and not their age, so a long outage
     * expires nothing.
     */
    static List<DumpFile> expired(DumpFile fresh, List<DumpFile> stored, DumpSettings settings) {
        List<DumpFile> older =
                stored.stream()
                        .filter(file ->
                                file.sameSeries(fresh) && file.time().isBefore(fresh.time()))
                        .sorted(Comparator.comparing(DumpFile::time).reversed())
                        .toList();
        Set<Instant> days = new HashSet<>(Set.of(fresh.time().truncatedTo(ChronoUnit.DAYS)));
        List<DumpFile> expired = new ArrayList<>();
        for (int i = 0; i < older.size(); i++) {
            boolean daily =
                    days.size() <= settings.keepDaily()
                            && days.add(older.get(i).time().truncatedTo(ChronoUnit.DAYS));
            if (!daily && i + 1 >= settings.keepLast()) {
                expired.add(older.get(i));
            }
        }
        return expired;
    }

    /** Dumps and loads leave a tenth of a volume free, but at most 2 GB. */
    static boolean nearlyFull(long freeBytes, long totalBytes) {
        return freeBytes < Math.min(totalBytes / 10, 2L << 30);
    }
}
