package io.kumki.restapi.routes;

import io.kumki.restapi.OpenApi;
import io.kumki.restapi.OpenApi.Route;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Writes the route tables of {@code docs/reference/rest.md} from {@code openapi.yaml}. */
final class RestPage {

    /** The summary of a call that Patroni lacks begins with this. */
    private static final String KUMKI_ONLY = "Kumki only: ";

    private RestPage() {}

    /** Replaces the rows of the three route tables, and keeps all other text. */
    static String regenerated(String page) {
        List<Route> routes = OpenApi.DOCUMENT.routes();
        List<Route> calls = routes.stream().filter(route -> !route.isHealthCheck()).toList();
        Stream<Route> checks =
                routes.stream()
                        .filter(route -> route.isHealthCheck() && route.method().equals("GET"));

        StringBuilder text = new StringBuilder(page);
        fill(text, "| Path | Answers |", rows(checks, Route::path, Route::summary));
        fill(
                text,
                "| Patroni's call | Purpose | Protected |",
                callRows(calls.stream().filter(call -> !call.summary().startsWith(KUMKI_ONLY))));
        fill(
                text,
                "| Kumki's own call | Purpose | Protected |",
                callRows(calls.stream().filter(call -> call.summary().startsWith(KUMKI_ONLY))));
        return text.toString();
    }

    private static String callRows(Stream<Route> calls) {
        return rows(
                calls,
                call -> call.method() + " " + call.path(),
                call ->
                        call.summary().replace(KUMKI_ONLY, "")
                                + (call.isProtected() ? " | yes" : " | no"));
    }

    /** Routes with the same description are synonyms, and share a row. */
    private static String rows(
            Stream<Route> routes,
            Function<Route, String> name,
            Function<Route, String> description) {
        var names =
                Collectors.mapping(
                        (Route route) -> "`" + name.apply(route) + "`", Collectors.joining(", "));
        StringBuilder rows = new StringBuilder();
        routes.collect(Collectors.groupingBy(description, LinkedHashMap::new, names))
                .forEach((cells, first) -> rows.append("| %s | %s |\n".formatted(first, cells)));
        return rows.toString();
    }

    private static void fill(StringBuilder page, String header, String rows) {
        int table = page.indexOf("\n" + header + "\n");
        if (table < 0) {
            throw new IllegalStateException(
                    "add a table with the header " + header + " to the page");
        }
        int begin = page.indexOf("---|\n", table) + "---|\n".length();
        page.replace(begin, page.indexOf("\n\n", begin - 1) + 1, rows);
    }
}
