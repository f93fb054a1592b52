package io.kumki.agent.postgres.settings;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.parameters.ParameterCheck;
import io.kumki.agent.postgres.parameters.ParameterRules.Adapted;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.common.files.AtomicFiles;
import io.kumki.dcs.cluster.ServerRole;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all parts share: the configuration in force, and what follows from it. Thread-safe. */
public final class ServerSetup {

    private static final Logger LOG = LoggerFactory.getLogger(ServerSetup.class);

    private final AtomicReference<PostgresConfig> config;
    private final PgPrograms programs;
    private final ParameterCheck check;
    private final int fixedMajor;
    private final AtomicReference<@Nullable Checked> checked = new AtomicReference<>();

    /** The parameters that were last validated, and those that the server accepted. */
    private record Checked(
            int major,
            PostgresConfig.Files files,
            SortedMap<String, String> wanted,
            SortedMap<String, String> taken,
            List<String> problems,
            List<String> rejections) {}

    private final AtomicReference<@Nullable NotStartable> notStartable = new AtomicReference<>();

    private final AtomicReference<List<String>> accessProblems = new AtomicReference<>(List.of());

    private final AtomicReference<List<String>> refusedLines = new AtomicReference<>(List.of());

    private final AtomicReference<ServerRole> role = new AtomicReference<>(ServerRole.NONE);
    private volatile Map<String, String> overrides = Map.of();

    /** A configuration that the server didn't start with. */
    private record NotStartable(
            SortedMap<String, String> taken, List<String> pgHba, String problem) {}

    public ServerSetup(PostgresConfig config) {
        this(config, 0);
    }

    /**
     * @param fixedMajor the version whose programs and parameters to use; 0 for that of the data
     */
    public ServerSetup(PostgresConfig config, int fixedMajor) {
        this.config = new AtomicReference<>(config);
        this.fixedMajor = fixedMajor;
        PgPrograms ofData = new PgPrograms(() -> config().files());
        this.programs = fixedMajor == 0 ? ofData : ofData.forMajor(fixedMajor);
        this.check = new ParameterCheck(programs);
    }

    /** The settings of the server's role, or the leader's while no role is known. */
    public PostgresConfig config() {
        return config.get().in(role());
    }

    public ServerRole role() {
        return role.get();
    }

    /** From now on, the server's files are written for this role. */
    public void enter(ServerRole next) {
        role.set(next);
    }

    /** Like {@link #enter}, unless an operation has chosen another role meanwhile. */
    public boolean correctRole(ServerRole expected, ServerRole found) {
        return role.compareAndSet(expected, found);
    }

    public boolean dependsOnRole() {
        return !config.get().otherRoles().isEmpty();
    }

    /** The lists of {@code pg_hba} that only other roles have. */
    public List<List<String>> foreignRules() {
        return config.get().pgHbaOfAllRoles().stream()
                .filter(rules -> !rules.equals(config().pgHba()))
                .toList();
    }

    public void use(PostgresConfig changed) {
        config.set(changed);
    }

    /** These values replace the configured ones in {@link #parameters}, until the next call. */
    public void override(Map<String, String> parameters) {
        overrides = Map.copyOf(parameters);
    }

    public PgPrograms programs() {
        return programs;
    }

    /**
     * Returns all parameters for the server, except recovery parameters. Values that it would
     * refuse are corrected or left out, each with a single warning. Blocks while it validates
     * changes.
     *
     * @return a map that the caller may change
     */
    public synchronized SortedMap<String, String> parameters() {
        PostgresConfig now = config();
        int major = major();
        SortedMap<String, String> wanted = ServerParameters.wanted(now, major);
        Checked known = checked.get();
        if (known == null
                || known.major != major
                || !known.wanted.equals(wanted)
                || !known.files.equals(now.files())) {
            Adapted adapted = check.adapt(wanted);
            List<String> said = parameterProblems();
            adapted.warnings().stream()
                    .filter(warning -> !said.contains(warning))
                    .forEach(warning ->
                            LOG.atWarn()
                                    .addKeyValue("reason", warning)
                                    .log("parameters are not as configured"));
            known =
                    new Checked(
                            major,
                            now.files(),
                            new TreeMap<>(wanted),
                            adapted.parameters(),
                            adapted.warnings(),
                            adapted.rejections());
            checked.set(known);
        }
        SortedMap<String, String> parameters = new TreeMap<>(known.taken);
        parameters.putAll(overrides);
        return parameters;
    }

