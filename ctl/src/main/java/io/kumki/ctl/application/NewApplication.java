package io.kumki.ctl.application;

import io.kumki.common.sql.Sql;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.update.SharedRules;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Groups;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Passwords;
import io.kumki.ctl.sql.Login;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Adds an application to a running cluster. Each step first checks whether it is done, so the
 * command can be repeated. Its messages go to standard error.
 *
 * @param application its networks are those that need a rule of their own
 * @param distributed the database of Citus. A role that is created there reaches all workers
 */
public record NewApplication(
        Session session, ClusterAccess cluster, Clients application, Optional<String> distributed) {

    /** {@code CREATE DATABASE} copies its template, and may wait for a checkpoint. */
    private static final Duration SQL_LIMIT = Duration.ofMinutes(5);

    private static final Duration PROBE_LIMIT = Duration.ofSeconds(5);

    /** What happens to a password that the role has already. */
    public enum OldPassword {
        KEEP,
        REPLACE
    }

    /** Returns the password if it has set one. */
    public Optional<String> add(OldPassword old) {
        ClusterView view = cluster.read();
        Member leader =
                view.leaderMember()
                        .filter(_ -> view.hasRunningPrimary())
                        .orElseThrow(() ->
                                new CtlException(
                                        "the cluster has no running primary. See kumkictl why"));
        Login login = Login.superuser(session, SQL_LIMIT);
        Catalog.Home home =
                distributed.equals(Optional.of(application.database()))
                        ? Catalog.Home.SCHEMA
                        : Catalog.Home.DATABASE;
        try (Connection primary =
                (distributed.isPresent() ? login.database(distributed) : login).connect(leader)) {
            Catalog catalog = new Catalog(primary, application, home);
            catalog.requireFreeNames();
            catalog.create();
            note(ownership(home));
            if (!application.networks().isEmpty()) {
                admit(view);
            }
            if (old == OldPassword.KEEP && catalog.hasPassword()) {
                note("The role has a password already. If it is lost, add --new-password.");
                return Optional.empty();
            }
            String password = Passwords.randomText();
            catalog.setPassword(password);
            return Optional.of(password);
        } catch (SQLException e) {
            throw new CtlException(
                    "can't add the application on %s: %s. You can repeat this command"
                            .formatted(leader.name(), Sql.message(e)),
                    e);
        }
    }

    private String ownership(Catalog.Home home) {
        return switch (home) {
            case SCHEMA ->
                    "The role %1$s owns the schema %1$s in the database %2$s, on all nodes."
                            .formatted(application.role(), application.database());
            case DATABASE ->
                    "The role %s owns the database %s."
                                    .formatted(application.role(), application.database())
                            + distributed
                                    .map(
                                            " It is only on the coordinator, because Citus distributes only %s."
                                                    ::formatted)
                                    .orElse("");
        };
    }

    /** In quotes, a name such as {@code all} is no keyword. */
    private List<String> rules() {
        return application.networks().stream()
                .map(network ->
                        "hostssl %s %s %s scram-sha-256"
                                .formatted(
                                        Sql.identifier(application.database()),
                                        Sql.identifier(application.role()),
                                        network))
                .toList();
    }

    /** A list with only these rules would replace a member's whole {@code pg_hba.conf}. */
    private void admit(ClusterView view) {
        SharedRules.Change change =
                new SharedRules(cluster)
                        .update(present -> present.isEmpty() ? present : added(present));
        if (change.after().isEmpty()) {
            warnOfOwnRules(
                    "the dynamic configuration has no access rules, because each member's file has its own");
            return;
        }
        // a member applies a changed configuration in its next loop iteration
        Duration limit = Groups.settings(view).timing().loopWait().multipliedBy(2);
        Waiting.until(session, limit, this::memberWithoutRules)
                .ifPresentOrElse(
                        this::warnOfOwnRules,
                        () ->
                                note(
                                        "All running members have its rule for "
                                                + String.join(", ", application.networks())
                                                + "."));
    }

    private List<String> added(List<String> present) {
        return Stream.concat(
                        present.stream(),
                        rules().stream().distinct().filter(rule -> !present.contains(rule)))
                .toList();
    }

    private Optional<String> memberWithoutRules() {
        for (Member member : cluster.read().members().values()) {
            try (Connection server = Login.superuser(session, PROBE_LIMIT).connect(member)) {
                String file =
                        Sql.value(server, "SELECT pg_read_file(current_setting('hba_file'))")
                                .orElse("");
                if (!file.lines().toList().containsAll(rules())) {
                    return Optional.of(
                            "pg_hba.conf on %s lacks the rule of the dynamic configuration"
                                    .formatted(member.name()));
                }
            } catch (SQLException e) {
                return Optional.of(
                        "the rules of %s can't be read (%s)"
                                .formatted(member.name(), Sql.message(e)));
            }
        }
        return Optional.empty();
    }

    private void warnOfOwnRules(String finding) {
        note(
                "Warning: %s. %s in a member's kumki.yml overrides the dynamic configuration. Add this to each such list, and run kumkictl reload:"
                        .formatted(finding, SharedRules.KEY));
        rules().forEach(rule -> note("    - " + rule));
    }

    private void note(String line) {
        session.console().printError(line);
    }
}
