package io.kumki.agent.features.image;

import io.kumki.agent.config.ShellQuotes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Databases, extensions, schemas and init scripts. The image's script {@code first-start} creates
 * them as {@code post_bootstrap}: it runs once in a cluster, and a failure discards the new data.
 */
final class FirstStart {

    private final Draft draft;
    private final Path program;
    private final Path scripts;

    FirstStart(Draft draft, Container container) {
        this.draft = draft;
        this.program = container.file("/opt/kumki/image/first-start");
        this.scripts = container.file("/docker-entrypoint-initdb.d");
    }

    /** The databases to create. There is at least one. */
    List<String> databases() {
        List<String> named = draft.list(Variable.POSTGRES_DB);
        return named.isEmpty() ? List.of(Identity.superuser(draft)) : named;
    }

    /**
     * @param required extensions that other variables need
     */
    void apply(List<String> required) throws IOException {
        Variable[] used = {
            Variable.POSTGRES_DB,
            Variable.POSTGRES_MULTIPLE_EXTENSIONS,
            Variable.POSTGRES_TEMPLATE_EXTENSIONS,
            Variable.SCHEMA_NAME,
            Variable.ALL_DATABASES
        };
        boolean hasScripts = !Container.list(scripts).isEmpty();
        if (!Initdb.runs(draft)) {
            String reason = "this node doesn't create a cluster with initdb";
            draft.ignore(reason, used);
            if (hasScripts && everyStart().isEmpty()) {
                draft.warn(scripts + " is ignored: " + reason);
            }
            return;
        }
        String origin = draft.names(used);
        if (origin.isEmpty()
                && !hasScripts
                && required.isEmpty()
                && databases().equals(List.of("postgres"))) {
            return;
        }
        List<String> command = scriptsOnly();
        databases().stream().skip(1).forEach(name -> command.add("--database=" + name));
        required.forEach(name -> command.add("--extension=" + name));
        draft.list(Variable.POSTGRES_MULTIPLE_EXTENSIONS)
                .forEach(name -> command.add("--extension=" + name));
        draft.list(Variable.SCHEMA_NAME).forEach(name -> command.add("--schema=" + name));
        if (draft.isTrue(Variable.POSTGRES_TEMPLATE_EXTENSIONS)) {
            command.add("--template");
        }
        if (draft.isTrue(Variable.ALL_DATABASES)) {
            command.add("--all-databases");
        }
        // Citus connects to its own server over TCP
        boolean citus = draft.at("citus") != null || required.contains("citus");
        draft.setDefault("bootstrap.listen", citus ? "loopback" : "socket");
        String next =
                draft.text("bootstrap.post_bootstrap")
                        .or(() -> draft.text("bootstrap.post_init"))
                        .map(own -> " " + own)
                        .orElse("");
        draft.set(
                "bootstrap.post_bootstrap",
                command.stream().map(ShellQuotes::added).collect(Collectors.joining(" "))
                        + " --"
                        + next,
                origin.isEmpty() ? Draft.IMAGE : origin);
    }

    /** The command that runs the scripts again, without its connection string; or none. */
    List<String> everyStart() {
        if (!draft.isTrue(Variable.IGNORE_INIT_HOOK_LOCKFILE)) {
            return List.of();
        }
        List<String> command = scriptsOnly();
        command.add("--");
        return command;
    }

    private List<String> scriptsOnly() {
        return new ArrayList<>(
                List.of(
                        program.toString(),
                        "--scripts=" + scripts,
                        "--database=" + databases().getFirst()));
    }
}
