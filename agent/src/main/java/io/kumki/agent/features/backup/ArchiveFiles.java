package io.kumki.agent.features.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** The files of one entry of the stanza's list {@code archive}. Calls block. */
record ArchiveFiles(PgBackRest tool, JsonNode archive) {

    private static final Pattern JSON_START = Pattern.compile("(?m)^\\{");

    /** The names in one directory, with the time at which each file was written. */
    NavigableMap<String, Instant> list(String directory) throws IOException {
        String output = tool.longOutput("repo-ls", repository(), "--output=json", path(directory));
        Matcher start = JSON_START.matcher(output);
        if (!start.find()) {
            throw new IOException("pgbackrest repo-ls printed no JSON: " + output.strip());
        }
        NavigableMap<String, Instant> times = new TreeMap<>();
        new ObjectMapper()
                .readTree(output.substring(start.start()))
                .forEachEntry((name, file) ->
                        times.put(name, Instant.ofEpochSecond(file.path("time").asLong())));
        return times;
    }

    String text(String name) throws IOException {
        return tool.lines(
                List.of("repo-get", repository(), path(name)),
                lines -> lines.collect(Collectors.joining("\n")));
    }

    private String repository() {
        return "--repo=" + archive.at("/database/repo-key").asInt(1);
    }

    private String path(String name) {
        return Path.of("archive", tool.settings().stanza(), archive.path("id").asText(), name)
                .toString();
    }
}
