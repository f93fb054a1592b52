package io.kumki.agent.features.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.kumki.agent.postgres.ServerFixture;
import io.kumki.agent.postgres.sql.PgConnections;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The installed server stands in for one that has just been upgraded to version 18. */
class TextIndexesIT {

    private static final String INVALID =
            "SELECT relname FROM pg_index JOIN pg_class c ON c.oid = indexrelid WHERE NOT indisvalid ORDER BY 1";

    @Test
    void wrongIndexesAreInvalidUntilAnyAgentRebuildsThem(@TempDir Path directory)
            throws SQLException {
        try (ServerFixture fixture = new ServerFixture(directory, "n").bootstrapped()) {
            Queries server = new Queries(PgConnections.Target.local(fixture.config, "test"));
            server.execute(
                    "CREATE DATABASE icu TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C' LOCALE_PROVIDER icu ICU_LOCALE 'und'");
            Queries database = server.in("icu");
            database.execute(
                    """
                    SET search_path = public;
                    CREATE EXTENSION pg_trgm;
                    CREATE TABLE people (id int PRIMARY KEY, name text, words tsvector);
                    CREATE INDEX trigrams ON people USING gin (name gin_trgm_ops);
                    CREATE UNIQUE INDEX distinct_words ON people (to_tsvector('simple', name));
                    CREATE INDEX stored_words ON people USING gin (words);
                    INSERT INTO people VALUES (1, 'Ann')
                    """);

            new TextIndexes(17, 18).invalidateIn(server);

            assertThat(database.column(INVALID)).containsExactly("distinct_words", "trigrams");
            assertThatThrownBy(
                            () -> database.execute("INSERT INTO public.people VALUES (2, 'Ann')"))
                    .hasMessageContaining("distinct_words");

            assertThat(AfterUpgrade.run(server, 17, 18))
                    .noneMatch(line -> line.contains("REINDEX"));
            assertThat(database.column(INVALID)).isEmpty();
        }
    }
}
