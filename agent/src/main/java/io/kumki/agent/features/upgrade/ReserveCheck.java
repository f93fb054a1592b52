package io.kumki.agent.features.upgrade;

import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import java.sql.SQLException;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the operator's settings that would make the primary wait for the stopped reserve. Blocks.
 */
record ReserveCheck(Queries primary, MemberName reserve) {
    private static final String REMEDY =
            " is the reserve. Change the setting, choose another --reserve, or use --no-reserve";

    /** Only without {@code synchronous_mode}, in which the agent chooses other standbys. */
    Optional<String> blockedCommits() throws SQLException {
        // a priority shows that the list matches a standby
        String tooFewOthers =
                """
                SELECT names FROM current_setting('synchronous_standby_names') names
                WHERE names <> '' AND coalesce(substring(lower(names) FROM '^ *(?:first|any)? *([0-9]+) *[(]')::int, 1)
                    > (SELECT count(*) FROM pg_stat_replication WHERE sync_priority > 0 AND application_name <> %s)
                """
                        .formatted(Sql.literal(ApplicationNames.of(reserve.value())));
        return primary.column(tooFewOthers).stream()
                .findFirst()
                .map(names ->
                        "synchronous_standby_names is '"
                                + names
                                + "', so commits would wait while "
                                + reserve
                                + REMEDY);
    }

    /**
     * @param slots the new version's {@code synchronized_standby_slots}
     */
    Optional<String> blockedConsumers(String slots) {
        return Stream.of(slots.split("[\\s,\"]+", -1))
                .filter(SlotNames.of(reserve)::equalsIgnoreCase)
                .findFirst()
                .map(_ ->
                        "synchronized_standby_slots is '"
                                + slots
                                + "', so logical consumers would wait while "
                                + reserve
                                + REMEDY);
    }
}
