package io.kumki.ctl.dump;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.backup.ClusterBackups;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.console.Progress;
import io.kumki.ctl.doctor.LossWarnings;
import io.kumki.ctl.members.Reports;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.Amounts;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.Report;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** The dumps of all members. Failures are a {@link CtlException}. */
public final class ClusterDumps {
    private static final Duration INTERVAL = Duration.ofMillis(500);

    private final Session session;
    private final ClusterView view;

    /** The members with dumps. The leader is first, because it loads without the network. */
    private final List<Report> members;

    private boolean complete = true;

    /**
     * @param only the name of the one member to use
     */
    public ClusterDumps(Session session, ClusterView view, Optional<String> only) {
        this.session = session;
        this.view = view;
        List<Report> all =
                Reports.of(
                        session,
                        view.members().values().stream()
                                .filter(member ->
                                        only.map(member.name().value()::equals).orElse(true))
                                .toList());
        this.members =
                all.stream()
                        .filter(report -> report.status().has("dumps"))
                        .sorted(Comparator.comparing(report -> !report.leads(view)))
                        .toList();
        for (Report report : all) {
            report.failure().ifPresent(why -> missing(report.name() + " can't be asked: " + why));
        }
        if (members.isEmpty()) {
            throw new CtlException(
                    "no running member"
                            + only.map(name -> " named " + name).orElse("")
                            + " has dumps switched on; set dumps.directory, or BACKUPS=true in a container");
        }
    }

    /** The permanent logical slots of that database. */
    private List<String> slotsOf(String database) {
        if (!(view.config().map(config -> config.values().get("slots")).orElse(null)
                instanceof Map<?, ?> slots)) {
            return List.of();
        }
        return slots.entrySet().stream()
                .filter(slot ->
                        slot.getValue() instanceof Map<?, ?> fields
                                && database.equals(fields.get("database")))
                .map(slot -> String.valueOf(slot.getKey()))
                .sorted()
                .toList();
    }

    public void warnOfSlotsIn(String database) {
        new LossWarnings(session).ofReplacedDatabase(view, database, slotsOf(database));
    }

    /** Whether every member has answered so far. */
    public boolean complete() {
        return complete;
    }

    private void missing(String why) {
        complete = false;
        session.console().printError("Warning: " + why);
    }

    /** One row for each file, also if the members share a directory. */
    public Table list(OutputFormat format) {
        boolean pretty = format == OutputFormat.pretty;
        List<List<Object>> rows = new ArrayList<>();
        files().forEach((file, holders) -> {
            String time = file.path("time").asText();
            long bytes = file.path("bytes").asLong();
            rows.add(
                    List.of(
                            file.path("file").asText(),
                            file.path("database").asText(),
                            pretty
                                    ? Timestamps.seconds(Instant.parse(time), session.clock())
                                    : time,
                            pretty ? Amounts.bytes(bytes) : bytes,
                            holders.stream()
                                    .map(member -> member.name().value())
                                    .collect(Collectors.joining(", "))));
        });
        return new Table(
                List.of(
                        Column.left("File"),
                        Column.left("Database"),
                        Column.left("Time"),
                        Column.right("Size"),
                        Column.left("Members")),
                rows);
    }

    private Map<JsonNode, List<Member>> files() {
        Map<JsonNode, List<Member>> files =
                new TreeMap<>(
                        Comparator.comparing((JsonNode file) ->
                                file.path("time").asText() + file.path("file").asText()));
        for (Report report : members) {
            try {
                JsonNode answer = ask(report.member(), "GET", "dumps", null);
                answer.path("files")
                        .forEach(file ->
                                files.computeIfAbsent(file, _ -> new ArrayList<>())
                                        .add(report.member()));
                if (answer.has("error")) {
                    session.console()
                            .printError(
                                    "Warning: the last scheduled dump on "
                                            + report.name()
                                            + " failed: "
                                            + answer.path("error").asText());
                }
            } catch (CtlException e) {
                missing(String.valueOf(e.getMessage()));
            }
        }
        return files;
    }

    /**
     * A single member may also have a file that it doesn't list, because the operator put it there.
     */
    public Member holderOf(String file) {
        if (members.size() == 1 && complete) {
            return members.getFirst().member();
        }
        return files().entrySet().stream()
                .filter(entry -> entry.getKey().path("file").asText().equals(file))
                .map(entry -> entry.getValue().getFirst())
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(
                                "no member lists "
                                        + file
                                        + "; see kumkictl dump list. For a file of your own, add --member"));
    }

    /** The streaming standby that takes the scheduled dumps, or else the leader. */
    public Member responsible() {
        return members.stream()
                .filter(report ->
                        report.streams(members)
                                && report.status().at("/dumps/responsible").asBoolean()
                                && !report.status().at("/dumps/failing").asBoolean())
                .findFirst()
                .orElse(members.getFirst())
                .member();
    }

    /** Sends a request, and waits for its result. */
    public String perform(Member member, String endpoint, Map<String, Object> body) {
        JsonNode id = ask(member, "POST", endpoint, body).path("id");
        session.console()
                .printError("Started on " + member.name() + ". It continues if this command ends.");
        try (Progress _ = session.console().progress("Waiting for " + member.name())) {
            JsonNode request =
                    Waiting.poll(
                            session,
                            INTERVAL,
                            () ->
                                    Waiting.forAnswer(
                                            session,
                                            () -> ask(member, "GET", "dump", null),
                                            ClusterDumps::unknownResult),
                            now ->
                                    !now.path("id").equals(id)
                                            || now.has("error")
                                            || now.has("result"));
            if (!request.path("id").equals(id)) {
                throw unknownResult(member.name() + " restarted, or accepted another request");
            }
            if (request.has("error")) {
                throw new CtlException(member.name() + ": " + request.path("error").asText());
            }
            return request.path("result").asText();
        }
    }

    private static CtlException unknownResult(String reason) {
        return new CtlException(reason + ". The result is unknown; read that member's log");
    }

    private JsonNode ask(
            Member member, String method, String endpoint, @Nullable Map<String, Object> body) {
        return new ClusterBackups(session, view)
                .ask(member, method, endpoint, body, MemberApi.QUICK);
    }
}
