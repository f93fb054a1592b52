package io.kumki.agent.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.config.LocalConfig;
import io.kumki.agent.config.LocalConfigLoader;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.environment.OwnVariables;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;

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
        Draft draft = new Draft(written, fixed, environment);
        answerUnsupported(draft);
        Modes modes = new Modes(draft);
        Parameters parameters = new Parameters(draft, container);
        Tls tls = new Tls(draft, container, parameters);
        Access access = new Access(draft, parameters);
        FirstStart firstStart = new FirstStart(draft, container);
        try {
            Identity.apply(draft, container);
            modes.apply();
            modes.applyBackups(container);
            parameters.apply();
            List<String> extensions =
                    modes.applyCitus(parameters, firstStart.databases().getFirst());
            Tuning.apply(draft, container, parameters);
            tls.apply();
            access.apply(modes);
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
                        tls.certificateDirectory(),
                        firstStart.everyStart()));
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
