package io.kumki.agent.config.merge;

import io.kumki.agent.config.BackupSettings;
import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PasswordPair;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.config.PostgresConfig.Listen;
import io.kumki.agent.config.PostgresConfig.StandbySlots;
import io.kumki.config.HostPort;
import io.kumki.config.Section;
import io.kumki.config.schema.Key;
import io.kumki.config.schema.PostgresKey;
import io.kumki.config.schema.RoleKey;
import io.kumki.dcs.cluster.ClusterSettings;
import io.kumki.dcs.cluster.ClusterSettings.StandbyCluster;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.cluster.RewindOptions;
import io.kumki.dcs.cluster.ServerRole;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Merges the two {@code postgresql} sections: key by key the local one replaces the dynamic one as
 * a whole; some keys belong to one side alone.
 */
final class PostgresMerge {

    private static final Set<String> LOCAL_ONLY =
            Set.of(
                    "connect_address",
                    "proxy_address",
                    "listen",
                    "config_dir",
                    "data_dir",
                    "pgpass",
                    "authentication");

    /** The roles that can have settings of their own. */
    static final List<ServerRole> ROLES =
            List.of(ServerRole.PRIMARY, ServerRole.REPLICA, ServerRole.STANDBY_LEADER);

    private static final int STANDARD_PORT = 5432;

    /** As in Linux. It ends a loop of links. */
    private static final int MAX_LINKS = 40;

    /** Since PostgreSQL 12 people write them among the server's parameters. */
    private static final List<String> OF_STANDBYS =
            List.of(
                    "archive_cleanup_command",
                    "promote_trigger_file",
                    "recovery_end_command",
                    "recovery_min_apply_delay",
                    "restore_command",
                    "trigger_file");

    private final NodeConfig node;
    private final Section dynamic;
    private final Section local;
    private final Section merged;
    private final Optional<StandbyCluster> remote;

    private final List<String> warnings;

    /**
     * @param remote of a standby cluster: how it is copied, and its archive, replace the section's
     */
    PostgresMerge(
            NodeConfig node,
            Section dynamic,
            Optional<StandbyCluster> remote,
            List<String> warnings) {

        this.remote = remote;
        this.node = node;
        this.dynamic = dynamic;
        this.local = Section.of(node.postgresql());
        this.warnings = warnings;
        this.merged = both(node, dynamic);
    }

    static Section both(NodeConfig node, Section dynamic) {
        Map<String, @Nullable Object> both = new LinkedHashMap<>(dynamic.values());
        both.keySet().removeAll(LOCAL_ONLY);
        node.postgresql()
                .forEach((key, value) -> {
                    if (!key.equals("use_slots")) {
                        both.put(key, value);
                    }
                });
        return Section.of(both);
    }

    /**
     * @param serverParameters as {@link ParameterMerge} gives them
     */
    PostgresConfig merge(
            SortedMap<String, String> serverParameters,
            ClusterSettings settings,
            ServerRole role,
            Map<ServerRole, PostgresConfig> otherRoles) {
        Map<String, Credentials> roles = roles();
        List<String> methods = replicaMethods();
        PostgresConfig.Files files = files();
        SortedMap<String, String> parameters = new TreeMap<>(serverParameters);
        leaveOutDefaultPlaces(parameters, files);
        node.image()
                .filter(ImageSetup::managesRoles)
                .ifPresent(image -> keepImageRules(image, parameters));
        node.backup().ifPresent(backup -> archive(backup, parameters, files.dataDir()));
        SortedMap<String, String> defaults = new TreeMap<>();
        // without it, a commit in a quiet database waits for a full WAL segment
        if (node.backup().isPresent() && !parameters.containsKey("archive_timeout")) {
            defaults.put("archive_timeout", "60s");
        }
        if (node.citus().isPresent()) {
            defaults.putAll(
                    citus(
                            parameters,
                            new CitusLinks(role(roles, "superuser"), settings.timing().ttl())));
        }
        Optional<ImageSetup.HbaFrame> frame =
                node.image().flatMap(image -> image.hbaFrameUnder(settings));
        boolean byImage = node.image().filter(ImageSetup::managesRoles).isPresent();
        List<String> hba = byImage ? lines("pg_hba", merged) : lines("pg_hba", role, merged);
        List<String> ident =
                new ArrayList<>(
                        byImage ? lines("pg_ident", merged) : lines("pg_ident", role, merged));
        if (frame.isPresent()) {
            List<String> ofCluster = lines("pg_hba", role, dynamic);
            hba = ofCluster.isEmpty() ? hba : frame.get().around(ofCluster);
            ident.addAll(lines("pg_ident", role, dynamic));
        }
        // a former primary reads the archive before it is a standby
        PostgresConfig standby =
                role.is(ServerRole.PRIMARY) ? otherRoles.get(ServerRole.REPLICA) : null;
        return new PostgresConfig(
                node.scope(),
                node.name(),
                listen(),
                files,
                role(roles, "superuser"),
                role(roles, "replication"),
                roles.getOrDefault("rewind", role(roles, "superuser")),
                parameters,
                hba,
                ident,
                standby == null ? recovery(parameters) : standby.recoveryConf(),
                PostgresKey.USE_SLOTS.flag(dynamic),
                new PostgresConfig.Rejoin(
                        PostgresKey.USE_PG_REWIND.flag(merged),
                        RewindOptions.of(PostgresKey.REWIND.get(merged)).arguments(),
                        PostgresKey.REMOVE_DATA_DIRECTORY_ON_REWIND_FAILURE.flag(merged),
                        PostgresKey.REMOVE_DATA_DIRECTORY_ON_DIVERGED_TIMELINES.flag(merged),
                        // only an explicit "false" forbids it
                        merged.flag(
                                PostgresKey.REMOVE_DATA_DIRECTORY_ON_DIVERGED_TIMELINES
                                        .setting()
                                        .name(),
                                true)),
                methods,
                methodOptions(methods),
                new PostgresConfig.Scripts(
                        PostgresKey.CALLBACKS.textMap(merged),
                        PostgresKey.PRE_PROMOTE.text(merged),
                        PostgresKey.BEFORE_STOP.text(merged)),
                pgCtlTimeout(),
                new PostgresConfig.Sockets(
                        PostgresKey.USE_UNIX_SOCKET.flag(merged),
                        PostgresKey.USE_UNIX_SOCKET_REPL.flag(merged),
                        PostgresKey.KRBSRVNAME.text(merged),
                        node.bootstrap().initdbOptions().stream()
                                .anyMatch(option -> option.matches("--auth(-host|-local)?=trust"))),
                defaults,
                standbySlots(settings),
                otherRoles);
    }

