package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.rejoin.TestServer;
import io.kumki.agent.postgres.sql.PgConnections;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CarriedSlotsIT {
    @Test
    void aSlotSkipsOnlyWhatItsConsumerDoesNotNeed(@TempDir Path home) throws Exception {
        try (TestServer pg = TestServer.at(home, "pg").create()) {
            pg.append("wal_level = logical\nmax_prepared_transactions = 1\nautovacuum = off\n");
            pg.stop("fast");
            pg.start();
            Queries server = new Queries(PgConnections.Target.local(pg.config(), "test"));
            pg.sql("CREATE TABLE public.orders (id int)");
            pg.sql("SELECT pg_create_logical_replication_slot('plain', 'test_decoding')");
            pg.sql(
                    "SELECT pg_create_logical_replication_slot('early', 'test_decoding', false, true)");
            pg.sql("ANALYZE pg_class");
            pg.sql("BEGIN; INSERT INTO public.orders VALUES (1); PREPARE TRANSACTION 'payment'");
            CarriedSlots slots = CarriedSlots.read(server, 17);
            assertThat(pending(server, "plain")).isNotEmpty();

            slots.finishDraining(server, _ -> true);

            assertThat(pending(server, "plain")).isEmpty();
            pg.sql("COMMIT PREPARED 'payment'");
            assertThatThrownBy(() -> slots.finishDraining(server, _ -> true))
                    .hasMessageContaining("hasn't confirmed");
            assertThat(pending(server, "plain")).contains("INSERT: id[integer]:1");
            assertThat(pending(server, "early")).contains("INSERT: id[integer]:1");
        }
    }

    private static String pending(Queries server, String slot) throws SQLException {
        return String.join(
                "\n",
                server.column(
                        "SELECT data FROM pg_logical_slot_peek_changes('"
                                + slot
                                + "', NULL, NULL)"));
    }
}
