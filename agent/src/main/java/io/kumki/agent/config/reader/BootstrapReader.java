package io.kumki.agent.config.reader;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.dcs.config.Section;
import io.kumki.dcs.config.schema.BootstrapKey;
import io.kumki.dcs.config.schema.CitusKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the {@code bootstrap} section. */
final class BootstrapReader {

    private BootstrapReader() {}

    static BootstrapConfig read(Section root, List<String> warnings) {
        Section section = BootstrapKey.SECTION.section(root);
        if (BootstrapKey.USERS.isSet(section)) {
            warnings.add(
                    "bootstrap.users is not supported any more and ignored; create the users in"
                            + " bootstrap.post_bootstrap");
        }
        String wanted = BootstrapKey.METHOD.textOrDefault(section);
        boolean custom = !wanted.equals("initdb") && section.section(wanted).has("command");
        if (!wanted.equals("initdb") && !custom) {
            warnings.add(
                    "bootstrap.method = "
                            + wanted
                            + ": there is no section bootstrap."
                            + wanted
                            + " with a command; initdb is used");
        }
        String method = custom ? wanted : "initdb";
        InitdbOptions initdb = InitdbOptions.read(BootstrapKey.INITDB.get(section));
        if (!custom) {
            initdb.problems().forEach(problem -> warnings.add(problem + "; no cluster is created"));
        }
        return new BootstrapConfig(
                BootstrapKey.SECTION.isSet(root),
                dcs(root, section),
                method,
                initdb.arguments(),
                initdb.problems(),
                custom ? withoutNulls(section.section(method).values()) : Map.of(),
                BootstrapKey.POST_BOOTSTRAP
                        .text(section)
                        .or(() -> BootstrapKey.POST_INIT.text(section)),
                BootstrapKey.PG_HBA.texts(section),
                listen(BootstrapKey.LISTEN.textOrDefault(section)));
    }

    /** The validation reports other values. */
    private static BootstrapConfig.Listen listen(String text) {
        return Stream.of(BootstrapConfig.Listen.values())
                .filter(listen -> listen.name().equalsIgnoreCase(text))
                .findFirst()
                .orElse(BootstrapConfig.Listen.ALL);
    }

    private static Map<String, Object> dcs(Section root, Section section) {
        Map<String, Object> dcs = withoutNulls(BootstrapKey.DCS.section(section).values());
        if (CitusKey.DATABASE.isSet(CitusKey.SECTION.section(root))) {
            dcs.putIfAbsent("synchronous_mode", "quorum");
        }
        return dcs;
    }

    private static Map<String, Object> withoutNulls(Map<String, @Nullable Object> values) {
        Map<String, Object> copy = new LinkedHashMap<>();
        values.forEach((key, value) -> {
            if (value != null) {
                copy.put(key, value);
            }
        });
        return copy;
    }
}
