package io.kumki.ctl.install;

import io.kumki.ctl.console.Console;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Brings the files of an installation up to a newer bundle. */
record FileUpdate(InstalledFiles files) {

    /**
     * Lines that follow the description in later installations, unless the operator has edited
     * them.
     */
    private record Passage(Path file, String setting, Function<Description, String> lines) {}

    private static final List<Passage> PASSAGES =
            List.of(
                    new Passage(MachineFiles.NODE, "etcd3.hosts", MachineFiles::etcdHosts),
                    new Passage(MachineFiles.NODE, "restapi.allowlist", MachineFiles::allowlist),
                    new Passage(MachineFiles.NODE, "postgresql.pg_hba", FileUpdate::accessRules),
                    new Passage(
                            MachineFiles.ETCD,
                            "ETCD_INITIAL_CLUSTER",
                            cluster ->
                                    MachineFiles.etcdServers(
                                            EtcdStart.founding(cluster.layout()))));

    /** Replaces the certificates, and the lists of addresses that the operator hasn't edited. */
    void apply(Description before, Bundle bundle, Console console) throws IOException {
        warnOfOtherRepository(bundle, console);
        files.keepForeignCertificates(bundle, console);
        files.switchCertificates(bundle);
        for (Passage passage : PASSAGES) {
            String old = "\n" + passage.lines().apply(before);
            String wanted = "\n" + passage.lines().apply(bundle.cluster());
            String text = files.text(passage.file());
            if (old.equals(wanted)
                    || text.contains(wanted)
                    || (passage.file().equals(MachineFiles.ETCD) && !bundle.machine().etcd())) {
                continue;
            }
            if (text.contains(old)) {
                Disk.rewrite(files.at(passage.file()), text.replace(old, wanted));
                console.print(
                        "Updated " + passage.setting() + " in " + files.at(passage.file()) + ".");
            } else {
                console.printError(
                        "Warning: %s in %s was edited, so it stays as it is. The bundle would set:%s"
                                .formatted(passage.setting(), files.at(passage.file()), wanted));
            }
        }
        files.record(bundle);
    }

    /** Shows no value, because one of them is the passphrase. */
    private void warnOfOtherRepository(Bundle bundle, Console console) {
        if (bundle.cluster().options().backups().isEmpty()) {
            return;
        }
        Map<String, String> offered = BackupPlace.options(bundle);
        for (String key : List.of("repo1-path", "repo1-cipher-pass")) {
            if (files.text(MachineFiles.PGBACKREST)
                    .lines()
                    .map(line -> line.strip().split("\\s*=\\s*", 2))
                    .anyMatch(pair ->
                            pair.length == 2
                                    && pair[0].equals(key)
                                    && !pair[1].equals(offered.get(key)))) {
                console.printError(
                        "Warning: %s in %s differs from the bundle's, which a new machine or a recovery would use. See \"Change the repository\" in docs/tasks/machines.md."
                                .formatted(key, files.at(MachineFiles.PGBACKREST)));
            }
        }
    }

    private static String accessRules(Description cluster) {
        return AccessRules.of(cluster).stream()
                .map(rule -> "    - " + rule + "\n")
                .collect(Collectors.joining());
    }
}
