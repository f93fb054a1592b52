package io.kumki.agent.names;

import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import io.kumki.ha.model.Situation;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Looks up the members' host names in advance. A failover needs addresses that nothing has asked
 * for until then. On the loop's context.
 */
public final class MemberHosts {

    private static final Duration INTERVAL = Duration.ofMinutes(1);

    /** With a new lease, the same host name may mean another machine. */
    private record Place(Member.Addresses addresses, long leaseId) {}

    private List<Place> places = List.of();
    private long lookedNanos;

    /** Doesn't block. */
    public void afterTurn(Situation s) {
        List<Place> now =
                s.cluster().members().values().stream()
                        .map(member -> new Place(member.addresses(), member.leaseId()))
                        .toList();
        if (now.equals(places) && s.since(lookedNanos).compareTo(INTERVAL) < 0) {
            return;
        }
        places = now;
        lookedNanos = s.nowNanos();
        now.stream()
                .map(Place::addresses)
                .flatMap(one -> Stream.concat(one.apiUrl().stream(), one.connUrl().stream()))
                .flatMap(url -> host(url).stream())
                .distinct()
                .forEach(HostNames::refresh);
    }

    /** Empty if it isn't a URL. */
    public static Optional<String> host(String url) {
        try {
            return UrlPlace.of(URI.create(url)).map(UrlPlace::host);
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
