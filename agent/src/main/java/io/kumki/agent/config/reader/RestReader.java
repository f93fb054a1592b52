package io.kumki.agent.config.reader;

import io.kumki.agent.config.CtlSettings;
import io.kumki.agent.config.UserPassword;
import io.kumki.config.HostPort;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.schema.CtlKey;
import io.kumki.config.schema.RestKey;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.restapi.RestConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Reads the sections {@code restapi} and {@code ctl}. */
final class RestReader {

    private RestReader() {}

    /** The extra headers that can't be sent. */
    static List<Problem> problems(Section root) {
        List<Problem> problems = new ArrayList<>();
        for (RestKey key : List.of(RestKey.HTTP_EXTRA_HEADERS, RestKey.HTTPS_EXTRA_HEADERS)) {
            key.textMap(RestKey.SECTION.section(root))
                    .forEach((name, value) -> {
                        if (!RestConfig.Appearance.canBeSent(name, value)) {
                            problems.add(
                                    new Problem(
                                            key.setting().path(),
                                            name,
                                            RestConfig.Appearance.HEADER_RULE));
                        }
                    });
        }
        return problems;
    }

    static RestConfig rest(Section section, int threadPoolSize, List<String> warnings) {
        HostPort listen = RestKey.LISTEN.text(section).flatMap(HostPort::parse).orElseThrow();
        HostPort connect =
                RestKey.CONNECT_ADDRESS.text(section).flatMap(HostPort::parse).orElse(listen);
        RestConfig.VerifyClient verifyClient = verifyClient(section, warnings);
        return new RestConfig(
                new RestConfig.Listen(listen.host(), listen.port(), connect.toString()),
                authentication(section)
                        .map(user -> new RestConfig.Credentials(user.username(), user.password())),
                RestKey.CERTFILE.path(section).map(file -> tls(section, file, verifyClient)),
                new RestConfig.Allowlist(
                        RestKey.ALLOWLIST.texts(section),
                        LenientValues.truth(RestKey.ALLOWLIST_INCLUDE_MEMBERS.get(section))),
                new RestConfig.Appearance(
                        RestKey.HTTP_EXTRA_HEADERS.textMap(section),
                        RestKey.HTTPS_EXTRA_HEADERS.textMap(section),
                        serverTokens(section, warnings)),
                new RestConfig.Limits(
                        RestKey.REQUEST_QUEUE_SIZE.integerOrDefault(section), threadPoolSize));
    }

    /** The password and the CA of {@code restapi} are the defaults of {@code ctl}. */
    static CtlSettings ctl(Section section, RestConfig rest) {
        return new CtlSettings(
                authentication(section)
                        .or(() ->
                                rest.authentication()
                                        .map(user ->
                                                new UserPassword(
                                                        user.username(), user.password()))),
                CtlKey.INSECURE.flag(section),
                CtlKey.CACERT.path(section).or(() -> rest.tls().flatMap(RestConfig.Tls::cafile)),
                CtlKey.CERTFILE.path(section),
                CtlKey.KEYFILE.path(section),
                CtlKey.KEYFILE_PASSWORD.text(section));
    }

    private static RestConfig.Tls tls(
            Section section, Path certfile, RestConfig.VerifyClient verifyClient) {
        return new RestConfig.Tls(
                certfile,
                RestKey.KEYFILE.path(section),
                RestKey.KEYFILE_PASSWORD.text(section),
                RestKey.CAFILE.path(section),
                RestKey.CIPHERS
                        .text(section)
                        .map(text -> Arrays.asList(text.split(":")))
                        .orElse(List.of()),
                verifyClient);
    }

    private static RestConfig.VerifyClient verifyClient(Section section, List<String> warnings) {
        String word = RestKey.VERIFY_CLIENT.textOrDefault(section).toUpperCase(Locale.ROOT);
        if (List.of("NONE", "OPTIONAL", "REQUIRED").contains(word)) {
            return RestConfig.VerifyClient.valueOf(word);
        }
        warnings.add(
                "Bad value in the \"restapi.verify_client\": "
                        + RestKey.VERIFY_CLIENT.get(section)
                        + "; none is used, allowed are none, optional, required");
        return RestConfig.VerifyClient.NONE;
    }

    private static RestConfig.ServerTokens serverTokens(Section section, List<String> warnings) {
        String word = RestKey.SERVER_TOKENS.textOrDefault(section).toUpperCase(Locale.ROOT);
        if (List.of("ORIGINAL", "MINIMAL", "PRODUCTONLY").contains(word)) {
            return RestConfig.ServerTokens.valueOf(word);
        }
        warnings.add(
                "restapi.server_tokens = "
                        + RestKey.SERVER_TOKENS.get(section)
                        + "; original is used, allowed are original, minimal, productonly");
        return RestConfig.ServerTokens.ORIGINAL;
    }

    private static Optional<UserPassword> authentication(Section section) {
        Section pair = section.section("authentication");
        if (pair.has("username") && pair.has("password")) {
            return Optional.of(
                    new UserPassword(
                            String.valueOf(pair.get("username")),
                            String.valueOf(pair.get("password"))));
        }
        return section.text("auth")
                .filter(text -> text.contains(":"))
                .map(text -> text.split(":", 2))
                .map(parts -> new UserPassword(parts[0], parts[1]));
    }
}
