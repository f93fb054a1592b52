package io.kumki.dcs.json;

import io.kumki.dcs.cluster.MajorUpgrade;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ProcedureKind;
import io.kumki.dcs.cluster.ProcedureRun;
import io.kumki.dcs.cluster.ProcedureRun.Report;
import io.kumki.dcs.cluster.ProcedureState;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/** The key {@code procedure}, which is also the body of {@code GET /procedure}. */
public final class ProcedureJson {
    private ProcedureJson() {}

    public static String write(ProcedureState state) {
        Map<String, Object> fields = new LinkedHashMap<>();
        state.run().ifPresent(run -> fields.put("run", tree(run)));
        state.upgrade().ifPresent(upgrade -> fields.put("upgrade", tree(upgrade)));
        return JsonText.write(fields);
    }

    private static Map<String, Object> tree(ProcedureRun run) {
        Map<String, Object> reports = new LinkedHashMap<>();
        run.reports()
                .forEach((name, report) ->
                        reports.put(
                                name.value(),
                                new TreeMap<>(
                                        Map.of(
                                                "step",
                                                report.step(),
                                                "ok",
                                                report.ok(),
                                                "text",
                                                report.text()))));
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("kind", run.kind().wireName());
        fields.put("number", run.number());
        fields.put("phase", run.phase().name());
        fields.put("step", run.step());
        fields.put("detail", run.detail());
        fields.put("values", run.values());
        fields.put("reports", reports);
        return fields;
    }

    private static Map<String, Object> tree(MajorUpgrade upgrade) {
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("from", upgrade.from());
        fields.put("to", upgrade.to());
        fields.put("old_identifier", upgrade.oldIdentifier());
        fields.put("new_identifier", upgrade.newIdentifier());
        upgrade.reserve().ifPresent(name -> fields.put("reserve", name.value()));
        fields.put("wal_kept_until", upgrade.walKeptUntil().bytes());
        fields.put("stage", upgrade.stage().name());
        return fields;
    }

    public static Parsed<ProcedureState> read(String text, long modRevision) {
        ProcedureState empty = new ProcedureState(Optional.empty(), Optional.empty(), modRevision);
        try {
            if (!(JsonText.parse(text) instanceof Map<?, ?> object)) {
                return Parsed.poor(empty, "not a JSON object: " + JsonFields.quoted(text));
            }
            JsonFields fields = new JsonFields(object, new ArrayList<>());
            ProcedureState state =
                    new ProcedureState(
                            fields.part("run", ProcedureJson::run),
                            fields.part("upgrade", ProcedureJson::upgrade),
                            modRevision);
            return new Parsed<>(state, fields.problems());
        } catch (IllegalArgumentException notJson) {
            return Parsed.poor(empty, notJson.getMessage() + ": " + JsonFields.quoted(text));
        }
    }

    private static ProcedureRun run(JsonFields fields) {
        SortedMap<String, String> values = new TreeMap<>();
        fields.map("values")
                .orElseThrow()
                .forEach((name, value) -> values.put(String.valueOf(name), String.valueOf(value)));
        JsonFields stored = fields.part("reports", all -> all).orElseThrow();
        SortedMap<MemberName, Report> reports = new TreeMap<>();
        for (Object key : stored.object().keySet()) {
            String name = String.valueOf(key);
            reports.put(
                    new MemberName(name), stored.part(name, ProcedureJson::report).orElseThrow());
        }
        return new ProcedureRun(
                fields.text("kind").flatMap(ProcedureKind::parse).orElseThrow(),
                fields.integer("number").orElseThrow(),
                ProcedureRun.Phase.valueOf(fields.text("phase").orElseThrow()),
                fields.text("step").orElseThrow(),
                values,
                reports,
                fields.text("detail").orElse(""));
    }

    private static Report report(JsonFields fields) {
        return new Report(
                fields.text("step").orElseThrow(),
                fields.isTrue("ok"),
                fields.text("text").orElse(""));
    }

    private static MajorUpgrade upgrade(JsonFields fields) {
        return new MajorUpgrade(
                (int) fields.integer("from").orElseThrow(),
                (int) fields.integer("to").orElseThrow(),
                fields.text("old_identifier").orElseThrow(),
                fields.text("new_identifier").orElseThrow(),
                fields.memberName("reserve"),
                fields.lsn("wal_kept_until").orElseThrow(),
                MajorUpgrade.Stage.valueOf(fields.text("stage").orElseThrow()));
    }
}
