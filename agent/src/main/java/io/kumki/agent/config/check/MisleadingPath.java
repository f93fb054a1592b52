package io.kumki.agent.config.check;

import io.kumki.agent.config.NodeConfig;
import io.kumki.config.schema.Form;
import io.kumki.dcs.json.JsonText;
import java.util.Optional;

/**
 * Finds an invisible character in the scope or namespace. A node with one would miss its cluster
 * and create a second one. Removing the character has the same effect if the cluster was created
 * with it. So such a name works only for a cluster that exists.
 */
public final class MisleadingPath {
    private MisleadingPath() {}

    /** Names the key and shows the character; empty if there is none. */
    public static Optional<String> of(NodeConfig node) {
        return of("scope", node.scope()).or(() -> of("namespace", node.namespace()));
    }

    /** The same for the member's name, which works only for a member that exists. */
    public static Optional<String> ofMember(NodeConfig node) {
        return of("name", node.name());
    }

    private static Optional<String> of(String key, String value) {
        return Form.looksAsWritten(value)
                ? Optional.empty()
                : Optional.of(
                        key
                                + " = "
                                + JsonText.write(value)
                                + " has a stray blank or an invisible character");
    }
}
