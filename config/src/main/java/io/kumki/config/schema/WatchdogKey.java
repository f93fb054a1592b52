package io.kumki.config.schema;

import static io.kumki.config.schema.Setting.key;

/** The section {@code watchdog}, and the lease guard, which has the same purpose. */
@SuppressWarnings("ImmutableEnumChecker") // a Setting never changes
public enum WatchdogKey implements Key {
    SECTION(key("watchdog", Form.MAPPING)),
    MODE(
            key("watchdog.mode", SpecialForms.GUARD_MODE.runsWithAnything())
                    .means(
                            "whether a leader uses or requires the [watchdog](../options/watchdog.md)")
                    .byDefault("automatic")
                    .inDryRun()
                    .variable("WATCHDOG_MODE")),
    DEVICE(
            key("watchdog.device", Form.PATH)
                    .means("the device")
                    .byDefault("/dev/watchdog")
                    .inDryRun()
                    .variable("WATCHDOG_DEVICE")),
    SAFETY_MARGIN(
            key("watchdog.safety_margin", Form.yamlInteger(-1, Integer.MAX_VALUE))
                    .means("seconds between the reset and the end of the lease; -1: half of `ttl`")
                    .byDefault(5)
                    .inDryRun()
                    .variable("WATCHDOG_SAFETY_MARGIN", Conversion.INTEGER)),
    DRIVER(
            key("watchdog.driver", Form.unchecked("default or testing"))
                    .means("`testing` writes to a named pipe and resets nothing")
                    .byDefault("default")
                    .inDryRun()),
    LEASE_GUARD(
            key("lease_guard", SpecialForms.GUARD_MODE)
                    .means(
                            "[stops the"
                                    + " server](configuration.md#what-happens-when-the-agent-is-killed-or-frozen)"
                                    + " of a killed or frozen agent")
                    .byDefault("automatic")
                    .inDryRun());

    private final Setting setting;

    WatchdogKey(Setting setting) {
        this.setting = setting;
    }

    @Override
    public Setting setting() {
        return setting;
    }
}
