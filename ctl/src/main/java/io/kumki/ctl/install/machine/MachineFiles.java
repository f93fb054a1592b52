package io.kumki.ctl.install.machine;

import io.kumki.common.sql.SessionSettings;
import io.kumki.ctl.install.system.EtcdStart;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.MachineBundle;
import io.kumki.ctl.setup.MemberNetworks;
import io.kumki.ctl.setup.Passwords;
import io.kumki.ctl.setup.StorageOptions;
import io.kumki.ctl.setup.Template;
import io.kumki.dcs.cluster.ClusterSetting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The texts of a machine's configuration files.
 *
 * @param tuning the server parameters that suit this machine
 * @param inherited what the cluster takes over from this machine's server, if it adopts one
 */
public record MachineFiles(
        Bundle bundle,
        LocalSoftware software,
        InstallRequest request,
        Map<String, String> tuning,
        Optional<Inheritance> inherited) {

    public static final Path NODE = Path.of("/etc/kumki/kumki.yml");
    public static final Path TLS = Path.of("/etc/kumki/tls");
    static final Path APPLICATION = Path.of("/etc/kumki/application.sql");
    public static final Path ETCD = Path.of("/etc/default/etcd");
    static final Path ETCD_UNIT = Path.of("/etc/systemd/system/etcd.service.d/kumki.conf");
    public static final Path ETCD_DATA = Path.of("/var/lib/etcd/kumki");
    public static final Path PGBACKREST = Path.of("/etc/pgbackrest.conf");

    /** The end of etcd's token after a recovery. */
    public static final String RECOVERED = "-recovered";

    /** How the line of a recovery begins in the agent's file. */
    public static final String RECOVERY = "  from_backup: {mode: recovery";

    /** Keeps the agent from starting without the volume of its data. */
    public static final Path VOLUME_UNIT =
            Path.of("/etc/systemd/system/kumki.service.d/volume.conf");

    private static final String ANY_SOURCE =
            "\n# A peer may connect from another address than its certificate has, and no name server is asked for that."
                    + "\nETCD_EXPERIMENTAL_PEER_SKIP_CLIENT_SAN_VERIFICATION=true";

    private static final int VERIFICATION_HOURS = 7 * 24;

    /** How long a hung disk may stop commits. Fast failover has shorter limits of its own. */
    private static final int STALL_SECONDS = 30;

    /**
     * The files of a machine without data. Its server is sized for the volume of its WAL below
     * {@code target}.
     */
    public static MachineFiles of(
            Bundle bundle, LocalSoftware software, InstallRequest request, InstalledFiles target)
            throws IOException {
        return new MachineFiles(
                bundle,
                software,
                request,
                MachineSize.of(
                                target.at(
                                        bundle.cluster()
                                                .options()
                                                .volumes()
                                                .wal()
                                                .map(Path::of)
                                                .orElse(software.dataDir())))
                        .parameters(software),
                Optional.empty());
    }

    public MachineFiles inheriting(Inheritance inheritance) {
        return new MachineFiles(bundle, software, request, tuning, Optional.of(inheritance));
    }

    public MachineFiles withoutPreviousPasswords() {
        return new MachineFiles(
                bundle.withoutPreviousPasswords(), software, request, tuning, inherited);
    }

    /** Whether this machine may run {@code initdb}. */
    boolean mayBeginEmpty() {
        return request.mayCreateCluster(bundle.machine())
                && !request.recover()
                && bundle.cluster().options().adoption().isEmpty();
    }

    /** A Citus worker gets the application's role from the coordinator. */
    boolean mayCreateApplication() {
        return mayBeginEmpty() && !bundle.machine().isWorker();
    }

    public String node(Path tls) {
        Description cluster = bundle.cluster();
        return bundle.passwords()
                .fill(new Template("kumki.yml"))
                .with("cluster", cluster.name())
                .with("name", bundle.machine().name())
                .with("namespace", Template.line("namespace", cluster.options().etcd().namespace()))
                .with("rest_address", endpoint(Machine.REST_PORT))
                .with("server_address", endpoint(Machine.POSTGRES_PORT))
                .with("server_listen", listen(cluster, Machine.POSTGRES_PORT))
                .with("pooler_listen", listen(cluster, Machine.POOLER_PORT))
                .with("server_certificate", tls.resolve(cluster.serverFiles().certificate()))
                .with("server_key", tls.resolve(cluster.serverFiles().key()))
                .with("server_root", tls.resolve(cluster.serverFiles().authorities()))
                .with("etcd_login", etcdLogin(tls))
                .with(
                        "wal_dir",
                        walDir().map(wal -> "\n  basebackup: [{waldir: " + wal + "}]").orElse(""))
                .with("tls", tls)
                .with(
                        "site",
                        bundle.machine()
                                .site()
                                .map(site -> "\nsite: " + Template.quoted(site.value()))
                                .orElse(""))
                .with("citus", citus())
                .with("citus_tls", citusTls(tls))
                .with("etcd_hosts", etcdHosts(cluster))
                .with("allowlist", allowlist(cluster))
                .with("verify_client", cluster.options().restCertificates() ? "optional" : "none")
                .with("data_dir", software.dataDir())
                .with("bin_dir", software.binDir())
                .with("server", machineDefaults() + localRules())
                .with("verification", verification())
                .with("pooler", software.pooler())
                .with(
                        "pool_mode",
                        cluster.options()
                                .pooling()
                                .mode()
                                .map("\n  pool_mode: "::concat)
                                .orElse(""))
                .with("backups", cluster.options().backups().isPresent())
                .with("bootstrap", bootstrap())
                .text();
    }

    private String endpoint(int port) {
        String text = bundle.machine().endpoint(port);
        return text.startsWith("[") ? Template.quoted(text) : text;
    }

    /** The REST API needs no such choice, because Java's 0.0.0.0 includes IPv6. */
    public static String listen(Description cluster, int port) {
        return (cluster.hasIpv6() ? "  listen: '*:%d'\n" : "  listen: 0.0.0.0:%d\n")
                .formatted(port);
    }

    private String etcdLogin(Path tls) {
        return "  protocol: "
                + (bundle.cluster().layout().etcdHasTls()
                        ? "https\n  cacert: " + tls + "/etcd-ca.crt"
                        : "http")
                + (bundle.etcd().certificate().isEmpty()
                        ? ""
                        : "\n  cert: %1$s/etcd.crt\n  key: %1$s/etcd.key".formatted(tls))
                + Template.line("  username", bundle.cluster().options().etcd().user())
                + Template.line("  password", bundle.passwords().find(Passwords.Use.etcd));
    }

    /** Empty if the WAL is in the data directory. */
    public Optional<Path> walDir() {
        return bundle.cluster().options().volumes().wal().map(Path::of);
    }

    private String citus() {
        OptionalInt group = bundle.machine().group();
        return group.isEmpty()
                ? ""
                : "\n\n# Group 0 is the coordinator. Don't change this section.\ncitus:\n  group: %d\n  database: '%s'"
                        .formatted(group.getAsInt(), bundle.cluster().clients().database());
    }

    private String citusTls(Path tls) {
        return bundle.citus().isEmpty()
                ? ""
                : """

                    # Citus's nodes verify each other, and log in with a certificate that only members have.
                    ssl_ca_file: %1$s/citus-ca.crt
                    citus.node_conninfo: sslmode=verify-full sslrootcert=%1$s/%2$s sslcert=%1$s/citus.crt sslkey=%1$s/citus.key
                """
                        .formatted(tls, bundle.cluster().serverFiles().authorities());
    }

    private String machineDefaults() {
        return "  # Sized for this machine. A value from \"kumkictl edit-config -p\" overrides these.\n  default_parameters:\n"
                + OperatorYaml.block(tuning).indent(4)
                + "    log_directory: "
                + ServerLog.DIRECTORY
                + "\n";
    }

    private String localRules() {
        return sharesRules()
                ? "  # The access rules (pg_hba) are the same for all members. See \"kumkictl show-config\"."
                : "  # The first rule that matches counts. The cluster's own roles log in only from the members' networks.\n  pg_hba:\n"
                        + accessRules(bundle.cluster(), bundle.machine());
    }

    /** A backup's dynamic configuration may not admit the addresses of the new machines. */
    private boolean sharesRules() {
        return !request.recover();
    }

    private String verification() {
        return bundle.cluster().options().backups().isEmpty()
                ? ""
                : "\n  # A test restore. It needs room for a second copy of the data.\n  verify:\n    interval_hours: "
                        + VERIFICATION_HOURS;
    }

    private String bootstrap() {
        if (!mayBeginEmpty() && !request.recover() && inherited.isEmpty()) {
            return "# There is no section \"bootstrap\", so this member only joins a cluster, and never creates one.";
        }
        return new Template("bootstrap.yml")
                .with("shared", OperatorYaml.block(shared()).indent(4))
                .with("source", source())
                .text();
    }

    /** The part of the dynamic configuration that concerns the servers. */
    private Map<String, Object> shared() {
        Map<String, Object> parameters =
                new TreeMap<>(Map.of("max_connections", MachineSize.CONNECTIONS));
        Map<String, Object> server =
                new TreeMap<>(Map.of("use_pg_rewind", true, "parameters", parameters));
        Map<String, Object> shared = new TreeMap<>(Map.of("postgresql", server));
        shared.putAll(SiteSettings.of(bundle.cluster().layout(), bundle.machine().group()));
        shared.put(ClusterSetting.DEFAULT_STALL_TIMEOUT.key(), STALL_SECONDS);
        if (!bundle.cluster().options().fastFailover()) {
            shared.put(ClusterSetting.FAST_FAILOVER.key(), false);
        }
        List<String> rules = new ArrayList<>();
        parameters.putAll(ServerLog.PARAMETERS);
        inherited.ifPresent(old -> {
            parameters.putAll(old.parameters());
            rules.addAll(old.accessRules());
            if (!old.userMaps().isEmpty()) {
                server.put("pg_ident", old.userMaps());
            }
        });
        if (sharesRules()) {
            rules.addAll(ClusterAccessRules.of(bundle));
            server.put("pg_hba", rules);
        }
        return shared;
    }

    private String source() {
        if (inherited.isPresent()) {
            return "  # The cluster began with the data of this machine's earlier server.";
        }
        if (request.recover()) {
            return (RECOVERY + "%s%s%s}")
                            .formatted(
                                    request.timeline()
                                            .map(number -> ", timeline: " + number)
                                            .orElse(""),
                                    entry("time", request.time()),
                                    entry("restore_point", request.restorePoint()))
                    + walDir().map(wal -> "\n  initdb: [{waldir: " + wal + "}]").orElse("");
        }
        String initdb =
                "  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums%s]"
                        .formatted(walDir().map(wal -> ", {waldir: " + wal + "}").orElse(""));
        return mayCreateApplication()
                ? initdb
                        + "\n  post_bootstrap: %s/psql -X -v ON_ERROR_STOP=1 -f %s -d"
                                .formatted(software.binDir(), APPLICATION)
                : initdb;
    }

    private static String entry(String key, Optional<String> value) {
        return value.map(text -> ", " + key + ": " + Template.quoted(text)).orElse("");
    }

    String application() {
        Clients clients = bundle.cluster().clients();
        return bundle.passwords()
                .fill(
                        new Template(
                                bundle.citus().isPresent()
                                        ? "citus-application.sql"
                                        : "application.sql"))
                .with("no_logging", SessionSettings.NO_LOGGING)
                .with("role", clients.role())
                .with("database", clients.database())
                .text();
    }

    public static String etcd(MachineBundle bundle, EtcdStart start, InstallRequest request) {
        Machine machine = bundle.machine();
        return new Template("etcd.env")
                .with("name", machine.name())
                .with("data_dir", ETCD_DATA)
                .with("peer_url", machine.peerUrl())
                // etcd listens only on addresses, and its 0.0.0.0 includes IPv6
                .with("peer_listen", machine.isNamed() ? "https://0.0.0.0:2380" : machine.peerUrl())
                .with(
                        "client_listen",
                        machine.isNamed()
                                ? "https://0.0.0.0:2379"
                                : machine.etcdUrl() + ",https://127.0.0.1:2379")
                .with(
                        "any_source",
                        machine.isNamed() || MemberNetworks.isIpv6(machine.address())
                                ? ANY_SOURCE
                                : "")
                .with("client_url", machine.etcdUrl())
                .with("servers", etcdServers(start))
                .with("state", start.joins() ? "existing" : "new")
                // a server of the lost cluster mustn't take the recovered one for its own
                .with(
                        "token",
                        bundle.cluster().revision().id() + (request.recover() ? RECOVERED : ""))
                .text();
    }

    String pgBackRest() {
        return new Template("pgbackrest.conf")
                .with("options", new StorageOptions(BackupPlace.options(bundle)).text())
                .text();
    }

    public static String etcdServers(EtcdStart start) {
        return "ETCD_INITIAL_CLUSTER=" + String.join(",", start.servers()) + "\n";
    }

    public static String etcdHosts(Description cluster) {
        return "  hosts: "
                + Template.list(
                        cluster.layout().etcdUrls().stream()
                                .map(url -> url.replaceFirst("^https?://", ""))
                                .toList())
                + "\n";
    }

    public static String allowlist(Description cluster) {
        return "  allowlist: " + Template.list(ClusterAccessRules.ownNetworks(cluster)) + "\n";
    }

    /** In a rule without quotes, YAML would take the comment for its own. */
    public static String accessRules(Description cluster, Machine machine) {
        return ClusterAccessRules.of(cluster, machine.group()).stream()
                .map(rule -> rule.contains("#") ? Template.quoted(rule) : rule)
                .map(rule -> "    - " + rule + "\n")
                .collect(Collectors.joining());
    }
}
