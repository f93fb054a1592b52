package io.kumki.agent.config;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Optional;

/**
 * The {@code ctl} section: how this node calls the REST API of others.
 *
 * @param authentication that of {@code restapi} if not set
 * @param cacert {@code restapi.cafile} if not set, else the system's
 * @param certfile client certificate
 */
public record CtlSettings(
        Optional<UserPassword> authentication,
        boolean insecure,
        Optional<Path> cacert,
        Optional<Path> certfile,
        Optional<Path> keyfile,
        Optional<String> keyfilePassword) {

    /** The header with which this node authenticates at the others. */
    public Optional<String> authorization() {
        return authentication
                .map(user -> user.username() + ":" + user.password())
                .map(pair -> pair.getBytes(StandardCharsets.UTF_8))
                .map(bytes -> "Basic " + Base64.getEncoder().encodeToString(bytes));
    }

    @Override
    public String toString() {
        return "CtlSettings[authentication="
                + authentication
                + ", insecure="
                + insecure
                + ", cacert="
                + cacert
                + ", certfile="
                + certfile
                + ", keyfile="
                + keyfile
                + ", keyfilePassword=***]";
    }
}
