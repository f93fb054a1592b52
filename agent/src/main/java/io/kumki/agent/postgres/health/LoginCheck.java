package io.kumki.agent.postgres.health;

import io.kumki.agent.ha.model.Stall;
import io.kumki.agent.postgres.settings.Installation;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a new session on the primary, because the kept ones work even if no new one can start. Only
 * a failure that comes from the machine counts. Another member would have the same connection limit
 * and the same passwords.
 */
final class LoginCheck {

    private static final Logger LOG = LoggerFactory.getLogger(LoginCheck.class);

    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    /** Too many open files, a full disk, no memory, and another error of the system. */
    private static final Set<String> LACKS_RESOURCES = Set.of("53000", "53100", "53200", "58000");

    /** They report a full lock table as a lack of memory. Its size is the same on every member. */
    private static final Set<String> LOCK_SOURCES = Set.of("lock.c", "predicate.c", "shmem.c");

    private static final String IO_ERROR = "58030";

    /** PostgreSQL also reports a read-only file system this way. */
    private static final String NO_PERMISSION = "42501";

    private final Installation installation;
    private final Trouble trouble;
    private final PeriodicWork logins =
            new PeriodicWork(
                    Background.virtual("login-check"),
                    LOG,
                    "can't check whether the server starts new sessions; trying again");

    LoginCheck(Installation installation, Trouble trouble) {
        this.installation = installation;
        this.trouble = trouble;
    }

    /** Doesn't block. After a failure, every call tries again. */
    void startIfDue() {
        logins.startIfDue(trouble.current().isPresent() ? Duration.ZERO : INTERVAL, this::login);
    }

    private void login() {
        try (Connection _ =
                PgConnections.open(
                        PgConnections.Target.local(installation.config(), "login check"),
                        STATEMENT_LIMIT)) {
            trouble.over();
        } catch (SQLException e) {
            ServerErrorMessage error =
                    e instanceof PSQLException own ? own.getServerErrorMessage() : null;
            String said =
                    error == null
                            ? AcceptWatch.knock(installation)
                            : String.valueOf(error.getMessage());
            Optional<Stall.Cause> cause =
                    error == null
                            ? Optional.of(Stall.Cause.NO_SESSIONS).filter(_ -> !said.isEmpty())
                            : causeOf(error);
            cause.ifPresentOrElse(
                    found -> trouble.seen(found, "it can't start new sessions (" + said + ")"),
                    trouble::over);
        }
    }

    static Optional<Stall.Cause> causeOf(ServerErrorMessage error) {
        String state = String.valueOf(error.getSQLState());
        if (state.equals(IO_ERROR)
                || state.equals(NO_PERMISSION) && "md.c".equals(error.getFile())) {
            return Optional.of(Stall.Cause.STORAGE_FAILS);
        }
        return Optional.of(Stall.Cause.NO_SESSIONS)
                .filter(_ ->
                        LACKS_RESOURCES.contains(state)
                                && !LOCK_SOURCES.contains(String.valueOf(error.getFile())));
    }
}
