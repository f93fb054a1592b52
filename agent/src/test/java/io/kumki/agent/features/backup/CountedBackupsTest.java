package io.kumki.agent.features.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CountedBackupsTest {
    /** A letter is a system in the stanza's history, and a digit a full backup of that entry. */
    @ParameterizedTest
    @CsvSource({
        "no upgrade,                 A,    111,    count, 2",
        "an upgrade,                 AB,   112,    count, 3",
        "two backups later,          AB,   1222,   count, 2",
        "an undo,                    ABA,  11223,  count, 5",
        "an undo before any backup,  ABA,  113,    count, 3",
        "two backups after an undo,  ABA,  12333,  count, 2",
        "two undos,                  ABACA, 1233345, count, 4",
        "days stay as they are,      ABA,  1123,   time,  2"
    })
    void forcedAndAbandonedBackupsPushNoneOut(
            String name, String systems, String backups, String type, int kept) {
        ObjectNode stanza = new ObjectMapper().createObjectNode();
        stanza.withArrayProperty("repo").addObject().put("key", 1);
        for (int id = 1; id <= systems.length(); id++) {
            stanza.withArrayProperty("db")
                    .addObject()
                    .put("repo-key", 1)
                    .put("id", id)
                    .put("system-id", systems.substring(id - 1, id));
        }
        backups.chars()
                .forEach(id ->
                        stanza.withArrayProperty("backup")
                                .addObject()
                                .put("type", "full")
                                .putObject("database")
                                .put("repo-key", 1)
                                .put("id", id - '0'));
        Retention two = new Retention(new TreeMap<>(Map.of("full", "2", "full-type", type)));

        assertThat(two.raisedFor(CountedBackups.of(stanza, 0, 0)).options())
                .as(name)
                .contains("--repo1-retention-full=" + kept);
    }

    /**
     * Full backups are due every seventh day at 01:00. The list has the hours at which they began.
     */
    @ParameterizedTest
    @CsvSource({
        "the schedule, 1 169 337, 2",
        "a late one, 1 192 337, 2",
        "two requests, 1 169 200 201, 4",
        "a week after them, 1 169 200 201 361, 2",
        "a script, 1 2 3 4 5 6 7 8 9, 7"
    })
    void requestedFullBackupsPushNoneOut(String name, String hours, int kept) {
        ObjectNode stanza = new ObjectMapper().createObjectNode();
        for (String hour : hours.split(" ", -1)) {
            stanza.withArrayProperty("backup")
                    .addObject()
                    .put("type", "full")
                    .putObject("timestamp")
                    .put("start", Long.parseLong(hour) * 3600);
        }

        assertThat(CountedBackups.of(stanza, 1, 7).toKeep(2, "full")).as(name).isEqualTo(kept);
    }
}
