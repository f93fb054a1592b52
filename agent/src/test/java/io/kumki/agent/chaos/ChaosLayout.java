package io.kumki.agent.chaos;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Where the hosts of a trial are. */
@SuppressWarnings("ImmutableEnumChecker") // the collections are unmodifiable
enum ChaosLayout {
    NO_SITES(List.of("n1", "n2", "n3"), List.of("n1", "n2", "n3"), Map.of()),
    /** Two members and a witness, without sites. */
    TWO_MEMBERS(List.of("n1", "n2"), List.of("n1", "n2", "e1"), Map.of()),
    THREE_ZONES(
            List.of("n1", "n2", "n3"),
            List.of("n1", "n2", "n3"),
            Map.of("n1", "a", "n2", "b", "n3", "c")),
    TWO_SERVERS(
            List.of("n1", "n2"),
            List.of("n1", "n2", "e1"),
            Map.of("n1", "a", "n2", "b", "e1", "c")),
    /** The leader has a standby in its own site. */
    TWO_AND_ONE(
            List.of("n1", "n2", "n3"),
            List.of("n1", "n3", "e1"),
            Map.of("n1", "a", "n2", "a", "n3", "b", "e1", "c"));

    static final String WITNESS = "e1";

    final List<String> members;
    final List<String> etcdHosts;
    private final Map<String, String> sites;

    ChaosLayout(List<String> members, List<String> etcdHosts, Map<String, String> sites) {
        this.members = members;
        this.etcdHosts = etcdHosts;
        this.sites = sites;
    }

    boolean hasSites() {
        return !sites.isEmpty();
    }

    Optional<String> site(String host) {
        return Optional.ofNullable(sites.get(host));
    }

    List<String> hosts() {
        return Stream.concat(members.stream(), etcdHosts.stream()).distinct().toList();
    }

    /** The hosts in this one's site, including itself. */
    List<String> beside(String host) {
        return hosts().stream().filter(other -> site(other).equals(site(host))).toList();
    }

    /** Lines of the dynamic configuration, as {@code kumkictl init} writes them. */
    String settings() {
        return site("n1").map(_ -> "\nsynchronous_cross_site: prefer_remote").orElse("")
                + site(WITNESS)
                        .map(site -> "\netcd_sites: {" + WITNESS + ": " + site + "}")
                        .orElse("");
    }
}
