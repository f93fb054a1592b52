package io.kumki.agent.features.image;

import io.kumki.config.environment.ImageFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** What the container is: one server or a cluster's member, with or without Citus. */
final class Modes {

    static final String DEFAULT_SCOPE = "postgres-cluster";
    private static final List<String> STORES =
            List.of("etcd3", "etcd", "consul", "exhibitor", "kubernetes", "raft", "zookeeper");

    private final Draft draft;
    private final boolean standalone;

    Modes(Draft draft) {
        this.draft = draft;
        // A scope or a misspelled etcd variable shows that a member was meant. As a single
        // server it would be a second primary behind the cluster's load balancer.
        boolean memberMeant =
                draft.at("scope") != null
                        || draft.environment().keySet().stream()
                                .anyMatch(name ->
                                        name.matches(
                                                "(KUMKI|PATRONI)_(ETCD.*|SCOPE)|ETCD3?_HOSTS?"));
        this.standalone =
                !hasStore(draft) && !draft.flag(Variable.PATRONI_ENABLE).orElse(memberMeant);
    }

    private static boolean hasStore(Draft draft) {
        return STORES.stream().anyMatch(store -> draft.at(store) != null);
    }

    boolean standalone() {
        return standalone;
    }

    void apply() {
        Optional<Boolean> enabled = draft.flag(Variable.PATRONI_ENABLE);
        if (enabled.isPresent() && enabled.get() != hasStore(draft)) {
            draft.refuse(
                    Variable.PATRONI_ENABLE,
                    enabled.get()
                            ? "a cluster needs etcd; set KUMKI_ETCD3_HOSTS"
                            : "etcd is configured too; remove this variable or the etcd settings");
        }
        // Otherwise a member with a forgotten scope would become the leader of a second cluster.
        if (standalone || enabled.isPresent()) {
            draft.setDefault("scope", DEFAULT_SCOPE);
        }
        applyFastFailover();
        if (draft.isTrue(Variable.SLEEP_MODE)) {
            draft.ignore("it applies only to the container's own start", Variable.SLEEP_MODE);
        }
        draft.get(Variable.LOG_LEVEL)
                .ifPresent(level ->
                        draft.set(
                                "log.level",
                                level.value().toUpperCase(Locale.ROOT),
                                level.origin()));
        draft.number(Variable.TIMEOUT, 1)
                .ifPresent(seconds -> draft.set("postgresql.pg_ctl_timeout", seconds, "TIMEOUT"));
    }

    private void applyFastFailover() {
        Optional<Boolean> wanted = draft.flag(Variable.FAST_FAILOVER);
        if (!wanted.orElse(false)) {
            // a node without this section must not begin to create clusters
            if (wanted.isPresent() && draft.at("bootstrap") != null) {
                draft.set("bootstrap.dcs.fast_failover", false, "FAST_FAILOVER");
            }
            return;
        }
        if (standalone) {
            draft.refuse(
                    Variable.FAST_FAILOVER,
                    "needs a cluster; set KUMKI_ETCD3_HOSTS and KUMKI_SCOPE");
        }
        draft.set("bootstrap.dcs.fast_failover", true, "FAST_FAILOVER");
        draft.setDefault("bootstrap.dcs.synchronous_mode", true);
    }

    void applyPooler() {
        draft.flag(Variable.PGBOUNCER_ENABLED)
                .ifPresent(enabled -> draft.set("pgbouncer.enabled", enabled, "PGBOUNCER_ENABLED"));
        if (draft.at("pgbouncer.enabled") == null) {
            draft.ignore(
                    "PGBOUNCER_ENABLED isn't true",
                    Variable.PGBOUNCER_SIDECAR,
                    Variable.PGBOUNCER_POOL_MODE,
                    Variable.PGBOUNCER_MAX_CLIENT_CONN,
                    Variable.PGBOUNCER_DEFAULT_POOL_SIZE);
            return;
        }
        draft.copy(Variable.PGBOUNCER_SIDECAR, "pgbouncer.sidecar");
        draft.choice(Variable.PGBOUNCER_POOL_MODE, List.of("transaction", "session", "statement"))
                .ifPresent(mode -> draft.set("pgbouncer.pool_mode", mode, "PGBOUNCER_POOL_MODE"));
        draft.number(Variable.PGBOUNCER_MAX_CLIENT_CONN, 1)
                .ifPresent(most ->
                        draft.set("pgbouncer.max_client_conn", most, "PGBOUNCER_MAX_CLIENT_CONN"));
        draft.number(Variable.PGBOUNCER_DEFAULT_POOL_SIZE, 1)
                .ifPresent(size ->
                        draft.set(
                                "pgbouncer.default_pool_size",
                                size,
                                "PGBOUNCER_DEFAULT_POOL_SIZE"));
    }

