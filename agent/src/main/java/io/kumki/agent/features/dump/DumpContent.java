package io.kumki.agent.features.dump;

import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.restapi.DumpControl;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Fills the new database of a load. An error in a table's rows always fails the load. Calls block.
 *
 * @param entries a file for {@code --use-list}
 */
record DumpContent(DumpLoad load, Path entries) {
    private static final String STRICT = "--exit-on-error";

    /**
     * Finds missing roles and extensions before the long part. The database must be dropped
     * afterwards.
     */
    void trySchema() throws IOException {
        require(run(STRICT, "--schema-only"));
    }

    /** Returns the skipped errors, for the operator. */
    String restore() throws IOException {
        if (load.onError() == DumpControl.OnError.STOP) {
            require(run(STRICT));
            return "";
        }
        String errors = errorsIn("pre-data");
        DumpServer.require("pg_restore", run(STRICT, "--section=data"));
        errors += errorsIn("post-data");
        return errors.isEmpty()
                ? ""
                : "\nAll tables have their rows, but these statements failed. Correct and repeat them:"
                        + errors;
    }

    private String errorsIn(String section) throws IOException {
        ProgramRun run = run("--section=" + section);
        if (run.ending() == ProgramRun.Ending.EXITED
                && run.stderr().contains("errors ignored on restore")
                && !run.stderr().contains("no connection to the server")) {
            return "\n"
                    + run.stderr()
                            .strip()
                            .replaceAll("\n+", "\n")
                            .replaceAll("(CREATE SUBSCRIPTION .*? CONNECTION) .*", "$1 …");
        }
        DumpServer.require("pg_restore", run);
        return "";
    }

    private static void require(ProgramRun run) throws IOException {
        if (!run.succeeded() && run.stderr().contains("could not execute query")) {
            throw new IOException(
                    "a statement of the dump failed, so nothing was changed. Remove the cause, or load the rest with --skip-errors. pg_restore failed: "
                            + run.summary());
        }
        DumpServer.require("pg_restore", run);
    }

    private ProgramRun run(String... options) throws IOException {
        return load.primary()
                .run(
                        DumpLoad.UNFINISHED,
                        load.primary()
                                .call("pg_restore", options)
                                .plus(List.of("--use-list=" + entries, load.file().toString()))
                                .cancelledBy(load.cancellation()));
    }
}
