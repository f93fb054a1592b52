package io.kumki.restapi.http;

import io.kumki.dcs.cluster.LenientValues;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A query string, read as form data. The first value of a repeated parameter is used. A parameter
 * without a value counts as absent.
 *
 * @param lag the parameter {@code lag} in bytes; empty if it is missing or isn't a size
 */
public record Query(Map<String, String> parameters, OptionalLong lag) {

    public static final Query NONE = new Query(Map.of(), OptionalLong.empty());

    /** More than any probe needs. Further parameters are ignored. */
    private static final int MAX_PARAMETERS = 50;

    public static Query parse(String text) {
        if (text.isEmpty()) {
            return NONE;
        }
        Map<String, String> parameters = new LinkedHashMap<>();
        for (String pair : text.split("&", MAX_PARAMETERS)) {
            int equals = pair.indexOf('=');
            if (equals > 0 && equals < pair.length() - 1) {
                parameters.putIfAbsent(
                        decode(pair.substring(0, equals)), decode(pair.substring(equals + 1)));
            }
        }
        return new Query(parameters, LenientValues.bytes(parameters.get("lag")));
    }

    /** Whether a query has a parameter of that name, with or without a value. */
    public static boolean names(String text, String name) {
        for (String pair : text.split("&", MAX_PARAMETERS)) {
            int equals = pair.indexOf('=');
            if (decode(equals < 0 ? pair : pair.substring(0, equals)).equals(name)) {
                return true;
            }
        }
        return false;
    }

    public Optional<String> get(String name) {
        return Optional.ofNullable(parameters.get(name));
    }

    private static String decode(String text) {
        if (text.indexOf('%') < 0 && text.indexOf('+') < 0) {
            return text;
        }
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return text; // a lone percent sign is taken literally
        }
    }
}
