package io.kumki.agent.features.certificates;

import io.kumki.agent.config.NodeConfig;
import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.node.Companion;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.time.Deadline;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.common.sql.Sql;
import io.kumki.common.tls.CertificateReport;
import io.kumki.common.tls.CertificateUse;
import io.kumki.common.tls.ServedChain;
import io.kumki.config.HostPort;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.ha.model.LocalServer;
import io.kumki.ha.model.Situation;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Has changed certificate files put to use, and keeps the report on all certificates. It works on a
 * thread of its own. Between two looks, it only compares the files' stamps.
 *
 * <p>The pooler, the etcd client and the clients of PostgreSQL notice changed files by themselves.
 */
public final class CertificateWatch implements Companion {

    private static final Logger LOG = LoggerFactory.getLogger(CertificateWatch.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);
    private static final Duration LOOK_INTERVAL = Duration.ofMinutes(5);
    private static final Duration LOOK_INTERVAL_IN_TROUBLE = Duration.ofMinutes(1);

    /** The programs take changed files a little later, so some more looks follow a change. */
    private static final int LOOKS_AFTER_CHANGE = 4;

    private record Inputs(NodeConfig node, PostgresConfig postgres, boolean serverRuns) {}

    private final Supplier<NodeConfig> node;
    private final Supplier<PostgresConfig> postgres;
    private final Runnable renewAgent;
    private final Runnable renewServer;
    private final CertificateSurvey survey = new CertificateSurvey();
    private final CertificateWarnings warnings = new CertificateWarnings();
    private volatile CertificateReport report = CertificateReport.NONE.outdated();

    private final PeriodicWork checks =
            new PeriodicWork(
                    Background.virtual("certificates"), LOG, "can't check the certificates");

    // during a check, these fields belong to its thread, and otherwise to the loop
    private @Nullable Inputs last;
    private Map<String, String> parameters = Map.of();
    private Map<CertificateFile, String> stamps = Map.of();
    private Deadline nextLook = Deadline.in(Duration.ZERO);
    private int looksLeft;
    private boolean serverFilesChanged;
    private boolean serverTold;

    /**
     * The suppliers are called on the loop's context, and the others on the watch's thread.
     *
     * @param renewAgent makes the REST API and its client read their files again
     * @param renewServer does that for PostgreSQL
     */
    public CertificateWatch(
            Supplier<NodeConfig> node,
            Supplier<PostgresConfig> postgres,
            Runnable renewAgent,
            Runnable renewServer) {
        this.node = node;
        this.postgres = postgres;
        this.renewAgent = renewAgent;
        this.renewServer = renewServer;
    }

    /** On any thread. */
    public CertificateReport report() {
        return checks.failed() ? report.outdated() : report;
    }

    @Override
    public void afterTurn(Situation s) {
        Duration interval = checks.failed() ? LOOK_INTERVAL_IN_TROUBLE : CHECK_INTERVAL;
        if (!checks.isDue(interval)) {
            return;
        }
        if (checks.failed()) {
            nextLook = Deadline.in(Duration.ZERO);
        }
        // it needn't answer: with an expired certificate, the agent can't log in
        boolean runs = s.server().postmaster() == LocalServer.Postmaster.RUNNING;
        Inputs inputs = new Inputs(node.get(), postgres.get(), runs);
        if (!stamps.isEmpty() || !inputs.equals(last) || nextLook.passed()) {
            checks.startIfDue(interval, () -> check(inputs, s.wallClock()));
        }
    }

    private void check(Inputs in, Instant now) {
        if (last == null || !last.postgres().parameters().equals(in.postgres().parameters())) {
            parameters = in.postgres().parameters();
        }
        if (!in.equals(last)) {
            last = in;
            looksLeft = LOOKS_AFTER_CHANGE;
        }
        if (in.serverRuns() && (looksLeft > 0 || nextLook.passed())) {
            askServer(in.postgres());
        }
        TlsSetup setup = new TlsSetup(in.node(), in.postgres(), parameters);
        noticeChanges(setup);
        // an outdated server's files were renewed while no agent ran
        if (in.serverRuns()
                && (serverFilesChanged
                        || (!serverTold && survey.outdated(CertificateUse.POSTGRES)))) {
            serverFilesChanged = false;
            serverTold = true;
            renewServer.run();
        }
        if (looksLeft > 0 || nextLook.passed()) {
            look(setup, in, now);
        }
    }

    private void noticeChanges(TlsSetup setup) {
        Map<CertificateFile, String> fresh = new HashMap<>();
        for (CertificateFile file : setup.files()) {
            String stamp = file.stamp();
            fresh.put(file, stamp);
            serverFilesChanged |=
                    file.ofServer() && !stamp.equals(stamps.getOrDefault(file, stamp));
        }
        if (!fresh.equals(stamps)) {
            stamps = fresh;
            looksLeft = LOOKS_AFTER_CHANGE;
            serverTold = false;
            renewAgent.run();
        }
    }

    private void look(TlsSetup setup, Inputs in, Instant now) {
        looksLeft = Math.max(0, looksLeft - 1);
        CertificateReport seen = survey.look(setup, in.serverRuns(), looksLeft == 0);
        // files in the data directory may still have to be copied
        String data = in.postgres().files().dataDir() + "/";
        report =
                new CertificateReport(
                        seen.certificates(),
                        seen.problems().stream()
                                .filter(problem ->
                                        in.serverRuns() || !problem.where().startsWith(data))
                                .toList());
        warnings.log(report, now);
        boolean well =
                seen.problems().isEmpty()
                        && seen.certificates().stream().noneMatch(one -> one.due(now));
        nextLook = Deadline.in(well ? LOOK_INTERVAL : LOOK_INTERVAL_IN_TROUBLE);
    }

    /** TLS may also be set up in PostgreSQL's own files. A server without it sees no login. */
    private void askServer(PostgresConfig config) {
        try {
            if (!LenientValues.bool(parameters.get("ssl")).orElse(false)) {
                HostPort address = TlsSetup.serverAddress(config);
                ServedChain.ofPostgres(address.host(), address.port(), CertificateSurvey.LIMIT);
            }
            try (Connection connection =
                    PgConnections.open(
                            PgConnections.Target.local(config, "certificates"),
                            CertificateSurvey.LIMIT)) {
                parameters =
                        Sql.textRows(
                                        connection,
                                        "SELECT name, setting FROM pg_settings WHERE name LIKE 'ssl%'")
                                .stream()
                                .collect(
                                        Collectors.toMap(
                                                row -> row.get(0).orElseThrow(),
                                                row -> row.get(1).orElse("")));
            }
        } catch (IOException | SQLException e) {
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("PostgreSQL names no TLS files, so the known ones count");
        }
    }
}
