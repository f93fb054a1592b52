package io.kumki.agent.chaos;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/** A file with one line of JSON for each trial. Several runs can add to it. */
record BusyResults(Path file) {

    void add(BusyFault fault, int scale, String product, Map<BusyFigure, Double> figures)
            throws IOException {
        ObjectNode trial = JsonNodeFactory.instance.objectNode();
        trial.put("ended", ChaosCluster.clock())
                .put("fault", fault.name())
                .put("scale", scale)
                .put("product", product);
        figures.forEach(
                (figure, value) -> trial.put(figure.name(), Math.round(value * 100) / 100.0));
        System.out.println(trial);
        Files.writeString(
                file,
                trial + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND,
                StandardOpenOption.SYNC);
    }

    /** All trials in the file as Markdown, with a row for each event, scale and product. */
    String table() throws IOException {
        List<String> lines = Files.exists(file) ? Files.readAllLines(file) : List.of();
        StringBuilder table =
                new StringBuilder("| Event | Scale | Product | Trials | ")
                        .append(cells(figure -> figure.title))
                        .append("|---|---|---|---|")
                        .append("---|".repeat(BusyFigure.values().length))
                        .append('\n');
        lines.stream()
                .map(ChaosEtcd::parse)
                .sorted(Comparator.comparing(BusyResults::fault))
                .collect(groupingBy(BusyResults::row, LinkedHashMap::new, Collectors.toList()))
                .forEach((row, trials) ->
                        table.append("| %s | %d | ".formatted(row, trials.size()))
                                .append(cells(figure -> figure.summarize(values(trials, figure)))));
        return table.toString();
    }

    private static BusyFault fault(JsonNode trial) {
        return BusyFault.valueOf(trial.path("fault").asText());
    }

    private static String row(JsonNode trial) {
        return "%s | %s | %s"
                .formatted(fault(trial).title, trial.path("scale"), trial.path("product").asText());
    }

    private static double[] values(List<JsonNode> trials, BusyFigure figure) {
        return trials.stream()
                .map(trial -> trial.path(figure.name()))
                .filter(JsonNode::isNumber)
                .mapToDouble(JsonNode::asDouble)
                .toArray();
    }

    private static String cells(Function<BusyFigure, String> text) {
        return Arrays.stream(BusyFigure.values()).map(text).collect(joining(" | ", "", " |\n"));
    }
}
