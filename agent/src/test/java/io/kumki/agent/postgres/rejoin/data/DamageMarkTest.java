package io.kumki.agent.postgres.rejoin.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.kumki.agent.postgres.rejoin.data.DamageMark.Failure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What keeps and what clears the memory of damaged pages. */
class DamageMarkTest {

    private static final Instant LATER = Instant.parse("2200-01-01T00:00:00Z");
    private static final Failure SHOP = new Failure(16384, "the database bücher", LATER);
    private static final Failure SHARED = new Failure(0, "the shared catalogs", LATER);

    @Test
    void undamagedDataGetsNoFile(@TempDir Path home) throws IOException {
        DamageMark mark = markIn(home);

        mark.remember(List.of());

        assertThat(mark.places(List.of())).isEmpty();
        assertThat(List.of(mark.file(), mark.noted())).noneMatch(Files::exists);
    }

    @Test
    void itOutlastsTheLossOfTheCounters(@TempDir Path home) throws IOException {
        DamageMark mark = markIn(home);

        mark.remember(List.of(SHOP));
        mark.remember(List.of());
        mark.remember(List.of(SHARED));

        assertThat(mark.places(List.of())).containsExactly(SHOP.place(), SHARED.place());
    }

    @Test
    void aDeletedMarkReturnsOnlyWithANewFailure(@TempDir Path home) throws IOException {
        DamageMark mark = markIn(home);
        mark.remember(List.of(SHOP, SHARED));

        Files.delete(mark.file());
        mark.remember(List.of(SHOP, SHARED));

        assertThat(mark.places(List.of(SHOP, SHARED))).isEmpty();
        Failure again = new Failure(SHOP.databaseOid(), SHOP.place(), LATER.plusMillis(1));
        assertThat(mark.places(List.of(again, SHARED))).containsExactly(SHOP.place());
    }

    @Test
    void itAppliesToNoOtherDataButReturnsWithItsOwn(@TempDir Path home) throws IOException {
        DamageMark mark = markIn(home);
        mark.remember(List.of(SHOP));

        Path replaced = Files.move(mark.dataDir(), home.resolve("replaced"));
        assertThat(mark.places(List.of())).as("without data").isEmpty();
        assertThat(markIn(home).places(List.of())).as("after a restore").isEmpty();

        Files.move(mark.dataDir(), home.resolve("restored"));
        Files.move(replaced, mark.dataDir());
        assertThat(mark.places(List.of())).as("after its undo").containsExactly(SHOP.place());
    }

    @Test
    void aCopyIsNotBlamedForItsSourcesStatistics(@TempDir Path home) throws IOException {
        Failure ofSource = new Failure(5, "the database old", Instant.EPOCH);

        assertThat(markIn(home).places(List.of(ofSource))).isEmpty();
    }

    @Test
    void aFailureCountsAlthoughTheMarkCannotBeWritten(@TempDir Path home) throws IOException {
        DamageMark usual = markIn(home);
        DamageMark mark = new DamageMark(usual.dataDir(), home.resolve("gone/mark"), usual.noted());

        assertThatIOException().isThrownBy(() -> mark.remember(List.of(SHOP)));

        assertThat(mark.places(List.of(SHOP))).containsExactly(SHOP.place());
    }

    private static DamageMark markIn(Path home) throws IOException {
        Path data = Files.createDirectory(home.resolve("data"));
        Files.writeString(data.resolve("PG_VERSION"), "18\n");
        return new DamageMark(data, home.resolve("mark"), home.resolve("noted"));
    }
}
