package io.kumki.agent.postgres;

import io.kumki.agent.names.HostNames;
import io.kumki.agent.postgres.settings.RecoverySettings;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.ha.model.StandbyTarget;
import io.kumki.ha.model.Upstream;
import java.net.InetAddress;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Gives the WAL receiver the address of the member that it streams from. Nothing can interrupt its
 * own lookup, and a promotion would wait for that. The name stays for TLS and the password file.
 */
final class UpstreamAddress {

    private static final String ADDRESSES = "hostaddr";

    private UpstreamAddress() {}

    /** The member's host; empty for a remote cluster, whose name may move to another server. */
    static Optional<String> host(StandbyTarget target) {
        return target.upstream()
                .filter(upstream -> upstream.member().isPresent())
                .map(Upstream::host)
                .filter(host -> !host.equals("localhost") && !host.startsWith("/"));
    }

    /**
     * Doesn't block.
     *
     * @param before the settings in the server's file
     */
    static RecoverySettings added(
            RecoverySettings settings, StandbyTarget target, Map<String, String> before) {
        Optional<String> host = host(target);
        List<String> addresses = host.map(name -> addresses(name, before)).orElse(List.of());
        if (addresses.isEmpty()) {
            return settings;
        }
        SortedMap<String, String> values = new TreeMap<>(settings.values());
        values.computeIfPresent(
                RecoverySettings.CONNINFO,
                (_, text) ->
                        ConnInfo.parse(text)
                                // libpq requires as many names as addresses
                                .with(
                                        "host",
                                        String.join(
                                                ",",
                                                Collections.nCopies(
                                                        addresses.size(), host.orElseThrow())))
                                .with(ADDRESSES, String.join(",", addresses))
                                .text());
        return new RecoverySettings(values, settings.passLines());
    }

    /** A change ends the stream, so neither another order nor a vanished name causes one. */
    private static List<String> addresses(String host, Map<String, String> before) {
        ConnInfo current = ConnInfo.lenient(before.getOrDefault(RecoverySettings.CONNINFO, ""));
        List<String> written =
                current.get(ADDRESSES)
                        .filter(_ -> current.host().equals(Optional.of(host)))
                        .map(text -> List.of(text.split(",", -1)))
                        .orElse(List.of());
        List<String> found =
                HostNames.last(host).orElse(List.of()).stream()
                        .map(InetAddress::getHostAddress)
                        .toList();
        return found.isEmpty() || found.size() == written.size() && written.containsAll(found)
                ? written
                : found;
    }
}