    private void applySource() {
        String section = "bootstrap.from_backup.";
        draft.copy(Variable.FROM_BACKUP_MODE, section + "mode");
        draft.copy(Variable.FROM_BACKUP_TIME, section + "time");
        draft.copy(Variable.FROM_BACKUP_RESTORE_POINT, section + "restore_point");
        draft.copy(Variable.FROM_BACKUP_STANZA, section + "stanza");
        draft.copy(Variable.FROM_BACKUP_PATH, section + "path");
        draft.copy(Variable.FROM_BACKUP_CONFIG, section + "config");

        draft.number(Variable.FROM_BACKUP_TIMELINE, 1)
                .ifPresent(
                        number -> draft.set(section + "timeline", number, "FROM_BACKUP_TIMELINE"));
        draft.flag(Variable.FROM_BACKUP_ACCEPT_GAP)
                .ifPresent(accepted ->
                        draft.set(section + "accept_gap", accepted, "FROM_BACKUP_ACCEPT_GAP"));
        String given =
                draft.names(
                        Stream.of(Variable.values())
                                .filter(variable -> variable.name().startsWith("FROM_BACKUP_"))
                                .toArray(Variable[]::new));
        if (!given.isEmpty() && draft.at(section + "mode") == null) {
            draft.refuse(given, "needs FROM_BACKUP_MODE=recovery or FROM_BACKUP_MODE=clone");
        }
    }

    private void applyVerification() {
        if (draft.at("backup.enabled") == null) {
            String given =
                    draft.names(
                            Variable.BACKUP_VERIFY_INTERVAL_HOURS,
                            Variable.BACKUP_VERIFY_QUERY,
                            Variable.BACKUP_VERIFY_DATABASE,
                            Variable.BACKUP_VERIFY_DIRECTORY,
                            Variable.BACKUP_VERIFY_MEMBER);
            if (!given.isEmpty()) {
                draft.refuse(given, "needs BACKUP_ENABLED=true");
            }
            return;
        }
        draft.number(Variable.BACKUP_VERIFY_INTERVAL_HOURS, 0)
                .ifPresent(hours ->
                        draft.set(
                                "backup.verify.interval_hours",
                                hours,
                                "BACKUP_VERIFY_INTERVAL_HOURS"));
        draft.copy(Variable.BACKUP_VERIFY_QUERY, "backup.verify.query");
        draft.copy(Variable.BACKUP_VERIFY_DATABASE, "backup.verify.database");
        draft.copy(Variable.BACKUP_VERIFY_DIRECTORY, "backup.verify.directory");
        draft.copy(Variable.BACKUP_VERIFY_MEMBER, "backup.verify.member");
    }

    void applyBackups(Container container) throws IOException {
        draft.flag(Variable.BACKUP_ENABLED)
                .ifPresent(enabled -> draft.set("backup.enabled", enabled, "BACKUP_ENABLED"));
        applyVerification();
        applySource();
        if (!draft.isTrue(Variable.BACKUP_ENABLED)) {
            return;
        }
        Map<String, String> variables = draft.environment();
        String stanza = variables.getOrDefault("PGBACKREST_STANZA", "");
        if (!stanza.isEmpty()) {
            draft.set("backup.stanza", stanza, "PGBACKREST_STANZA");
        }
        boolean elsewhere =
                variables.containsKey("PGBACKREST_REPO1_HOST")
                        || variables.containsKey("PGBACKREST_CONFIG")
                        || draft.at("backup.config") != null
                        || !List.of("posix", "cifs")
                                .contains(variables.getOrDefault("PGBACKREST_REPO1_TYPE", "posix"));
        Path path =
                Path.of(variables.getOrDefault("PGBACKREST_REPO1_PATH", "/var/lib/pgbackrest"))
                        .toAbsolutePath();
        if (draft.at("backup.stanza") == null
                && !"default".equals(draft.at("scope"))
                && Files.exists(path.resolve("backup/default/backup.info"))) {
            draft.warn(
                    "the repository "
                            + path
                            + " has the stanza \"default\", but this cluster's stanza is its scope. Set PGBACKREST_STANZA to default to continue those backups, or else to the scope");
        }
        // other members can't reach the node's own volume, and it is lost together with the data
        if (!elsewhere
                && (!container.inVolume(path)
                        || path.startsWith(container.file(ImageFiles.VOLUME)))) {
            draft.refuse(
                    Variable.BACKUP_ENABLED,
                    "needs a repository that all members reach. Mount a shared volume at /var/lib/pgbackrest, or set PGBACKREST_REPO1_* or PGBACKREST_CONFIG");
        }
    }

