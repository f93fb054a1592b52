package io.kumki.health;

import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;

/** The words for a {@link SelfTest} that gave no proof. */
final class FailedTests {

    static final String OPEN_ETCD =
            "Let each member reach the client port of every etcd server, usually 2379.";

    private FailedTests() {}

    static Check check(SelfTest.Kind kind) {
        return switch (kind) {
            case network_login -> Check.leader;
            case pooled_login -> Check.pooler;
            case citus_groups, citus_roles -> Check.citus;
            case etcd, rest_port, rewind, libraries, repository -> Check.standbys;
            case collations, databases -> Check.parameters;
            case backup_files, replay, archive, line -> Check.backups;
        };
    }

    /** What a pass would have shown. */
    static String claim(String member, SelfTest test) {
        return switch (test.kind()) {
            case network_login -> "a connection from " + member + " to " + test.subject();
            case pooled_login -> "a login through the pooler of " + member;
            case citus_groups -> "a query from " + member + " to every Citus group";
            case citus_roles -> "whether the Citus workers admit the applications' roles";
            case etcd -> "whether " + member + " reaches etcd's servers";
            case rest_port -> "whether " + member + " reaches the REST port of " + test.subject();
            case rewind -> "whether " + member + " could rewind from " + test.subject();
            case libraries -> "whether " + member + " has the databases' libraries";
            case collations -> "whether " + member + " has the databases' collations";
            case databases -> "whether " + member + " can open the databases";
            case repository -> "whether " + member + " reaches the backups' repository";
            case backup_files -> "whether the newest backup has its files";
            case replay -> "whether a restore could start its server";
            case archive -> "whether the archived WAL has a gap";
            case line -> "whether the archive has a foreign timeline";
        };
    }

