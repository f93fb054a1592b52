package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.ClusterSettings.Timing;
import io.kumki.dcs.cluster.SettingType.LoopTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the values of a dynamic configuration that members won't apply as written. As in Patroni,
 * such values can be stored. The operator should learn at once how {@link ClusterSettings} reads
 * them, not at the next failover.
 */
public final class SettingsCheck {

    private SettingsCheck() {}

    /**
     * @param values a whole dynamic configuration as nested maps
     * @return one line per finding, with the key, the value, what is allowed, and what members do
     */
    public static List<String> findings(Map<String, ? extends @Nullable Object> values) {
        List<String> findings = deviations(values, LoopTime.class::isInstance);
        // an invalid time has its own finding
        if (findings.isEmpty()) {
            timing(values).ifPresent(findings::add);
        }
        findings.addAll(findingsOfLoop(values));
        Map<?, ?> postgresql =
                values.get("postgresql") instanceof Map<?, ?> section ? section : Map.of();
        deviation(
                        new SettingType.Mapping(SettingType.REFUSED),
                        "postgresql.parameters",
                        postgresql.get("parameters"))
                .ifPresent(findings::add);
        if (postgresql.get("parameters") instanceof Map<?, ?> parameters) {
            findings.addAll(ControlledParameters.findings(parameters));
        }
        findings.addAll(SlotChecks.findings(values));
        for (String key : DynamicKeys.POSTGRESQL) {
            if (key.startsWith("pg_hba")
                    && postgresql.get(key) instanceof List<?> rules
                    && !rules.isEmpty()) {
                HbaRules.configured(rules)
                        .findings()
                        .forEach(text -> findings.add(text.replaceFirst("pg_hba", key)));
            }
        }
        return List.copyOf(findings);
    }

    /**
     * @return the findings about the loop's settings. Members report timing and server parameters
     *     separately
     */
    public static List<String> findingsOfLoop(Map<String, ? extends @Nullable Object> values) {
        List<String> findings = deviations(values, type -> !(type instanceof LoopTime));
        StandbySection.mistake(values)
                .ifPresent(mistake ->
                        findings.add(
                                mistake.text() + ": members keep the previous standby_cluster"));
        findings.addAll(DynamicKeys.unsupported(values));
        return List.copyOf(findings);
    }

    /**
     * Why a change must not be stored. A wrong value for the sites would silently end their
     * protection. A mistake that is already stored doesn't block other changes.
     */
    public static Optional<String> refusal(
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        for (ClusterSetting setting :
                List.of(ClusterSetting.SYNCHRONOUS_CROSS_SITE, ClusterSetting.ETCD_SITES)) {
            Object value = after.get(setting.key());
            if (value != null && !value.equals(before.get(setting.key()))) {
                Optional<String> wrong =
                        setting.type()
                                .deviation(value)
                                .map(found -> setting.key() + " must be " + found.allowed());
                if (wrong.isPresent()) {
                    return wrong.map(text -> text + ", but is \"" + value + "\"");
                }
            }
        }
        List<String> stored = RewindOptions.in(before).problems();
        return RewindOptions.in(after).problems().stream()
                .filter(one -> !stored.contains(one))
                .findFirst();
    }

    private static List<String> deviations(
            Map<String, ? extends @Nullable Object> values, Predicate<SettingType> types) {
        List<String> findings = new ArrayList<>();
        for (ClusterSetting setting : ClusterSetting.values()) {
            if (types.test(setting.type())) {
                setting.keys()
                        .forEach(key ->
                                deviation(setting.type(), key, values.get(key))
                                        .ifPresent(findings::add));
            }
        }
        return findings;
    }

    private static Optional<String> deviation(
            SettingType type, String key, @Nullable Object value) {
        return value == null
                ? Optional.empty()
                : type.deviation(value).map(found -> found.text(key, value));
    }

    private static Optional<String> timing(Map<String, ? extends @Nullable Object> values) {
        Timing taken = Timing.of(values);
        long ttl = taken.ttl().toSeconds();
        long loopWait = ClusterSetting.LOOP_WAIT.duration(values).toSeconds();
        long retry = ClusterSetting.RETRY_TIMEOUT.duration(values).toSeconds();
        if (loopWait + 2 * retry <= ttl) {
            return Optional.empty();
        }
        return Optional.of(
                ("loop_wait: %d, retry_timeout: %d, ttl: %d (allowed: loop_wait + 2 *"
                                + " retry_timeout <= ttl): members take loop_wait %d and"
                                + " retry_timeout %d")
                        .formatted(
                                loopWait,
                                retry,
                                ttl,
                                taken.loopWait().toSeconds(),
                                taken.retryTimeout().toSeconds()));
    }
}
