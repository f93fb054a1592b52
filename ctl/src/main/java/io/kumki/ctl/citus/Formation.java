package io.kumki.ctl.citus;

import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.sql.Login;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A Citus cluster with all its groups.
 *
 * @param database the database that has the extension
 */
public record Formation(Session session, ClusterAccess cluster, String database)
        implements AutoCloseable {

    Groups groups() {
        Groups groups = cluster.readGroups();
        if (!groups.exists()) {
            throw new CtlException(
                    "etcd has no Citus cluster "
                            + cluster.name()
                            + ". kumkictl list --all shows the clusters that it has");
        }
        return groups;
    }

    Coordinator coordinator() {
        return Coordinator.connect(this, groups());
    }

    Login login(Duration statementLimit) {
        return Login.superuser(session, statementLimit).database(Optional.of(database));
    }

    void print(String line) {
        session.console().print(line);
    }

    void await(Duration limit, Supplier<Optional<String>> obstacle) {
        Optional<String> missing = Waiting.until(session, limit, obstacle);
        if (missing.isPresent()) {
            throw new CtlException("timed out after " + limit.toSeconds() + " s: " + missing.get());
        }
    }

    @Override
    public void close() {
        cluster.close();
    }
}
