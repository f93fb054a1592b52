import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Records when writes are acknowledged. One writer per node inserts a row, or reconnects, every 10
 * ms.
 */
final class WriteProbe implements AutoCloseable {

    private static final long PAUSE_MS = 10;
    private static final String READ_ONLY = "25006";

    /**
     * The logins to the standbys take CPU time from the cluster, which matters on a small machine.
     */
    private static final boolean KEEP_SESSIONS = "1".equals(System.getenv("BENCH_KEEP_SESSIONS"));

    private final LocalCluster cluster;
    private final String sql;
    private final List<Long> ackNanos = Collections.synchronizedList(new ArrayList<>());
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean running = true;

    WriteProbe(LocalCluster cluster) {
        this(cluster, "INSERT INTO probe VALUES (1)");
    }

    WriteProbe(LocalCluster cluster, String sql) {
        this.cluster = cluster;
        this.sql = sql;
        for (LocalCluster.Node node : cluster.nodes) {
            threads.add(Thread.ofPlatform().start(() -> write(node)));
        }
    }

    static void createTable(LocalCluster cluster) throws SQLException {
        cluster.execute(cluster.leader().orElseThrow(), "CREATE TABLE probe (id bigint)");
    }

    /** False while no server accepts the write. */
    static boolean createsTable(LocalCluster cluster) {
        return cluster.nodes.stream()
                .anyMatch(node -> {
                    try {
                        cluster.execute(node, "CREATE TABLE IF NOT EXISTS probe (id bigint)");
                        return true;
                    } catch (SQLException refused) {
                        return false;
                    }
                });
    }

    private void write(LocalCluster.Node node) {
        while (running) {
            try (Connection connection = cluster.connect(node);
                    Statement statement = connection.createStatement()) {
                while (running) {
                    insert(statement);
                    pause();
                }
            } catch (SQLException refused) {
                pause();
            }
        }
    }

    private void insert(Statement statement) throws SQLException {
        try {
            statement.execute(sql);
            ackNanos.add(System.nanoTime());
        } catch (SQLException e) {
            if (!KEEP_SESSIONS || !READ_ONLY.equals(e.getSQLState())) {
                throw e;
            }
        }
    }

    private static void pause() {
        try {
            TimeUnit.MILLISECONDS.sleep(PAUSE_MS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    int acknowledged() {
        return ackNanos.size();
    }

    /** The longest time without an acknowledgement, in milliseconds. */
    long longestGapMs() {
        List<Long> times;
        synchronized (ackNanos) {
            times = new ArrayList<>(ackNanos);
        }
        Collections.sort(times);
        long longest = 0;
        for (int i = 1; i < times.size(); i++) {
            longest = Math.max(longest, times.get(i) - times.get(i - 1));
        }
        return TimeUnit.NANOSECONDS.toMillis(longest);
    }

    @Override
    public void close() {
        running = false;
        for (Thread thread : threads) {
            try {
                thread.join(TimeUnit.SECONDS.toMillis(20));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
