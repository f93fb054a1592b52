package io.kumki.agent.features.citus;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.common.sql.Sql;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/** A real server with a stand-in for the Citus extension in its database {@code postgres}. */
public final class StandIn {

    private StandIn() {}

    public static ServerFixture server(Path directory, String name) throws IOException {
        ServerFixture server =
                new ServerFixture(
                                directory,
                                name,
                                Map.of("max_prepared_transactions", "2", "log_statement", "all"))
                        .bootstrapped();
        try (InputStream script =
                Objects.requireNonNull(StandIn.class.getResourceAsStream("stand-in.sql"))) {
            server.sql(new String(script.readAllBytes(), StandardCharsets.UTF_8));
        }
        storeSuperuser(server);
        return server;
    }

    static void storeSuperuser(ServerFixture server) {
        server.sql(
                "INSERT INTO pg_dist_authinfo VALUES (0, current_user, "
                        + Sql.literal(CitusDatabase.authinfo(server.config.superuser()))
                        + ")");
    }
}
