package io.kumki.ctl.rest;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

/** Parses answers. Commands that parse none don't pay for loading the parser. */
final class JsonAnswers {

    private static final ObjectMapper MAPPER = new ObjectMapper();

    private JsonAnswers() {}

    static JsonNode parse(String text) throws ApiUnreachableException {
        try {
            return MAPPER.readTree(text);
        } catch (JsonProcessingException e) {
            throw new ApiUnreachableException("the answer isn't JSON", e);
        }
    }
}
