package io.kumki.agent.features.health;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.health.Finding;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question;
import io.kumki.health.Question.Answer;
import io.kumki.health.TransactionAges;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Warns before PostgreSQL refuses writes to avoid a wraparound. Reading these ages uses no
 * transaction ID.
 *
 * @param vacuumAge the age at which autovacuum freezes a table
 * @param multixactVacuumAge the same for multixacts
 * @param holder what keeps vacuum from freezing, if that is old enough to matter
 * @param major of the server
 */
record TransactionChecks(
        TransactionAges ages,
        long vacuumAge,
        long multixactVacuumAge,
        Optional<String> holder,
        int major) {

    private static final long MILLION = 1_000_000;

    /** An age above this and above {@link #vacuumAge} shows that vacuum doesn't keep up. */
    private static final long WARNING_AGE = 1000 * MILLION;

    private static final long VACUUM_ALLOWANCE = 200 * MILLION;
    private static final long CRITICAL_LEFT = 100 * MILLION;
    private static final Duration OLD_PREPARED = Duration.ofHours(1);

    private static final String AGES =
            """
            SELECT max(age(datfrozenxid)), max(mxid_age(datminmxid)),
                   (SELECT floor(extract(epoch FROM now() - min(prepared)))::bigint FROM pg_prepared_xacts),
                   current_setting('autovacuum_freeze_max_age')::bigint,
                   current_setting('autovacuum_multixact_freeze_max_age')::bigint,
                   (SELECT what FROM (
                      SELECT format('the prepared transaction %L in the database %I', gid, database), age(transaction) FROM pg_prepared_xacts
                      UNION ALL SELECT format('the slot %I', slot_name), greatest(age(xmin), age(catalog_xmin)) FROM pg_replication_slots
                      UNION ALL SELECT 'the session with the process ID ' || pid, greatest(age(backend_xid), age(backend_xmin))
                        FROM pg_stat_activity WHERE pid <> pg_backend_pid()) holders (what, age)
                     WHERE age > 100000000 ORDER BY age DESC LIMIT 1)
              FROM pg_database WHERE datconnlimit <> -2
            """;

    /** Call this only on a primary. */
    static TransactionChecks read(Connection connection) throws SQLException {
        int major = connection.getMetaData().getDatabaseMajorVersion();
        return Sql.rows(
                        connection,
                        row ->
                                new TransactionChecks(
                                        new TransactionAges(
                                                row.getLong(1),
                                                row.getLong(2),
                                                Duration.ofSeconds(row.getLong(3))),
                                        row.getLong(4),
                                        row.getLong(5),
                                        Optional.ofNullable(row.getString(6)),
                                        major),
                        AGES)
                .getFirst();
    }

    List<Finding> findings() {
        return Stream.of(
                        wraparound("transaction IDs", ages.ids(), vacuumAge),
                        wraparound("multixact IDs", ages.multixactIds(), multixactVacuumAge),
                        prepared())
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<Finding> wraparound(String what, long age, long frozenAt) {
        long left = Integer.MAX_VALUE - (major >= 14 ? 3 : 1) * MILLION - age;
        boolean urgent = left < CRITICAL_LEFT;
        if (!urgent && age < Math.max(WARNING_AGE, frozenAt + VACUUM_ALLOWANCE)) {
            return Optional.empty();
        }
        String problem =
                left <= 0
                        ? "no "
                                + what
                                + " are left, so PostgreSQL refuses writes to avoid a wraparound"
                        : "only "
                                + left / MILLION
                                + " million "
                                + what
                                + " are left until PostgreSQL refuses writes";
        String remedy =
                holder.map(oldest -> "End or drop " + oldest + ", and then run").orElse("Run")
                        + " vacuumdb --all.";
        return Optional.of(
                Check.transactions
                        .warning(problem, remedy)
                        .criticalIf(urgent)
                        .answersIf(urgent, left <= 0 ? Answer.no : Answer.at_risk, Question.write)
                        .openly(problem));
    }

    private Optional<Finding> prepared() {
        return Optional.of(ages.prepared())
                .filter(age -> age.compareTo(OLD_PREPARED) >= 0)
                .map(age ->
                        Check.transactions.warning(
                                "a transaction has been prepared for "
                                        + Amounts.time(age)
                                        + ", so it holds its locks, and vacuum can't free space",
                                "Find it in pg_prepared_xacts, and end it with COMMIT PREPARED or ROLLBACK PREPARED."));
    }
}
