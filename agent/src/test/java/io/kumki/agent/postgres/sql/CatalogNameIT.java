package io.kumki.agent.postgres.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.PgConnections.Target;
import io.kumki.common.sql.Sql;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Logins to the databases of a LATIN1 cluster. */
class CatalogNameIT {

    @Test
    void eachNameFromTheCatalogLeadsToItsOwnDatabase(@TempDir Path directory) throws Exception {
        try (ServerFixture pg = new ServerFixture(directory, "pg")) {
            // the second has the bytes of the first one's UTF-8
            List<String> names = List.of("bücher", "bÃ¼cher");
            pg.bootstrapped("--encoding=LATIN1");
            names.forEach(name -> pg.sql("CREATE DATABASE " + Sql.identifier(name)));
            Target tcp = Target.local(pg.config, "test");
            Target socket =
                    Target.of(pg.config, pg.home.toString(), pg.port, tcp.credentials(), "test");

            for (String name : names) {
                assertThat(databaseOf(tcp.to(name))).isEqualTo(name);
                assertThat(databaseOf(socket.to(name))).isEqualTo(name);
            }
            assertThatThrownBy(() -> databaseOf(tcp.to("dropped €")))
                    .hasFieldOrPropertyWithValue("SQLState", "3D000");
            ProgramCall print =
                    ProgramCall.of(List.of("sh", "-c", "printf %s \"$PGDATABASE\" | od -An -tx1"));
            assertThat(Programs.run(CatalogName.give(print, tcp, "bücher")).stdout())
                    .isEqualToIgnoringWhitespace("62 fc 63 68 65 72");
        }
    }

    private static String databaseOf(Target target) throws SQLException {
        try (Connection connection = PgConnections.openPatiently(target, ServerFixture.LIMIT)) {
            return Sql.value(connection, "SELECT current_database()").orElseThrow();
        }
    }
}
