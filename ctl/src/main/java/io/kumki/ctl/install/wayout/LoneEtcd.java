package io.kumki.ctl.install.wayout;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.install.machine.InstallRequest;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineChecks;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.install.system.DebianServices;
import io.kumki.ctl.install.system.EtcdServers;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.LocalProgram;
import io.kumki.ctl.install.system.Ports;
import io.kumki.ctl.install.system.SystemdUnit;
import io.kumki.ctl.install.update.FileUpdate;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.WitnessBundle;
import io.kumki.dcs.etcd.ClusterPath;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Makes this machine's etcd server the only one.
 *
 * <p>A server with data keeps its keys, and records the others as removed. So an old server that
 * reaches it ends by itself. A machine without such data founds an empty etcd, which the agent
 * fills.
 */
final class LoneEtcd {
    private static final InstalledFiles HERE = InstalledFiles.HERE;

    private static final Duration STOP_LIMIT = Duration.ofSeconds(10);
    private static final Path LOG = Path.of("/var/log/kumki-survive-etcd.log");

    private final Session session;
    private final Description before = HERE.recorded();
    private final Machine self = HERE.recordedMachine();
    private final MachineBundle alone;
    private final EtcdServers servers;
    private final boolean keepsKeys;

    LoneEtcd(Session session) throws IOException {
        this.session = session;
        MachineChecks.requireEtcdPrograms();
        alone =
                new WitnessBundle(
                        before.with(before.layout().withEtcdOnlyOn(self)),
                        self.withEtcd(true),
                        Credentials.read(
                                Credentials.Names.ETCD,
                                name -> Disk.read(MachineFiles.TLS.resolve(name))));
        servers = new EtcdServers(alone, MachineFiles.TLS);
        keepsKeys = self.etcd() && HERE.hasEtcdData();
        if (!keepsKeys) {
            HERE.requireNoEtcd();
        }
    }

    /** The number of etcd's servers if it has a majority, and otherwise 0. */
    int workingServers() {
        if (!Ports.answers(self.address(), Machine.ETCD_PORT)
                || !servers.isHealthy(self.etcdUrl())) {
            return 0;
        }
        return servers.etcdctl(self.etcdUrl(), "member", "list", "--write-out=json")
                .json()
                .path("members")
                .size();
    }

    LastKnown lastKnown() {
        String prefix = ClusterPath.of(session.config().namespace(), before.name()).key("");
        Map<String, String> keys = new TreeMap<>();
        LocalProgram read =
                servers.etcdctl(
                        self.etcdUrl(),
                        "get",
                        prefix,
                        "--prefix",
                        "--consistency=s",
                        "--write-out=json");
        if (read.succeeded()) {
            read.json()
                    .path("kvs")
                    .forEach(entry ->
                            keys.put(
                                    decoded(entry.path("key")).substring(prefix.length()),
                                    decoded(entry.path("value"))));
        }
        return LastKnown.of(keys);
    }

    private static String decoded(JsonNode field) {
        return new String(Base64.getDecoder().decode(field.asText()), StandardCharsets.UTF_8);
    }

    /** Each step can be repeated. */
    void create() throws IOException {
        if (!self.etcd()) {
            new DebianServices(alone.machine()).preparations().forEach(step -> step.action().run());
        }
        stop();
        if (keepsKeys) {
            new ForcedEtcdStart(MachineFiles.ETCD, MachineFiles.ETCD_DATA, LOG)
                    .run(
                            "setpriv --reuid=etcd --regid=etcd --init-groups --pdeathsig TERM etcd",
                            () -> workingServers() == 1,
                            session);
        } else {
            // only a start moves an agent to another etcd
            SystemdUnit.kumki.control("stop");
            Disk.write(
                    MachineFiles.TLS.resolve(Credentials.Names.ETCD.key()).toRealPath(),
                    alone.etcd().key(),
                    Disk.Access.ETCD_AND_POSTGRES);
            HERE.writeEtcd(
                    MachineFiles.etcd(
                            alone,
                            EtcdStart.founding(alone.cluster().layout()),
                            InstallRequest.PLAIN));
        }
    }

    /** Takes the lost servers out of this machine's files, and starts the services. */
    void start() throws IOException {
        new FileUpdate(HERE).followEtcd(before, alone, session.console());
        LocalProgram.require("systemctl", "daemon-reload");
        SystemdUnit.etcd.control("enable", "--now");
        SystemdUnit.kumki.control("enable", "--now");
        SystemdUnit.kumki.control("reload");
    }

    /**
     * Deletes the key {@code failsafe}, which would make this member wait for the lost ones.
     *
     * @return why that failed; empty if it succeeded
     */
    Optional<String> dropFailsafeKey() {
        String key = ClusterPath.of(session.config().namespace(), before.name()).key("failsafe");
        return servers.etcdctl(self.etcdUrl(), "del", key).succeeded()
                ? Optional.empty()
                : Optional.of("etcd hasn't deleted the key " + key);
    }

    /** A server without a majority may never finish its shutdown. */
    private void stop() {
        SystemdUnit.etcd.control("stop", "--no-block");
        if (Waiting.until(
                        session,
                        STOP_LIMIT,
                        () ->
                                Optional.of("etcd is stopping")
                                        .filter(_ -> !SystemdUnit.etcd.isStopped()))
                .isPresent()) {
            SystemdUnit.etcd.signal("KILL");
        }
        SystemdUnit.etcd.control("stop");
    }
}
