package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.agent.config.source.LocalConfigLoader;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.environment.OwnVariables;
import io.kumki.dcs.cluster.LenientValues;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Translates the {@link Variable variables of other PostgreSQL images} into configuration. They
 * override the file, and Kumki's own variables override them. Reads files, but changes none.
 */
public final class ImageConventions implements LocalConfigLoader.Conventions {

    private final Map<String, String> environment;
    private final Container container;

    /** Outside the image it leaves a configuration as it is. */
    public ImageConventions(Map<String, String> environment) {
        this(environment, Container.REAL);
    }

    ImageConventions(Map<String, String> environment, Container container) {
        this.environment = Map.copyOf(environment);
        this.container = container;
    }

    @Override
    public LocalConfig apply(LocalConfig written, Set<String> fixed) {
        if (!environment.containsKey(OwnVariables.IMAGE)) {
            return written;
        }
        LocalConfig asked = translate(new Draft(written, fixed, environment));
        return asked.problems().isEmpty() ? asked : withoutRefused(asked, written, fixed);
    }

    /** A variable that can safely be left out doesn't keep an existing database from starting. */
    private LocalConfig withoutRefused(LocalConfig asked, LocalConfig written, Set<String> fixed) {
        Map<String, String> remaining = new HashMap<>(environment);
        List<String> warnings = new ArrayList<>();
        for (Problem problem : asked.problems()) {
            if (environment.containsKey(problem.path()) && dispensable(problem.path(), asked)) {
                remaining.remove(problem.path());
                warnings.add(
                        problem.sentence()
                                + ". The variable is ignored, because the volume already has a database");
            }
        }
        Draft draft = new Draft(written, fixed, remaining);
        warnings.forEach(draft::warn);
        LocalConfig lenient = translate(draft);
        return hasData(lenient) && lenient.problems().isEmpty() ? lenient : asked;
    }

    /**
     * False if leaving it out could admit more clients, lose settings, or start a second primary.
     */
    private static boolean dispensable(String name, LocalConfig asked) {
        return Stream.of(Variable.values())
                .filter(variable -> variable.names.contains(name.replaceFirst("_FILE$", "")))
                .anyMatch(variable ->
                        switch (variable) {
                            case POSTGRES_PASSWORD, PG_TUNE -> !name.startsWith(variable.name());
                            // the other directory may be outdated, which only a cluster would
                            // notice
                            case PGDATA ->
                                    !hasData(asked) && !asked.image().orElseThrow().standalone();
                            // the default method is the strictest
                            case EXTERNAL_ACCESS_METHOD -> true;
                            case POSTGRES_UID,
                                    POSTGRES_GID,
                                    RESET_PASSWORD,
                                    PGPORT,
                                    AUTO_UPGRADE,
                                    UPGRADE_ONLY,
                                    START_POSTGRES,
                                    LOG_LEVEL,
                                    TIMEOUT,
                                    PG_TUNE_MEMORY,
                                    PG_TUNE_CPUS,
                                    PGBOUNCER_ENABLED,
                                    PGBOUNCER_MAX_CLIENT_CONN,
                                    PGBOUNCER_DEFAULT_POOL_SIZE,
                                    BACKUPS,
                                    BACKUP_ONLY_FILTER,
                                    BACKUP_VERIFY_INTERVAL_HOURS,
                                    BACKUP_VERIFY_QUERY,
                                    BACKUP_VERIFY_DATABASE,
                                    BACKUP_VERIFY_DIRECTORY,
                                    BACKUP_VERIFY_MEMBER,
                                    BACKUP_ENABLED ->
                                    true;
                            default ->
                                    variable.family == Variable.Family.REFUSED
                                            || variable.family == Variable.Family.IGNORED
                                            || variable.family == Variable.Family.FIRST_START;
                        });
    }

    private static boolean hasData(LocalConfig config) {
        return Section.at(config.tree(), Identity.DATA_DIR) instanceof String directory
                && Identity.holdsCluster(Path.of(directory));
    }

    private LocalConfig translate(Draft draft) {
        answerUnsupported(draft);
        warnOfWalG(draft);
        Modes modes = new Modes(draft);
        Parameters parameters = new Parameters(draft, container);
        Tls tls = new Tls(draft, container, parameters);
        ImageAccessRules access = new ImageAccessRules(draft, parameters);
        FirstStart firstStart = new FirstStart(draft, container);
        ImageSetup.Upgrade upgrade = ImageSetup.Upgrade.NONE;
        try {
            Identity.apply(draft, container);
            upgrade = new MajorChoice(draft).apply(modes);
            modes.apply();
            MemberSite.apply(draft);
            modes.applyBackups(container);
            DumpVolume.apply(draft, container);
            modes.applyPooler();
            parameters.apply();
            WalArchive.apply(draft, container, parameters, modes);
            List<String> extensions = new ArrayList<>(PostGis.apply(draft, container, parameters));
            extensions.addAll(0, modes.applyCitus(parameters, firstStart.databases().getFirst()));
            OutputPlugins.apply(draft, container, parameters);
            ContainerTuning.apply(draft, container, parameters);
            access.apply(modes);
            tls.apply(access);
            Initdb.apply(draft, container);
            firstStart.apply(extensions);
        } catch (IOException e) {
            draft.refuse(
                    "a file of the container",
                    "can't be read: " + e + "; check its owner and mode");
        }
        return draft.finish(
                new ImageSetup(
                        modes.standalone(),
                        parameters.base(),
                        parameters.ofCluster(),
                        access.managed(),
                        access.restricted(),
                        access.frame(),
                        tls.certificateDirectory(),
                        firstStart.everyStart(),
                        upgrade));
    }

    private static void warnOfWalG(Draft draft) {
        List<String> names =
                draft.environment().entrySet().stream()
                        .filter(variable -> variable.getKey().matches("WAL[GE]_.*"))
                        .filter(variable ->
                                !variable.getValue().isEmpty()
                                        && LenientValues.bool(variable.getValue()).orElse(true))
                        .map(Map.Entry::getKey)
                        .toList();
        if (!names.isEmpty()) {
            draft.warn(
                    String.join(", ", names)
                            + ": WAL-G's variables make no backups here, because Kumki uses pgBackRest. Set BACKUP_ENABLED=true and PGBACKREST_REPO1_*");
        }
    }

    private static void answerUnsupported(Draft draft) {
        for (Variable variable : Variable.values()) {
            String instead = variable.meaning.replace('`', '"');
            if (variable.family == Variable.Family.IGNORED) {
                draft.ignore(instead, variable);
            } else if (variable.family == Variable.Family.REFUSED) {
                for (Sourced given : draft.all(variable)) {
                    if (LenientValues.bool(given.value()).orElse(true)) {
                        draft.refuse(given.origin(), "isn't supported: " + instead);
                    }
                }
            }
        }
    }
}
