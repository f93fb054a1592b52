package io.kumki.ha.model;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/** A small pure function that answers, or passes. */
@FunctionalInterface
public interface Rule extends Function<Situation, Optional<Decision>> {

    /** The decision of the first rule that applies. */
    static Optional<Decision> first(List<Rule> rules, Situation s) {
        for (Rule rule : rules) {
            Optional<Decision> decision = rule.apply(s);
            if (decision.isPresent()) {
                return decision;
            }
        }
        return Optional.empty();
    }
}
