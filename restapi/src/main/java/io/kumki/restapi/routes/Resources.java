package io.kumki.restapi.routes;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;

/** Reads files from the jar. */
final class Resources {

    private static final String DIRECTORY = "/io/kumki/restapi/";

    private Resources() {}

    /**
     * @param name relative to {@link #DIRECTORY}, such as {@code ui/ui.html}
     */
    static byte[] read(String name) {
        try (InputStream file =
                Objects.requireNonNull(
                        Resources.class.getResourceAsStream(DIRECTORY + name), name)) {
            return file.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(name + " can't be read from Kumki's jar", e);
        }
    }
}
