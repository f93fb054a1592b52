package io.kumki.ctl.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The backups of one cluster, through its members' REST APIs. Failures are a {@link CtlException}.
 */
public record ClusterBackups(Session session, ClusterView view) {

    /** Named as in pgBackRest. */
    public enum Type {
        full,
        diff,
        incr
    }

    /** Longer than the agent's limits for the calls of pgBackRest in one request. */
    private static final Duration REPOSITORY_LIMIT = Duration.ofMinutes(11);

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Without a terminal, progress is printed in steps of this many percent. */
    private static final int PRINTED_STEP = 10;

    public Member leader() {
        return view.leaderMember()
                .orElseThrow(() -> new CtlException("the cluster has no leader; see kumkictl why"));
    }

    /** The chosen standby, or else the leader. */
    public Member takenBy() {
        JsonNode name = overview(leader()).path("taken_by");
        return name.isTextual()
                ? view.member(new MemberName(name.asText())).orElseGet(this::leader)
                : leader();
    }

    /** Returns the id for {@link #await}. */
    public String request(Member member, Type type) {
        return request(member, Map.of("type", type.name()));
    }

    /**
     * Like {@link #request}, and lets the leader begin again in a repository whose backups have
     * vanished.
     */
    public String requestInNewRepository() {
        return request(leader(), Map.of("type", Type.full.name(), "new_repository", true));
    }

    private String request(Member member, Map<String, ?> body) {
        return ask(member, "POST", "backup", body, MemberApi.QUICK).path("id").asText();
    }

    /** Shows the progress, and returns the line about the complete backup. */
    public String await(Member member, String id) {
        try (Progress progress = session.console().progress("Starting the backup")) {
            int printed = 0;
            while (true) {
                JsonNode overview =
                        Waiting.forAnswer(
                                session, () -> overview(member), ClusterBackups::unknownResult);
                JsonNode request = overview.path("request");
                if (!request.path("id").asText().equals(id)) {
                    throw unknownResult(member.name() + " restarted, or accepted another request");
                }
                if (request.has("error")) {
                    throw new CtlException(
                            "the backup on "
                                    + member.name()
                                    + " failed: "
                                    + request.path("error").asText());
                }
                if (request.has("backup")) {
                    return complete(request.path("backup"));
                }
                int percent = overview.at("/status/percent").asInt();
                String text =
                        percent
                                + " % copied"
                                + (percent == 100 ? ", waiting for the WAL archive" : "");
                progress.update(text);
                if (!session.console().terminal() && percent / PRINTED_STEP > printed) {
                    printed = percent / PRINTED_STEP;
                    session.console().printError(text);
                }
                session.sleep(INTERVAL);
            }
        }
    }

    /** On a Citus coordinator: the times at which all groups are consistent, the oldest first. */
    public List<Instant> restorePoints() {
        return ask(leader(), "GET", "restorepoints", null, REPOSITORY_LIMIT)
                .valueStream()
                .map(time -> Instant.parse(time.asText()))
                .toList();
    }

    public Instant createRestorePoint() {
        return Instant.parse(
                ask(leader(), "POST", "restorepoints", null, REPOSITORY_LIMIT).path(0).asText());
    }

    private static CtlException unknownResult(String reason) {
        return new CtlException(
                reason
                        + ". The result is unknown; kumkictl backup list shows the complete backups");
    }

    private static String complete(JsonNode backup) {
        String label = backup.path("label").asText();
        if (backup.path("checksum_errors").asBoolean()) {
            throw new CtlException(
                    "the backup %1$s is complete, but it has pages with wrong checksums; see pgbackrest info --set=%1$s"
                            .formatted(label));
        }
        return "The %s backup %s is complete. It added %s to the repository."
                .formatted(
                        backup.path("type").asText(),
                        label,
                        Amounts.bytes(backup.path("stored_bytes").asLong()));
    }

    /** Any member will do, because the list is needed most when the cluster has no leader. */
    public Table list(OutputFormat format) {
        List<String> failures = new ArrayList<>();
        for (Member member : leaderFirst()) {
            try {
                return table(ask(member, "GET", "backups", null, REPOSITORY_LIMIT), format);
            } catch (CtlException e) {
                failures.add(String.valueOf(e.getMessage()));
            }
        }
        throw new CtlException(
                failures.isEmpty()
                        ? "no member is running; pgbackrest info lists the backups too"
                        : String.join("\n", failures));
    }

