package io.kumki.agent.config.merge;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.RefusedConfigException;
import io.kumki.config.Section;
import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SettingType.LoopTime;
import io.kumki.dcs.cluster.SettingsCheck;
import io.kumki.dcs.json.ConfigPatch;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a node works with: defaults, under the dynamic configuration, under the local one.
 *
 * @param postgres what concerns the server, as in effect
 * @param settings what steers the loop: only dynamic
 * @param dynamic the dynamic configuration taken over, its three times adjusted to their rule: what
 *     {@code DynamicConfigCache} keeps
 * @param findings values that were replaced or ignored
 */
public record EffectiveConfig(
        PostgresConfig postgres,
        ClusterSettings settings,
        Map<String, @Nullable Object> dynamic,
        List<ConfigWarning> findings) {

    public EffectiveConfig {
        dynamic = Section.of(dynamic).values();
        findings = List.copyOf(findings);
    }

    private static final List<String> LOOP_TIMES =
            Stream.of(ClusterSetting.values())
                    .filter(setting -> setting.type() instanceof LoopTime)
                    .map(ClusterSetting::key)
                    .toList();

    /** The keys of which a wrong value refuses the configuration. */
    public static final List<String> REFUSABLE =
            Stream.concat(LOOP_TIMES.stream(), Stream.of("postgresql")).toList();

    /** One sentence for each finding. */
    public List<String> warnings() {
        return findings.stream().map(ConfigWarning::text).toList();
    }

    /** The warnings that are about server parameters or {@code pg_hba}. */
    public List<String> parameterProblems() {
        return findings.stream()
                .filter(warning -> !(warning instanceof ConfigWarning.General))
                .map(ConfigWarning::text)
                .toList();
    }

    /** The warnings that say that a server parameter's value isn't in force. */
    public List<String> rejectedParameters() {
        return findings.stream()
                .filter(ConfigWarning.Parameter.class::isInstance)
                .map(ConfigWarning::text)
                .toList();
    }

    /**
     * @param dynamic nested maps, lists and scalars; empty before there is any
     * @throws RefusedConfigException if one of the three times isn't an integer, or {@code
     *     postgresql} or its parameters aren't a mapping. Then nothing of {@code dynamic} may be
     *     used
     */
    public static EffectiveConfig merge(NodeConfig local, Map<String, ?> dynamic)
            throws RefusedConfigException {
        List<String> refusals = refusals(dynamic);
        if (!refusals.isEmpty()) {
            throw new RefusedConfigException(
                    "the dynamic configuration is refused, times and server settings stay as they were: "
                            + String.join("; ", refusals)
                            + "; correct it with \"kumkictl edit-config\"");
        }
        List<String> warnings = new ArrayList<>(SettingsCheck.findingsOfLoop(dynamic));
        Section section = Section.of(dynamic);
        ClusterSettings settings = ClusterSettings.of(dynamic);
        Section both = PostgresMerge.both(local, section.section("postgresql"));
        List<ConfigWarning> findings = new ArrayList<>();
        Map<ServerRole, PostgresConfig> byRole = new LinkedHashMap<>();
        List<ServerRole> roles = roles(both, settings);
        for (ServerRole role : roles) {
            ParameterMerge merged = new ParameterMerge(local, section.section("postgresql"), role);
            SortedMap<String, String> parameters = merged.parameters();
            parameters.putAll(forced(local, dynamic, settings));
            PostgresConfig ofRole =
                    new PostgresMerge(
                                    local,
                                    section.section("postgresql"),
                                    settings.standbyCluster(),
                                    warnings)
                            .merge(parameters, settings, role, byRole);
            byRole.put(role, ofRole);
            findings.addAll(merged.warnings());
            if (!role.is(ServerRole.STANDBY_LEADER) || settings.standbyCluster().isPresent()) {
                findings.addAll(LockedOutRoles.of(ofRole, role, both));
            }
        }
        PostgresConfig postgres = Objects.requireNonNull(byRole.get(roles.getLast()));
        Map<String, @Nullable Object> adjusted = withTiming(section, settings.timing(), warnings);
        local.image()
                .filter(image -> image.managesRoles() && image.hbaFrameUnder(settings).isEmpty())
                .ifPresent(image ->
                        findings.addAll(hiddenByImage(image, section.section("postgresql"), both)));
        warnings.forEach(text -> findings.add(new ConfigWarning.General(text)));
        return new EffectiveConfig(
                postgres,
                settings,
                withVariables(local, adjusted),
                findings.stream().distinct().toList());
    }

    /** Each result gets the earlier ones, so the replica is first and the leader is last. */
    private static List<ServerRole> roles(Section both, ClusterSettings settings) {
        List<ServerRole> all =
                settings.standbyCluster().isPresent()
                        ? List.of(ServerRole.REPLICA, ServerRole.PRIMARY, ServerRole.STANDBY_LEADER)
                        : List.of(
                                ServerRole.REPLICA, ServerRole.STANDBY_LEADER, ServerRole.PRIMARY);
        boolean differ =
                DynamicKeys.POSTGRESQL.stream()
                        .anyMatch(key ->
                                key.matches("(parameters|pg_hba|pg_ident)_.*") && both.has(key));
        return differ ? all : List.of(all.getLast());
    }

    /** No file of the operator's shows that the image's rules override the cluster's. */
    private static List<ConfigWarning> hiddenByImage(
            ImageSetup image, Section dynamic, Section both) {
        String reason =
                image.hbaFrame().isPresent()
                        ? "dynamic_pg_hba is off. Check that the rules admit your clients and the members, and set dynamic_pg_hba: true there"
                        : "ALLOW_IP_RANGE, EXTERNAL_ACCESS_ENABLE or SSL_CA_FILE sets the rules. Remove the key or these variables";
        return DynamicKeys.POSTGRESQL.stream()
                .filter(key -> key.matches("pg_(hba|ident).*"))
                // the local general lists are the image's own
                .filter(key ->
                        !(key.matches("pg_(hba|ident)") ? dynamic : both).texts(key).isEmpty())
                .<ConfigWarning>map(key ->
                        new ConfigWarning.Access(
                                "postgresql."
                                        + key
                                        + (dynamic.has(key) ? " of the dynamic configuration" : "")
                                        + " is ignored, because "
                                        + reason))
                .toList();
    }

    /** When a single server moves to etcd, its cached copy becomes the cluster's configuration. */
    private static Map<String, @Nullable Object> withVariables(
            NodeConfig local, Map<String, @Nullable Object> dynamic) {
        Map<String, String> asked = new TreeMap<>();
        local.image()
                .filter(ImageSetup::standalone)
                .ifPresent(image ->
                        image.clusterParameters()
                                .forEach((name, given) -> asked.put(name, given.value())));
        Map<String, @Nullable Object> patch =
                Collections.singletonMap("postgresql", Map.of("parameters", asked));
        return asked.isEmpty() ? dynamic : ConfigPatch.apply(dynamic, patch);
    }

    /**
     * A copied slot needs the catalog rows that its consumer hasn't read yet. In strict mode,
     * automatic crash recovery would show commits that no standby has confirmed. So the server
     * exits, and the agent starts it with clients held off. In maintenance mode the agent wouldn't
     * start it.
     */
    private static SortedMap<String, String> forced(
            NodeConfig local, Map<String, ?> dynamic, ClusterSettings settings) {
        SortedMap<String, String> forced = new TreeMap<>();
        if (!local.standalone()) {
            forced.put(
                    PostgresConfig.NAMESPACE,
                    ("/" + local.namespace() + "/").replaceAll("/{2,}", "/"));
        }
        if (LogicalSlotsWanted.on(local, dynamic)) {
            forced.put("hot_standby_feedback", "on");
        }
        boolean strict =
                settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && settings.synchronousModeStrict();
        if (strict && !settings.pause()) {
            forced.put("restart_after_crash", "off");
        }
        if (local.citus().isPresent()) {
            // the agent completes interrupted transactions instead (ADR 27)
            forced.put("citus.recover_2pc_interval", "-1");
        }
        if (local.copyOf().isPresent()) {
            // a subscription would take the source's slot, and a job may connect to the source
            forced.put("max_logical_replication_workers", "0");
            forced.put("cron.launch_active_jobs", "off");
        }
        return forced;
    }

    private static List<String> refusals(Map<String, ?> dynamic) {
        List<String> refusals = new ArrayList<>();
        for (String key : LOOP_TIMES) {
            @Nullable Object value = dynamic.get(key);
            if (value != null && LenientValues.integer(value).isEmpty()) {
                refusals.add(key + " = " + value + " must be an integer number of seconds");
            }
        }
        @Nullable Object postgresql = dynamic.get("postgresql");
        if (postgresql != null && !(postgresql instanceof Map)) {
            refusals.add("postgresql must be a mapping");
        }
        @Nullable Object parameters = Section.of(postgresql).get("parameters");
        if (parameters != null && !(parameters instanceof Map)) {
            refusals.add("postgresql.parameters must be a mapping");
        }
        return refusals;
    }

    private static Map<String, @Nullable Object> withTiming(
            Section asked, Timing timing, List<String> warnings) {
        Map<String, @Nullable Object> adjusted = new LinkedHashMap<>(asked.values());
        long ttl = asked.integer("ttl").orElse(Timing.DEFAULT.ttl().toSeconds());
        if (ttl < timing.ttl().toSeconds()) {
            warnings.add(
                    "ttl="
                            + ttl
                            + " can't be smaller than "
                            + timing.ttl().toSeconds()
                            + ", adjusting...");
        } else if (ttl > timing.ttl().toSeconds()) {
            warnings.add(
                    "ttl="
                            + ttl
                            + " can't be larger than "
                            + timing.ttl().toSeconds()
                            + ", adjusting...");
        }
        long wait = raisedToMinimum(ClusterSetting.LOOP_WAIT, asked, warnings);
        long retry = raisedToMinimum(ClusterSetting.RETRY_TIMEOUT, asked, warnings);
        if (wait != timing.loopWait().toSeconds() || retry != timing.retryTimeout().toSeconds()) {
            warnings.add(
                    "Violated the rule \"loop_wait + 2*retry_timeout <= ttl\", where ttl="
                            + timing.ttl().toSeconds()
                            + ": loop_wait="
                            + timing.loopWait().toSeconds()
                            + " and retry_timeout="
                            + timing.retryTimeout().toSeconds()
                            + " are used");
        }
        replace(adjusted, asked.integer("ttl"), "ttl", timing.ttl().toSeconds());
        replace(adjusted, asked.integer("loop_wait"), "loop_wait", timing.loopWait().toSeconds());
        replace(
                adjusted,
                asked.integer("retry_timeout"),
                "retry_timeout",
                timing.retryTimeout().toSeconds());
        return adjusted;
    }

    private static long raisedToMinimum(
            ClusterSetting setting, Section asked, List<String> warnings) {
        LoopTime time = (LoopTime) setting.type();
        long seconds = asked.integer(setting.key()).orElse(time.standard());
        if (seconds < time.least()) {
            warnings.add(
                    "%s=%s can't be smaller than %s, adjusting..."
                            .formatted(setting.key(), seconds, time.least()));
        }
        return Math.max(seconds, time.least());
    }

    private static void replace(
            Map<String, @Nullable Object> values, OptionalLong asked, String key, long used) {
        if (asked.isPresent() && asked.getAsLong() != used) {
            values.put(key, used);
        }
    }
}
