package io.kumki.ctl.command.inspect;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.command.base.ClusterCommand;
import io.kumki.ctl.command.base.ClusterName;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.members.RoleFilter;
import io.kumki.ctl.members.ServerAddress;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.sql.Login;
import io.kumki.ctl.sql.ResultTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Runs SQL on one member. As in patronictl, a failure is a line of output, and the exit code stays
 * 0.
 */
@Command(name = "query", description = "Run SQL on a member.")
public final class QueryCommand extends ClusterCommand {

    /** No password, no such user or rule, a wrong password. */
    private static final Set<String> LOGIN_REFUSED = Set.of("08004", "28000", "28P01");

    @Mixin private final ClusterName name = new ClusterName();

    @Option(
            names = {"-c", "--command"},
            paramLabel = "SQL",
            description = "the statements to run")
    private @Nullable String command;

    @Option(
            names = {"-f", "--file"},
            paramLabel = "PATH",
            description = "read the statements from a file (-: stdin)")
    private @Nullable String file;

    @Option(
            names = {"-d", "--dbname"},
            paramLabel = "NAME",
            description = "default: PGDATABASE, or the user's name")
    private @Nullable String database;

    @Option(
            names = {"-U", "--username"},
            paramLabel = "NAME",
            description = "default: PGUSER, or the system user")
    private @Nullable String user;

    @Option(
            names = "--password",
            description = "ask for the password (default: PGPASSWORD, ~/.pgpass)")
    private boolean askPassword;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = "${COMPLETION-CANDIDATES} (default: tsv)")
    private OutputFormat format = OutputFormat.tsv;

    @Option(
            names = "--delimiter",
            paramLabel = "TEXT",
            description = "separates the columns of tsv")
    private String delimiter = "\t";

    @Option(names = "--strict", description = "exit with 1 if the connection or a statement fails")
    private boolean strict;

    @Mixin private final MemberChoice choice = new MemberChoice();
    @Mixin private final Repeat repeat = new Repeat();

    @Override
    public Integer call() {
        String sql = statements();
        choice.check();
        Login login =
                new Login(session().surroundings().environment())
                        .user(Optional.ofNullable(user))
                        .database(Optional.ofNullable(database))
                        .password(
                                askPassword
                                        ? Optional.of(console().promptHidden("Password"))
                                        : Optional.empty());
        try (ClusterAccess cluster = open(clusterName(name.given()), chosenGroup())) {
            repeat.run(
                    session(),
                    () ->
                            choice.find(cluster.readGroups())
                                    .ifPresentOrElse(
                                            address -> run(login, address, sql),
                                            () -> fail(choice.noConnection())));
        }
        return DONE;
    }

    private String statements() {
        if (file != null && command != null) {
            throw new CtlException("--file and --command are mutually exclusive options");
        }
        if (command != null) {
            return command;
        }
        if (file == null) {
            throw new CtlException("You need to specify either --command or --file");
        }
        return readFile("--file", file, Integer.MAX_VALUE);
    }

    private void run(Login login, ServerAddress address, String sql) {
        try (Connection connection = login.connect(address)) {
            if (hasRole(connection)) {
                execute(connection, sql);
            } else {
                fail(choice.noConnection());
            }
        } catch (SQLException e) {
            if (LOGIN_REFUSED.contains(String.valueOf(e.getSQLState()))) {
                console()
                        .printError(
                                "Note: query logs in over TCP, as psql -h does. Use -U and --password, PGUSER and PGPASSWORD, or ~/.pgpass");
            }
            fail("ERROR, SQLSTATE: " + Sql.message(e));
        }
    }

    /** The role in etcd may be out of date. */
    private boolean hasRole(Connection connection) throws SQLException {
        RoleFilter role = choice.role();
        return role == RoleFilter.leader
                || role == RoleFilter.any
                || Sql.value(connection, "SELECT pg_catalog.pg_is_in_recovery()")
                        .equals(Optional.of(role == RoleFilter.primary ? "f" : "t"));
    }

    /** Prints only the last of several results. */
    private void execute(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            statement.setEscapeProcessing(false);
            Table last = null;
            for (boolean rows = statement.execute(sql);
                    rows || statement.getLargeUpdateCount() != -1;
                    rows = statement.getMoreResults()) {
                if (rows) {
                    last = ResultTable.of(statement.getResultSet(), format);
                }
            }
            if (last != null) {
                print(
                        format == OutputFormat.tsv
                                ? OutputFormat.delimited(last, delimiter)
                                : format.format("", last, Missing.KEEP));
            }
        } catch (SQLException e) {
            console().printError(Sql.message(e));
            fail("ERROR, SQLSTATE: " + e.getSQLState());
        }
    }

    private void fail(String text) {
        if (strict) {
            throw new CtlException(text);
        }
        print(Timestamps.seconds(session().clock()) + delimiter + text);
    }
}
