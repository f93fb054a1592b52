package io.kumki.agent.config;

import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.ServerRole;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * The effective {@code postgresql} section: defaults, under the dynamic configuration, under local
 * file and environment. {@code docs/reference/settings.md} describes each key. Parameters have
 * their names in lower case.
 *
 * @param clusterName scope: PostgreSQL's {@code cluster_name}
 * @param memberName this member: {@code application_name} of its standby, base of its slot's name
 * @param parameters all server parameters to be written, the ones controlled by the cluster
 *     included (already validated, but not yet adapted to the server's major version), without
 *     {@code listen_addresses}, {@code port} and {@code cluster_name}
 * @param defaults server parameters that apply only if the server's own files don't set them
 * @param recoveryConf recovery parameters for standbys
 * @param createReplicaMethods names in order, {@code basebackup} if none is configured
 * @param replicaMethods options of each replica method by its name; {@code basebackup}'s as
 *     configured (map or list)
 * @param standbySlots whether {@code synchronized_standby_slots} follows the synchronous standbys
 * @param otherRoles empty unless a setting depends on the role. This record then has the leader's
 *     settings
 */
public record PostgresConfig(
        String clusterName,
        String memberName,
        Listen listen,
        Files files,
        Credentials superuser,
        Credentials replication,
        Credentials rewind,
        SortedMap<String, String> parameters,
        List<String> pgHba,
        List<String> pgIdent,
        SortedMap<String, String> recoveryConf,
        boolean useSlots,
        Rejoin rejoin,
        List<String> createReplicaMethods,
        SortedMap<String, Object> replicaMethods,
        Scripts scripts,
        Duration pgCtlTimeout,
        Sockets sockets,
        Map<String, String> defaults,
        StandbySlots standbySlots,
        Map<ServerRole, PostgresConfig> otherRoles) {

    /** The server parameter that records the cluster's namespace in etcd. */
    public static final String NAMESPACE = "kumki.namespace";

    public PostgresConfig {
        parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
        recoveryConf = Collections.unmodifiableSortedMap(new TreeMap<>(recoveryConf));
        replicaMethods = Collections.unmodifiableSortedMap(new TreeMap<>(replicaMethods));
        pgHba = List.copyOf(pgHba);
        defaults = Collections.unmodifiableSortedMap(new TreeMap<>(defaults));
        pgIdent = List.copyOf(pgIdent);
        createReplicaMethods = List.copyOf(createReplicaMethods);
        otherRoles = Map.copyOf(otherRoles);
    }

    /** The settings of a server in that role. Call it only on the leader's. */
    public PostgresConfig in(ServerRole role) {
        return otherRoles.getOrDefault(role, this);
    }

    /** Whether the leader's rules are in this record, and a standby's file may have others. */
    public boolean hasLeadersOwnRules() {
        return pgHbaOfAllRoles().size() > 1
                && !pgHba.isEmpty()
                && !parameters.containsKey("hba_file");
    }

    /** The different lists that the roles have as {@code pg_hba}. */
    public List<List<String>> pgHbaOfAllRoles() {
        return Stream.concat(Stream.of(this), otherRoles.values().stream())
                .map(PostgresConfig::pgHba)
                .distinct()
                .toList();
    }

    /**
     * Whether one of the replica methods has {@code no_leader}: it needs no server to copy from.
     */
    public boolean clonesWithoutSource() {
        for (String name : createReplicaMethods) {
            if (!name.equals("basebackup")
                    && replicaMethods.get(name) instanceof Map<?, ?> options
                    && truth(options, "no_leader")) {
                return true;
            }
        }
        return false;
    }

    /** What counts as yes in the options of a replica method. */
    public static boolean truth(Map<?, ?> options, String name) {
        Object value = options.get(name);
        return value != null
                && List.of("true", "yes", "on", "1")
                        .contains(value.toString().toLowerCase(Locale.ROOT));
    }

    /**
     * @param addresses value of {@code listen_addresses}
     * @param connectHost host that others reach this server at, without brackets
     * @param proxyAddress {@code HOST:PORT} published for clients that should use a proxy
     * @param database maintenance database, {@code postgres} by default
     */
    public record Listen(
            String addresses,
            int port,
            String connectHost,
            int connectPort,
            Optional<String> proxyAddress,
            String database) {

        /** What a member publishes as its {@code conn_url}. */
        public String url() {
            return "postgres://" + new HostPort(connectHost, connectPort) + "/" + database;
        }
    }

    /**
     * @param configDir where {@code postgresql.conf} is; the data directory by default
     * @param binDir where the programs are; empty: the {@code PATH}
     * @param binNames program name to the name to be used in its place
     * @param configBaseName {@code postgresql} by default
     * @param customConf included in place of the base file
     * @param pgpass password file, rewritten before use
     */
    public record Files(
            Path dataDir,
            Path configDir,
            Optional<Path> binDir,
            Map<String, String> binNames,
            String configBaseName,
            Optional<String> customConf,
            Path pgpass) {}

    /**
     * A database role and how to connect as it.
     *
     * @param options TLS and other connection options by libpq's names ({@code sslmode}, {@code
     *     sslcert}, …)
     * @param pair present if the role has a {@code next_password}. Then {@code password} is the one
     *     to try first
     */
    public record Credentials(
            Optional<String> username,
            Optional<String> password,
            SortedMap<String, String> options,
            Optional<PasswordPair> pair) {

        public Credentials(
                Optional<String> username,
                Optional<String> password,
                SortedMap<String, String> options) {
            this(username, password, options, Optional.empty());
        }

        /** False without a pair. */
        public boolean has(PasswordPair.InForce inForce) {
            return pair.filter(both -> both.inForce() == inForce).isPresent();
        }

        /** Changes nothing without a pair. */
        public Credentials using(PasswordPair.InForce inForce) {
            return pair.map(both ->
                            new Credentials(
                                    username,
                                    Optional.of(
                                            inForce == PasswordPair.InForce.NEXT
                                                    ? both.next()
                                                    : both.old()),
                                    options,
                                    Optional.of(
                                            new PasswordPair(both.old(), both.next(), inForce))))
                    .orElse(this);
        }

        /** For the member's own server, whose certificate needn't name {@code localhost}. */
        public Credentials at(String host) {
            SortedMap<String, String> local = new TreeMap<>(options);
            local.replace("sslmode", "verify-full", "verify-ca");
            return host.equals("localhost")
                    ? new Credentials(username, password, local, pair)
                    : this;
        }

        public Credentials usingOtherPassword() {
            return using(
                    has(PasswordPair.InForce.NEXT)
                            ? PasswordPair.InForce.OLD
                            : PasswordPair.InForce.NEXT);
        }

        @Override
        public String toString() {
            return "Credentials[username=" + username.orElse("") + ", password=***]";
        }
    }

    /**
     * How far a member that should follow may go to come back by itself.
     *
     * @param copyIfQuicker whether a base backup may replace a rewind
     */
    public record Rejoin(
            boolean usePgRewind,
            List<String> rewindOptions,
            boolean removeDataDirectoryOnRewindFailure,
            boolean removeDataDirectoryOnDivergedTimelines,
            boolean copyIfQuicker) {}

    /**
     * @param callbacks callback name ({@code on_start}, …) to command
     */
    public record Scripts(
            SortedMap<String, String> callbacks,
            Optional<String> prePromote,
            Optional<String> beforeStop) {}

    /**
     * How local connections work.
     *
     * @param superuser whether the agent uses a unix socket as the superuser
     * @param replication whether it does so as the replication role
     * @param trustsLocalUsers whether {@code bootstrap.initdb} asks for the method {@code trust}
     */
    public record Sockets(
            boolean superuser,
            boolean replication,
            Optional<String> krbsrvname,
            boolean trustsLocalUsers) {}

    /** When {@code synchronized_standby_slots} follows the synchronous standbys. */
    public enum StandbySlots {
        NEVER,
        /** Unless the user has set the parameter, in any of the server's files. */
        BY_DEFAULT,
        ALWAYS
    }

    /** The roles that have a {@code next_password}. */
    public List<Credentials> rotatingRoles() {
        return Stream.of(superuser, replication, rewind)
                .filter(role -> role.pair().isPresent())
                .distinct()
                .toList();
    }

    /** The rewind role, which is the superuser unless it is configured. */
    public Credentials rewindRole() {
        return rewind.username().isPresent() ? rewind : superuser;
    }

    public PostgresConfig withRoles(UnaryOperator<Credentials> change) {
        return with(listen, change);
    }

    public PostgresConfig withListen(Listen other) {
        return other.equals(listen) ? this : with(other, UnaryOperator.identity());
    }

    private PostgresConfig with(Listen at, UnaryOperator<Credentials> change) {
        Map<ServerRole, PostgresConfig> others = new HashMap<>(otherRoles);
        others.replaceAll((_, other) -> other.with(at, change));
        return new PostgresConfig(
                clusterName,
                memberName,
                at,
                files,
                change.apply(superuser),
                change.apply(replication),
                change.apply(rewind),
                parameters,
                pgHba,
                pgIdent,
                recoveryConf,
                useSlots,
                rejoin,
                createReplicaMethods,
                replicaMethods,
                scripts,
                pgCtlTimeout,
                sockets,
                defaults,
                standbySlots,
                others);
    }

    /** The command that gives this member a new base backup, for messages. */
    public String reinitCommand() {
        return "kumkictl reinit " + clusterName() + " " + memberName();
    }
}
