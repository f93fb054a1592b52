package io.kumki.health;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What only the primary has: the answer to {@code GET /facts?losses=true}.
 *
 * @param ofLeaderChange what a change of leader would lose
 * @param logicalSlots the database of each. All of them are lost when their data is replaced
 * @param subscriptions their publishers don't repeat the changes that replaced data lacks
 */
public record LossFacts(
        List<Finding> ofLeaderChange,
        Map<String, String> logicalSlots,
        List<String> subscriptions) {
    public static final LossFacts NONE = new LossFacts(List.of(), Map.of(), List.of());

    public Map<String, Object> toJson() {
        return Map.of(
                "losses",
                ofLeaderChange.stream().map(FactsJson::write).toList(),
                "logical_slots",
                logicalSlots,
                "subscriptions",
                subscriptions);
    }

    /** Patroni reports none. */
    public static LossFacts parse(JsonNode body) {
        Map<String, String> slots = new TreeMap<>();
        body.path("logical_slots")
                .forEachEntry((name, database) -> slots.put(name, database.asText()));
        return new LossFacts(
                body.path("losses").valueStream().map(FactsJson::finding).toList(),
                slots,
                body.path("subscriptions").valueStream().map(JsonNode::asText).toList());
    }
}