    /** Returns the extensions that the first start must create because the agent doesn't. */
    List<String> applyCitus(Parameters parameters, String firstDatabase) {
        List<String> extensions = List.of();
        if (draft.isTrue(Variable.CITUS_ENABLE)) {
            String role =
                    draft.choice(
                                    Variable.CITUS_ROLE,
                                    List.of("standalone", "coordinator", "worker"))
                            .orElse("standalone");
            requireCitus();
            if (!role.equals("standalone")) {
                joinGroup(role, firstDatabase);
            } else if (draft.at("citus") == null) {
                draft.refuse(
                        Variable.CITUS_GROUP, "needs CITUS_ROLE=worker or CITUS_ROLE=coordinator");
                draft.ignore(
                        "CITUS_ROLE is standalone, so the extension goes into the first database of POSTGRES_DB",
                        Variable.CITUS_DATABASE,
                        Variable.CITUS_AUTO_REGISTER_WORKERS);
                parameters.preloadFirst("citus", "CITUS_ENABLE");
                extensions = List.of("citus");
            }
        } else {
            // without its group, a worker would use the keys of another cluster
            draft.refuse(Variable.CITUS_GROUP, "needs CITUS_ENABLE=true");
            draft.ignore(
                    "CITUS_ENABLE isn't true",
                    Variable.CITUS_ROLE,
                    Variable.CITUS_DATABASE,
                    Variable.CITUS_AUTO_REGISTER_WORKERS);
        }
        if (standalone && draft.at("citus") != null) {
            draft.refuse(
                    "CITUS_ROLE",
                    "coordinator and workers find each other through etcd; set KUMKI_ETCD3_HOSTS and KUMKI_SCOPE");
        }
        return extensions;
    }

    private void requireCitus() {
        if (!Files.exists(Path.of(MajorChoice.programs(draft)).resolveSibling("lib/citus.so"))) {
            draft.refuse(
                    Variable.CITUS_ENABLE,
                    "this image has no Citus; build it with the argument CITUS_PACKAGE (docs/reference/container-variables.md)");
        }
    }

    private void joinGroup(String role, String firstDatabase) {
        if (role.equals("coordinator")) {
            if (draft.number(Variable.CITUS_GROUP, 0).orElse(0) != 0) {
                draft.refuse(
                        Variable.CITUS_GROUP,
                        "the coordinator is group 0; remove the variable, or set CITUS_ROLE=worker");
            }
            draft.set("citus.group", 0, "CITUS_ROLE");
        } else {
            draft.number(Variable.CITUS_GROUP, 1)
                    .ifPresent(group -> draft.set("citus.group", group, "CITUS_GROUP"));
            if (draft.text("citus.group").orElse("0").equals("0")) {
                draft.refuse(
                        Variable.CITUS_ROLE,
                        "needs CITUS_GROUP=1, 2, …; workers with the same number replicate each other");
            }
        }
        draft.copy(Variable.CITUS_DATABASE, "citus.database");
        draft.setDefault("citus.database", firstDatabase);
        if (!draft.flag(Variable.CITUS_AUTO_REGISTER_WORKERS).orElse(true)) {
            draft.refuse(
                    Variable.CITUS_AUTO_REGISTER_WORKERS,
                    "the coordinator registers every worker group in etcd; remove the variable, and start a group only when it should join");
        }
    }
}
