package io.kumki.ctl.install.adoption;

import io.kumki.config.schema.Secrets;
import io.kumki.ctl.install.machine.ClusterAccessRules;
import io.kumki.ctl.install.machine.Inheritance;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.HbaLine;
import io.kumki.dcs.cluster.IpNetwork;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Chooses the settings and rules of an adopted server that its cluster takes over. */
final class Inheriting {

    /** These settings tie the server to Debian's places, or the agent derives them. */
    private static final Pattern OF_MEMBER =
            Pattern.compile(
                    "data_directory|(config|hba|ident|external_pid)_file|stats_temp_directory|listen_addresses|port|cluster_name"
                            + "|primary_.*|recovery_(target.*|end_command|min_apply_delay)|restore_command|archive_cleanup_command|promote_trigger_file"
                            + "|synchronous_standby_names");

    private static final Pattern OF_CLUSTER =
            Pattern.compile(
                    "ssl|ssl_(cert|key)_file|ssl_passphrase_command.*|password_encryption|wal_log_hints"
                            + "|logging_collector|log_(destination|directory|filename|truncate_on_rotation|rotation_size)");

    /** {@code initdb} and Debian write these, so they aren't the operator's choices. */
    private static final Set<String> AS_INSTALLED =
            Set.of(
                    "max_connections=100",
                    "shared_buffers=128MB",
                    "max_wal_size=1GB",
                    "min_wal_size=80MB",
                    "dynamic_shared_memory_type=posix",
                    "log_line_prefix=%m [%p] %q%u@%d ",
                    "unix_socket_directories=/var/run/postgresql",
                    "ssl=on",
                    "ssl_cert_file=/etc/ssl/certs/ssl-cert-snakeoil.pem",
                    "ssl_key_file=/etc/ssl/private/ssl-cert-snakeoil.key");

    private Inheriting() {}

    static Inheritance from(ExistingServer server, Description cluster) {
        SortedMap<String, String> parameters = new TreeMap<>();
        SortedMap<String, String> secrets = new TreeMap<>();
        List<String> replaced = new ArrayList<>();
        server.settings()
                .forEach((name, value) -> {
                    if (OF_MEMBER.matcher(name).matches()
                            || AS_INSTALLED.contains(name + "=" + value)) {
                        return;
                    }
                    boolean ofBackups =
                            cluster.options().backups().isPresent()
                                    && name.matches("archive_(mode|command|library)");
                    if (ofBackups || OF_CLUSTER.matcher(name).matches() || isTooLow(name, value)) {
                        replaced.add(name);
                    } else if (mayHoldSecret(server, name, value)) {
                        secrets.put(name, value);
                    } else {
                        parameters.put(name, value);
                    }
                });
        return new Inheritance(
                parameters,
                secrets,
                rules(HbaLine.parse(server.text("accessFile")), cluster),
                HbaLine.parse(server.text("identFile")).stream().map(HbaLine::toString).toList(),
                replaced);
    }

    /** No pattern finds every key in a command, or in an application's own setting. */
    private static boolean mayHoldSecret(ExistingServer server, String name, String value) {
        return !value.isEmpty()
                && (name.endsWith("_command")
                        || server.texts("freeTexts").contains(name)
                        || !value.equals(Secrets.masked(name, value)));
    }

    /**
     * Whether a cluster can't use the value. An example is {@code wal_level=minimal}, with which no
     * standby could follow.
     */
    private static boolean isTooLow(String name, String value) {
        return ControlledParameters.rule(name)
                .filter(rule -> rule.read().apply(value).isEmpty())
                .isPresent();
    }

    /**
     * The roles that the cluster's rules may admit and the server's own don't, with their networks.
     */
    static Map<List<String>, Set<String>> newcomers(ExistingServer server, Description cluster) {
        List<HbaLine> kept = withoutFinalRefusal(HbaLine.parse(server.text("accessFile")));
        List<String> members = ClusterAccessRules.ownNetworks(cluster);
        Map<List<String>, Set<String>> newcomers = new LinkedHashMap<>();
        for (String network :
                Stream.concat(members.stream(), cluster.clients().networks().stream()).toList()) {
            List<String> roles =
                    server.rolesWithPassword().stream()
                            .filter(role ->
                                    members.contains(network)
                                            || !Clients.CLUSTER_ROLES.contains(role))
                            .filter(role ->
                                    kept.stream().noneMatch(line -> decides(line, role, network)))
                            .toList();
            if (!roles.isEmpty()) {
                newcomers.computeIfAbsent(roles, _ -> new TreeSet<>()).add(network);
            }
        }
        return newcomers;
    }

    /**
     * Whether no later rule applies to this role's logins with TLS from this network. In doubt, it
     * doesn't.
     */
    private static boolean decides(HbaLine line, String role, String network) {
        Optional<IpNetwork> wanted = IpNetwork.parse(network);
        return line.type().matches("host(ssl)?")
                && line.databases().contains("all")
                && line.roles().stream()
                        .anyMatch(token ->
                                token.equals("all") || HbaLine.unquoted(token).equals(role))
                && (line.address().equals("all")
                        || wanted.isPresent()
                                && line.network()
                                        .filter(own -> own.contains(wanted.get()))
                                        .isPresent());
    }

    /**
     * At the end, a refusal of everything only repeats PostgreSQL's default, and would hide the
     * cluster's rules.
     */
    private static List<HbaLine> withoutFinalRefusal(List<HbaLine> lines) {
        List<HbaLine> kept = new ArrayList<>(lines);
        int refusals = (int) lines.reversed().stream().takeWhile(HbaLine::rejects).count();
        kept.subList(kept.size() - refusals, kept.size()).removeIf(HbaLine::coversEverything);
        return kept;
    }

    private static List<String> rules(List<HbaLine> lines, Description cluster) {
        List<HbaLine> kept = withoutFinalRefusal(lines);
        List<String> rules = new ArrayList<>();
        if (kept.stream()
                .anyMatch(line ->
                        line.isOverNetwork() && !Inheritance.BY_PASSWORD.contains(line.method()))) {
            // such a rule could lock the members out
            rules.addAll(ClusterAccessRules.aboveAdopted(ClusterAccessRules.ownNetworks(cluster)));
        }
        kept.forEach(line -> rules.add(line.toString()));
        return rules;
    }
}
