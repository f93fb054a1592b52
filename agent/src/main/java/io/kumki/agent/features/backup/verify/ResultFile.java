package io.kumki.agent.features.backup.verify;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.common.files.AtomicFiles;
import io.kumki.restapi.Verification;
import io.kumki.restapi.VerificationStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** Keeps a member's results over a restart, as a JSON array with the oldest first. Calls block. */
record ResultFile(Path path) {

    List<Verification> read() throws IOException {
        if (Files.notExists(path)) {
            return List.of();
        }
        try {
            return new ObjectMapper()
                    .readTree(Files.readAllBytes(path))
                    .valueStream()
                    .map(ResultFile::parse)
                    .toList();
        } catch (JsonProcessingException | IllegalArgumentException | DateTimeParseException e) {
            throw new IOException(
                    path + " is damaged, and the next verification replaces it: " + e.getMessage(),
                    e);
        }
    }

    void write(VerificationStatus status) throws IOException {
        List<Map<String, Object>> results =
                Stream.concat(status.lastVerdict().stream(), status.last().stream())
                        .distinct()
                        .map(Verification::toProtectedDocument)
                        .toList();
        AtomicFiles.replace(
                path,
                new ObjectMapper().writeValueAsString(results) + "\n",
                AtomicFiles.Access.OWNER);
    }

    private static Verification parse(JsonNode result) {
        return new Verification(
                Instant.parse(result.path("ended").asText()),
                Verification.Outcome.valueOf(
                        result.path("outcome").asText().toUpperCase(Locale.ROOT)),
                result.path("reason").asText(),
                result.optional("backup").map(JsonNode::asText),
                result.optional("restore_seconds")
                        .map(seconds -> Duration.ofMillis(Math.round(seconds.asDouble() * 1000))),
                result.optional("reached").map(time -> Instant.parse(time.asText())));
    }
}
