package io.kumki.agent.postgres.rejoin.copy;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.linux.MarkedProcesses;
import io.kumki.agent.postgres.files.ClusterLinks;
import io.kumki.agent.postgres.programs.Cancellation;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.rejoin.Source;
import io.kumki.agent.postgres.rejoin.data.IdleData;
import io.kumki.agent.postgres.rejoin.data.UnfinishedMarker;
import io.kumki.agent.postgres.rejoin.data.WorkPlace;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.agent.time.Deadline;
import io.kumki.ha.model.Upstream;
import io.kumki.ha.standby.RejoinStep;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Makes the data directory a copy of a running server's, by pg_basebackup ({@link CopyBeside}). */
final class Basebackup {

    static final String NAME = "basebackup";

    private static final int ATTEMPTS = 2;

    private static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(5);

    /** From this version on, the server can read a base backup and discard it itself. */
    private static final int HAS_BLACKHOLE = 15;

    /** The configured options that affect reading the source. */
    private static final Set<String> READING =
            Set.of("--checkpoint", "--max-rate", "--no-verify-checksums");

    private static final Logger LOG = LoggerFactory.getLogger(Basebackup.class);

    private final PostgresConfig config;
    private final PgPrograms programs;
    private final Source source;
    private final int major;
    private final Cancellation cancellation;
    private boolean hurried;

    Basebackup(
            PostgresConfig config,
            PgPrograms programs,
            Upstream upstream,
            Cancellation cancellation) {
        this.config = config;
        this.source = new Source(config, upstream);
        this.programs = forSource(programs, source);
        this.major = this.programs.binaryMajor();
        this.cancellation = cancellation;
    }

    /** A hurried copy asks the source for a fast checkpoint, and is tried only once. */
    Basebackup hurried(boolean hurries) {
        hurried = hurries;
        return this;
    }

    /** After a major upgrade, {@code bin_dir} may still name the old version. */
    private static PgPrograms forSource(PgPrograms configured, Source source) {
        try {
            return configured.forMajor(source.major());
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("the source's version is unknown, so the configured pg_basebackup runs");
            return configured;
        }
    }

    /** Options as configured, whatever the version. */
    static List<String> options(PostgresConfig config) {
        return ToolOptions.basebackup(config.replicaMethods().get(NAME), ToolOptions.NEWEST)
                .arguments();
    }

    /**
     * @param oldGoesFirst there is no room for both; intact data is removed only after the source
     *     was read to its end once
     * @param cluster the identifier that the copy must have
     */
    ProgramRun run(IdleData old, boolean oldGoesFirst, Optional<String> cluster)
            throws IOException {
        ToolOptions options = ToolOptions.basebackup(config.replicaMethods().get(NAME), major);
        options.problems()
                .forEach(problem ->
                        LOG.atError()
                                .addKeyValue("option", problem)
                                .log("option in postgresql.basebackup is left out"));
        Path dataDir = config.files().dataDir();
        CopyTargets targets =
                CopyTargets.of(ClusterLinks.of(dataDir), locations(), options.arguments());
        try (PgPass.Temporary passwords = source.replicationPasswords()) {
            // unfinished data isn't worth a refusal where the source can't be read on trial
            if (oldGoesFirst
                    && WorkPlace.systemIdentifier(dataDir).isPresent()
                    && (canRehearse(targets) || UnfinishedMarker.isWhole(dataDir))) {
                mustReadSource();
            }
            old.mustBeDispensable();
            CopyBeside copy = CopyBeside.begin(config, targets, oldGoesFirst, major);
            List<String> arguments = new ArrayList<>(List.of("-X", "stream"));
            if (hurried) {
                arguments.add("--checkpoint=fast");
            }
            arguments.addAll(copy.arguments());
            ProgramRun run = attempts(call(passwords, arguments), copy);
            if (!run.succeeded()) {
                copy.abandon();
                return run;
            }
            try {

                old.mustBeDispensable();
                copy.takePlace(cluster);
            } catch (IOException e) {
                copy.abandon();
                throw e;
            }
            return run;
        }
    }

    private ProgramCall call(PgPass.Temporary passwords, List<String> arguments) {
        return passwords
                .give(
                        programs.call(
                                        "pg_basebackup",
                                        "--no-password",
                                        "--dbname=" + source.replicationConnInfo(major))
                                .plus(arguments))
                .with(
                        MarkedProcesses.OF_COPY.variable(),
                        config.files().dataDir().toAbsolutePath().toString())
                .within(RejoinStep.Limits.COPY)
                .cancelledBy(cancellation);
    }

    /** Local data must not be removed if the source has an unreadable page. */
    void mustReadSource() throws IOException {
        Path dataDir = config.files().dataDir();
        List<String> options =
                ToolOptions.basebackup(config.replicaMethods().get(NAME), major).arguments();
        String advice =
                ". The old data stays. Make room for a base backup beside it, or stop the agent and empty "
                        + dataDir
                        + " if that data isn't needed";
        if (!canRehearse(CopyTargets.of(ClusterLinks.of(dataDir), locations(), options))) {
            throw new IOException(
                    "a trial read of a source with tablespaces needs PostgreSQL 15 or later"
                            + advice);
        }
        try (PgPass.Temporary passwords = source.replicationPasswords()) {
            ProgramRun read = rehearse(passwords, options);
            if (!read.succeeded()) {
                throw new IOException(
                        "the trial read of the source failed: " + read.summary() + advice);
            }
        }
    }

    /** pg_basebackup can't write more than one tablespace to its standard output. */
    private boolean canRehearse(CopyTargets targets) {
        return major >= HAS_BLACKHOLE || targets.tablespaces().isEmpty();
    }

    private ProgramRun rehearse(PgPass.Temporary passwords, List<String> options) {
        LOG.atInfo().log("reading the source once before the old data is removed");
        List<String> arguments =
                new ArrayList<>(
                        options.stream()
                                .filter(option -> READING.contains(option.split("=", 2)[0]))
                                .toList());
        arguments.addAll(
                major >= HAS_BLACKHOLE
                        ? List.of("--target=blackhole", "-X", "none")
                        : List.of("--pgdata=-", "--format=tar", "-X", "none"));
        ProgramCall call = call(passwords, arguments);
        return Programs.run(major >= HAS_BLACKHOLE ? call : call.withoutOutput());
    }

    private Optional<List<String>> locations() {
        try {
            return Optional.of(source.tablespaces());
        } catch (SQLException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.getMessage())
                    .log("tablespaces of the source aren't known; assuming those of the old data");
            return Optional.empty();
        }
    }

    private ProgramRun attempts(ProgramCall call, CopyBeside copy) throws IOException {
        for (int attempt = 1; ; attempt++) {
            ProgramRun run = Programs.run(call);
            boolean again =
                    !run.succeeded()
                            && attempt < ATTEMPTS
                            && !hurried
                            && run.ending() == ProgramRun.Ending.EXITED;
            if (!again || !pause()) {
                return run;
            }
            LOG.atWarn()
                    .addKeyValue("attempt", attempt)
                    .addKeyValue("error", run.summary())
                    .log("pg_basebackup failed; trying once more");
            copy.again();
        }
    }

    private boolean pause() {
        try {
            return !Deadline.in(BETWEEN_ATTEMPTS)
                    .await(Duration.ofMillis(200), cancellation::cancelled);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }
}
