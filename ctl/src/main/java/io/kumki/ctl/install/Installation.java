package io.kumki.ctl.install;

import io.kumki.ctl.install.machine.Consent;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.WitnessBundle;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;

/** What {@code kumkictl install} can do with a bundle. */
public sealed interface Installation permits Installer, WitnessInstaller {

    static Installation of(Session session, MachineBundle bundle, InstallRequest request) {
        return switch (bundle) {
            case Bundle member -> new Installer(session, member, request);
            case WitnessBundle witness -> new WitnessInstaller(session, witness, request);
        };
    }

    /** Only writes the files. It looks at no service and no other machine. */
    void writeBelow(Path root) throws IOException;

    /** Runs the checks of {@link #install}, and changes nothing. */
    void checkOnly() throws IOException;

    /** Installs on this machine, starts or reloads its services, and waits for them. */
    void install(Set<Consent> consents, Duration limit) throws IOException;
}
