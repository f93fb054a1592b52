package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.RestoreState;
import io.kumki.dcs.cluster.RestoreState.Generation;
import io.kumki.dcs.cluster.RestoreState.Origin;
import io.kumki.dcs.cluster.RestoreState.Phase;
import io.kumki.dcs.cluster.RestoreState.Report;
import io.kumki.dcs.cluster.RestoreState.Request;
import io.kumki.dcs.cluster.RestoreState.Stage;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** The key {@code restore}. */
public final class RestoreJson {

    /** The target of an undo. A missing target must never be taken for one. */
    private static final String UNDO = "undo";

    private RestoreJson() {}

    public static String write(RestoreState state) {
        return JsonText.write(tree(state));
    }

    private static Map<String, Object> tree(RestoreState state) {
        Map<String, Object> fields = new LinkedHashMap<>();
        state.current().ifPresent(current -> fields.put("current", tree(current)));
        state.request().ifPresent(request -> fields.put("request", tree(request)));
        state.proposal().ifPresent(next -> fields.put("proposal", tree(next)));
        return fields;
    }

    private static Map<String, Object> tree(Generation current) {
        Map<String, Object> fields =
                common(current.number(), current.target(), current.member(), current.detail());
        fields.put("origin", current.origin().number());
        fields.put("origin_leader", current.origin().leader().value());
        fields.put("system_identifier", current.origin().systemIdentifier());
        fields.put("origin_reusable", current.origin().reusable());
        fields.put("stage", current.stage().name());
        fields.put("timeline", current.timeline());
        return fields;
    }

    private static Map<String, Object> tree(Request request) {
        Map<String, Object> reports = new LinkedHashMap<>();
        request.reports()
                .forEach((name, report) ->
                        reports.put(
                                name.value(),
                                Map.of(report.ok() ? "ok" : "refused", report.text())));
        Map<String, Object> fields =
                common(request.number(), request.target(), request.member(), request.detail());
        fields.put("phase", request.phase().name());
        fields.put("reports", reports);
        return fields;
    }

    private static Map<String, Object> common(
            long number, Optional<Instant> target, MemberName member, String detail) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("generation", number);
        fields.put("target", target.map(Instant::toString).orElse(UNDO));
        fields.put("member", member.value());
        fields.put("detail", detail);
        return fields;
    }

    /** A part that is incomplete is left out whole, so that no member acts on a guess. */
    public static Parsed<RestoreState> read(String text, long modRevision) {
        RestoreState empty = new RestoreState(Optional.empty(), Optional.empty(), modRevision);
        try {
            if (!(JsonText.parse(text) instanceof Map<?, ?> object)) {
                return Parsed.poor(empty, "not a JSON object: " + JsonFields.quoted(text));
            }
            JsonFields fields = new JsonFields(object, new ArrayList<>());
            RestoreState state = state(fields, modRevision);
            return new Parsed<>(state, fields.problems());
        } catch (IllegalArgumentException notJson) {
            return Parsed.poor(empty, notJson.getMessage() + ": " + JsonFields.quoted(text));
        }
    }

    private static RestoreState state(JsonFields fields, long modRevision) {
        return new RestoreState(
                fields.part("current", RestoreJson::generation),
                fields.part("request", RestoreJson::request),
                fields.part("proposal", next -> state(next, modRevision)),
                modRevision);
    }

    private static Generation generation(JsonFields fields) {
        return new Generation(
                fields.integer("generation").orElseThrow(),
                target(fields),
                fields.memberName("member").orElseThrow(),
                new Origin(
                        fields.integer("origin").orElseThrow(),
                        fields.memberName("origin_leader").orElseThrow(),
                        fields.text("system_identifier").orElseThrow(),
                        fields.isTrue("origin_reusable")),
                Stage.valueOf(fields.text("stage").orElseThrow()),
                (int) fields.integer("timeline").orElseThrow(),
                fields.text("detail").orElse(""));
    }

    private static Request request(JsonFields fields) {
        JsonFields stored = new JsonFields(fields.map("reports").orElseThrow(), fields.problems());
        Map<MemberName, Report> reports = new LinkedHashMap<>();
        for (Object key : stored.object().keySet()) {
            String name = String.valueOf(key);
            reports.put(new MemberName(name), stored.part(name, RestoreJson::report).orElseThrow());
        }
        return new Request(
                fields.integer("generation").orElseThrow(),
                target(fields),
                fields.memberName("member").orElseThrow(),
                Phase.valueOf(fields.text("phase").orElseThrow()),
                reports,
                fields.text("detail").orElse(""));
    }

    private static Report report(JsonFields fields) {
        Optional<String> ok = fields.text("ok");
        return new Report(ok.isPresent(), ok.or(() -> fields.text("refused")).orElseThrow());
    }

    private static Optional<Instant> target(JsonFields fields) {
        String text = fields.text("target").orElseThrow();
        return text.equals(UNDO) ? Optional.empty() : Optional.of(Instant.parse(text));
    }
}
