package io.kumki.agent.cluster;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.flywaydb.core.Flyway;

/**
 * HikariCP, Flyway and plain pgjdbc as a {@link Framework}. It has its own process, because
 * HikariCP reads a system property.
 */
final class JavaApplication {

    private static final String URL =
            "jdbc:postgresql://%s:%s/%s?user=%s&password=%s&sslResponseTimeout=65000"
                    .formatted(
                            System.getenv("PGHOST"),
                            System.getenv("PGPORT"),
                            System.getenv("PGDATABASE"),
                            System.getenv("PGUSER"),
                            System.getenv("PGPASSWORD"));

    private static final String CONFLICT = "40001";

    private interface Connections {
        Connection open() throws SQLException;
    }

    private JavaApplication() {}

    public static void main(String[] arguments) {
        List<String> words = List.of(arguments);
        if (words.contains("check")) {
            checkAll();
            return;
        }
        if (words.contains("advised")) {
            System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "0");
        }
        Connections connections =
                words.contains("unpooled")
                        ? () -> DriverManager.getConnection(URL)
                        : pool()::getConnection;
        for (int worker = 0; worker < Integer.parseInt(words.get(1)); worker++) {
            Thread.ofPlatform().start(() -> keepWriting(connections));
        }
    }

    private static void keepWriting(Connections connections) {
        while (true) {
            LockSupport.parkNanos(ThreadLocalRandom.current().nextLong(100_000_000, 300_000_000));
            UUID row = UUID.randomUUID();
            try (Connection connection = connections.open()) {
                inTransaction(connection, "INSERT INTO requests VALUES ('" + row + "')");
                System.out.println("committed " + row);
            } catch (SQLException e) {
                System.out.println("error " + e);
            }
        }
    }

    private static void checkAll() {
        setting("the defaults", "1", "SELECT 1", _ -> {});
        setting(
                "transactionIsolation",
                "serializable",
                "SHOW transaction_isolation",
                pool -> pool.setTransactionIsolation("TRANSACTION_SERIALIZABLE"));
        setting("schema", "tenant", "SELECT current_schema()", pool -> pool.setSchema("tenant"));
        setting(
                "currentSchema",
                "tenant",
                "SELECT current_schema()",
                pool -> pool.addDataSourceProperty("currentSchema", "tenant"));
        setting(
                "connectionInitSql",
                "50s",
                "SHOW statement_timeout",
                pool -> pool.setConnectionInitSql("SET statement_timeout = '50s'"));
        setting("readOnly", "on", "SHOW transaction_read_only", pool -> pool.setReadOnly(true));
        check("serializable updates", "200", JavaApplication::countFromFourThreads);
        check("Flyway's defaults", "public", JavaApplication::migrate);
        check("Flyway's schemas", "flown", () -> migrate("flown"));
    }

    private static void setting(
            String name, String wanted, String query, Consumer<HikariDataSource> choice) {
        check(
                name,
                wanted,
                () -> {
                    try (HikariDataSource pool = pool()) {
                        choice.accept(pool);
                        try (Connection connection = pool.getConnection()) {
                            inTransaction(connection, query);
                            return inTransaction(connection, query);
                        }
                    }
                });
    }

    private static String countFromFourThreads()
            throws SQLException, InterruptedException, ExecutionException {
        try (HikariDataSource pool = pool();
                Connection watcher = pool.getConnection();
                var threads = Executors.newFixedThreadPool(4)) {
            TestPoolers.query(watcher, "UPDATE counter SET n = 0");
            for (Future<String> update :
                    threads.invokeAll(
                            Collections.<Callable<String>>nCopies(200, () -> countUp(pool)))) {
                update.get();
            }
            return TestPoolers.query(watcher, "TABLE counter");
        }
    }

    private static String countUp(HikariDataSource pool) throws SQLException {
        while (true) {
            try (Connection connection = pool.getConnection()) {
                connection.setTransactionIsolation(Connection.TRANSACTION_SERIALIZABLE);
                connection.setAutoCommit(false);
                return inTransaction(
                        connection,
                        "UPDATE counter SET n = 1 + "
                                + TestPoolers.query(connection, "TABLE counter"));
            } catch (SQLException e) {
                if (!CONFLICT.equals(e.getSQLState())) {
                    throw e;
                }
            }
        }
    }

    /** Returns the schema that has the migration's table. */
    private static String migrate(String... schemas) throws SQLException {
        try (HikariDataSource pool = pool();
                Connection watcher = pool.getConnection()) {
            TestPoolers.query(
                    watcher,
                    "DROP SCHEMA IF EXISTS flown CASCADE; DROP TABLE IF EXISTS flights, flyway_schema_history");
            Flyway.configure()
                    .dataSource(pool)
                    .schemas(schemas)
                    .baselineOnMigrate(true)
                    .locations("classpath:applications/flyway")
                    .load()
                    .migrate();
            return TestPoolers.query(
                    watcher, "SELECT schemaname FROM pg_tables WHERE tablename = 'flights'");
        }
    }

    private static HikariDataSource pool() {
        HikariDataSource pool = new HikariDataSource();
        pool.setJdbcUrl(URL);
        return pool;
    }

    private static String inTransaction(Connection connection, String sql) throws SQLException {
        connection.setAutoCommit(false);
        String value = TestPoolers.query(connection, sql);
        connection.commit();
        return value;
    }

    private static void check(String name, String wanted, Callable<String> body) {
        try {
            String got = body.call();
            System.out.println((wanted.equals(got) ? "right " : "wrong ") + name + ": " + got);
        } catch (Exception e) {
            System.out.println("error " + name + ": " + e);
        }
    }
}