    private StandbySlots standbySlots(ClusterSettings settings) {
        boolean possible =
                settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && PostgresKey.USE_SLOTS.flag(dynamic);
        Optional<Boolean> asked = settings.manageSynchronizedStandbySlots();
        if (asked.orElse(false) && !possible && remote.isEmpty()) {
            warnings.add(
                    "manage_synchronized_standby_slots has no effect, because it needs synchronous_mode and postgresql.use_slots. Turn them on, or remove it");
        }
        if (!possible || !asked.orElse(true)) {
            return StandbySlots.NEVER;
        }
        return asked.isPresent() ? StandbySlots.ALWAYS : StandbySlots.BY_DEFAULT;
    }

    /** Adjusts the parameters, and returns the defaults. */
    private Map<String, String> citus(SortedMap<String, String> parameters, CitusLinks links) {
        boolean bySocket = PostgresKey.USE_UNIX_SOCKET.flag(merged);
        // the certificate needs the name localhost only if the agent itself uses it
        String host =
                bySocket && links.checksNames()
                        ? listen().connectHost()
                        : localHost(List.of(listen().addresses().split(",", -1)));
        CitusParameters.apply(parameters, host, bySocket);
        return links.apply(parameters);
    }

    private void archive(
            BackupSettings backup, SortedMap<String, String> parameters, Path dataDir) {
        parameters.putIfAbsent("archive_mode", "on");

        String command =
                parameters.computeIfAbsent(
                        "archive_command", _ -> backup.walCommand(dataDir, "archive-push %p"));
        if (!command.contains("pgbackrest")
                || !LenientValues.bool(parameters.get("archive_mode")).orElse(true)) {
            warnings.add(
                    "backup.enabled is true, but archive_mode or archive_command keeps WAL from pgBackRest, so backups will fail; remove these parameters");
        }
    }

    private Listen listen() {
        HostPort.Split split =
                HostPort.split(PostgresKey.LISTEN.text(local).orElse("localhost").strip());
        int port = split.port().orElse(STANDARD_PORT);
        List<String> hosts =
                Arrays.stream(split.host().split(",", -1))
                        .map(host -> HostPort.bare(host.strip()))
                        .filter(host -> !host.isEmpty())
                        .toList();
        HostPort connect =
                PostgresKey.CONNECT_ADDRESS
                        .text(local)
                        .flatMap(text -> HostPort.parse(text, port))
                        .orElseGet(() -> new HostPort(localHost(hosts), port));
        return new Listen(
                String.join(",", hosts),
                port,
                connect.host(),
                connect.port(),
                PostgresKey.PROXY_ADDRESS
                        .text(local)
                        .flatMap(text -> HostPort.parse(text, STANDARD_PORT))
                        .map(HostPort::toString),
                PostgresKey.DATABASE.textOrDefault(merged));
    }

