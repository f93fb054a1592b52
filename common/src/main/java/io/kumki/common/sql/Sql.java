package io.kumki.common.sql;

import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Runs queries with small results. */
public final class Sql {

    /** Makes a value of the current row. */
    @FunctionalInterface
    public interface RowReader<T> {
        T read(ResultSet row) throws SQLException;
    }

    private Sql() {}

    public static <T> List<T> rows(
            Connection connection, RowReader<T> reader, String sql, Object... arguments)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < arguments.length; i++) {
                statement.setObject(i + 1, arguments[i]);
            }
            try (ResultSet result = statement.executeQuery()) {
                List<T> rows = new ArrayList<>();
                while (result.next()) {
                    rows.add(reader.read(result));
                }
                return rows;
            }
        }
    }

    /** The first value of the result; empty if it is NULL or there is no row. */
    public static Optional<String> value(Connection connection, String sql, Object... arguments)
            throws SQLException {
        return rows(connection, row -> Optional.ofNullable(row.getString(1)), sql, arguments)
                .stream()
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
}
