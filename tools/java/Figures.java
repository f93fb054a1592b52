import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Collects the samples of both products, and prints their medians as a Markdown table. */
final class Figures {

    static final String KUMKI = "Kumki";
    static final String PATRONI = "Patroni";

    private final Map<String, Map<String, List<Double>>> rows = new LinkedHashMap<>();

    /** Also reports the sample on standard error. */
    synchronized void add(String product, String row, double sample) {
        rows.computeIfAbsent(row, _ -> new HashMap<>())
                .computeIfAbsent(product, _ -> new ArrayList<>())
                .add(sample);
        System.err.printf(
                "%tT %-7s %s: %s%n", System.currentTimeMillis(), product, row, number(sample));
    }

    synchronized void print() {
        System.out.println("\n| Figure | Kumki | Patroni | Ratio |\n|---|---|---|---|");
        rows.forEach((row, samples) -> {
            List<Double> kumki = samples.getOrDefault(KUMKI, List.of());
            List<Double> patroni = samples.getOrDefault(PATRONI, List.of());
            boolean comparable =
                    !kumki.isEmpty() && !patroni.isEmpty() && percentile(patroni, 50) > 0;
            String ratio =
                    comparable ? number(percentile(kumki, 50) / percentile(patroni, 50)) : "";
            System.out.printf("| %s | %s | %s | %s |%n", row, cell(kumki), cell(patroni), ratio);
        });
    }

    /** By nearest rank, so the result is one of the samples. */
    static double percentile(List<Double> samples, int percent) {
        return samples.stream()
                .sorted()
                .toList()
                .get(Math.max(0, Math.ceilDiv(samples.size() * percent, 100) - 1));
    }

    static String cell(List<Double> samples) {
        return switch (samples.size()) {
            case 0 -> "";
            case 1 -> number(samples.getFirst());
            default ->
                    "%s (%s to %s, n=%d)"
                            .formatted(
                                    number(percentile(samples, 50)),
                                    number(percentile(samples, 0)),
                                    number(percentile(samples, 100)),
                                    samples.size());
        };
    }

    private static String number(double value) {
        return String.format(
                Locale.ROOT, value >= 100 ? "%,.0f" : value >= 10 ? "%.1f" : "%.2f", value);
    }
}
