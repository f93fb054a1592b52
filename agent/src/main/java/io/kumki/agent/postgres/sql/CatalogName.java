package io.kumki.agent.postgres.sql;

import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.socket.RawNameSockets;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.stream.Collectors;

/**
 * A database's name as the catalog stores it, where that isn't UTF-8. A query converts a name from
 * the server's encoding, but a login compares the bytes.
 *
 * @param bytes one character for each byte
 */
public record CatalogName(String bytes) {

    private static final String QUERY =
            "SELECT convert_to(datname, getdatabaseencoding()) FROM pg_database WHERE datname = ? AND convert_to(datname, getdatabaseencoding()) <> convert_to(datname, 'UTF8')";

    /** The role may not use the server's first database, or its encoding lacks a character. */
    private static final String NO_ANSWER = "28000|42501|3D000|22P05";

    private static final Duration PROGRAMS_LIMIT = Duration.ofSeconds(30);

    /**
     * Empty if the login can use the name as it is. Blocks unless the name is ASCII.
     *
     * @param server with the database in which the name was read
     */
    static Optional<CatalogName> of(Target server, String name, Duration limit)
            throws SQLException {
        if (name.equals(server.database())
                || StandardCharsets.US_ASCII.newEncoder().canEncode(name)) {
            return Optional.empty();
        }
        try (Connection connection = PgConnections.open(server, limit, limit)) {
            return Sql.rows(connection, row -> row.getBytes(1), QUERY, name).stream()
                    .findFirst()
                    .map(bytes -> new CatalogName(new String(bytes, StandardCharsets.ISO_8859_1)));
        } catch (SQLException e) {
            if (String.valueOf(e.getSQLState()).matches(NO_ANSWER)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /** Prepares the properties of a login to that target, and returns the name for its URL. */
    String give(Target target, Properties login) throws SQLException {
        try {
            return RawNameSockets.configure(login, bytes, target.hosts());
        } catch (IOException e) {
            throw new SQLException(
                    "can't log in to the database " + target.database() + ": " + e.getMessage(), e);
        }
    }

    /** A client program for that database of the server. It may block, like {@link #of}. */
    public static ProgramCall give(ProgramCall call, Target server, String name)
            throws IOException {
        ProgramCall plain = call.with("PGDATABASE", name);
        try {
            return of(server, name, PROGRAMS_LIMIT).map(raw -> raw.give(plain)).orElse(plain);
        } catch (SQLException e) {
            throw new IOException("can't look up the database " + name + ": " + Sql.message(e), e);
        }
    }

    /** Sets {@code PGDATABASE} through a shell, because Java gives a program only valid text. */
    private ProgramCall give(ProgramCall call) {
        String escaped = bytes.chars().mapToObj("\\%03o"::formatted).collect(Collectors.joining());
        // the dot keeps a line break at the end of the name
        String script = "name=$(printf \"$0.\"); PGDATABASE=${name%.} exec \"$@\"";
        return call.withCommand(List.of("/bin/sh", "-c", script, escaped)).plus(call.command());
    }
}
