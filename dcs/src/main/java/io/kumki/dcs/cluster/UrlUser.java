package io.kumki.dcs.cluster;

import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The user and password of a URL. Unlike {@link URI#getUserInfo}, it accepts host names with an
 * underscore. {@code toString} hides the password.
 */
public record UrlUser(String name, String password) {

    /** Empty unless the URL has both. They are split before percent escapes are decoded. */
    public static Optional<UrlUser> of(URI url) {
        String authority = url.getRawAuthority() == null ? "" : url.getRawAuthority();
        int end = authority.lastIndexOf('@');
        int colon = authority.indexOf(':');
        return colon < 0 || colon > end
                ? Optional.empty()
                : Optional.of(
                        new UrlUser(
                                decoded(authority.substring(0, colon)),
                                decoded(authority.substring(colon + 1, end))));
    }

    private static String decoded(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "UrlUser[name=" + name + ", password=***]";
    }
}
