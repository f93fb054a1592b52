package io.kumki.restapi.http;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.kumki.dcs.json.ConfigSize;
import io.kumki.dcs.json.JsonTrees;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** JSON of requests and answers: nested maps (in the order of the text), lists and scalars. */
public final class Json {

    private static final JsonFactory FACTORY =
            JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

    private Json() {}

    /** Writes one line with Patroni's separators, {@code ", "} and {@code ": "}. */
    public static Buffer write(Object value) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(512);
        try (JsonGenerator generator = FACTORY.createGenerator(bytes)) {
            write(generator.setPrettyPrinter(new Separators()), value);
        } catch (IOException e) {
            throw new IllegalStateException("cannot write as JSON: " + value.getClass(), e);
        }
        return Buffer.buffer(bytes.toByteArray());
    }

    private static void write(JsonGenerator generator, @Nullable Object value) throws IOException {
        if (value instanceof Map<?, ?> map) {
            generator.writeStartObject();
            for (Map.Entry<?, ?> entry : map.entrySet()) {
                generator.writeFieldName(String.valueOf(entry.getKey()));
                write(generator, entry.getValue());
            }
            generator.writeEndObject();
        } else if (value instanceof Collection<?> list) {
            generator.writeStartArray();
            for (Object element : list) {
                write(generator, element);
            }
            generator.writeEndArray();
        } else if (value == null
                || value instanceof String
                || value instanceof Number
                || value instanceof Boolean) {
            generator.writeObject(value);
        } else {
            OtherTypes.MAPPER.writeValue(generator, value);
        }
    }

    /** Loaded only if needed; see {@link JsonTrees}. */
    private static final class OtherTypes {
        static final ObjectMapper MAPPER = new ObjectMapper();
    }

    /**
     * The object in {@code text}; empty if the text is empty or another kind of JSON value.
     *
     * @throws Refusal if the text isn't valid JSON; the message names the place
     */
    public static Optional<Map<String, @Nullable Object>> object(Buffer text) {
        try (JsonParser parser = FACTORY.createParser(text.getBytes())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                return Optional.empty();
            }
            Map<String, @Nullable Object> object = JsonTrees.object(parser);
            return parser.nextToken() == null ? Optional.of(object) : Optional.empty();
        } catch (IOException e) {
            if (e instanceof JsonParseException syntax) {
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

    /** The limit that a request's body exceeds; see {@link ConfigSize#excess}. */
    public static Optional<String> excess(Buffer text) {
        try (JsonParser parser = FACTORY.createParser(text.getBytes())) {
            return ConfigSize.excess(parser, ConfigSize.MAX_DEPTH);
        } catch (IOException notJson) {
            return Optional.empty();
        }
    }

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