    /** The real WAL directory, which may be on another volume. */
    public Path walDirectory() {
        try {
            return dataDir().resolve("pg_wal").toRealPath();
        } catch (IOException notThere) {
            return dataDir();
        }
    }

    /**
     * What {@link #parameters} changed or left out the last time, and what the last start had to
     * leave out; doesn't block.
     */
    public List<String> parameterProblems() {
        List<String> problems = new ArrayList<>(accessProblems.get());
        problems.addAll(refusedLines.get());
        Checked known = checked.get();
        if (known != null) {
            problems.addAll(known.problems);
            failedStart(known).ifPresent(problems::add);
        }
        return problems;
    }

    /** The {@link #parameterProblems} that say that a value isn't in force. */
    public List<String> rejectedParameters() {
        Checked known = checked.get();
        return known == null
                ? List.of()
                : Stream.concat(known.rejections.stream(), failedStart(known).stream()).toList();
    }

    /**
     * Says why, if the server runs with an earlier configuration because the present one didn't
     * start.
     */
    public Optional<String> failedStart() {
        return Optional.ofNullable(checked.get()).flatMap(this::failedStart);
    }

    private Optional<String> failedStart(Checked known) {
        return Optional.ofNullable(notStartable.get())
                .filter(without -> without.equals(notStartable(known, without.problem)))
                .map(NotStartable::problem);
    }

    /**
     * What is wrong with the access rules, as the server sees their file now; one sentence each.
     */
    public void accessProblems(List<String> found) {
        replace(accessProblems, found, "access rules are not as configured");
    }

    /** The lines of its configuration that the server refuses; one sentence each. */
    public void refusedLines(List<String> found) {
        replace(refusedLines, found, "the server refuses a line of its configuration");
    }

    /** Logs each new problem. */
    private static void replace(
            AtomicReference<List<String>> known, List<String> found, String message) {
        List<String> before = known.getAndSet(List.copyOf(found));
        found.stream()
                .filter(problem -> !before.contains(problem))
                .forEach(problem -> LOG.atWarn().addKeyValue("reason", problem).log(message));
    }

    /**
     * @param problem why the server runs with an older configuration than the present one; reported
     *     until that changes
     */
    public void notStartable(Optional<String> problem) {
        Checked known = checked.get();
        notStartable.set(
                problem.isEmpty() || known == null ? null : notStartable(known, problem.get()));
    }

    private NotStartable notStartable(Checked known, String problem) {
        return new NotStartable(known.taken, config().pgHba(), problem);
    }

    public Path dataDir() {
        return config().files().dataDir();
    }

    /** The generated {@code postgresql.conf}. */
    public Path confFile() {
        PostgresConfig.Files files = config().files();
        return files.configDir().resolve(files.configBaseName() + ".conf");
    }

    Path inConfigDir(String name) {
        return config().files().configDir().resolve(name);
    }

    /** The data directory's major version, else the binary's; 0 if neither is known. */
    public int major() {
        int ofData = fixedMajor == 0 ? DataDirectories.major(dataDir()) : fixedMajor;
        return ofData > 0 ? ofData : programs.binaryMajor();
    }

    /** The mode for one of the server's configuration files. */
    public AtomicFiles.Access access(Path file) throws IOException {
        return file.startsWith(dataDir())
                ? AtomicFiles.Access.in(dataDir())
                : AtomicFiles.Access.OWNER;
    }
}
