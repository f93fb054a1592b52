package io.kumki.health;

import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Roster.Place;
import io.kumki.dcs.cluster.Site;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * In which site each member and each etcd server is. A vanished member keeps the site that the
 * roster has for it. Pure.
 *
 * @param citusMembers those of all Citus groups, because the groups share one etcd
 */
public record SiteMap(
        ClusterView view,
        Roster roster,
        List<Member> citusMembers,
        List<EtcdMember> etcd,
        HostIdentity hosts) {

    /** Whether any member has a site. */
    public boolean inUse() {
        return places().findAny().isPresent();
    }

    /** The sites of all members and of etcd's voters. */
    public SortedSet<Site> sites() {
        return Stream.concat(
                        places().map(Place::site),
                        voters().stream().flatMap(server -> siteOf(server).stream()))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    /** The site of a member of this group. */
    public Optional<Site> siteOf(MemberName name) {
        return view.member(name).isPresent()
                ? view.siteOf(name)
                : Optional.ofNullable(roster.places().get(name)).map(Place::site);
    }

    /** That of the members on its host, or else the one in {@code etcd_sites}. */
    public Optional<Site> siteOf(EtcdMember server) {
        return siteOfHost(server)
                .or(() ->
                        view.settings().etcdSites().entrySet().stream()
                                .filter(entry -> isNamed(server, entry.getKey()))
                                .map(Map.Entry::getValue)
                                .findFirst());
    }

    /** Empty unless the host has members, all in one site. */
    Optional<Site> siteOfHost(EtcdMember server) {
        List<Site> sites =
                places().filter(place -> hosts.overlap(place.hosts(), server.hosts()))
                        .map(Place::site)
                        .distinct()
                        .toList();
        return sites.size() == 1 ? Optional.of(sites.getFirst()) : Optional.empty();
    }

    /** Whether a key of {@code etcd_sites} means this server. */
    boolean isNamed(EtcdMember server, String key) {
        return key.equals(server.name()) || hosts.overlap(List.of(key), server.hosts());
    }

    public List<EtcdMember> voters() {
        return etcd.stream().filter(one -> one.state() != EtcdMember.State.LEARNER).toList();
    }

    /** The voters on machines without a member. None if all of etcd has machines of its own. */
    public List<EtcdMember> witnesses() {
        List<String> used =
                Stream.concat(members().map(Place::hostsOf), places().map(Place::hosts))
                        .flatMap(List::stream)
                        .toList();
        // the roster has no host for a vanished member without a site
        List<String> names = roster.members().keySet().stream().map(MemberName::value).toList();
        List<EtcdMember> alone =
                voters().stream()
                        .filter(server ->
                                !hosts.overlap(used, server.hosts())
                                        && !names.contains(server.name()))
                        .toList();
        return alone.size() < voters().size() ? alone : List.of();
    }

    List<EtcdMember> votersApartFromLeader() {
        List<String> lost = view.leaderMember().map(Place::hostsOf).orElse(List.of());
        return voters().stream().filter(server -> !hosts.overlap(lost, server.hosts())).toList();
    }

    List<EtcdMember> votersWithoutSite() {
        return voters().stream().filter(server -> siteOf(server).isEmpty()).toList();
    }

    List<MemberName> membersWithoutSite() {
        return members()
                .filter(member -> member.site().isEmpty())
                .map(Member::name)
                .distinct()
                .sorted()
                .toList();
    }

    List<MemberName> vanished() {
        return List.copyOf(roster.vanished(view.members().keySet()).keySet());
    }

    /** The hosts whose addresses may place an etcd server. None if every server has its site. */
    List<String> hostsToLookUp() {
        List<EtcdMember> open = inUse() ? votersWithoutSite() : List.of();
        return open.isEmpty()
                ? List.of()
                : Stream.of(
                                open.stream().flatMap(server -> server.hosts().stream()),
                                places().flatMap(place -> place.hosts().stream()),
                                view.settings().etcdSites().keySet().stream())
                        .flatMap(names -> names)
                        .distinct()
                        .toList();
    }

    private Stream<Member> members() {
        return Stream.concat(view.members().values().stream(), citusMembers.stream());
    }

    private Stream<Place> places() {
        return Stream.concat(
                members().flatMap(member -> Place.of(member).stream()),
                vanished().stream().flatMap(name -> Stream.ofNullable(roster.places().get(name))));
    }
}
