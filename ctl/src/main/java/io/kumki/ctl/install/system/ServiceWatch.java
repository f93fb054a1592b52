package io.kumki.ctl.install.system;

import io.kumki.ctl.console.CtlException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Follows the start of this machine's services, from the moment of its creation. */
public final class ServiceWatch {

    /** A service that systemd has restarted this often during the wait won't start. */
    private static final int TOO_MANY_RESTARTS = 3;

    private final Map<SystemdUnit, Integer> restarts = new EnumMap<>(SystemdUnit.class);

    public ServiceWatch(List<SystemdUnit> units) {
        units.forEach(unit -> restarts.put(unit, unit.restarts()));
    }

    /** Says which service the operator has stopped. */
    public Optional<String> stopped() {
        return restarts.keySet().stream()
                .filter(SystemdUnit::isStopped)
                .findFirst()
                .map(unit ->
                        "The service %s is stopped. It takes the certificates when you run: systemctl start %s"
                                .formatted(unit, unit));
    }

    /**
     * Like {@link #starting}, for a first start. One end of the agent is a failure then, because a
     * recovery may fail only after minutes.
     */
    public Optional<String> startingFirst() {
        if (SystemdUnit.kumki.restarts() > restarts.getOrDefault(SystemdUnit.kumki, 0)) {
            throw failure(SystemdUnit.kumki);
        }
        return starting();
    }

    /**
     * For a member that isn't ready at the end of the wait. Its agent may have failed before the
     * wait began.
     */
    public void requireNoEarlierFailure() {
        if (SystemdUnit.kumki.restarts() > 0) {
            throw failure(SystemdUnit.kumki);
        }
    }

    private static CtlException failure(SystemdUnit unit) {
        return new CtlException(
                "the service "
                        + unit
                        + " doesn't start. "
                        + unit.lastError()
                                .map(line -> "Its last error was:\n  " + line + "\nFor more, see")
                                .orElse("The reason is in")
                        + ": journalctl -u "
                        + unit);
    }

    /** Says which service isn't ready yet. Throws if one won't start. */
    public Optional<String> starting() {
        for (var service : restarts.entrySet()) {
            SystemdUnit unit = service.getKey();
            if (unit.isStopped() || unit.restarts() >= service.getValue() + TOO_MANY_RESTARTS) {
                throw failure(unit);
            }
            if (!unit.isReady()) {
                return Optional.of("the service " + unit + " is starting");
            }
        }
        return Optional.empty();
    }
}
