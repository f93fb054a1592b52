package io.kumki.health;

import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks the slots, archivers and parameters of one group's servers. */
final class ServerChecks {

    /** PostgreSQL's default for max_wal_size: beyond it a slot makes pg_wal grow. */
    private static final long MUCH_WAL_BYTES = 1L << 30;

    private static final String EDIT = "Set it for all members with kumkictl edit-config -p.";

    private ServerChecks() {}

    static List<Finding> of(ClusterView view, Map<Member, ServerFacts> servers) {
        List<Finding> findings = new ArrayList<>();
        servers.forEach((member, facts) -> {
            facts.failure()
                    .ifPresent(failure ->
                            findings.add(
                                    Check.sql
                                            .unknown(
                                                    "slots and parameters of "
                                                            + member.name()
                                                            + " weren't checked: "
                                                            + failure,
                                                    "Read that server's log. For Patroni, doctor may need PGUSER and PGPASSWORD.")
                                            .answersIf(
                                                    view.leadership().heldBy(member.name()),
                                                    Answer.unknown,
                                                    Question.write,
                                                    Question.restore)
                                            .openly(
                                                    "PostgreSQL on "
                                                            + member.name()
                                                            + " couldn't be checked")));
            facts.slots()
                    .forEach(slot ->
                            slot(view, member.name(), slot)
                                    .map(found ->
                                            found.openly(
                                                    "a slot on "
                                                            + member.name()
                                                            + " is unused or far behind"))
                                    .ifPresent(findings::add));
            facts.socketInData().ifPresent(directory -> findings.add(socket(member, directory)));
            Optional<String> stuck = member.volumes().archiverStuck();
            stuck.or(facts::archiverFailsOn)
                    .ifPresent(file ->
                            findings.add(
                                    Check.archiver
                                            .warning(
                                                    "the archiver of "
                                                            + member.name()
                                                            + (stuck.isPresent()
                                                                    ? " is stuck on "
                                                                    : " failed on ")
                                                            + file
                                                            + ", so WAL piles up and backups are incomplete",
                                                    "Check archive_command and PostgreSQL's log.")
                                            .criticalIf(stuck.isPresent())
                                            .openly(
                                                    "the archiver of "
                                                            + member.name()
                                                            + " fails")));
        });
        servers.values().stream()
                .flatMap(facts -> facts.parameters().keySet().stream())
                .distinct()
                .sorted()
                .forEach(parameter -> findings.addAll(parameter(view, parameter, servers)));
        return findings;
    }

    private static Finding socket(Member member, String directory) {
        return Check.parameters
                .warning(
                        member.name()
                                + " has a unix socket in its data directory ('"
                                + directory
                                + "'), so pg_rewind can't copy from it",
                        "Set unix_socket_directories to a directory outside, and restart that member.")
                .openly("pg_rewind can't copy from " + member.name());
    }

    private static Optional<Finding> slot(
            ClusterView view, MemberName member, ServerFacts.Slot slot) {
        String subject = "the slot " + slot.name() + " on " + member;
        String remedy =
                view.reserve().map(SlotNames::of).equals(Optional.of(slot.name()))
                        ? "The upgrade's reserve needs it until you run kumkictl upgrade --confirm."
                        : "Start the member or consumer that uses it, or drop the slot.";
        if (slot.lost()) {
            return Optional.of(
                    Check.slots.warning(
                            subject + " has lost WAL that it needs",
                            "Rebuild its consumer, and check max_slot_wal_keep_size."));
        }
        String holds = "holds " + Amounts.bytes(Math.max(0, slot.heldBytes())) + " of WAL";
        if (slot.heldBytes() > MUCH_WAL_BYTES) {
            return Optional.of(Check.slots.warning(subject + " " + holds, remedy));
        }
        // standbys keep unused copies of slots for a failover
        return !slot.active() && view.leadership().heldBy(member)
                ? Optional.of(Check.slots.note(subject + " is unused and " + holds, remedy))
                : Optional.empty();
    }

    private static List<Finding> parameter(
            ClusterView view, String parameter, Map<Member, ServerFacts> servers) {
        Map<String, String> membersByValue = new LinkedHashMap<>();
        servers.forEach((member, facts) -> {
            String value = facts.parameters().get(parameter);
            if (value != null) {
                membersByValue.merge(
                        value, member.name().value(), (one, other) -> one + ", " + other);
            }
        });
        List<Finding> findings = new ArrayList<>();
        if (membersByValue.size() > 1) {
            findings.add(
                    Check.parameters
                            .warning(
                                    SectionChecks.differs(parameter, membersByValue),
                                    parameter.equals("server_version")
                                            ? "Finish the upgrade on all members."
                                            : "Look for ALTER SYSTEM, a value in a member's file, or a pending restart.")
                            .answersIf(
                                    parameter.endsWith("_preload_libraries"),
                                    Answer.at_risk,
                                    Question.failover)
                            .openly("a parameter differs between the members"));
        }
        membersByValue.forEach((value, members) ->
                risk(view, parameter + "=" + value)
                        .ifPresent(risk ->
                                findings.add(
                                        Check.parameters
                                                .warning(
                                                        parameter + " is " + value + " on "
                                                                + members + ", so " + risk,
                                                        EDIT)
                                                .openly(
                                                        "a parameter has an unsafe value on "
                                                                + members)
                                                .answersIf(
                                                        parameter.equals("synchronous_commit"),
                                                        Answer.at_risk,
                                                        Question.failover))));
        return findings;
    }

    private static Optional<String> risk(ClusterView view, String setting) {
        return switch (setting) {
            case "fsync=off" -> Optional.of("a power failure can corrupt the data");
            case "wal_sender_timeout=0", "wal_receiver_timeout=0" ->
                    Optional.of("a dead replication connection can go unnoticed");
            case "synchronous_commit=off", "synchronous_commit=local" ->
                    Optional.of("synchronous_mode doesn't protect commits")
                            .filter(_ -> view.settings().synchronousMode() != SynchronousMode.OFF);
            default -> Optional.empty();
        };
    }
}
