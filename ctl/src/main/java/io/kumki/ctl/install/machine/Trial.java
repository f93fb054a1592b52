package io.kumki.ctl.install.machine;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.system.CertificateTrial;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.install.system.RoleLogin;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Passwords;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Tries a bundle's certificates and passwords on the running cluster, before they are installed.
 * They are in a private temporary directory until it is closed.
 */
public final class Trial implements AutoCloseable {

    /** etcd listens before it has elected its leader. */
    private static final Duration ETCD_START = Duration.ofSeconds(30);

    private static final int UNAUTHORIZED = 401;
    private static final int FORBIDDEN = 403;

    private final Bundle bundle;
    private final CertificateTrial certificates;
    private final Session session;

    /**
     * What etcd and the leader say.
     *
     * @param groups their keys in etcd. A cluster without Citus is group 0
     * @param major the leader's version of PostgreSQL. Without a leader, it is that of the Citus
     *     coordinator's leader, or empty
     * @param awaitsRotation whether that leader still has the passwords from before the bundle's
     *     renewal
     */
    public record Seen(
            Groups groups, Optional<Integer> major, boolean awaitsRotation, EtcdStart etcd) {

        public static Seen nothing(Layout layout) {
            return new Seen(
                    new Groups(new TreeMap<>()),
                    Optional.empty(),
                    false,
                    EtcdStart.founding(layout));
        }

        /** Whether etcd has that machine's cluster or Citus group. */
        public boolean exists(Machine machine) {
            return view(machine).initialize().isPresent();
        }

        public ClusterView view(Machine machine) {
            return groups.view(machine.group().orElse(0));
        }
    }

    public Trial(Session caller, Bundle bundle) throws IOException {
        this.bundle = bundle;
        certificates = new CertificateTrial(bundle);
        session = caller.withConfig(certificates.directory().resolve("kumki.yml"));
    }

    /** Empty if too few etcd servers run. */
    public Optional<Seen> join(MachineFiles files) throws IOException {
        certificates.refuseStrangers();
        if (!certificates.etcd().missingForQuorum(_ -> false).isEmpty()) {
            return Optional.empty();
        }
        Path directory = certificates.directory();
        Disk.write(directory.resolve("kumki.yml"), files.node(directory), Disk.Access.PRIVATE);
        try (ClusterAccess cluster = session.open(bundle.cluster().name(), OptionalInt.empty())) {
            Optional<String> silence = Waiting.until(session, ETCD_START, () -> silence(cluster));
            if (silence.isPresent()) {
                throw new CtlException(silence.get());
            }
            Groups groups = cluster.readGroups();
            Optional<Member> leader =
                    groups.view(bundle.machine().group().orElse(0))
                            .leaderMember()
                            .or(() -> groups.view(Machine.COORDINATOR).leaderMember());
            return Optional.of(
                    new Seen(
                            groups,
                            leader.map(this::logIn),
                            leader.filter(this::awaitsRotation).isPresent(),
                            bundle.machine().etcd()
                                    ? certificates.etcd().plan()
                                    : EtcdStart.founding(bundle.cluster().layout())));
        }
    }

    /** Why etcd can't be read; empty if it can. */
    public static Optional<String> silence(ClusterAccess cluster) {
        try {
            cluster.read();
            return Optional.empty();
        } catch (CtlException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the server's major version. */
    private int logIn(Member leader) {
        logIn(leader, "replicator", Passwords.Use.replication);
        logIn(leader, "rewinder", Passwords.Use.rewind);
        try {
            int status = session.api().get(leader, "procedure").status();
            if (status == UNAUTHORIZED) {
                throw new CtlException(outdated(Passwords.Use.rest));
            }
            if (status == FORBIDDEN) {
                throw new CtlException(
                        "the REST API of "
                                + leader.name()
                                + " refuses this machine. Install its new bundle, or check its restapi.allowlist");
            }
        } catch (ApiUnreachableException e) {
            throw new CtlException(e.getMessage() + ". Check the firewall, and try again", e);
        }
        return logIn(leader, "postgres", Passwords.Use.superuser);
    }

    private boolean awaitsRotation(Member leader) {
        Passwords.Use use = Passwords.Use.superuser;
        // a rotation changes all roles in one transaction
        return bundle.passwords().previous(use).isPresent()
                && !RoleLogin.of(session, "postgres").accepts(leader, bundle.passwords().of(use));
    }

    /** The cluster may not have taken renewed passwords yet. */
    private int logIn(Member leader, String role, Passwords.Use use) {
        RoleLogin login = RoleLogin.of(session, role);
        String password =
                bundle.passwords()
                        .previous(use)
                        .filter(_ -> !login.accepts(leader, bundle.passwords().of(use)))
                        .orElse(bundle.passwords().of(use));
        try (Connection connection = login.open(leader, password)) {
            return connection.getMetaData().getDatabaseMajorVersion();
        } catch (SQLException e) {
            throw new CtlException(
                    RoleLogin.isWrongPassword(e)
                            ? outdated(use)
                            : "can't log in to the leader "
                                    + leader.name()
                                    + " as "
                                    + role
                                    + ": "
                                    + Sql.message(e)
                                    + ". If this machine is in a new network, first install the other members' new bundles",
                    e);
        }
    }

    private String outdated(Passwords.Use use) {
        return "the cluster refuses the bundle's "
                + use
                + " password. "
                + (bundle.passwords().previous(use).isPresent()
                        ? "Use the newest bundles, and install them on the other machines first. If you have changed it by hand, write"
                        : "Write")
                + " the present one into secrets/passwords.yml, and make new bundles with kumkictl certificates renew";
    }

    @Override
    public void close() throws IOException {
        certificates.close();
    }
}
