package io.kumki.restapi.routes;

import static org.assertj.core.api.Assertions.assertThat;

import io.kumki.restapi.OpenApi;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@code docs/reference/rest.md} lists each route, and shows each call with its answer. */
@Timeout(60)
class RestDocumentTest {

    private static final Path PAGE = Path.of("../docs/reference/rest.md");

    private static final Pattern CURL =
            Pattern.compile("\\$ curl (?<options>.*)'?https?://[^/ ]+/(?<segment>[a-z.]+)");

    private static final Pattern METHOD = Pattern.compile("-X ([A-Z]+)");

    @Test
    void theHealthChecksAreThoseOfOpenApi() throws IOException {
        String current = RestPage.regenerated(Files.readString(PAGE));

        if (Boolean.getBoolean("kumki.write-routes")) {
            Files.writeString(PAGE, current);
        }
        assertThat(PAGE).as("outdated: run \"make pages\"").hasContent(current);
    }

    @Test
    void exactlyTheCallsUnderReadingAreOpen() throws IOException {
        String page = Files.readString(PAGE);
        String reading = page.substring(page.indexOf("## Reading"), page.indexOf("## Control"));
        Set<String> open = new TreeSet<>();
        Pattern.compile("(?:\\$ curl .*:8008|`GET )(/[a-z./]+)")
                .matcher(reading)
                .results()
                .forEach(call -> open.add("GET " + call.group(1)));

        assertThat(OpenApi.DOCUMENT.routes())
                .filteredOn(route -> !route.isHealthCheck())
                .allMatch(route ->
                        route.isProtected() != open.contains(route.method() + " " + route.path()));
    }

    @Test
    void eachCallIsShownWithItsAnswer() throws IOException {
        List<String> lines = Files.readAllLines(PAGE);
        Set<String> shown = new TreeSet<>();
        for (int i = 0; i + 1 < lines.size(); i++) {
            Matcher call = CURL.matcher(lines.get(i));
            if (call.find()) {
                Matcher method = METHOD.matcher(call.group("options"));
                shown.add((method.find() ? method.group(1) : "GET") + " " + call.group("segment"));
                assertThat(lines.get(i + 1))
                        .as("the answer to: %s", lines.get(i))
                        .isNotBlank()
                        .doesNotStartWith("$ ")
                        .doesNotStartWith("```");
            }
        }
        Set<String> calls = new TreeSet<>(OpenApiTest.registered());
        calls.addAll(List.of("GET ui", "GET primary", "GET replica"));
        assertThat(shown).containsAll(calls);
    }
}
