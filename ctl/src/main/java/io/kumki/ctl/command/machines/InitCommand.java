package io.kumki.ctl.command.machines;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.ClusterDirectory;
import io.kumki.ctl.setup.Credentials;
import io.kumki.ctl.setup.DataPlaces;
import io.kumki.ctl.setup.Defaults;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.EtcdAccount;
import io.kumki.ctl.setup.Layout;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.Pooling;
import io.kumki.ctl.setup.Revision;
import io.kumki.ctl.setup.StorageOptions;
import io.kumki.ctl.setup.Syntax;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * Writes the operator's directory for a new cluster. It needs the network only to look up host
 * names.
 */
@Command(
        name = "init",
        sortOptions = false,
        description = "Write the secrets of a new cluster, and a bundle for each machine.")
public final class InitCommand extends SetupCommand {

    /** A primary and a standby. */
    private static final int PAIR = 2;

    @Parameters(index = "0", paramLabel = "CLUSTER_NAME", description = "such as shop")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "NAME=ADDRESS",
            description =
                    "the machines, such as pg-1=10.0.0.1, pg-1=fd00::1 or pg-1=db1.example.com. Three of them run etcd. With zones or data centres, write pg-1=10.0.0.1@SITE. For Citus, give each its group, such as pg-1=10.0.0.1,group=0 for the coordinator")
    private List<String> machines = new ArrayList<>();

    @Option(
            names = "--witness",
            paramLabel = "NAME=ADDRESS",
            description = "a machine that runs only etcd, such as w=10.0.0.3 or w=10.0.0.3@SITE")
    private @Nullable String witness;

    @Option(
            names = "--backups",
            paramLabel = "PATH",
            description = "a directory that all machines share, or a path in an object store")
    private @Nullable String backups;

    @Option(
            names = "--backup-storage",
            paramLabel = "FILE",
            description = "pgBackRest's options for an object store, such as repo1-type=s3")
    private @Nullable Path storage;

    @Option(names = "--no-backups", description = "run without backups on purpose")
    private boolean noBackups;

    @Option(
            names = "--clients",
            paramLabel = "NETWORK",
            split = ",",
            description = "from where applications log in, besides the members' network")
    private List<String> clients = new ArrayList<>();

    @Option(
            names = "--members-network",
            paramLabel = "NETWORK",
            split = ",",
            description =
                    "from where the cluster's own roles may log in (default: the /24 or /64 around each machine)")
    private List<String> networks = new ArrayList<>();

    @Option(
            names = "--client-name",
            paramLabel = "HOST",
            split = ",",
            description =
                    "another name for the certificates, such as a load balancer's. Without --haproxy-address, HAProxy's ports 5000 and 5001 then listen on all addresses")
    private List<String> clientNames = new ArrayList<>();

    @Option(
            names = "--haproxy-address",
            paramLabel = "ADDRESS",
            description =
                    "where HAProxy listens, such as a virtual address or 0.0.0.0 (default: 127.0.0.1, but see --client-name)")
    private @Nullable String haproxy;

    @Option(
            names = "--max-read-lag",
            paramLabel = "SIZE",
            description =
                    "HAProxy sends no new readers to a standby that is further behind, such as 16MB (default: no limit)")
    private @Nullable String maxReadLag;

    @Option(
            names = "--database",
            paramLabel = "NAME",
            description = "the application's database (default: the cluster's name)")
    private @Nullable String database;

    @Option(
            names = "--role",
            paramLabel = "NAME",
            description = "the application's role (default: app)")
    private String role = "app";

    @Option(
            names = "--adopt",
            paramLabel = "NAME:VERSION",
            description =
                    "begin with the data of Debian's running PostgreSQL on that machine, such as pg-1:17")
    private @Nullable String adopt;

    @Option(
            names = "--data-dir",
            paramLabel = "DIR",
            description = "where each member keeps its data, such as /srv/data/shop")
    private @Nullable String dataDir;

    @Option(
            names = "--wal-dir",
            paramLabel = "DIR",
            description = "where each member keeps its WAL (default: with the data)")
    private @Nullable String walDir;

    @Option(
            names = "--company-ca",
            paramLabel = "FILE",
            description =
                    "the root of your CA, which then signs the certificates of PostgreSQL and the poolers")
    private @Nullable Path companyCa;

    @Option(
            names = "--rest-certificates",
            description =
                    "changes through the REST API also need a client certificate, which disables the dashboard's buttons")
    private boolean restCertificates;

    @Option(
            names = "--fast-failover",
            negatable = true,
            description =
                    "replace a dead primary within seconds (the default); --no-fast-failover waits for its lease")
    private @Nullable Boolean fastFailover;

    @Option(
            names = "--pooler",
            paramLabel = "MODE",
            description =
                    "run PgBouncer on each member, in the mode session or transaction; see docs/tasks/pooler.md (default: none)")
    private String pooler = Pooling.NONE.toString();

    @Option(
            names = "--etcd",
            paramLabel = "URL",
            split = ",",
            description = "use this etcd, and run none on the machines")
    private List<String> etcd = new ArrayList<>();

    @Option(names = "--etcd-cacert", paramLabel = "FILE", description = "that etcd's CA")
    private @Nullable String etcdCa;

    @Option(
            names = "--etcd-cert",
            paramLabel = "FILE",
            description = "the members' client certificate for it")
    private @Nullable String etcdCertificate;

    @Option(names = "--etcd-key", paramLabel = "FILE", description = "that certificate's key")
    private @Nullable String etcdKey;

    @Option(
            names = "--etcd-user",
            paramLabel = "NAME",
            description = "the members' user in that etcd")
    private @Nullable String etcdUser;

    @Option(
            names = "--etcd-password-file",
            paramLabel = "FILE",
            description = "has that user's password")
    private @Nullable Path etcdPassword;

    @Option(
            names = "--etcd-namespace",
            paramLabel = "PREFIX",
            description = "how the cluster's keys begin (default: /service/)")
    private @Nullable String etcdNamespace;

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "the directory to create (default: the cluster's name)")
    private @Nullable Path path;

    @Override
    protected void run() throws IOException {
        if (noBackups == (backups != null) || (noBackups && storage != null)) {
            throw wrongUsage("Give either --backups PATH or --no-backups.");
        }
        Syntax.NAME.check("the cluster's name", name);
        Layout layout =
                Layout.founding(
                        machines.stream().map(Machine::parse).toList(),
                        Optional.ofNullable(witness).map(Machine::parse),
                        networks,
                        etcd);
        Clients applications =
                new Clients(
                        clients,
                        clientNames,
                        Objects.requireNonNullElse(database, name),
                        role,
                        Optional.ofNullable(haproxy),
                        Optional.ofNullable(maxReadLag));
        Description cluster =
                new Description(
                        name,
                        layout,
                        applications,
                        new Description.Options(
                                Optional.ofNullable(backups),
                                restCertificates,
                                Objects.requireNonNullElse(fastFailover, true),
                                Pooling.parse("--pooler", pooler),
                                Defaults.ofNewCluster(applications),
                                Optional.ofNullable(adopt)
                                        .map(text -> Adoption.parse("--adopt", text)),
                                new DataPlaces(
                                        Optional.ofNullable(dataDir), Optional.ofNullable(walDir)),
                                new EtcdAccount(
                                        Optional.ofNullable(etcdUser),
                                        Optional.ofNullable(etcdNamespace)),
                                companyCa != null),
                        Revision.first());
        StorageOptions options =
                storage == null
                        ? StorageOptions.NONE
                        : StorageOptions.parse(Disk.read(storage), storage.toString());
        if (storage != null && options.values().isEmpty()) {
            throw new CtlException(
                    storage
                            + " has no option. Write lines such as repo1-type=s3, or leave out --backup-storage");
        }
        ClusterDirectory directory =
                new ClusterDirectory(Objects.requireNonNullElse(path, Path.of(name)));
        printBundles(
                directory,
                directory.create(
                        cluster,
                        new ClusterDirectory.Given(
                                options,
                                externalEtcd(cluster),
                                Optional.ofNullable(etcdPassword)
                                        .map(file -> Disk.read(file).stripTrailing()),
                                Optional.ofNullable(companyCa)),
                        session().clock().instant()));
        if (!layout.etcdHasTls()) {
            console()
                    .printError(
                            "Warning: etcd's URLs have no TLS. Any machine that can read or change that traffic can control the cluster.");
        }
        for (int group : groupsWithoutStandby(layout)) {
            console()
                    .printError(
                            "Warning: group %d has only one machine, so no standby can take over from it."
                                    .formatted(group));
        }
        printNextSteps(cluster, directory);
    }

    private void printNextSteps(Description cluster, ClusterDirectory directory) {
        print(
                "Run the script deploy. Or copy each bundle to its machine, and run this there as root: kumkictl install NAME.kumki");
        cluster.options()
                .adoption()
                .ifPresent(adoption ->
                        print(
                                "Without the script, begin with kumkictl install --check on %1$s, then install the other machines, and %1$s last."
                                        .formatted(adoption.machine())));
        print(
                "Applications may log in from %s. %s has their password and connection strings."
                        .formatted(
                                Stream.concat(
                                                cluster.layout().networks().stream(),
                                                clients.stream())
                                        .distinct()
                                        .collect(Collectors.joining(", ")),
                                directory.path().resolve("clients")));
        print(
                "Without HAProxy, a client can wait 15 minutes for a dead machine. The strings that end in _WITH_TIMEOUT wait 10 s, but end long work.");
        print(
                "Keep a copy of %s in a safe place, away from these machines. It has the CAs' keys%s."
                        .formatted(
                                directory.path(),
                                noBackups
                                        ? ""
                                        : " and the passphrase, without which no backup can be restored"));
    }

    private static List<Integer> groupsWithoutStandby(Layout layout) {
        return layout.groups().stream()
                .filter(group -> layout.machinesOf(OptionalInt.of(group)).size() < PAIR)
                .toList();
    }

    private Optional<Credentials> externalEtcd(Description cluster) {
        if ((etcdUser == null) != (etcdPassword == null)) {
            throw wrongUsage("Give --etcd-user and --etcd-password-file together.");
        }
        if (etcd.isEmpty() || !cluster.layout().etcdHasTls()) {
            if (etcdCa != null || etcdCertificate != null || etcdKey != null) {
                throw wrongUsage(
                        "--etcd-cacert, --etcd-cert and --etcd-key need --etcd with https.");
            }
            return Optional.empty();
        }
        if (etcdCa == null
                || (etcdCertificate == null) != (etcdKey == null)
                || (etcdKey == null && etcdUser == null)) {
            throw wrongUsage(
                    "With https, give --etcd-cacert. Also give --etcd-cert and --etcd-key together, or --etcd-user, or all three.");
        }
        return Optional.of(
                Credentials.ofEtcd(
                        cluster,
                        new Credentials.Names(
                                etcdCa,
                                Objects.toString(etcdCertificate, ""),
                                Objects.toString(etcdKey, "")),
                        file -> !file.isEmpty(),
                        file -> Disk.read(Path.of(file))));
    }
}
