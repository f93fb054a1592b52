package io.kumki.ctl.install;

import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Edition;
import io.kumki.ctl.setup.Machine;
import io.kumki.ctl.setup.StorageOptions;
import io.kumki.ctl.setup.Template;
import java.nio.file.Path;
import java.util.stream.Collectors;

/** The texts of a machine's configuration files. */
record MachineFiles(Bundle bundle, LocalSoftware software, InstallRequest request) {

    static final Path NODE = Path.of("/etc/kumki/kumki.yml");
    static final Path TLS = Path.of("/etc/kumki/tls");
    static final Path APPLICATION = Path.of("/etc/kumki/application.sql");
    static final Path ETCD = Path.of("/etc/default/etcd");
    static final Path ETCD_UNIT = Path.of("/etc/systemd/system/etcd.service.d/kumki.conf");
    static final Path ETCD_DATA = Path.of("/var/lib/etcd/kumki");
    static final Path PGBACKREST = Path.of("/etc/pgbackrest.conf");

    private static final String RULES_COMMENT =
            "# The first rule that matches counts. The cluster's own roles log in only from the members' networks.";

    String node(Path tls) {
        Description cluster = bundle.cluster();
        return bundle.passwords()
                .fill(new Template("kumki.yml"))
                .with("cluster", cluster.name())
                .with("name", bundle.machine().name())
                .with("address", bundle.machine().address())
                .with("tls", tls)
                .with("etcd_hosts", etcdHosts(cluster))
                .with("allowlist", allowlist(cluster))
                .with("verify_client", cluster.options().restCertificates() ? "optional" : "none")
                .with("data_dir", software.dataDir())
                .with("bin_dir", software.binDir())
                .with(
                        "pg_hba",
                        sharesRules()
                                ? "  # The access rules (pg_hba) are the same for all members. See \"kumkictl show-config\"."
                                : "  " + RULES_COMMENT + "\n  pg_hba:\n" + accessRules(cluster))
                .with("pooler", software.pooler())
                .with("backups", cluster.options().backups().isPresent())
                .with("bootstrap", bootstrap())
                .text();
    }

    /** A backup's dynamic configuration may not admit the addresses of the new machines. */
    private boolean sharesRules() {
        return bundle.cluster().options().edition() != Edition.FIRST && !request.recover();
    }

    private String bootstrap() {
        if (!request.mayCreateCluster(bundle.machine())) {
            return "# There is no section \"bootstrap\", so this member only joins a cluster, and never creates one.";
        }
        String source =
                request.recover()
                        ? "  from_backup: {mode: recovery%s}"
                                .formatted(
                                        request.time()
                                                .map(time -> ", time: " + Template.quoted(time))
                                                .orElse(""))
                        : "  initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]\n  post_bootstrap: %s/psql -X -v ON_ERROR_STOP=1 -f %s -d"
                                .formatted(software.binDir(), APPLICATION);
        return new Template("bootstrap.yml")
                .with("fast_failover", bundle.cluster().options().fastFailover())
                .with(
                        "pg_hba",
                        sharesRules()
                                ? "\n      "
                                        + RULES_COMMENT
                                        + "\n      pg_hba:\n"
                                        + accessRules(bundle.cluster()).indent(4)
                                : "")
                .with("source", source)
                .text();
    }

    String application() {
        Clients clients = bundle.cluster().clients();
        return bundle.passwords()
                .fill(new Template("application.sql"))
                .with("role", clients.role())
                .with("database", clients.database())
                .text();
    }

    String etcd(EtcdStart start) {
        Machine machine = bundle.machine();
        return new Template("etcd.env")
                .with("name", machine.name())
                .with("data_dir", ETCD_DATA)
                .with("peer_url", machine.peerUrl())
                .with("client_url", machine.etcdUrl())
                .with("servers", etcdServers(start))
                .with("state", start.joins() ? "existing" : "new")
                // a server of the lost cluster mustn't take the recovered one for its own
                .with(
                        "token",
                        bundle.cluster().revision().id() + (request.recover() ? "-recovered" : ""))
                .text();
    }

    String pgBackRest() {
        return new Template("pgbackrest.conf")
                .with("options", new StorageOptions(BackupPlace.options(bundle)).text())
                .text();
    }

    static String etcdServers(EtcdStart start) {
        return "ETCD_INITIAL_CLUSTER=" + String.join(",", start.servers()) + "\n";
    }

    static String etcdHosts(Description cluster) {
        return "  hosts: "
                + Template.list(
                        cluster.layout().etcdUrls().stream()
                                .map(url -> url.replace("https://", ""))
                                .toList())
                + "\n";
    }

    static String allowlist(Description cluster) {
        return "  allowlist: " + Template.list(AccessRules.ownNetworks(cluster)) + "\n";
    }

    static String accessRules(Description cluster) {
        return AccessRules.of(cluster).stream()
                .map(rule -> "    - " + rule + "\n")
                .collect(Collectors.joining());
    }
}
