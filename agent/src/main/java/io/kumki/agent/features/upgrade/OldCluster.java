package io.kumki.agent.features.upgrade;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * What {@code initdb} must repeat for {@code pg_upgrade}.
 *
 * @param superuser the role that initdb created
 */
public record OldCluster(int major, String superuser, boolean checksums, List<String> options) {
    /** From this version on, initdb switches checksums on by default. */
    private static final int CHECKSUMS_BY_DEFAULT = 18;

    /** The columns of pg_database differ between versions. */
    private static final String QUERY =
            """
            SELECT current_setting('server_version_num')::int / 10000, pg_get_userbyid(10), current_setting('data_checksums'),
                   '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
                   '--wal-segsize=' || pg_size_bytes(current_setting('wal_segment_size')) / 1048576,
                   '--locale-provider=' || provider, '--' || provider || '-locale=' || coalesce(j->>'datlocale', j->>'daticulocale'),
                   CASE current_setting('data_directory_mode') WHEN '0750' THEN '--allow-group-access' END
            FROM pg_database d, to_jsonb(d) j,
                 LATERAL (SELECT CASE j->>'datlocprovider' WHEN 'i' THEN 'icu' WHEN 'b' THEN 'builtin' END) p(provider)
            WHERE datname = 'template0'
            """;

    public OldCluster {
        options = List.copyOf(options);
    }

    public static OldCluster read(Queries server) throws SQLException {
        List<String> row = server.rows(QUERY).getFirst();
        return new OldCluster(
                Integer.parseInt(row.get(0)),
                row.get(1),
                row.get(2).equals("on"),
                row.stream().skip(3).filter(option -> !option.isEmpty()).toList());
    }

    List<String> initdbOptions(int target) {
        List<String> all = new ArrayList<>(options);
        all.add("--username=" + superuser);
        if (checksums) {
            all.add("--data-checksums");
        } else if (target >= CHECKSUMS_BY_DEFAULT) {
            all.add("--no-data-checksums");
        }
        return all;
    }
}
