package io.kumki.ctl.install.update;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.BackupPlace;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.system.Repository;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Brings a bundle's storage options into pgBackRest's file. All other lines stay, among them the
 * path and the passphrase.
 *
 * <p>Only {@code kumkictl storage change} replaces a machine's options. Any other bundle may be
 * older than an edit on the machine, so its differences only cause a warning.
 */
final class StorageChange {

    private static final String GLOBAL = "[global]";

    /** The options that decide which repository is meant. */
    private static final String PLACE = "repo1-(type|.*-(bucket|container|account|endpoint|host))";

    /** These options suit every store, so an operator's own ones stay. */
    private static final String TUNING = "repo1-(bundle|block)";

    /** A line of pgBackRest's file. The name is empty unless it is an option. */
    private record Line(String text, String section, String name, String value) {}

    private final InstalledFiles files;
    private final Description before;
    private final Bundle bundle;
    private final Console console;
    private final List<Line> lines = new ArrayList<>();
    private final SortedMap<String, String> present = new TreeMap<>();

    StorageChange(InstalledFiles files, Description before, Bundle bundle, Console console) {
        this.files = files;
        this.before = before;
        this.bundle = bundle;
        this.console = console;
        String section = "";
        for (String text : files.text(MachineFiles.PGBACKREST).lines().toList()) {
            section = text.strip().startsWith("[") ? text.strip() : section;
            String[] pair = text.strip().split("\\s*=\\s*", 2);
            boolean option = pair.length == 2 && pair[0].startsWith("repo1-");
            lines.add(new Line(text, section, option ? pair[0] : "", option ? pair[1] : ""));
            if (option && section.equals(GLOBAL)) {
                present.put(pair[0], pair[1]);
            }
        }
    }

    /** Throws unless the repository works with the options that {@link #apply} would write. */
    void tryOut() {
        if (!isDue()) {
            return;
        }
        SortedMap<String, String> options = new TreeMap<>(present);
        options.keySet().removeAll(differences());
        options.putAll(bundle.storage().values());
        options.keySet()
                .removeIf(name ->
                        !StorageOptions.covers(name) && !name.matches("repo1-(path|cipher-.*)"));
        Repository repository = new Repository(bundle.stanza(), options);
        try {
            List<String> moved =
                    differences().stream().filter(name -> name.matches(PLACE)).toList();
            if (repository.stanza().path("db").isEmpty() && !moved.isEmpty()) {
                throw new CtlException(
                        "with the new %s, the repository has nothing of %s. Correct that with kumkictl storage change FILE, or see \"Change the repository\" in docs/tasks/backup.md"
                                .formatted(String.join(", ", moved), bundle.clusterOrGroup()));
            }
            NodeFile.of(files)
                    .value("postgresql.data_dir")
                    .map(Path::of)
                    .filter(data -> Files.exists(data.resolve("global/pg_control")))
                    .ifPresentOrElse(
                            data -> repository.requireWritable(bundle.machine().name(), data),
                            () ->
                                    console.printError(
                                            "Warning: this member has no data, so only reading from the repository was tested"));
        } catch (CtlException e) {
            throw new CtlException(
                    "the bundle's storage options don't work, so nothing was changed: "
                            + e.getMessage(),
                    e);
        }
    }

    /** Shows no value, because most of them are secrets. */
    void apply() throws IOException {
        if (bundle.cluster().options().backups().isEmpty()) {
            return;
        }
        String names = String.join(", ", differences());
        if (isDue()) {
            files.writeKeepingOld(MachineFiles.PGBACKREST, changedText(), Disk.Access.POSTGRES);
            console.print("Updated " + names + " in " + files.at(MachineFiles.PGBACKREST) + ".");
        } else if (!names.isEmpty()) {
            warn(
                    names,
                    "To make them the same, give the right storage options to kumkictl storage change.");
        }
        BackupPlace.options(bundle)
                .forEach((name, offered) -> {
                    boolean storage = StorageOptions.covers(name);
                    if (lines.stream()
                            .filter(line -> !storage || !line.section().equals(GLOBAL))
                            .anyMatch(line ->
                                    line.name().equals(name) && !line.value().equals(offered))) {
                        warn(
                                name,
                                storage
                                        ? "Remove it from all sections but [global]."
                                        : "See \"Change the repository\" in docs/tasks/backup.md.");
                    }
                });
    }

    private void warn(String names, String remedy) {
        console.printError(
                "Warning: %s in %s differs from the bundle. This machine ignores the bundle's value, but a new machine or a recovery would use it. %s"
                        .formatted(names, files.at(MachineFiles.PGBACKREST), remedy));
    }

    /** Without a path, the operator has moved the repository's options elsewhere. */
    private boolean isDue() {
        return bundle.storage().changedIn() > before.revision().number()
                && present.containsKey("repo1-path")
                && !differences().isEmpty();
    }

    private SortedSet<String> differences() {
        SortedMap<String, String> offered = bundle.storage().values();
        SortedSet<String> names = new TreeSet<>(present.keySet());
        names.removeIf(name -> !StorageOptions.covers(name) || name.matches(TUNING));
        names.addAll(offered.keySet());
        names.removeIf(name -> Objects.equals(present.get(name), offered.get(name)));
        return names;
    }

    /** A changed option keeps its place. New ones follow the path. */
    private String changedText() {
        SortedSet<String> changed = differences();
        StringBuilder text = new StringBuilder();
        for (Line line : lines) {
            boolean global = line.section().equals(GLOBAL);
            text.append(
                    global && changed.contains(line.name())
                            ? offeredLine(line.name())
                            : line.text() + "\n");
            if (global && line.name().equals("repo1-path")) {
                changed.stream()
                        .filter(name -> !present.containsKey(name))
                        .forEach(name -> text.append(offeredLine(name)));
            }
        }
        return text.toString();
    }

    private String offeredLine(String name) {
        return Optional.ofNullable(bundle.storage().values().get(name))
                .map(value -> name + "=" + value + "\n")
                .orElse("");
    }
}