    static Finding finding(String member, SelfTest test, String why) {
        String subject = test.subject();
        return switch (test.kind()) {
            case network_login ->
                    warning(
                            test,
                            member + " can't open a new connection to the primary " + subject,
                            why,
                            "Clients may fail too. Check the firewall, the certificate and listen of "
                                    + subject
                                    + ".");
            case pooled_login ->
                    warning(
                            test,
                            "new clients can't log in through the pooler of " + member,
                            why,
                            "Read the pooler's log. See docs/tasks/pooler.md.");
            case citus_groups ->
                    warning(
                            test,
                            "a query from " + member + " doesn't reach every Citus group",
                            why,
                            "Run kumkictl citus status.");
            case citus_roles ->
                    subject.isEmpty()
                            ? Check.citus
                                    .unknown(
                                            "the roles' logins to the Citus workers weren't checked: "
                                                    + why,
                                            "Run kumkictl citus status.")
                                    .openly(
                                            "the roles' logins to the Citus workers weren't checked")
                            : Check.citus
                                    .warning(
                                            "the role "
                                                    + subject
                                                    + " can't log in from the coordinator to a Citus worker, so its distributed queries fail",
                                            "Run kumkictl citus password "
                                                    + subject
                                                    + ". If that doesn't help, read the worker's PostgreSQL log.")
                                    .openly(
                                            "a role can't log in from the coordinator to a Citus worker");
            case etcd ->
                    subject.isEmpty()
                            ? Check.standbys
                                    .unknown(
                                            member + " can't list etcd's servers: " + why,
                                            OPEN_ETCD)
                                    .openly(member + " can't list etcd's servers")
                            : Check.standbys
                                    .warning(
                                            member + " can't reach the etcd server " + subject,
                                            OPEN_ETCD)
                                    .openly(member + " can't reach an etcd server");
            case rest_port -> {
                String problem =
                        member
                                + " can't reach the REST port of "
                                + subject
                                + ", so a failover may have to wait for the lease";
                yield Check.standbys
                        .warning(
                                problem + ": " + why,
                                "Let all members reach each other's REST port, also the standbys.")
                        .openly(problem);
            }
            case rewind ->
                    warning(
                            test,
                            member + " couldn't rewind from " + subject + " after a failover",
                            why,
                            "Correct that, or set use_pg_rewind to false. See docs/trouble/rejoin.md.");
            case libraries ->
                    subject.isEmpty()
                            ? Check.standbys
                                    .unknown(
                                            "the libraries of "
                                                    + member
                                                    + " weren't checked: "
                                                    + why,
                                            "Give it all libraries that the leader has. Then no database needs to be read.")
                                    .openly("the libraries of " + member + " weren't checked")
                            : warning(
                                    test,
                                    member + " lacks a library that the leader has",
                                    why,
                                    "Install the same extensions on all members.");
            case collations ->
                    Check.parameters
                            .warning(
                                    "%s has another version of the collation \"%s\" than the database %s was built with, so its text indexes can give wrong results there"
                                            .formatted(member, why, subject),
                                    "Give all members the same C and ICU libraries. If the leader has new ones, see \"After an upgrade of the operating system\" in docs/tasks/operate.md.")
                            .openly(member + " has another version of a collation");
            case databases ->
                    Check.parameters
                            .warning(
                                    member + " can't open the database " + subject + ": " + why,
                                    "Give it the locales and libraries that this database was made with.")
                            .openly(member + " can't open a database");
            case repository ->
                    !subject.isEmpty()
                            ? Check.standbys
                                    .note(
                                            "whether "
                                                    + member
                                                    + " can write to the backups' repository wasn't tested, because "
                                                    + why,
                                            "Set the same repo1-path on the members.")
                                    .answers(Answer.unknown, Question.failover)
                            : warning(
                                    test,
                                    member
                                            + " can't use the backups' repository, so it couldn't archive as the leader",
                                    why,
                                    "Give it the leader's settings for pgBackRest, and check its mount, its network and its right to write.");
            case backup_files -> backup(test, why);
            case replay ->
                    warning(
                            test,
                            "a restore couldn't start its server with the configuration of "
                                    + member,
                            why,
                            "Correct that setting. The backups themselves aren't affected.");
            case line -> foreignTimeline(test, why);
            case archive ->
                    warning(
                            test,
                            "the archived WAL has a gap, so later commits can't be restored",
                            why,
                            "Run kumkictl backup run. The leader also does that within 15 minutes.");
        };
    }

    private static Finding backup(SelfTest test, String why) {
        String remedy =
                "Run kumkictl backup run --type full, and find out what has changed the repository.";
        return test.subject().isEmpty()
                ? warning(test, "no backup can be restored", why, remedy)
                        .criticalIf(true)
                        .answers(Answer.no, Question.restore)
                : warning(
                        test,
                        "the newest backup is incomplete, so a restore would use " + test.subject(),
                        why,
                        remedy);
    }

    private static Finding warning(SelfTest test, String problem, String why, String remedy) {
        return check(test.kind())
                .warning(problem + ": " + why, remedy)
                .answers(Answer.at_risk, test.kind().question())
                .openly(problem);
    }

    private static Finding foreignTimeline(SelfTest test, String why) {
        String problem = "the archive has a timeline that isn't this cluster's";
        String stop = "Make sure that the server that wrote it is off. ";
        if (test.subject().equals(SelfTest.Foreign.ignored.name())) {
            return Check.backups.note(
                    problem + ", which a recovery ignores: " + why,
                    stop + "This note ends with the next switchover.");
        }
        return test.subject().equals(SelfTest.Foreign.has_backup.name())
                ? warning(
                        test,
                        problem + ", so no backup expires",
                        why,
                        stop
                                + "Run kumkictl backup run. Then remove that backup with pgbackrest expire --set=LABEL.")
                : warning(
                        test,
                        problem + ", so a recovery may not follow the cluster's own",
                        why,
                        stop
                                + "Then run kumkictl backup run, which records the cluster's timeline.");
    }
}
