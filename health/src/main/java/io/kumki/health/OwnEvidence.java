package io.kumki.health;

import java.util.List;
import java.util.Optional;

/**
 * What a member has found out about its own abilities.
 *
 * @param tests all that apply to it, including those without a result
 * @param accessRules the rules for clients, in the file's order; empty if they are unknown, or
 *     while the agent blocks clients
 * @param transactions on a primary
 * @param libraries the files that its server can load; empty if they are unknown
 */
public record OwnEvidence(
        List<SelfTest> tests,
        Optional<List<AccessRule>> accessRules,
        Optional<TransactionAges> transactions,
        List<String> libraries) {

    public OwnEvidence {
        tests = List.copyOf(tests);
        libraries = List.copyOf(libraries);
        accessRules = accessRules.map(List::copyOf);
    }
}
