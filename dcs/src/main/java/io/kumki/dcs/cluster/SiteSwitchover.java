package io.kumki.dcs.cluster;

import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Checks a switchover to a site before it is requested. The REST API and the client use it. */
public record SiteSwitchover(ClusterView cluster, ClusterSettings settings, Site site) {

    /** The standbys of the site whose tags let them take over. */
    public List<Member> candidates() {
        return members().stream().filter(member -> obstacle(member).isEmpty()).toList();
    }

    /** Why the request would fail, and what to do; empty if it may succeed. */
    public Optional<String> refusal() {
        if (members().isEmpty()) {
            return Optional.of("no member is in the site \"" + site + "\"" + sites());
        }
        // Patroni ignores the site, and might hand over to another one
        if (cluster.leaderMember().filter(leader -> leader.site().isEmpty()).isPresent()) {
            return Optional.of(
                    "the leader reports no site, so it may ignore one. Name a candidate instead");
        }
        if (!candidates().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "no member of the site \"%s\" can take over: %s%s"
                        .formatted(
                                site,
                                members().stream()
                                        .map(one -> one.name() + " " + obstacle(one).orElseThrow())
                                        .collect(Collectors.joining(", ")),
                                sites()));
    }

    /** Whether a standby's tags keep it from becoming synchronous. */
    public static boolean isNeverSynchronous(Member member, ClusterView cluster) {
        Tags tags = member.tags();
        boolean cascades =
                tags.replicatefrom()
                        .filter(from -> !cluster.leadership().heldBy(from))
                        .flatMap(cluster::member)
                        .isPresent();
        return tags.nosync() || tags.nostream() || cascades;
    }

    private Optional<String> obstacle(Member member) {
        if (cluster.leadership().heldBy(member.name())) {
            return Optional.of("is already the leader");
        }
        if (member.tags().nofailover()) {
            return Optional.of("is tagged nofailover");
        }
        boolean mustBecomeSynchronous =
                settings.synchronousMode() == ClusterSettings.SynchronousMode.ON
                        && settings.standbyCluster().isEmpty()
                        && !cluster.sync().namesStandby(member.name());
        return mustBecomeSynchronous && isNeverSynchronous(member, cluster)
                ? Optional.of(
                        "can't become synchronous with the tag nosync, nostream or replicatefrom")
                : Optional.empty();
    }

    private List<Member> members() {
        return cluster.members().values().stream()
                .filter(member -> member.site().equals(Optional.of(site)))
                .toList();
    }

    private String sites() {
        return ". "
                + Site.listed(
                        cluster.members().values().stream()
                                .flatMap(member -> member.site().stream())
                                .toList());
    }
}
