package io.kumki.agent.cluster;

import com.zaxxer.hikari.HikariDataSource;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import javax.sql.DataSource;
import javax.tools.ToolProvider;
import org.flywaydb.core.Flyway;
import org.flywaydb.core.api.FlywayException;

/**
 * HikariCP, Flyway and plain pgjdbc as a {@link Framework}. It has its own process, because
 * HikariCP reads a system property. With the argument {@code migrate}, a snippet for Flyway writes
 * the rows.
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

    public static void main(String[] arguments) throws Exception {
        List<String> words = List.of(arguments);
        if (words.contains("check")) {
            checkAll();
            return;
        }
        if (words.contains("migrate")) {
            keepMigrating();
        }
        if (words.contains("advised")) {
            System.setProperty("com.zaxxer.hikari.aliveBypassWindowMs", "0");
        }
        Connections connections =
                words.contains("unpooled")
                        ? () -> DriverManager.getConnection(URL)
                        : (System.getenv("SNIPPET") == null
                                        ? pool()
                                        : (DataSource) compileSnippet("pool").call())
                                ::getConnection;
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

    /** Each new migration inserts a row. After an error, the snippet runs again. */
    private static void keepMigrating() throws Exception {
        Callable<?> snippet = compileSnippet("null");
        Path migrations = Files.createDirectories(snippetFile().resolveSibling("db/migration"));
        Thread.currentThread().setContextClassLoader(snippet.getClass().getClassLoader());
        for (int version = 1; true; version++) {
            UUID row = UUID.randomUUID();
            Files.writeString(
                    migrations.resolve("V" + version + "__row.sql"),
                    "CREATE TABLE IF NOT EXISTS requests (id text PRIMARY KEY); INSERT INTO requests VALUES ('%s');"
                            .formatted(row));
            do {
                LockSupport.parkNanos(1_000_000_000);
            } while (!migrates(snippet));
            System.out.println("committed " + row);
        }
    }

    private static boolean migrates(Callable<?> snippet) throws Exception {
        try {
            snippet.call();
            return true;
        } catch (FlywayException e) {
            System.out.println("error " + e.toString().replaceAll("\\s+", " "));
            return false;
        }
    }

    /** The snippet's directory is the class path of the result, which returns that expression. */
    private static Callable<?> compileSnippet(String expression)
            throws IOException, ReflectiveOperationException {
        Path snippet = snippetFile();
        Path source =
                Files.writeString(
                        snippet.resolveSibling("Snippet.java"),
                        """
                        import com.zaxxer.hikari.HikariDataSource;
                        import org.flywaydb.core.Flyway;
                        public class Snippet implements java.util.concurrent.Callable<Object> {
                            public Object call() { %s return %s; }
                        }
                        """
                                .formatted(Files.readString(snippet), expression));
        if (ToolProvider.getSystemJavaCompiler()
                        .run(
                                null,
                                null,
                                null,
                                "-cp",
                                copyJar(HikariDataSource.class) + ":" + copyJar(Flyway.class),
                                source.toString())
                != 0) {
            throw new IllegalArgumentException(snippet + " doesn't compile");
        }
        ClassLoader loader =
                new URLClassLoader(
                        new URL[] {Objects.requireNonNull(source.getParent()).toUri().toURL()});
        return (Callable<?>) loader.loadClass("Snippet").getConstructor().newInstance();
    }

    /** If root has started the tests, the compiler can't open the jars in its home. */
    private static Path copyJar(Class<?> library) throws IOException {
        Path copy = snippetFile().resolveSibling(library.getSimpleName() + ".jar");
        try (InputStream jar =
                library.getProtectionDomain().getCodeSource().getLocation().openStream()) {
            Files.copy(jar, copy);
        }
        return copy;
    }

    private static Path snippetFile() {
        return Path.of(Objects.requireNonNull(System.getenv("SNIPPET")));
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
