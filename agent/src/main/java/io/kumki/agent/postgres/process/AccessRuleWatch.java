package io.kumki.agent.postgres.process;

import io.kumki.agent.postgres.files.ProcessIdentity;
import io.kumki.agent.postgres.process.ServerProcess.Signal;
import io.kumki.agent.postgres.rejoin.data.ConfigBackups;
import io.kumki.agent.postgres.settings.BootstrapAccess;
import io.kumki.agent.postgres.settings.ConfigFiles;
import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.ServerRole;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports what the server finds wrong in {@code pg_hba.conf}. Calls block. */
final class AccessRuleWatch {
    private static final Logger LOG = LoggerFactory.getLogger(AccessRuleWatch.class);

    private static final Duration WAIT = Duration.ofSeconds(2);

    /**
     * A rule that was read has a type, also if the server remarks that it can't match. The error of
     * any other rule quotes a part of it, which no client of the REST API may see.
     */
    private static final String WRONG_RULES =
            "SELECT pg_catalog.concat('line ', line_number, ' of the file', CASE WHEN type IS NULL"
                    + " THEN ' is invalid, and pg_hba_file_rules says why' ELSE ': ' || error END), type"
                    + " FROM pg_catalog.pg_hba_file_rules WHERE error IS NOT NULL"
                    + " ORDER BY type IS NOT NULL, line_number LIMIT 20";

    private final ServerSetup installation;
    private final ServerProcess process;
    private final ConfigFiles files;
    private final Heartbeat heartbeat;
    private volatile Optional<String> refusedRule = Optional.empty();

    AccessRuleWatch(
            ServerSetup installation,
            ServerProcess process,
            ConfigFiles files,
            Heartbeat heartbeat) {
        this.installation = installation;
        this.process = process;
        this.files = files;
        this.heartbeat = heartbeat;
    }

    /** Why the server refused the file at the last look. */
    Optional<String> refusedRule() {
        return refusedRule;
    }

    /** Call it before the rules change. */
    void forget() {
        refusedRule = Optional.empty();
    }

    /** A running server keeps its previous rules. Only a start fails on invalid ones. */
    void look(ProcessIdentity server) {
        try {
            List<String> problems = new ArrayList<>();
            // without a role, the data may still be another cluster's
            if (!installation.role().is(ServerRole.NONE)) {
                new LocalTrust(installation.config(), files)
                        .guard(heartbeat, server, () -> process.signal(server, Signal.HUP))
                        .ifPresent(problems::add);
            }
            List<List<Optional<String>>> wrong =
                    heartbeat.ask(
                            server, WAIT, connection -> Sql.textRows(connection, WRONG_RULES));
            problems.addAll(accessProblems(wrong));
            installation.accessProblems(problems);
            refusedRule = isLoadable(wrong) ? Optional.empty() : wrong.getFirst().getFirst();
            if (isLoadable(wrong)
                    && !files.clientsHeldOff()
                    && !BootstrapAccess.runs(installation.dataDir())) {
                // a fallback must not bring back a rule that the server has dropped since its start
                ConfigBackups.updateAccessRules(installation.config());
            }
        } catch (IOException e) {
            LOG.atWarn()
                    .addKeyValue("error", e.toString())
                    .log(
                            "can't update pg_hba.conf.backup, so a start with broken rules would fall back to older ones");
        } catch (SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't read the server's view of pg_hba.conf");
        }
    }

    /** One rule that can't be read keeps the whole file from being loaded. */
    private static boolean isLoadable(List<List<Optional<String>>> wrongRules) {
        return wrongRules.stream().noneMatch(row -> row.get(1).isEmpty());
    }

    static List<String> accessProblems(List<List<Optional<String>>> wrongRules) {
        boolean loaded = isLoadable(wrongRules);
        String loadedAnyway = "; this rule can't match, all others are in force";
        return wrongRules.stream()
                .map(row ->
                        "pg_hba: "
                                + row.getFirst().orElse("")
                                + (loaded
                                        ? loadedAnyway
                                        : "; the rules before stay in force until it is corrected"))
                .toList();
    }
}
