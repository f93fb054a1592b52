package io.kumki.dcs.etcd;

import io.kumki.dcs.cluster.DynamicConfig;
import io.kumki.dcs.json.ConfigJson;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.dcs.json.Parsed;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the key {@code config}. A configuration beyond {@link ConfigSize} would exhaust the heap of
 * every agent, at every start. So the previous one stays in force, under the revision of the
 * refused one. The key then doesn't look missing, and no leader overwrites it. Used only on the
 * store's context.
 */
final class ConfigLimit {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigLimit.class);

    private boolean limited;
    private boolean hasPrevious;
    private Map<String, Object> inForce = Map.of();

    /**
     * From now on {@code before} stays in force if the stored configuration is too large. It is
     * empty if there is no previous one.
     */
    void refuseTooLarge(Map<String, Object> before) {
        limited = true;
        hasPrevious = !before.isEmpty();
        inForce = new LinkedHashMap<>(before);
    }

    Parsed<Optional<DynamicConfig>> read(String text, long modRevision) {
        Optional<String> problem = limited ? ConfigSize.problem(text) : Optional.empty();
        if (problem.isPresent()) {
            LOG.atError()
                    .addKeyValue("revision", modRevision)
                    .addKeyValue("reason", problem.get())
                    .addKeyValue(
                            "remedy",
                            "make it smaller with \"kumkictl edit-config\", or replace it with PUT /config")
                    .log(
                            hasPrevious
                                    ? "the dynamic configuration is too large, so the previous one stays in force"
                                    : "the dynamic configuration is too large, and this member has no previous one");
            var tooLarge =
                    new DynamicConfig.TooLarge(problem.get(), hasPrevious, ConfigSize.paused(text));
            return new Parsed<>(
                    Optional.of(new DynamicConfig(inForce, modRevision, Optional.of(tooLarge))),
                    List.of());
        }
        Parsed<Optional<DynamicConfig>> parsed = ConfigJson.read(text, modRevision);
        if (limited && parsed.value().isPresent()) {
            inForce = parsed.value().get().values();
            hasPrevious = true;
        }
        return parsed;
    }
}
