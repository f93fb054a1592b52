package io.kumki.agent.postgres.programs;

import io.kumki.agent.config.PostgresConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/** PostgreSQL's programs: those of the data's major version, or else the configured ones. */
public final class PgPrograms {

    private final Supplier<PostgresConfig.Files> files;
    private final IntSupplier major;

    /**
     * @param files asked at each call, so that a new configuration applies at once
     */
    public PgPrograms(Supplier<PostgresConfig.Files> files) {
        this(files, () -> majorOf(files.get().dataDir()));
    }

    private PgPrograms(Supplier<PostgresConfig.Files> files, IntSupplier major) {
        this.files = files;
        this.major = major;
    }

    /**
     * The programs of that version, if it is installed. {@link #binaryMajor} shows whether it is.
     */
    public PgPrograms forMajor(int other) {
        return new PgPrograms(files, () -> other);
    }

    /** How to call {@code program}: with its directory, unless the PATH is to be searched. */
    public String path(String program) {
        PostgresConfig.Files at = files.get();
        String name = at.binNames().getOrDefault(program, program);
        return InstalledMajors.directory(at, major.getAsInt())
                .map(directory -> directory.resolve(name))
                .orElse(Path.of(name))
                .toString();
    }

    /** A call of one of PostgreSQL's programs, in English and without a user's client settings. */
    public ProgramCall call(String program, String... arguments) {
        return callInOwnLocale(program, arguments).inEnglish().withoutClientSettings();
    }

    /** As {@link #call}, but in the agent's own environment: for initdb and the server. */
    public ProgramCall callInOwnLocale(String program, String... arguments) {
        List<String> command = new ArrayList<>();
        command.add(path(program));
        command.addAll(List.of(arguments));
        return ProgramCall.of(command);
    }

    /** Major version of the {@code postgres} binary; 0 if it can't be found out. */
    public int binaryMajor() {
        return InstalledMajors.of(path("postgres"));
    }

    /** Major version from {@code PG_VERSION}; 0 if it can't be read. */
    public static int majorOf(Path dataDir) {
        try {
            String text = Files.readString(dataDir.resolve("PG_VERSION")).strip();
            return text.matches("\\d{1,3}") ? Integer.parseInt(text) : 0;
        } catch (IOException e) {
            return 0;
        }
    }
}
