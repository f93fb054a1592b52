package io.kumki.ctl.explain;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.output.Column;
import io.kumki.ctl.output.OutputFormat;
import io.kumki.ctl.output.OutputFormat.Missing;
import io.kumki.ctl.output.Table;
import io.kumki.ctl.output.Timestamps;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.Member;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * Prints members' last decisions with their rules and reasons, oldest first.
 *
 * @param number decisions for each member
 * @param all whether to include those that only wait for a running operation
 */
public record Decisions(Session session, OutputFormat format, int number, boolean all) {

    private static final List<Column> COLUMNS =
            List.of(
                    Column.left("Time"),
                    Column.left("Member"),
                    Column.left("Rule"),
                    Column.left("Reason"),
                    Column.left("Actions"),
                    Column.left("Outcome"),
                    Column.right("Repeated"));

    /** These rules only wait for an operation, whose start and end have their own lines. */
    private static final Set<String> ONLY_WAITING =
            Set.of("operation.under-way", "bootstrap.under-way", "bootstrap.finishing");

    /** One decision as a member reports it. */
    private record Entry(String member, String time, JsonNode decision, long repeated) {

        Entry(String member, String time, JsonNode decision) {
            this(member, time, decision, Math.max(1, decision.path("repeated").asLong(1)));
        }

        /** This one and a later one that decided the same: since when, and how often in all. */
        Entry and(Entry later) {
            return new Entry(member, time, later.decision, repeated + later.repeated);
        }

        boolean waitsLike(Entry later) {
            return text("rule").equals(later.text("rule"))
                    && text("outcome").equals(later.text("outcome"))
                    && actions().isEmpty()
                    && later.actions().isEmpty();
        }

        /** For sorting; texts with and without fraction don't sort as texts. */
        Instant instant() {
            try {
                return Instant.parse(time);
            } catch (DateTimeParseException _) {
                return Instant.MIN; // shown first, as it came
            }
        }

        String text(String field) {
            return decision.path(field).asText("");
        }

        List<String> actions() {
            List<String> actions = new ArrayList<>();
            decision.path("actions").forEach(action -> actions.add(action.asText()));
            return actions;
        }
    }

    /** Returns false if no member answered. */
    public boolean show(List<Member> members) {
        List<Entry> decisions = new ArrayList<>();
        boolean answered = false;
        for (Member member : members) {
            try {
                decisions.addAll(ask(member));
                answered = true;
            } catch (ApiUnreachableException e) {
                session.console().printError(member.name() + ": " + e.getMessage());
            }
        }
        decisions.sort(Comparator.comparing(Entry::instant));
        print(decisions);
        return answered;
    }

    private List<Entry> ask(Member member) throws ApiUnreachableException {
        ApiAnswer answer = session.api().send(member, "GET", "decisions", null, MemberApi.PROBE);
        JsonNode list = answer.json();
        if (answer.status() != 200 || !list.isArray()) {
            throw new ApiUnreachableException(
                    "keeps no decision log (GET /decisions was answered with status "
                            + answer.status()
                            + "). It probably runs Patroni");
        }
        List<Entry> entries = new ArrayList<>();
        list.forEach(decision ->
                entries.add(
                        new Entry(
                                member.name().value(),
                                decision.path("time").asText(""),
                                decision)));
        List<Entry> oldestFirst =
                all || format != OutputFormat.pretty
                        ? entries.reversed()
                        : worthReading(entries.reversed());
        return oldestFirst.subList(
                Math.max(0, oldestFirst.size() - Math.max(number, 0)), oldestFirst.size());
    }

    /** Leaves out decisions that only wait, except the current one. */
    private static List<Entry> worthReading(List<Entry> oldestFirst) {
        List<Entry> kept = new ArrayList<>();
        int newest = oldestFirst.size() - 1;
        for (int i = 0; i <= newest; i++) {
            Entry entry = oldestFirst.get(i);
            if (ONLY_WAITING.contains(entry.text("rule")) && i != newest) {
                continue;
            }
            if (!kept.isEmpty() && kept.getLast().waitsLike(entry)) {
                kept.add(kept.removeLast().and(entry));
            } else {
                kept.add(entry);
            }
        }
        return kept;
    }

    private void print(List<Entry> decisions) {
        if (format == OutputFormat.pretty) {
            decisions.forEach(this::printLines);
            return;
        }
        List<List<Object>> rows = new ArrayList<>();
        for (Entry entry : decisions) {
            rows.add(
                    List.of(
                            entry.time(),
                            entry.member(),
                            entry.text("rule"),
                            entry.text("reason"),
                            format == OutputFormat.tsv
                                    ? String.join("; ", entry.actions())
                                    : entry.actions(),
                            entry.text("outcome"),
                            entry.repeated()));
        }
        print(format.format("", new Table(COLUMNS, rows), Missing.KEEP));
    }

    private void print(String line) {
        session.console().print(line);
    }

    /** Agents keep Patroni's texts, because tools search the log for them. */
    private static String plain(String reason) {
        return reason.replaceFirst(
                        "^no action\\. I am \\(.*?\\), the (standby leader|leader) with the lock",
                        "it is the $1 and holds the leader key")
                .replaceFirst(
                        "^no action\\. I am \\(.*?\\), a secondary, and following a leader \\((.*)\\)",
                        "it is a streaming standby, and $1 is the leader");
    }

    private void printLines(Entry entry) {
        String times = entry.repeated() > 1 ? " (" + entry.repeated() + " times)" : "";
        String time =
                entry.instant().equals(Instant.MIN)
                        ? entry.time()
                        : Timestamps.seconds(entry.instant(), session.clock());
        print(time + " " + entry.member() + " " + entry.text("rule") + times);
        print("    because " + plain(entry.text("reason")));
        if (!entry.actions().isEmpty()) {
            print(
                    "    did     "
                            + String.join("; ", entry.actions())
                            + ": "
                            + entry.text("outcome"));
        }
    }
}
