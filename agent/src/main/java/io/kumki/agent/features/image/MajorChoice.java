package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Upgrade;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.config.environment.OwnVariables;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Which major version runs, and whether the volume is upgraded first. */
final class MajorChoice {

    private static final String BIN_DIR = "postgresql.bin_dir";
    private static final Pattern DIRECTORY = Pattern.compile("(.*/)(\\d\\d)(/bin/?)");

    /** Other images also give the minor version and the package's revision. */
    private static final Pattern VERSION = Pattern.compile("(\\d\\d)([.-].*)?");

    private final Draft draft;
    private final Matcher programs;

    /** The version of the configured programs, and that of the data; 0 if unknown. */
    private final int standard;

    private final int ofData;

    MajorChoice(Draft draft) {
        this.draft = draft;
        this.programs = DIRECTORY.matcher(programs(draft));
        this.standard = programs.matches() ? Integer.parseInt(programs.group(2)) : 0;
        this.ofData =
                draft.text(Identity.DATA_DIR).map(Path::of).map(DataDirectories::major).orElse(0);
    }

    static String programs(Draft draft) {
        return draft.text(BIN_DIR).orElse(draft.environment().getOrDefault(OwnVariables.IMAGE, ""));
    }

    Upgrade apply(Modes modes) {
        int target = target();
        boolean only = draft.isTrue(Variable.UPGRADE_ONLY);
        boolean asked = draft.isTrue(Variable.AUTO_UPGRADE) || only;
        boolean starts = draft.flag(Variable.START_POSTGRES).orElse(true);
        if (!asked || (only && starts)) {
            draft.ignore(
                    only
                            ? "UPGRADE_ONLY is true"
                            : "it applies only after an upgrade by AUTO_UPGRADE",
                    Variable.START_POSTGRES);
        }
        // the check of the data directory refuses a version that the image lacks
        boolean older = ofData < target && installed(ofData);
        if (!modes.standalone()) {
            if (asked) {
                draft.ignore(
                        "a member keeps the version of its data; use \"kumkictl upgrade\"",
                        Variable.AUTO_UPGRADE);
            }
            if (older) {
                draft.warn(
                        "This member runs PostgreSQL %d, the version of its data. To upgrade the cluster, run \"kumkictl upgrade --to %d\""
                                .formatted(ofData, target));
            }
        } else if (older && !asked) {
            draft.refuse(
                    "the volume",
                    "holds data of PostgreSQL %1$d. Set AUTO_UPGRADE=true to upgrade it to %2$d, or PG_VERSION=%1$d to run it as it is"
                            .formatted(ofData, target));
        }
        return new Upgrade(
                older && asked && modes.standalone() ? OptionalInt.of(target) : OptionalInt.empty(),
                only
                        ? Upgrade.Exit.ALWAYS
                        : starts ? Upgrade.Exit.NEVER : Upgrade.Exit.AFTER_UPGRADE);
    }

    private int target() {
        Optional<ImageSetup.Sourced> given = draft.get(Variable.PG_VERSION);
        if (given.isEmpty()) {
            return standard;
        }
        Matcher version = VERSION.matcher(given.get().value().strip());
        int major = version.matches() ? Integer.parseInt(version.group(1)) : 0;
        if (installed(major) && major >= ofData) {
            draft.set(BIN_DIR, directory(major), given.get().origin());
            return major;
        }
        String problem =
                major != 0 && major < ofData
                        ? "the volume holds data of PostgreSQL "
                                + ofData
                                + ", which can't be downgraded"
                        : "the image has only the versions "
                                + IntStream.range(10, 100).filter(this::installed).boxed().toList()
                                + "; choose one, or build it with PG_MAJOR or OLD_MAJORS";
        // with older data, ignoring it would mean an upgrade to a version that wasn't asked for
        if (ofData != 0 && ofData >= standard && !draft.isTrue(Variable.UPGRADE_ONLY)) {
            draft.ignore(problem, Variable.PG_VERSION);
        } else {
            draft.refuse(given.get(), problem);
        }
        return ofData;
    }

    /** Whether both the configured version and that of the data have it. */
    boolean hasLibrary(String name) {
        return standard != 0
                && inUse().stream()
                        .allMatch(major ->
                                Files.exists(
                                        Path.of(directory(major))
                                                .resolveSibling("lib/" + name + ".so")));
    }

    /** The configured version and that of the data, as far as they are known. */
    List<Integer> inUse() {
        return IntStream.of(standard, ofData).filter(major -> major != 0).boxed().toList();
    }

    private boolean installed(int major) {
        return standard != 0 && Files.exists(Path.of(directory(major), "postgres"));
    }

    private String directory(int major) {
        return programs.group(1) + major + programs.group(3);
    }
}
