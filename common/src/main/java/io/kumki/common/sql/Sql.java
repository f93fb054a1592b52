package io.kumki.common.sql;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs statements and queries with small results, and quotes names and texts for them. */
public final class Sql {

    /** Makes a value of the current row. */
    @FunctionalInterface
    public interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private Sql() {}

    /** Runs one statement with arguments, or any number without. Results are ignored. */
    public static void execute(Connection connection, String sql, Object... arguments)
            throws SQLException {
        if (arguments.length > 0) {
            try (PreparedStatement statement = connection.prepareStatement(sql)) {
                bind(statement, arguments).execute();
            }
            return;
        }
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            statement.execute(sql);
        }
    }

    public static <T> List<T> rows(
            Connection connection, RowReader<T> reader, String sql, Object... arguments)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql);
                ResultSet result = bind(statement, arguments).executeQuery()) {
            return read(result, reader);
        }
    }

    /** Whether the query returns a row. */
    public static boolean exists(Connection connection, String sql, Object... arguments)
            throws SQLException {
        return !rows(connection, _ -> true, sql, arguments).isEmpty();
    }

    /** The first column of the result, without its NULLs. */
    public static List<String> column(Connection connection, String sql, Object... arguments)
            throws SQLException {
        return rows(connection, row -> text(row, 1), sql, arguments).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    /** The first value of the result; empty if it is NULL or there is no row. */
    public static Optional<String> value(Connection connection, String sql, Object... arguments)
            throws SQLException {
        return rows(connection, row -> text(row, 1), sql, arguments).stream()
                .findFirst()
                .flatMap(value -> value);
    }

    /** The server's or driver's message in one line. The driver's often lacks its cause. */
    public static String message(SQLException failure) {
        String text = String.valueOf(failure.getMessage());
        if (failure.getCause() instanceof IOException cause && text.endsWith("failed.")) {
            text += " " + cause;
        }
        return text.replaceAll("\\s*\\R\\s*", " ");
    }

    /** All columns as text. This also works for the commands of the replication protocol. */
    public static List<List<Optional<String>>> textRows(Connection connection, String sql)
            throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet result = statement.executeQuery(sql)) {
            return read(result, Sql::texts);
        }
    }

    /** A name in quotes. {@code pg_hba.conf} quotes names in the same way. */
    public static String identifier(String name) {
        return '"' + name.replace("\"", "\"\"") + '"';
    }

    /**
     * A text in quotes, which is right with either value of {@code standard_conforming_strings}.
     */
    public static String literal(String text) {
        String quoted = "'" + text.replace("'", "''").replace("\\", "\\\\") + "'";
        return text.contains("\\") ? " E" + quoted : quoted;
    }

    private static PreparedStatement bind(PreparedStatement statement, Object[] arguments)
            throws SQLException {
        for (int i = 0; i < arguments.length; i++) {
            statement.setObject(i + 1, arguments[i]);
        }
        return statement;
    }

    private static <T> List<T> read(ResultSet result, RowReader<T> reader) throws SQLException {
        List<T> rows = new ArrayList<>();
        while (result.next()) {
            rows.add(reader.read(result));
        }
        return rows;
    }

    private static List<Optional<String>> texts(ResultSet row) throws SQLException {
        List<Optional<String>> texts = new ArrayList<>();
        for (int i = 1; i <= row.getMetaData().getColumnCount(); i++) {
            texts.add(text(row, i));
        }
        return texts;
    }

    private static Optional<String> text(ResultSet row, int column) throws SQLException {
        return Optional.ofNullable(row.getString(column));
    }
}
