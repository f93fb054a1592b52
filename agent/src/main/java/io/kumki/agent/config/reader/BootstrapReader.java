package io.kumki.agent.config.reader;

import io.kumki.agent.config.BootstrapConfig;
import io.kumki.agent.config.FromBackup;
import io.kumki.config.Section;
import io.kumki.config.schema.BootstrapKey;
import io.kumki.config.schema.CitusKey;
import io.kumki.dcs.cluster.LenientValues;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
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
        Optional<FromBackup> fromBackup =
                fromBackup(root, BootstrapKey.FROM_BACKUP.section(section), warnings);
        return new BootstrapConfig(
                BootstrapKey.SECTION.isSet(root),
                dcs(root, section),
                fromBackup.isPresent() ? "from_backup" : method,
                initdb.arguments(),
                initdb.problems(),
                custom ? withoutNulls(section.section(method).values()) : Map.of(),
                BootstrapKey.POST_BOOTSTRAP
                        .text(section)
                        .or(() -> BootstrapKey.POST_INIT.text(section)),
                BootstrapKey.PG_HBA.texts(section),
                listen(BootstrapKey.LISTEN.textOrDefault(section)),
                fromBackup);
    }

    /** With a command, the section is a custom method that has the same name. */
    private static Optional<FromBackup> fromBackup(
            Section root, Section section, List<String> warnings) {
        Optional<String> mode = BootstrapKey.FROM_BACKUP_MODE.text(section);
        if (mode.isEmpty() || section.has("command")) {
            return Optional.empty();
        }
        FromBackup from =
                new FromBackup(
                        FromBackup.Mode.valueOf(mode.get().toUpperCase(Locale.ROOT)),
                        BackupReader.withSource(root, section),
                        LenientValues.time(BootstrapKey.FROM_BACKUP_TIME.get(section)),
                        LenientValues.time(BootstrapKey.FROM_BACKUP_RESTORE_POINT.get(section)),
                        BootstrapKey.FROM_BACKUP_TIMELINE.integer(section),
                        BootstrapKey.FROM_BACKUP_ACCEPT_GAP.flag(section));
        if (!from.isClone() && (from.target().isPresent() || from.acceptGap())) {
            warnings.add(
                    "bootstrap.from_backup leaves out the end of the archive. Remove the section once the cluster is back, or the next recovery will lose commits too");
        }
        return Optional.of(from);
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
