package io.kumki.agent.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Each {@link Framework} that writes through one port. */
final class Applications implements AutoCloseable {

    interface Primary {
        String query(String sql) throws SQLException;
    }

    final List<ClientWriter> writers = new ArrayList<>();

    void start(String name, List<String> command) throws IOException {
        writers.add(ClientWriter.of(name, command));
    }

    /**
     * Waits until each has committed that many more rows. The primary must have every acknowledged
     * row.
     */
    void assertIntact(TestNode primary, int moreRows) throws SQLException {
        assertIntact(sql -> RealClients.query(primary, "app", sql), moreRows);
    }

    void assertIntact(Primary primary, int moreRows) throws SQLException {
        List<Integer> before =
                writers.stream().map(writer -> writer.lines("committed").size()).toList();
        List<String> acknowledged = new ArrayList<>();
        for (ClientWriter writer : writers) {
            int goal = before.get(writers.indexOf(writer)) + moreRows;
            Await.until(
                    "commits of " + writer.name,
                    TestCluster.HEALTHY,
                    () -> writer.lines("committed").size() >= goal,
                    writer::toString);
            acknowledged.addAll(writer.lines("committed"));
        }
        Set<String> stored =
                Set.of(primary.query("SELECT string_agg(id, ',') FROM requests").split(",", -1));
        assertThat(acknowledged.stream().filter(row -> !stored.contains(row)))
                .as("lost rows")
                .isEmpty();
    }

    @Override
    public void close() {
        writers.forEach(ClientWriter::close);
    }
}
