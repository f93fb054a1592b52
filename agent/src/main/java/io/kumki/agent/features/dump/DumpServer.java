package io.kumki.agent.features.dump;

import io.kumki.agent.config.PostgresConfig;
import io.kumki.agent.config.PostgresConfig.Credentials;
import io.kumki.agent.postgres.programs.PgPrograms;
import io.kumki.agent.postgres.programs.ProgramCall;
import io.kumki.agent.postgres.programs.ProgramRun;
import io.kumki.agent.postgres.programs.Programs;
import io.kumki.agent.postgres.sql.CatalogName;
import io.kumki.agent.postgres.sql.ConnInfo;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.agent.postgres.sql.PgPass;
import io.kumki.common.net.Keepalive;
import io.kumki.common.sql.SessionSettings;
import io.kumki.common.sql.Sql;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.UrlPlace;
import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** A server that is dumped or loaded, as the superuser. Calls block. */
record DumpServer(PostgresConfig config, PgConnections.Target target) {
    private static final Duration STATEMENT_LIMIT = Duration.ofMinutes(10);

    /** This limit only ends a program that hangs. */
    private static final Duration PROGRAM_LIMIT = Duration.ofDays(2);

    /** PostgreSQL 19 can't load a dump that was made without standard-conforming strings. */
    private static final String OPTIONS = " -c standard_conforming_strings=on";

    static DumpServer local(PostgresConfig config) {
        return new DumpServer(config, PgConnections.Target.local(config, "dump"));
    }

    static DumpServer of(PostgresConfig config, Member member) throws IOException {
        if (member.name().value().equals(config.memberName())) {
            return local(config);
        }
        UrlPlace place =
                member.addresses()
                        .connUrl()
                        .map(URI::create)
                        .flatMap(UrlPlace::of)
                        .orElseThrow(() ->
                                new IOException(
                                        member.name() + " has published no address; try again"));
        return new DumpServer(
                config,
                PgConnections.Target.of(
                        config,
                        place.host(),
                        place.port().orElse(5432),
                        config.superuser(),
                        "dump"));
    }

    DumpServer in(String database) {
        return new DumpServer(config, target.to(database));
    }

    Connection connect() throws SQLException {
        return PgConnections.openPatiently(target, STATEMENT_LIMIT);
    }

    static List<String> column(Connection connection, String sql) throws SQLException {
        return Sql.column(connection, sql);
    }

    ProgramCall call(String program, String... arguments) {
        return new PgPrograms(config::files).call(program, arguments).within(PROGRAM_LIMIT);
    }

    /** Runs a client program in that database. */
    ProgramRun run(String database, ProgramCall call) throws IOException {
        int major = PgPrograms.majorOf(config.files().dataDir());
        Credentials role = PgConnections.accepted(target).orElse(target.credentials());
        // PGDATABASE takes any name without quoting
        ConnInfo address =
                ConnInfo.to(target.hosts(), target.port(), database, role)
                        .without("dbname")
                        .with("connect_timeout", "30")
                        // a load may wait for a lock with much data unread
                        .withDefaults(Keepalive.STANDARD.libpqProbes())
                        .forMajor(major);
        if (target.kerberosService().isPresent()) {
            address = address.with("krbsrvname", target.kerberosService().get());
        }
        try (PgPass.Temporary passwords =
                PgPass.temporary(
                        config.files().pgpass(),
                        PgPass.lines(target.hosts(), target.port(), role))) {
            return Programs.run(
                    CatalogName.give(passwords.give(call), target, database)
                            .plus(List.of("--no-password", "--dbname=" + address.text()))
                            .with(
                                    "PGOPTIONS",
                                    SessionSettings.forSuperusersPrograms(major) + OPTIONS));
        }
    }

    static void require(String what, ProgramRun run) throws IOException {
        if (!run.succeeded()) {
            throw new IOException(what + " failed: " + run.summary());
        }
    }
}
