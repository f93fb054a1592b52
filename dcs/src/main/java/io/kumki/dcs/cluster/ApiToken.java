package io.kumki.dcs.cluster;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * A secret that an agent creates at its start, and publishes in its member key. A client that shows
 * it can read etcd, so {@code rest_members_only} admits that client from any address.
 */
public record ApiToken(String value) {

    /** The HTTP header that carries it. */
    public static final String HEADER = "Kumki-Token";

    private static final Pattern FORM = Pattern.compile("[0-9a-f]{32,128}");

    public ApiToken {
        if (!FORM.matcher(value).matches()) {
            throw new IllegalArgumentException("a token has 32 to 128 hexadecimal digits");
        }
    }

    /** Empty if the text has another form. */
    public static Optional<ApiToken> parse(String text) {
        return FORM.matcher(text).matches() ? Optional.of(new ApiToken(text)) : Optional.empty();
    }

    /** Compares in constant time, so that the response time reveals nothing about the token. */
    public boolean matches(String shown) {
        return MessageDigest.isEqual(
                value.getBytes(StandardCharsets.UTF_8), shown.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return "***";
    }
}
