package io.kumki.ctl.install;

import io.kumki.config.schema.Secrets;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Template;
import io.kumki.dcs.cluster.ControlledParameters;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * What an adopted server passes on to the cluster's dynamic configuration, so that every member
 * serves its applications in the same way.
 *
 * @param secrets the settings that may hold one. Any client can read the dynamic configuration, so
 *     these stay in {@code postgresql.auto.conf}, which the other members get with their copy
 * @param accessRules they come before the cluster's rules, so each keeps its effect
 * @param userMaps the lines of {@code pg_ident.conf}
 * @param slots the names of its replication slots, which the agent must leave alone
 * @param replaced the names of the operator's settings that the cluster has other values for
 */
record Inheritance(
        SortedMap<String, String> parameters,
        SortedMap<String, String> secrets,
        List<String> accessRules,
        List<String> userMaps,
        List<String> slots,
        List<String> replaced) {

    /** They tie the server to Debian's places, or the agent derives them. */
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

    /** With these methods, a rule admits the cluster's own roles too. */
    private static final Set<String> BY_PASSWORD =
            Set.of("scram-sha-256", "md5", "password", "trust");

    static Inheritance of(ExistingServer server, Description cluster) {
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
                rules(AccessLine.parse(server.text("accessFile")), cluster),
                AccessLine.parse(server.text("identFile")).stream()
                        .map(AccessLine::toString)
                        .toList(),
                server.texts("slots"),
                replaced);
    }

    /** The rules that may keep a pooler's password from counting, because they come first. */
    List<String> rulesAgainstPoolers() {
        return AccessLine.parse(String.join("\n", accessRules)).stream()
                .filter(line -> line.admitsOtherMachines() && !BY_PASSWORD.contains(line.method()))
                .map(AccessLine::toString)
                .toList();
    }

    /** No pattern finds every key in a command, or in an application's own setting. */
    private static boolean mayHoldSecret(ExistingServer server, String name, String value) {
        return !value.isEmpty()
                && (name.endsWith("_command")
                        || server.texts("freeTexts").contains(name)
                        || !value.equals(Secrets.masked(name, value)));
    }

    /** The lines for {@code postgresql.auto.conf}. */
    String secretLines() {
        return secrets.entrySet().stream()
                .map(setting ->
                        setting.getKey()
                                + " = "
                                + Template.quoted(setting.getValue())
                                        .replace("\\", "\\\\")
                                        .replace("\n", "\\n")
                                + "\n")
                .collect(Collectors.joining());
    }

    /** Without the secrets. */
    @Override
    public String toString() {
        return "Inheritance" + parameters.keySet();
    }

    /** Such as {@code wal_level=minimal}, with which no standby could follow. */
    private static boolean isTooLow(String name, String value) {
        return ControlledParameters.rule(name)
                .filter(rule -> rule.read().apply(value).isEmpty())
                .isPresent();
    }

    private static List<String> rules(List<AccessLine> lines, Description cluster) {
        // At the end, a refusal of everything only repeats PostgreSQL's default, and would hide the
        // cluster's rules.
        List<AccessLine> kept = new ArrayList<>(lines);
        int refusals =
                (int)
                        lines.reversed().stream()
                                .takeWhile(line -> line.method().equals("reject"))
                                .count();
        kept.subList(kept.size() - refusals, kept.size()).removeIf(AccessLine::coversEverything);
        List<String> rules = new ArrayList<>();
        if (kept.stream()
                .anyMatch(line -> line.isOverNetwork() && !BY_PASSWORD.contains(line.method()))) {
            // such a rule could lock the members out
            rules.addAll(AccessRules.aboveAdopted(AccessRules.ownNetworks(cluster)));
        }
        kept.forEach(line -> rules.add(line.toString()));
        return rules;
    }
}
