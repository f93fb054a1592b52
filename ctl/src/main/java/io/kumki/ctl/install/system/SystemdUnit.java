package io.kumki.ctl.install.system;

import io.kumki.ctl.setup.Machine;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A service of this machine. */
public enum SystemdUnit {
    etcd,
    firewalld,
    kumki,
    pgbouncer;

    /** The services that the cluster needs on a machine, in the order of their start. */
    public static List<SystemdUnit> of(Machine machine) {
        return machine.etcd() ? List.of(etcd, kumki) : List.of(kumki);
    }

    public boolean exists() {
        return property("LoadState").equals("loaded");
    }

    public boolean isReady() {
        return property("ActiveState").matches("active|reloading") && property("Job").isEmpty();
    }

    public boolean isStopped() {
        return property("ActiveState").matches("inactive|failed") && property("Job").isEmpty();
    }

    public boolean runsNowOrAtBoot() {
        return !isStopped() || property("UnitFileState").equals("enabled");
    }

    int restarts() {
        return Integer.parseInt(property("NRestarts"));
    }

    /** The newest line with an error in its journal. */
    Optional<String> lastError() {
        return LocalProgram.run(
                        "journalctl", "--unit=" + name(), "--boot", "--output=cat", "--lines=300")
                .output()
                .lines()
                .filter(line -> line.matches(".*\\b(ERROR|CRITICAL)\\b.*"))
                .reduce((_, later) -> later);
    }

    public void control(String... words) {
        LocalProgram.require(
                Stream.of(List.of("systemctl"), List.of(words), List.of(name()))
                        .flatMap(List::stream)
                        .toArray(String[]::new));
    }

    /** Signals the unit's processes. systemctl fails if none is left, which is no error here. */
    public void signal(String signal) {
        LocalProgram.run("systemctl", "kill", "--signal=" + signal, name());
    }

    private String property(String key) {
        return LocalProgram.require("systemctl", "show", "--value", "--property", key, name());
    }
}
