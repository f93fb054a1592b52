package io.kumki.ha.sync;

import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.Site;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What {@code synchronous_cross_site} means for the leader's choice of standbys (ADR 28).
 *
 * <p>With a remote value, fewer local standbys are listed than a commit waits for. So every commit
 * is confirmed outside the leader's site, and the voters there are enough for an election.
 *
 * @param here the leader's site
 */
record SiteChoice(Site here, CrossSite value) {

    /** Empty if sites don't matter. */
    static Optional<SiteChoice> of(Situation s) {
        CrossSite value = s.settings().synchronousCrossSite();
        return s.self()
                .site()
                .filter(_ -> value != CrossSite.ANY)
                .map(here -> new SiteChoice(here, value));
    }

    /** Whether a member in this site may confirm commits at all. */
    boolean allows(Optional<Site> site) {
        return value.allows(Optional.of(here), site);
    }

    /** A member without a site is neither local nor remote. */
    boolean prefers(Optional<Site> site) {
        return site.filter(one -> one.equals(here) != value.confirmsRemotely()).isPresent();
    }

    /** Whether a standby in one site can take the place of one in the other. */
    boolean isAsGood(Optional<Site> site, Optional<Site> replaced) {
        return site.equals(replaced) || prefers(site) && value != CrossSite.BALANCED;
    }

    /**
     * The standbys that the sites ask for.
     *
     * @param working the allowed standbys that confirm, best first
     * @param stalled those that have stopped confirming, which only fill a shortage
     * @param kind a quorum also lists every other preferred standby that can vote
     */
    List<Member> choose(
            List<Member> working, List<Member> stalled, int count, SyncDemand.Kind kind) {
        List<Member> first =
                Stream.concat(ordered(working).stream(), ordered(stalled).stream())
                        .limit(count)
                        .toList();
        Stream<Member> voters =
                working.stream()
                        .filter(_ -> kind == SyncDemand.Kind.ANY)
                        .filter(member -> prefers(member.site()) && !member.tags().nofailover());
        return Stream.concat(first.stream(), voters).distinct().toList();
    }

    /** Whether the setting asks for a remote standby, and these names include one. */
    boolean namesRemote(Situation s, Collection<String> names) {
        return value.confirmsRemotely()
                && s.cluster().members().values().stream()
                        .filter(member -> names.contains(member.name().value()))
                        .anyMatch(member -> prefers(member.site()));
    }

    private List<Member> ordered(List<Member> members) {
        List<Member> preferredFirst =
                members.stream()
                        .sorted(
                                Comparator.comparing((Member one) -> !prefers(one.site()))
                                        .thenComparing(one -> one.site().isEmpty()))
                        .toList();
        return value == CrossSite.BALANCED ? inTurns(preferredFirst) : preferredFirst;
    }

    /** The best of each site, then the second best, and so on. Members without a site are last. */
    private static List<Member> inTurns(List<Member> members) {
        Map<Optional<Site>, List<Member>> bySite = new LinkedHashMap<>();
        members.forEach(one -> bySite.computeIfAbsent(one.site(), _ -> new ArrayList<>()).add(one));
        List<Member> withoutSite = bySite.getOrDefault(Optional.<Site>empty(), List.of());
        bySite.remove(Optional.<Site>empty());
        List<Member> turns = new ArrayList<>();
        for (int turn = 0; turn < members.size(); turn++) {
            for (List<Member> site : bySite.values()) {
                site.stream().skip(turn).findFirst().ifPresent(turns::add);
            }
        }
        turns.addAll(withoutSite);
        return turns;
    }
}
