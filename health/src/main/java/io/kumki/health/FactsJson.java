package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.dcs.json.JsonText;
import io.kumki.health.Finding.Check;
import io.kumki.health.Finding.Severity;
import java.time.Instant;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The body of {@code GET /facts}. A reader accepts the checks of a newer agent. */
public final class FactsJson {

    private FactsJson() {}

    public static Map<String, Object> write(MemberFacts facts) {
        ServerFacts server = facts.server();
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("parameters", server.parameters());
        fields.put(
                "slots",
                server.slots().stream()
                        .map(slot ->
                                Map.<String, Object>of(
                                        "name",
                                        slot.name(),
                                        "active",
                                        slot.active(),
                                        "lost",
                                        slot.lost(),
                                        "held_bytes",
                                        slot.heldBytes()))
                        .toList());
        server.archiverFailsOn().ifPresent(file -> fields.put("archiver_fails_on", file));
        server.socketInData().ifPresent(directory -> fields.put("socket_in_data", directory));
        server.failure().ifPresent(failure -> fields.put("error", failure));
        facts.archivedUntil().ifPresent(time -> fields.put("archived_until", time.toString()));
        facts.own().ifPresent(own -> fields.put("evidence", OwnEvidenceJson.write(own)));
        fields.put("sections", facts.sections());
        fields.put("findings", facts.findings().stream().map(FactsJson::write).toList());
        return fields;
    }

    static Map<String, Object> write(Finding finding) {
        Map<String, String> effects = new LinkedHashMap<>();
        finding.effects()
                .forEach((question, answer) -> effects.put(question.name(), answer.name()));
        Map<String, Object> fields = new LinkedHashMap<>();
        fields.put("severity", finding.severity().label());
        fields.put("check", finding.check().name());
        finding.code().ifPresent(code -> fields.put("code", code));
        fields.put("problem", finding.problem());
        fields.put("remedy", finding.remedy());
        finding.openProblem().ifPresent(text -> fields.put("open_problem", text));
        fields.put("effects", effects);
        return fields;
    }

    /**
     * Reads an answer. Patroni takes the path for a health check.
     *
     * @throws IllegalArgumentException if it has no facts; the message says why
     */
    public static MemberFacts read(int status, String body) {
        if (status == 401 || status == 403) {
            throw new IllegalArgumentException(
                    "its agent refused the request with status " + status);
        }
        JsonNode fields = status == 200 ? parse(body) : MissingNode.getInstance();
        if (!fields.has("sections")) {
            throw new IllegalArgumentException("its agent doesn't report them");
        }
        List<ServerFacts.Slot> slots =
                fields.path("slots")
                        .valueStream()
                        .map(slot ->
                                new ServerFacts.Slot(
                                        slot.path("name").asText(),
                                        slot.path("active").asBoolean(),
                                        slot.path("lost").asBoolean(),
                                        slot.path("held_bytes").asLong()))
                        .toList();
        Map<String, Map<String, String>> sections = new TreeMap<>();
        fields.path("sections").forEachEntry((name, values) -> sections.put(name, texts(values)));
        return new MemberFacts(
                new ServerFacts(
                        texts(fields.path("parameters")),
                        slots,
                        text(fields, "archiver_fails_on"),
                        text(fields, "socket_in_data"),
                        text(fields, "error")),
                sections,
                text(fields, "archived_until").map(Instant::parse),
                fields.path("findings").valueStream().map(FactsJson::finding).toList(),
                fields.optional("evidence").filter(JsonNode::isObject).map(OwnEvidenceJson::read));
    }

    static Finding finding(JsonNode fields) {
        Map<Question, Question.Answer> effects = new TreeMap<>();
        for (Question question : Question.values()) {
            text(fields.path("effects"), question.name())
                    .ifPresent(answer ->
                            effects.put(question, named(answer, Question.Answer.unknown)));
        }
        return new Finding(
                named(fields.path("severity").asText(), Severity.UNKNOWN),
                named(fields.path("check").asText(), Check.members),
                text(fields, "code"),
                fields.path("problem").asText(),
                fields.path("remedy").asText(),
                text(fields, "open_problem"),
                effects);
    }

    private static <T extends Enum<T>> T named(String name, T fallback) {
        return EnumSet.allOf(fallback.getDeclaringClass()).stream()
                .filter(one -> one.name().equalsIgnoreCase(name))
                .findFirst()
                .orElse(fallback);
    }

    private static Optional<String> text(JsonNode fields, String name) {
        return Optional.ofNullable(fields.path(name).textValue());
    }

    private static SortedMap<String, String> texts(JsonNode object) {
        SortedMap<String, String> texts = new TreeMap<>();
        object.forEachEntry((name, value) -> texts.put(name, value.asText()));
        return texts;
    }

    /**
     * Parses without an {@code ObjectMapper}, whose classes would stay in the agent's memory.
     *
     * @throws IllegalArgumentException if the text isn't JSON
     */
    public static JsonNode parse(String text) {
        return node(JsonText.parse(text));
    }

    private static JsonNode node(@Nullable Object value) {
        JsonNodeFactory nodes = JsonNodeFactory.instance;
        return switch (value) {
            case null -> nodes.nullNode();
            case Map<?, ?> map -> {
                ObjectNode object = nodes.objectNode();
                map.forEach((name, inner) -> object.set(String.valueOf(name), node(inner)));
                yield object;
            }
            case List<?> list ->
                    nodes.arrayNode().addAll(list.stream().map(FactsJson::node).toList());
            case Boolean flag -> nodes.booleanNode(flag);
            case Double number -> nodes.numberNode(number);
            case Number number -> nodes.numberNode(number.longValue());
            default -> nodes.textNode(value.toString());
        };
    }
}
