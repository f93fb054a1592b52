package io.kumki.agent.features.pooler;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.postgres.settings.HeldOffAccess;
import io.kumki.common.files.AtomicFiles;
import io.kumki.common.files.ForeignText;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.HbaLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The lines of {@code pg_hba.conf} that the local server has loaded. PostgreSQL shows only the
 * present file, so a copy passes them to the next agent. Calls block.
 */
final class RulesInForce {

    /** A rule that has both an error and a type only causes a warning. */
    private static final String STATE =
            "SELECT (extract(epoch FROM pg_conf_load_time()) * 1000000)::bigint, min(line_number) FROM pg_hba_file_rules WHERE type IS NULL";

    private final Path copy;
    private List<String> lines = List.of();
    private List<String> configured = List.of();
    private List<String> pending = List.of();
    private long loadBeforePending;

    RulesInForce(Path copy) {
        this.copy = copy;
    }

    /** Empty until they are known. */
    List<String> lines() {
        return lines;
    }

    /**
     * @throws IOException also if the file isn't in force
     */
    void ofRunningServer(PostgresConfig postgres, Path file) throws IOException, SQLException {
        configured = postgres.pgHba();
        List<String> present = read(file);
        if (present.equals(lines) || !usable(present)) {
            pending = List.of();
            return;
        }
        if (lines.isEmpty() && Files.exists(copy)) {
            lines = read(copy);
        }
        List<Optional<String>> state;
        try (Connection connection = SharedFiles.connect(postgres)) {
            state = Sql.textRows(connection, STATE).getFirst();
        }
        if (state.get(1).isPresent()) {
            throw new IOException(
                    "PostgreSQL refuses line "
                            + state.get(1).get()
                            + ", so the earlier rules stay in force; correct it, and reload");
        }
        long loadMicros = Long.parseLong(state.get(0).orElseThrow());
        long changeMicros =
                ((FileTime) Files.getAttribute(file, "unix:ctime")).to(TimeUnit.MICROSECONDS);
        boolean seenBefore = present.equals(pending);
        // the second condition is for a file server with another clock
        if (changeMicros <= loadMicros
                || (seenBefore && loadMicros != loadBeforePending)
                || lines.isEmpty()) {
            adopt(present);
        } else if (seenBefore) {
            throw new IOException(
                    "the file has changes that aren't in force; run SELECT pg_reload_conf()");
        } else {
            pending = present;
            loadBeforePending = loadMicros;
        }
    }

    /**
     * The file may be outdated or another member's, so the configuration comes first.
     *
     * @param reserve see {@link SharedFiles.Inputs}
     */
    void ofStoppedServer(PostgresConfig postgres, Optional<Path> file, boolean reserve)
            throws IOException {
        if (!postgres.pgHba().isEmpty() && !postgres.parameters().containsKey("hba_file")) {
            if (!postgres.pgHba().equals(configured)) {
                adopt(postgres.pgHba());
                configured = postgres.pgHba();
            }
        } else if (file.isPresent() && (reserve || lines.isEmpty())) {
            adopt(read(file.get()));
        }
    }

    private void adopt(List<String> next) throws IOException {
        if (usable(next) && !next.equals(lines)) {
            var _ = new PoolerAccessRules(next, Map.of()); // refuses a malformed line
            AtomicFiles.replace(copy, String.join("\n", next) + "\n", AtomicFiles.Access.OWNER);
            lines = next;
        }
    }

    /** PostgreSQL refuses a file without rules. */
    private static boolean usable(List<String> lines) {
        return !HbaLine.parse(lines).isEmpty() && !HeldOffAccess.narrowed(lines);
    }

    private static List<String> read(Path file) throws IOException {
        return ForeignText.read(file).lines().toList();
    }
}
