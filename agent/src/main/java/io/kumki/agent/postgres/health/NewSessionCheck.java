package io.kumki.agent.postgres.health;

import io.kumki.agent.postgres.settings.ServerSetup;
import io.kumki.agent.postgres.sql.PgConnections;
import io.kumki.common.background.Background;
import io.kumki.common.background.PeriodicWork;
import io.kumki.ha.model.Stall;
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
final class NewSessionCheck {

    private static final Logger LOG = LoggerFactory.getLogger(NewSessionCheck.class);

    private static final Duration INTERVAL = Duration.ofSeconds(10);

    private static final Duration STATEMENT_LIMIT = Duration.ofSeconds(2);

    /**
     * Too many open files, a full disk, no memory, a missing file, and another error of the system.
     */
    private static final Set<String> LACKS_RESOURCES =
            Set.of("53000", "53100", "53200", "58P01", "58000");

    /**
     * Errors from these sources follow from settings that all members share. A full lock table is
     * reported as a lack of memory, and a misspelt library as a missing file.
     */
    private static final Set<String> SHARED_SOURCES =
            Set.of("lock.c", "predicate.c", "shmem.c", "dfmgr.c");

    /** Every error from these sources means that the server's shared memory is damaged. */
    private static final Set<String> MEMORY_SOURCES = Set.of("dsm.c", "dsm_impl.c", "dsa.c");

    private static final String IO_ERROR = "58030";

    /** PostgreSQL also reports a read-only file system this way. */
    private static final String NO_PERMISSION = "42501";

    private final ServerSetup installation;
    private final Trouble trouble;
    private final PeriodicWork logins =
            new PeriodicWork(
                    Background.virtual("login-check"),
                    LOG,
                    "can't check whether the server starts new sessions; trying again");

    NewSessionCheck(ServerSetup installation, Trouble trouble) {
        this.installation = installation;
        this.trouble = trouble;
    }

    /** Doesn't block. After a failure, every call tries again. */
    void startIfDue() {
        logins.startIfDue(trouble.current().isPresent() ? Duration.ZERO : INTERVAL, this::login);
    }

    private void login() {
        try (Connection _ =
                PgConnections.openPatiently(
                        PgConnections.Target.local(installation.config(), "login check"),
                        STATEMENT_LIMIT)) {
            trouble.over();
        } catch (SQLException e) {
            ServerErrorMessage error =
                    e instanceof PSQLException own ? own.getServerErrorMessage() : null;
            String said =
                    error == null
                            ? AcceptWatch.knock(installation).orElse("")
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
        String source = String.valueOf(error.getFile());
        if (state.equals(IO_ERROR) || state.equals(NO_PERMISSION) && source.equals("md.c")) {
            return Optional.of(Stall.Cause.STORAGE_FAILS);
        }
        return Optional.of(Stall.Cause.NO_SESSIONS)
                .filter(_ ->
                        MEMORY_SOURCES.contains(source)
                                || LACKS_RESOURCES.contains(state)
                                        && !SHARED_SOURCES.contains(source));
    }
}