    private Table table(JsonNode backups, OutputFormat format) {
        boolean pretty = format == OutputFormat.pretty;
        Function<JsonNode, Object> size =
                bytes -> pretty ? Amounts.bytes(bytes.asLong()) : bytes.asLong();
        Function<JsonNode, Object> time = text -> pretty ? localTime(text) : text.asText();
        List<List<Object>> rows = new ArrayList<>();
        for (JsonNode backup : backups) {
            rows.add(
                    List.of(
                            backup.path("label").asText(),
                            backup.path("type").asText(),
                            time.apply(backup.path("started")),
                            time.apply(backup.path("ended")),
                            size.apply(backup.path("database_bytes")),
                            size.apply(backup.path("stored_bytes")),
                            backup.path("checksum_errors").asBoolean()
                                    ? "checksum errors"
                                    : "complete"));
        }
        return new Table(
                List.of(
                        Column.left("Label"),
                        Column.left("Type"),
                        Column.left("Started"),
                        Column.left("Ended"),
                        Column.right("Database"),
                        Column.right("Stored"),
                        Column.left("State")),
                rows);
    }

    String localTime(JsonNode text) {
        return Timestamps.seconds(Instant.parse(text.asText()), session.clock());
    }

    /** What the list doesn't show: a running backup, and failed attempts. */
    public List<String> remarks() {
        List<String> remarks = new ArrayList<>();
        try {
            for (Member member : Stream.of(leader(), takenBy()).distinct().toList()) {
                JsonNode overview = overview(member);
                JsonNode status = overview.path("status");
                if (status.has("running_since")) {
                    remarks.add(
                            "A backup has been running on %s since %s: %s %% copied"
                                    .formatted(
                                            member.name(),
                                            localTime(status.path("running_since")),
                                            status.path("percent").asInt()));
                }
                if (overview.has("error")) {
                    remarks.add(
                            "Warning: the last attempt on "
                                    + member.name()
                                    + " failed: "
                                    + overview.path("error").asText());
                }
            }
        } catch (CtlException e) {
            remarks.add("Warning: " + e.getMessage());
        }
        return remarks;
    }

    /** Prints each member's findings, and returns whether all are good. */
    public boolean check() {
        boolean good =
                view.leader().isPresent()
                        || report(false, "the cluster has no leader, so it takes no backups");
        for (Member member : leaderFirst()) {
            try {
                for (JsonNode finding : findings(member)) {
                    good &=
                            report(
                                    finding.path("ok").asBoolean(),
                                    member.name() + ": " + finding.path("text").asText());
                }
            } catch (CtlException e) {
                good = report(false, String.valueOf(e.getMessage()));
            }
        }
        return good;
    }

    private JsonNode findings(Member member) {
        try (Progress _ = session.console().progress("Checking " + member.name())) {
            return ask(member, "POST", "checkbackup", null, REPOSITORY_LIMIT);
        }
    }

    private boolean report(boolean ok, String text) {
        session.console().print((ok ? "OK      " : "FAILED  ") + text);
        return ok;
    }

    private List<Member> leaderFirst() {
        return Stream.concat(view.leaderMember().stream(), view.members().values().stream())
                .distinct()
                .toList();
    }

    private JsonNode overview(Member member) {
        return ask(member, "GET", "backup", null, MemberApi.QUICK);
    }

    public JsonNode ask(
            Member member,
            String method,
            String endpoint,
            @Nullable Map<String, ?> body,
            Duration limit) {
        try {
            ApiAnswer answer = session.api().send(member, method, endpoint, body, limit);
            boolean object = answer.body().startsWith("{");
            // an agent without these routes takes a GET for a health check
            if (answer.status() == 501 || (object && answer.json().has("patroni"))) {
                throw new CtlException(member.name() + " runs Patroni, which lacks this command");
            }
            if (answer.status() >= 300) {
                throw new CtlException(
                        member.name()
                                + ": "
                                + (object
                                        ? answer.json().path("error").asText()
                                        : answer.body() + " (status " + answer.status() + ")"));
            }
            return answer.json();
        } catch (ApiUnreachableException e) {
            throw new CtlException(String.valueOf(e.getMessage()), e);
        }
    }
}