    /** Where the server answers on its own host. */
    private static String localHost(List<String> hosts) {
        boolean everywhere =
                hosts.stream()
                        .anyMatch(List.of("*", "localhost", "0.0.0.0", "127.0.0.1")::contains);
        return everywhere || hosts.isEmpty() ? "localhost" : hosts.getFirst();
    }

    private PostgresConfig.Files files() {
        Path dataDir = path(local, PostgresKey.DATA_DIR).orElse(Path.of(""));
        return new PostgresConfig.Files(
                dataDir,
                path(local, PostgresKey.CONFIG_DIR).orElse(dataDir),
                path(merged, PostgresKey.BIN_DIR),
                PostgresKey.BIN_NAME.textMap(merged),
                PostgresKey.CONFIG_BASE_NAME.textOrDefault(merged),
                PostgresKey.CUSTOM_CONF.text(merged),
                path(local, PostgresKey.PGPASS)
                        .orElse(Path.of(System.getProperty("user.home", "/"), "pgpass")));
    }

    private Optional<Path> path(Section section, Key key) {
        Optional<String> text = key.text(section);
        if (text.isPresent() && text.get().indexOf('\0') >= 0) {
            warnings.add(key.setting().path() + " is ignored: it must be a path");
            return Optional.empty();
        }
        return text.map(Path::of);
    }

    private Map<String, Credentials> roles() {
        Map<String, Credentials> roles = new LinkedHashMap<>();
        PostgresKey.AUTHENTICATION
                .section(local)
                .values()
                .forEach((role, value) -> {
                    Section section = Section.of(value);
                    if (value instanceof Map) {
                        roles.put(role, credentials(section));
                    }
                });
        return roles;
    }

    private static Credentials role(Map<String, Credentials> roles, String name) {
        return roles.getOrDefault(
                name, new Credentials(Optional.empty(), Optional.empty(), new TreeMap<>()));
    }

    private static Credentials credentials(Section section) {
        SortedMap<String, String> options = new TreeMap<>();
        for (RoleKey key : RoleKey.values()) {
            if (key != RoleKey.USERNAME
                    && key != RoleKey.PASSWORD
                    && key != RoleKey.NEXT_PASSWORD) {
                key.text(section).ifPresent(text -> options.put(key.setting().name(), text));
            }
        }
        Optional<String> password = RoleKey.PASSWORD.text(section);
        return new Credentials(
                RoleKey.USERNAME.text(section),
                password,
                options,
                password.flatMap(old ->
                        RoleKey.NEXT_PASSWORD
                                .text(section)
                                .filter(next -> !next.isEmpty() && !next.equals(old))
                                .map(next ->
                                        new PasswordPair(
                                                old, next, PasswordPair.InForce.UNKNOWN))));
    }

    /**
     * Removes {@code hba_file} and {@code ident_file} if they name the default files, so that the
     * agent still writes these. Relative paths begin in the data directory.
     */
    private static void leaveOutDefaultPlaces(
            SortedMap<String, String> parameters, PostgresConfig.Files files) {
        Map.of("hba_file", "pg_hba.conf", "ident_file", "pg_ident.conf")
                .forEach((name, file) -> {
                    String given = parameters.getOrDefault(name, "");
                    Path usual = files.configDir().resolve(file).toAbsolutePath().normalize();
                    Path place = files.dataDir().resolve(given).toAbsolutePath().normalize();
                    if (place.endsWith(file)
                            && withoutLinks(place.resolveSibling(""), MAX_LINKS)
                                    .equals(withoutLinks(usual.resolveSibling(""), MAX_LINKS))) {
                        parameters.remove(name);
                    }
                });
    }

    /** Unlike {@link Path#toRealPath}, this also works before the directory is created. */
    private static Path withoutLinks(Path directory, int linksLeft) {
        Path parent = directory.getParent();
        if (parent == null || linksLeft == 0) {
            return directory;
        }
        Path place = withoutLinks(parent, linksLeft).resolve(directory.getFileName()).normalize();
        try {
            return Files.exists(place)
                    ? place.toRealPath()
                    : withoutLinks(
                            place.resolveSibling(Files.readSymbolicLink(place)), linksLeft - 1);
        } catch (IOException notALink) {
            return place;
        }
    }

    /** If the image writes the rules, these two parameters can only be dynamic ones. */
    private void keepImageRules(ImageSetup image, SortedMap<String, String> parameters) {

        if (image.restrictsClients() && parameters.remove("hba_file") != null) {
            warnings.add(
                    "hba_file is ignored because ALLOW_IP_RANGE, FORCE_SSL or EXTERNAL_ACCESS_ENABLE sets the rules; remove the parameter or these variables");
        }
        if (!parameters.containsKey("hba_file") && parameters.remove("ident_file") != null) {
            warnings.add(
                    "ident_file is ignored because the image's pg_hba.conf needs the image's user map; remove the parameter, or set pg_hba in the local configuration");
        }
    }

