package io.kumki.agent.features.health;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.time.Deadline;
import io.kumki.common.sql.Sql;
import io.kumki.common.versions.KnownVersions;
import io.kumki.common.versions.Version;
import io.kumki.health.Finding;
import io.kumki.health.VersionCheck;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds this member's programs whose versions {@link KnownVersions} doesn't cover, and logs each
 * once. Thread-safe. Calls block.
 */
public final class InstalledVersions {
    private static final Logger LOG = LoggerFactory.getLogger(InstalledVersions.class);

    /** A reading starts up to three programs, and packages change seldom. */
    private static final Duration LIFE = Duration.ofMinutes(5);

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final Set<String> warned = ConcurrentHashMap.newKeySet();
    private volatile @Nullable Reading last;

    /**
     * @param major of the data, which an upgrade changes
     */
    private record Reading(int major, Deadline expiry, List<Finding> findings) {}

    public InstalledVersions(Supplier<NodeConfig> node, Supplier<PostgresConfig> postgres) {
        this.node = node;
        this.postgres = postgres;
    }

    /** A program that can't be run is left out, because the part that uses it reports that. */
    public List<Finding> ofPrograms() {
        int major = PgPrograms.majorOf(postgres.get().files().dataDir());
        Reading known = last;
        if (known != null && known.major == major && !known.expiry.passed()) {
            return known.findings;
        }
        NodeConfig config = node.get();
        List<Finding> findings = new ArrayList<>();
        int server = major > 0 ? major : new PgPrograms(postgres.get()::files).binaryMajor();
        check(KnownVersions.POSTGRESQL, Version.of(server)).ifPresent(findings::add);
        config.pooler()
                .flatMap(pooler -> ask(pooler.program(), "--version"))
                .flatMap(version -> check(KnownVersions.PGBOUNCER, version))
                .ifPresent(findings::add);
        config.backup()
                .flatMap(_ -> ask("pgbackrest", "version"))
                .flatMap(version -> logged(VersionCheck.ofPgBackRest(version, server)))
                .ifPresent(findings::add);
        last = new Reading(major, Deadline.in(LIFE), List.copyOf(findings));
        return findings;
    }

    Optional<Finding> ofCitus(Connection server) throws SQLException {
        return Sql.value(
                        server,
                        "SELECT default_version FROM pg_available_extensions WHERE name = 'citus'")
                .flatMap(Version::in)
                .flatMap(version -> check(KnownVersions.CITUS, version));
    }

    private static Optional<Version> ask(String... command) {
        return Version.in(Programs.run(ProgramCall.of(List.of(command)).within(LIMIT)).stdout());
    }

    /** Logs a warning, once, if that version is untested. Doesn't block. */
    public Optional<Finding> check(KnownVersions program, Version version) {
        return logged(VersionCheck.of(program, version));
    }

    private Optional<Finding> logged(Optional<Finding> finding) {
        finding.filter(one -> warned.add(one.problem()))
                .ifPresent(one ->
                        LOG.atWarn()
                                .addKeyValue("reason", one.problem())
                                .addKeyValue("remedy", one.remedy())
                                .log("the agent runs with an untested version of a program"));
        return finding;
    }
}
