package io.kumki.agent.postgres.parameters;

import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.parameters.ParameterRules.Adapted;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;

/**
 * Asks the installed {@code postgres} itself which parameters it takes: names, types, units, ranges
 * and words differ by version, and one wrong value keeps a server from starting and from reloading.
 *
 * <p>The program reads a file with the parameters, says all that is wrong with it, and ends without
 * touching a data directory ({@code postgres -C}). The parameters are corrected and checked again
 * until no error remains. Blocks for some 20 ms a round.
 */
public final class ParameterCheck {

    /** Unknown names are reported first, then values, then values that don't go together. */
    private static final int MAX_ROUNDS = 5;

    private final PgPrograms programs;

    public ParameterCheck(PgPrograms programs) {
        this.programs = programs;
    }

    /**
     * Parameters that the server will take. If it can't be asked they are returned as they are, and
     * a warning says why.
     *
     * @param wanted by lower-case name; never recovery parameters
     */
    public Adapted adapt(SortedMap<String, String> wanted) {
        Adapted adapted = ParameterRules.writable(wanted);
        List<String> warnings = new ArrayList<>(adapted.warnings());
        for (int round = 0; round < MAX_ROUNDS; round++) {
            ProgramRun run;
            try {
                run = ask(adapted.parameters());
            } catch (IOException e) {
                return new Adapted(adapted.parameters(), warnings)
                        .unchecked("parameters can't be checked: " + e);
            }
            if (run.succeeded()) {
                Adapted together = ParameterRules.together(adapted.parameters());
                warnings.addAll(together.warnings());
                Adapted loadable =
                        SessionLibraries.existing(together.parameters(), programs.path("postgres"));
                warnings.addAll(loadable.warnings());
                return new Adapted(loadable.parameters(), warnings);
            }
            Adapted next = ParameterRules.answer(adapted.parameters(), Complaint.in(run.stderr()));
            if (next.warnings().isEmpty()) {
                return new Adapted(adapted.parameters(), warnings)
                        .unchecked("parameters can't be checked by the server: " + run.summary());
            }
            adapted = next;
            warnings.addAll(next.warnings());
        }
        return new Adapted(adapted.parameters(), warnings)
                .unchecked(
                        "the server still complains after "
                                + MAX_ROUNDS
                                + " rounds of corrections");
    }

    private ProgramRun ask(SortedMap<String, String> parameters) throws IOException {
        // created readable by its owner alone: values may hold secrets
        Path file = Files.createTempFile("kumki-parameters-", ".conf");
        try {
            Files.writeString(file, GeneratedConf.lines(parameters));
            ProgramCall call =
                    programs.call(
                                    "postgres",
                                    "-C",
                                    "max_connections",
                                    "-c",
                                    "lc_messages=C",
                                    "-c",
                                    "config_file=" + file,
                                    "-c",
                                    "data_directory="
                                            + file.resolveSibling("kumki-no-data-directory"),
                                    "-c",
                                    "hba_file=/dev/null",
                                    "-c",
                                    "ident_file=/dev/null")
                            // inherited from the agent; the program would fail if it points to
                            // something missing
                            .with("PGDATA", file.resolveSibling("").toString());
            return Programs.run(call);
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
