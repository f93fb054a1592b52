package io.kumki.restapi.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.type.TypeReference;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.kumki.dcs.json.ConfigSize;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** JSON of requests and answers: nested maps (in the order of the text), lists and scalars. */
public final class Json {

    private static final ObjectMapper MAPPER =
            JsonMapper.builder()
                    .enable(JsonWriteFeature.ESCAPE_NON_ASCII)
                    .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .build();

    /** Writes one line with Patroni's separators, {@code ", "} and {@code ": "}. */
    private static final ObjectWriter WRITER = MAPPER.writer(new Separators());

    private static final TypeReference<Map<String, @Nullable Object>> OBJECT =
            new TypeReference<>() {};

    private Json() {}

    public static Buffer write(Object value) {
        try {
            return Buffer.buffer(WRITER.writeValueAsBytes(value));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write as JSON: " + value.getClass(), e);
        }
    }

    /**
     * The object in {@code text}; empty if the text is empty or another kind of JSON value.
     *
     * @throws Refusal if the text isn't valid JSON; the message names the place
     */
    public static Optional<Map<String, @Nullable Object>> object(Buffer text) {
        try {
            return Optional.ofNullable(MAPPER.readValue(text.getBytes(), OBJECT));
        } catch (IOException e) {
            if ((e instanceof JsonParseException ? e : e.getCause())
                    instanceof JsonParseException syntax) {
                throw Refusal.page(
                        400,
                        "the request body must be a JSON object in UTF-8; line %d, column %d: %s"
                                .formatted(
                                        syntax.getLocation().getLineNr(),
                                        syntax.getLocation().getColumnNr(),
                                        LogText.of(syntax.getOriginalMessage())));
            }
            return Optional.empty();
        }
    }

    /** Whether parsing {@code text} could exhaust the heap; see {@link ConfigSize}. */
    public static boolean hasTooManyValues(Buffer text) {
        try (JsonParser parser = MAPPER.createParser(text.getBytes())) {
            return ConfigSize.hasTooManyValues(parser);
        } catch (IOException notJson) {
            return false;
        }
    }

    /** It keeps no state, so one serves all threads. */
    private static final class Separators extends MinimalPrettyPrinter {

        private static final long serialVersionUID = 1;

        @Override
        public void writeObjectFieldValueSeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(": ");
        }

        @Override
        public void writeObjectEntrySeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(", ");
        }

        @Override
        public void writeArrayValueSeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(", ");
        }
    }
}
