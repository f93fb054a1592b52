package io.kumki.ctl.backup;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Waiting;
import io.kumki.dcs.cluster.Member;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The test restores of one cluster. Failures are a {@link CtlException}. */
public record ClusterVerification(ClusterBackups backups) {

    private static final String ROUTE = "verifybackup";
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** The member with that name, or else the one that the leader names. */
    public Member member(Optional<String> name) {
        String wanted =
                name.orElseGet(() ->
                        ask(backups.leader(), "GET")
                                .path("preferred")
                                .asText(backups.leader().name().value()));
        return backups.view().members().values().stream()
                .filter(member -> member.name().value().equals(wanted))
                .findFirst()
                .orElseThrow(() ->
                        new CtlException(wanted + " isn't a running member; see kumkictl list"));
    }

    /** Returns the id for {@link #await}. */
    public String start(Member member) {
        return ask(member, "POST").path("id").asText();
    }

    /** Prints the steps and the result, and returns whether the backup passed. */
    public boolean await(Member member, String id) {
        String printed = "";
        while (true) {
            JsonNode report =
                    Waiting.forAnswer(
                            backups.session(),
                            () -> ask(member, "GET"),
                            ClusterVerification::unknownResult);
            if (!report.path("id").asText().equals(id)) {
                throw unknownResult(member.name() + " restarted, or began another verification");
            }
            if (!report.has("step")) {
                return print(member, report.path("last"));
            }
            if (!report.path("step").asText().equals(printed)) {
                printed = report.path("step").asText();
                backups.session().console().printError(member.name() + " is " + printed);
            }
            backups.session().sleep(INTERVAL);
        }
    }

    /**
     * Prints the newest result of these members. Returns whether it passed, and all of them
     * answered.
     */
    public boolean last(Collection<Member> members) {
        Map<Member, JsonNode> reports = askAll(members, "GET");
        reports.forEach((member, report) ->
                report.optional("step")
                        .ifPresent(step ->
                                print(
                                        "A verification is running. "
                                                + member.name()
                                                + " is "
                                                + step.asText()
                                                + ".")));
        Map.Entry<Member, JsonNode> newest =
                reports.entrySet().stream()
                        .filter(report -> report.getValue().has("last"))
                        .max(
                                Comparator.comparing(report ->
                                        Instant.parse(
                                                report.getValue().at("/last/ended").asText())))
                        .orElseThrow(() ->
                                new CtlException(
                                        "there is no result yet; run kumkictl backup verify"));
        return print(newest.getKey(), newest.getValue().path("last"))
                && reports.size() == members.size();
    }

    /** Returns whether one was stopped, or all of these members report that none is running. */
    public boolean cancel(Collection<Member> members) {
        Map<Member, JsonNode> answers = askAll(members, "DELETE");
        answers.forEach((member, answer) ->
                print(
                        member.name()
                                + (answer.path("cancelled").asBoolean()
                                        ? " is stopping its verification."
                                        : " isn't running a verification.")));
        return answers.size() == members.size()
                || answers.values().stream()
                        .anyMatch(answer -> answer.path("cancelled").asBoolean());
    }

    private boolean print(Member member, JsonNode result) {
        String outcome = result.path("outcome").asText();
        print(
                "The verification on "
                        + member.name()
                        + " "
                        + outcome.replace('_', ' ')
                        + ": "
                        + result.path("reason").asText());
        result.optional("backup").ifPresent(label -> print("  Backup:        " + label.asText()));
        result.optional("restore_seconds")
                .ifPresent(seconds -> print("  Restore took:  " + duration(seconds.asDouble())));
        result.optional("reached")
                .ifPresent(time -> print("  Time reached:  " + backups.localTime(time)));
        result.optional("ended")
                .ifPresent(time -> print("  Ended:         " + backups.localTime(time)));
        return outcome.equals("passed");
    }

    private void print(String line) {
        backups.session().console().print(line);
    }

    private static String duration(double seconds) {
        long whole = Math.round(seconds);
        return whole < 60
                ? String.format(Locale.ROOT, "%.1f s", seconds)
                : whole / 60 + " min " + whole % 60 + " s";
    }

    private Map<Member, JsonNode> askAll(Collection<Member> members, String method) {
        Map<Member, JsonNode> answers = new LinkedHashMap<>();
        for (Member member : members) {
            try {
                answers.put(member, ask(member, method));
            } catch (CtlException e) {
                backups.session().console().printError("Warning: " + e.getMessage());
            }
        }
        return answers;
    }

    private static CtlException unknownResult(String reason) {
        return new CtlException(
                reason + ". The result is unknown; see kumkictl backup verify --last");
    }

    private JsonNode ask(Member member, String method) {
        return backups.ask(member, method, ROUTE, null, MemberApi.QUICK);
    }
}
