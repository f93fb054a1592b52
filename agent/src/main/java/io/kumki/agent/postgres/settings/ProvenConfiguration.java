package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.common.files.ForeignText;
import io.kumki.dcs.cluster.ConfigMask;
import io.kumki.dcs.cluster.ParameterChange;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configuration of the last successful start, as a fallback. A value in etcd must not keep all
 * servers down, and {@code postgres -C} misses some mistakes. Examples are a missing library,
 * {@code ssl} without a certificate, too much memory, too few slots, a {@code wal_level} too low
 * for logical slots, and a broken {@code pg_hba.conf}.
 *
 * @param parameters to start with
 * @param accessRules content of {@code pg_hba.conf} to start with, if that was changed too
 * @param changes what is different from what is wanted
 */
public record ProvenConfiguration(
        SortedMap<String, String> parameters,
        Optional<String> accessRules,
        SortedMap<String, ParameterChange> changes) {

    private static final Logger LOG = LoggerFactory.getLogger(ProvenConfiguration.class);

    /** The server's address and name never fall back. Standby names are set elsewhere. */
    private static final Set<String> AS_WANTED =
            Set.of(
                    "listen_addresses",
                    "port",
                    "cluster_name",
                    PostgresConfig.NAMESPACE,
                    "unix_socket_directories",
                    "hba_file",
                    "ident_file",
                    "hot_standby",
                    ConfigFiles.SYNC_SLOTS,
                    "synchronous_standby_names");

    /** The parameters that only a start can refuse. */
    private static final Pattern SUSPECTS =
            Pattern.compile(
                    "shared_.*|ssl.*|huge_page.*|max_.*|wal_(level|buffers)|.*_(buffers|type|method)|log_directory|logging_collector|dynamic_library_path");

    /** Each try delays the start by about a tenth of a second. */
    private static final int MOST_SINGLE_TRIES = 6;

    /**
     * @param failed the parameters of the start that failed
     * @param standby keeps the new values of parameters that must be at least as high as on the
     *     primary
     * @return empty if nothing was changed since the last start that succeeded
     */
    public static Optional<ProvenConfiguration> insteadOf(
            SortedMap<String, String> failed, ServerSetup installation, boolean standby) {
        Path dataDir = installation.dataDir();
        SortedMap<String, String> last =
                GeneratedConf.readIfPossible(
                        dataDir.resolve(
                                installation.config().files().configBaseName() + ".conf.backup"));
        if (last.isEmpty()) {
            return Optional.empty();
        }
        last.keySet().removeAll(RecoverySettings.NAMES);
        last.remove("include");
        if (!failed.containsKey(PluginList.LIST)
                && PluginList.isDefault(last.getOrDefault(PluginList.LIST, ""))) {
            last.remove(PluginList.LIST);
        }
        last.entrySet().removeAll(ServerParameters.defaults(installation).entrySet());
        SortedMap<String, String> parameters = new TreeMap<>(failed);
        SortedMap<String, ParameterChange> changes = new TreeMap<>();
        SortedSet<String> names = new TreeSet<>(failed.keySet());
        names.addAll(last.keySet());
        for (String name : names) {
            String before = last.get(name);
            String wanted = failed.get(name);
            boolean kept =
                    AS_WANTED.contains(name)
                            || standby && ServerParameters.mustNotShrink(name)
                            // logical slots can forbid a lower level, but never a higher one
                            || name.equals("wal_level") && !"logical".equals(before);
            if (kept || before != null && before.equals(wanted)) {
                continue;
            }
            if (before == null) {
                parameters.remove(name);
            } else {
                parameters.put(name, before);
            }
            changes.put(
                    name,
                    new ParameterChange(
                            before == null ? "" : before, wanted == null ? "" : wanted));
        }
        Optional<String> rules = accessRules(installation, failed);
        return changes.isEmpty() && rules.isEmpty()
                ? Optional.empty()
                : Optional.of(new ProvenConfiguration(parameters, rules, changes));
    }

    private static Optional<String> accessRules(
            ServerSetup installation, SortedMap<String, String> failed) {
        if (installation.config().pgHba().isEmpty() || failed.containsKey("hba_file")) {
            return Optional.empty();
        }
        try {
            Path file = installation.inConfigDir("pg_hba.conf");
            Path copy = installation.dataDir().resolve("pg_hba.conf.backup");
            if (!Files.exists(copy)) {
                return Optional.empty();
            }
            ClientGate gate = new ClientGate(installation);
            String open = ForeignText.read(copy);
            if (installation.foreignRules().stream()
                    .map(ConfigFiles::text)
                    .anyMatch(open::equals)) {
                return Optional.empty(); // they may admit clients that this role must refuse
            }
            String before = gate.closed() ? gate.narrowed(open.lines().toList()) : open;
            return before.equals(ForeignText.read(file)) ? Optional.empty() : Optional.of(before);
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log("the access rules of the last start can't be read");
            return Optional.empty();
        }
    }

    /**
     * What to try, the smallest change first, so that the fallback undoes only what keeps the
     * server from starting. This is the last.
     *
     * @param failed the parameters of the start that failed
     */
    public List<ProvenConfiguration> smallestFirst(SortedMap<String, String> failed) {
        List<String> suspects =
                changes.keySet().stream().filter(SUSPECTS.asMatchPredicate()).toList();
        List<String> all = List.copyOf(changes.keySet());
        List<ProvenConfiguration> tries = new ArrayList<>();
        tries.add(only(List.of(), accessRules, failed));
        Stream.concat(suspects.stream(), all.stream())
                .distinct()
                .limit(MOST_SINGLE_TRIES)
                .forEach(name -> tries.add(only(List.of(name), Optional.empty(), failed)));
        tries.add(only(suspects, Optional.empty(), failed));
        tries.add(only(all, Optional.empty(), failed));
        tries.add(only(suspects, accessRules, failed));
        tries.add(this);
        return tries.stream()
                .filter(one -> !one.changes.isEmpty() || one.accessRules.isPresent())
                .distinct()
                .toList();
    }

    private ProvenConfiguration only(
            List<String> names, Optional<String> rules, SortedMap<String, String> failed) {
        SortedMap<String, String> values = new TreeMap<>(failed);
        names.forEach(name -> values.compute(name, (_, _) -> parameters.get(name)));
        SortedMap<String, ParameterChange> undone = new TreeMap<>(changes);
        undone.keySet().retainAll(names);
        return new ProvenConfiguration(values, rules, undone);
    }

    /** The names and wanted values that were left out, for people. */
    public String described() {
        String parameters =
                changes.entrySet().stream()
                        .map(change ->
                                change.getKey()
                                        + (change.getValue().newValue().isEmpty()
                                                ? " (removed)"
                                                : "="
                                                        + ConfigMask.parameter(
                                                                change.getKey(),
                                                                change.getValue().newValue())))
                        .collect(Collectors.joining(", "));
        return accessRules.isEmpty()
                ? parameters
                : (parameters.isEmpty() ? "" : parameters + ", ") + "pg_hba";
    }

    /** One sentence for {@code /patroni} and the log. */
    public String problem() {
        return "the server doesn't start with "
                + described()
                + ": it runs with the configuration of its last start; correct what its log"
                + " complains of (kumkictl edit-config), then restart it";
    }
}
