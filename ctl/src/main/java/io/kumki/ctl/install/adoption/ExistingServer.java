package io.kumki.ctl.install.adoption;

import com.fasterxml.jackson.databind.JsonNode;
import io.kumki.ctl.setup.Template;
import io.kumki.health.UnloggedTables;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.postgresql.util.PasswordUtil;

/** What a running server reports about itself. {@code existing-server.sql} names the facts. */
record ExistingServer(JsonNode facts) {

    private static final Pattern SCRAM =
            Pattern.compile("SCRAM-SHA-256\\$(\\d{1,9}):([A-Za-z0-9+/=]+)\\$.*");

    /** The result is one JSON object. */
    static String query() {
        return new Template("existing-server.sql")
                .with("unlogged", UnloggedTables.DATABASES)
                .text();
    }

    boolean isStandby() {
        return facts.required("standby").asBoolean();
    }

    String text(String fact) {
        return facts.required(fact).asText();
    }

    List<String> texts(String fact) {
        return facts.required(fact).valueStream().map(JsonNode::asText).toList();
    }

    /** The server's settings from its files and its command line, by their names in lower case. */
    SortedMap<String, String> settings() {
        SortedMap<String, String> settings = new TreeMap<>();
        facts.required("settings")
                .forEachEntry((name, value) -> settings.put(name, value.asText()));
        return settings;
    }

    /** Empty if it isn't set, or set to nothing. */
    Optional<String> setting(String name) {
        return Optional.ofNullable(settings().get(name)).filter(value -> !value.isEmpty());
    }

    boolean hasRole(String role) {
        return facts.required("passwords").has(role);
    }

    List<String> rolesWithPassword() {
        return facts.required("passwords")
                .propertyStream()
                .map(Map.Entry::getKey)
                .filter(this::hasPassword)
                .sorted()
                .toList();
    }

    boolean hasPassword(String role) {
        return !verifier(role).isEmpty();
    }

    boolean accepts(String role, String password) {
        Matcher stored = SCRAM.matcher(verifier(role));
        return stored.matches()
                && PasswordUtil.encodeScramSha256(
                                password.toCharArray(),
                                Integer.parseInt(stored.group(1)),
                                Base64.getDecoder().decode(stored.group(2)))
                        .equals(stored.group());
    }

    private String verifier(String role) {
        return facts.required("passwords").path(role).asText();
    }

    /** Without the facts, which have password hashes. */
    @Override
    public String toString() {
        return "ExistingServer";
    }
}
