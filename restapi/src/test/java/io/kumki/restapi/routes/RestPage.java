package io.kumki.restapi.routes;

import io.kumki.restapi.OpenApi;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Writes the table of health checks in {@code docs/reference/rest.md} from {@code openapi.yaml}.
 */
final class RestPage {

    private static final String HEADER = "| Path | Answers |\n|---|---|\n";

    private RestPage() {}

    /** Replaces the table's rows, and keeps all other text. */
    static String regenerated(String page) {
        int table = page.indexOf(HEADER);
        if (table < 0) {
            throw new IllegalStateException("add this table to the page: " + HEADER);
        }
        int begin = table + HEADER.length();
        int end = page.indexOf("\n\n", begin - 1) + 1;
        return page.substring(0, begin) + rows() + page.substring(end);
    }

    /** Paths with the same summary are synonyms, and share a row. */
    private static String rows() {
        Map<String, String> pathsBySummary = new LinkedHashMap<>();
        for (OpenApi.Route route : OpenApi.DOCUMENT.routes()) {
            if (route.isHealthCheck() && route.method().equals("GET")) {
                pathsBySummary.merge(
                        route.summary(), "`" + route.path() + "`", (a, b) -> a + ", " + b);
            }
        }
        StringBuilder rows = new StringBuilder();
        pathsBySummary.forEach(
                (summary, paths) -> rows.append("| %s | %s |\n".formatted(paths, summary)));
        return rows.toString();
    }
}