    /** The role's list, or else the general one of that section. */
    private List<String> lines(String key, ServerRole role, Section general) {
        List<String> own = lines(key + "_" + role, merged);
        return own.isEmpty() ? lines(key, general) : own;
    }

    private List<String> lines(String key, Section section) {
        if (section.has(key) && !(section.get(key) instanceof List)) {
            warnings.add("postgresql." + key + " is ignored: it must be a list of lines");
        }
        return section.texts(key);
    }

    /**
     * A former primary also reads the archive with these settings, before it is a standby. As in
     * Patroni, recovery settings among the parameters replace all of {@code recovery_conf}.
     */
    private SortedMap<String, String> recovery(SortedMap<String, String> parameters) {
        SortedMap<String, String> recovery = texts(PostgresKey.RECOVERY_CONF);
        warnOfManaged("recovery_conf", recovery);
        warnOfManaged("parameters", parameters);
        SortedMap<String, String> among = new TreeMap<>(parameters);
        among.keySet().retainAll(OF_STANDBYS);
        if (!among.isEmpty()) {
            if (!recovery.isEmpty() && !recovery.equals(among)) {
                warnings.add(
                        "postgresql.recovery_conf is ignored, because postgresql.parameters has "
                                + String.join(", ", among.keySet())
                                + "; write all recovery settings in one of the two");
            }
            recovery = among;
        }
        SortedMap<String, String> wanted = recovery;
        remote.flatMap(StandbyCluster::restoreCommand)
                .ifPresent(command -> wanted.put("restore_command", command));
        node.backup()
                .ifPresent(backup ->
                        wanted.putIfAbsent(
                                "restore_command",
                                backup.walCommand(files().dataDir(), "archive-get %f \"%p\"")));
        return wanted;
    }

    /** A standby follows its leader to the end of the WAL, whatever these settings say. */
    private void warnOfManaged(String section, Map<String, String> settings) {
        settings.forEach((name, value) -> {
            String ignored = "postgresql." + section + "." + name + " is ignored. ";
            if (name.startsWith("recovery_target") && !List.of("", "latest").contains(value)) {
                warnings.add(
                        ignored + "A target belongs in the recovery_conf of a bootstrap method");
            } else if (name.equals("primary_conninfo") || name.equals("primary_slot_name")) {
                warnings.add(
                        ignored + "Choose an upstream with tags.replicatefrom or standby_cluster");
            }
        });
    }

    private SortedMap<String, String> texts(Key key) {
        if (key.isSet(merged) && !(key.get(merged) instanceof Map)) {
            warnings.add(key.setting().path() + " is ignored: it must be a mapping");
        }
        return key.textMap(merged);
    }

    private List<String> replicaMethods() {
        List<String> ofRemote = remote.map(StandbyCluster::createReplicaMethods).orElse(List.of());
        if (!ofRemote.isEmpty()) {
            return ofRemote;
        }
        for (Key key :
                List.of(PostgresKey.CREATE_REPLICA_METHODS, PostgresKey.CREATE_REPLICA_METHOD)) {
            List<String> methods =
                    key.get(merged) instanceof String one ? List.of(one) : key.texts(merged);
            if (!methods.isEmpty()) {
                return methods;
            }
        }
        return List.of("basebackup");
    }

    private SortedMap<String, Object> methodOptions(List<String> methods) {
        SortedMap<String, Object> options = new TreeMap<>();
        for (String method : methods) {
            Object value = merged.get(method);
            if (value instanceof Map || value instanceof List && method.equals("basebackup")) {
                options.put(method, value);
            } else if (!method.equals("basebackup")) {
                warnings.add(
                        "replica method "
                                + method
                                + " has no section postgresql."
                                + method
                                + " with a command: it will be skipped");
            }
        }
        // a spread checkpoint would leave the cluster without its standby for minutes
        options.putIfAbsent("basebackup", Map.of("checkpoint", "fast"));
        return options;
    }

    private Duration pgCtlTimeout() {
        Duration standard = Duration.ofSeconds(PostgresKey.PG_CTL_TIMEOUT.defaultInteger());
        if (!PostgresKey.PG_CTL_TIMEOUT.isSet(merged)) {
            return standard;
        }
        Optional<Duration> timeout =
                LenientValues.seconds(PostgresKey.PG_CTL_TIMEOUT.get(merged))
                        .filter(length -> !length.isNegative());
        if (timeout.isEmpty()) {
            warnings.add(
                    "postgresql.pg_ctl_timeout = "
                            + PostgresKey.PG_CTL_TIMEOUT.get(merged)
                            + " must be seconds, at least 0; "
                            + standard.toSeconds()
                            + " is used");
        }
        return timeout.orElse(standard);
    }
}
