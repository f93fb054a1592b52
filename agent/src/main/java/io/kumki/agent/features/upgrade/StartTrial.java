package io.kumki.agent.features.upgrade;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.ShellQuotes;
import io.kumki.agent.postgres.files.DataDirectories;
import io.kumki.agent.postgres.files.GeneratedConf;
import io.kumki.agent.postgres.files.PostmasterPid;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.common.files.AtomicFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Tries on an empty cluster of the new version what the sandbox otherwise overrides: access rules,
 * TLS and huge pages. Calls block.
 */
final class StartTrial {
    /**
     * From this version on, PostgreSQL reports wrong user maps and the huge pages that it needs.
     */
    private static final int REPORTS_MORE = 15;

    private static final List<String> TLS_FILES =
            List.of(
                    "ssl_cert_file",
                    "ssl_key_file",
                    "ssl_ca_file",
                    "ssl_crl_file",
                    "ssl_crl_dir",
                    "ssl_dh_params_file");

    private final Sandbox sandbox;
    private final UpgradeShelf shelf;
    private final int major;

    /** The files that the member will start with. */
    record AccessFiles(Path hba, Path ident) {
        static AccessFiles of(Queries server) throws SQLException {
            List<String> row =
                    server.rows("SELECT current_setting('hba_file'), current_setting('ident_file')")
                            .getFirst();
            return new AccessFiles(Path.of(row.getFirst()), Path.of(row.getLast()));
        }
    }

    StartTrial(Sandbox sandbox, UpgradeShelf shelf) {
        this.sandbox = sandbox;
        this.shelf = shelf;
        this.major = DataDirectories.major(shelf.next());
    }

    /** Returns the obstacles. That of a failed start has the server's log. */
    List<String> run(AccessFiles access) throws IOException, SQLException {
        List<String> obstacles = new ArrayList<>();
        SortedMap<String, String> tls = new TreeMap<>();
        sandbox.visit(
                shelf.next(),
                List.of("ident_file=" + access.ident),
                empty -> {
                    tls.putAll(tlsInLiveDirectory(empty));
                    // the server would start, but without any user map
                    if (major >= REPORTS_MORE && Files.exists(access.ident)) {
                        for (String error :
                                empty.column(
                                        "SELECT line_number || ': ' || error FROM pg_ident_file_mappings WHERE error IS NOT NULL LIMIT 20")) {
                            obstacles.add(
                                    "PostgreSQL "
                                            + major
                                            + " rejects "
                                            + access.ident
                                            + ", line "
                                            + error
                                            + ". Correct that line");
                        }
                    }
                });
        // not on the command line, where other users could read a passphrase
        Path auto = shelf.next().resolve("postgresql.auto.conf");
        String original = Files.readString(auto);
        Files.writeString(auto, GeneratedConf.lines(tls));
        try {
            sandbox.visit(
                    shelf.next(),
                    List.of("hba_file=" + access.hba, "ssl=" + setting("ssl")),
                    _ -> {});
        } catch (IOException e) {
            obstacles.add(String.valueOf(e.getMessage()));
        } finally {
            Files.writeString(auto, original);
        }
        if (major >= REPORTS_MORE && setting("huge_pages").equals("on")) {
            missingHugePages().ifPresent(obstacles::add);
        }
        return obstacles;
    }

    /** For a stopped server, whose access files the agent writes only at the next start. */
    List<String> runAsConfigured(PostgresConfig config) throws IOException, SQLException {
        try {
            return run(
                    new AccessFiles(
                            accessFile(config, "hba", config.pgHba()),
                            accessFile(config, "ident", config.pgIdent())));
        } finally {
            Files.deleteIfExists(trialFile(config, "hba"));
            Files.deleteIfExists(trialFile(config, "ident"));
        }
    }

    private Path accessFile(PostgresConfig config, String kind, List<String> lines)
            throws IOException {
        String elsewhere = config.parameters().get(kind + "_file");
        if (elsewhere != null) {
            return Path.of(elsewhere).toAbsolutePath();
        }
        if (!lines.isEmpty()) {
            Path file = trialFile(config, kind);
            Files.createDirectories(config.files().configDir());
            AtomicFiles.replace(file, String.join("\n", lines) + "\n", AtomicFiles.Access.OWNER);
            return file;
        }
        return new ConfigFiles(sandbox.of(major))
                .accessFile("pg_" + kind + ".conf")
                .toAbsolutePath();
    }

    /** Beside the real file, because a rule may include others by a relative path. */
    private static Path trialFile(PostgresConfig config, String kind) {
        return config.files()
                .configDir()
                .resolve(".kumki-probe-pg_" + kind + ".conf")
                .toAbsolutePath();
    }

    /** Relative paths mean the data directory, and their files move there only at the end. */
    private SortedMap<String, String> tlsInLiveDirectory(Queries empty) throws SQLException {
        SortedMap<String, String> settings = new TreeMap<>();
        for (List<String> row :
                empty.rows(
                        "SELECT name, setting FROM pg_settings WHERE name ~ '^ssl_' AND setting <> ''")) {
            String name = row.getFirst();
            if (TLS_FILES.contains(name)) {
                settings.put(name, shelf.live().resolve(row.getLast()).toString());
            } else if (name.equals("ssl_passphrase_command")) {
                settings.put(
                        name,
                        "cd "
                                + ShellQuotes.added(shelf.live().toString()).replace("%", "%%")
                                + "; "
                                + row.getLast());
            }
        }
        return settings;
    }

    /** A start can't show this, because the old server still holds its pages. */
    private Optional<String> missingHugePages() throws IOException {
        long needed = Long.parseLong(setting("shared_memory_size_in_huge_pages"));
        long available =
                HugePages.available(
                        Long.parseLong(setting("huge_page_size")),
                        PostmasterPid.read(shelf.live())
                                .flatMap(file -> file.postmaster(shelf.live())));
        return needed <= available
                ? Optional.empty()
                : Optional.of(
                        "huge_pages is on, and PostgreSQL %d needs %d huge pages, but would find %d. Raise vm.nr_hugepages, or set huge_pages to try"
                                .formatted(major, needed, available));
    }

    private String setting(String name) throws IOException {
        return sandbox.configured(shelf.next(), name);
    }
}
