package io.kumki.ctl.install.system;

import io.kumki.common.sql.SessionSettings;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.setup.Adoption;
import io.kumki.ctl.setup.Machine;
import io.kumki.health.UnloggedTables;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;

/** A PostgreSQL server that Debian's tools manage, as {@code pg_lsclusters} shows it. */
public record DebianServer(String version, String name, String port, String state, String owner) {

    public static final String BY_HAND = "Use \"Adopt a server by hand\" in docs/start/migrate.md";

    public static List<DebianServer> all() {
        return LocalProgram.find("pg_lsclusters").isEmpty()
                ? List.of()
                : parse(LocalProgram.require("pg_lsclusters", "--no-header"));
    }

    public static List<DebianServer> parse(String listing) {
        return listing.lines()
                .map(line -> line.split(" +", 6))
                .filter(row -> row.length == 6)
                .map(row -> new DebianServer(row[0], row[1], row[2], row[3], row[4]))
                .toList();
    }

    /** The only running server, which must be the one that the cluster's description names. */
    public static DebianServer toAdopt(List<DebianServer> servers, Adoption adoption) {
        List<DebianServer> running = servers.stream().filter(DebianServer::runs).toList();
        if (running.isEmpty()) {
            throw new CtlException(
                    "the cluster begins with this machine's data, but pg_lsclusters shows no running server. Start it with pg_ctlcluster. If the cluster has run before, check its other machines");
        }
        if (running.size() > 1) {
            throw new CtlException(
                    "several PostgreSQL servers run here: %s. A member is sized for the whole machine, so stop all but one: pg_ctlcluster VERSION NAME stop"
                            .formatted(running));
        }
        DebianServer server = running.getFirst();
        if (!server.version.equals(String.valueOf(adoption.major()))) {
            throw new CtlException(
                    "adopt is %s, but the running server is %s. Correct adopt in cluster.yml, and make new bundles with kumkictl certificates renew"
                            .formatted(adoption, server));
        }
        if (!server.hasClusterPort()) {
            throw new CtlException(
                    "the server %s has the port %s, but members need 5432. Run pg_conftool %s %s set port 5432, and restart it"
                            .formatted(server, server.port, server.version, server.name));
        }
        if (!server.owner.equals("postgres")) {
            throw new CtlException(
                    "the server %s belongs to the user %s, but the agent runs as postgres. %s"
                            .formatted(server, server.owner, BY_HAND));
        }
        return server;
    }

    public boolean runs() {
        return state.startsWith("online");
    }

    boolean hasClusterPort() {
        return port.equals(String.valueOf(Machine.POSTGRES_PORT));
    }

    public Path configDir() {
        return Path.of("/etc/postgresql", version, name);
    }

    /** Runs the statements as the superuser, and stops at the first error. */
    public LocalProgram sql(String statements) {
        LocalProgram psql = psql("postgres", statements);
        if (!psql.succeeded()) {
            throw new CtlException(
                    "psql failed on the server %s: %s. The system user postgres must be a superuser in the database postgres, with the rule: local all postgres peer"
                            .formatted(this, psql.errors()));
        }
        return psql;
    }

    public String unloggedTables(String database) throws SQLException {
        LocalProgram psql = psql(database, UnloggedTables.NAMES);
        if (!psql.succeeded()) {
            throw new SQLException(psql.errors());
        }
        return psql.output().strip();
    }

    /** Unlike an argument, the variable takes any name of a database. */
    private LocalProgram psql(String database, String statements) {
        String options = SessionSettings.forSuperusersPrograms((int) Double.parseDouble(version));
        return LocalProgram.run(
                Map.of(
                        "PGCLIENTENCODING",
                        "UTF8",
                        "PGDATABASE",
                        database,
                        "PGOPTIONS",
                        options + " -c search_path=pg_catalog"),
                List.of(
                        "runuser",
                        "-u",
                        "postgres",
                        "--",
                        "psql",
                        "--cluster",
                        toString(),
                        "-XwAtq",
                        "-v",
                        "ON_ERROR_STOP=1"),
                statements);
    }

    @Override
    public String toString() {
        return version + "/" + name;
    }
}
