package io.kumki.agent.features.image;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.ImageSetup.Sourced;
import io.kumki.agent.config.source.LocalConfig;
import io.kumki.config.Problem;
import io.kumki.config.Section;
import io.kumki.config.environment.OwnVariables;
import io.kumki.dcs.cluster.LenientValues;
import io.kumki.dcs.json.ConfigPatch;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A configuration while the image's variables are applied to it, with all that is wrong so far. */
final class Draft {

    static final String IMAGE = "the image";

    private final LocalConfig written;
    private final Set<String> fixed;
    private final Map<String, String> environment;
    private final SortedMap<String, String> origins;
    private final Set<Problem> problems;
    private final Set<String> warnings;
    private Map<String, @Nullable Object> tree;

    /**
     * @param fixed paths that Kumki's own variables have set; they keep their values
     */
    Draft(LocalConfig written, Set<String> fixed, Map<String, String> environment) {
        this.written = written;
        this.fixed = fixed;
        this.environment = environment;
        this.tree = written.tree();
        this.origins = new TreeMap<>(written.origins());
        this.problems = new LinkedHashSet<>(written.problems());
        this.warnings = new LinkedHashSet<>(written.warnings());
    }

    SortedMap<String, String> environment() {
        return new TreeMap<>(environment);
    }

    /** The value under each name that is set and not empty, directly or by {@code NAME_FILE}. */
    List<Sourced> all(Variable variable) {
        List<Sourced> found = new ArrayList<>();
        for (String name : variable.names) {
            OwnVariables read = OwnVariables.foreign(name, environment);
            read.problems()
                    .forEach(wrong ->
                            problems.add(
                                    new Problem(wrong.variable(), wrong.value(), wrong.message())));
            read.values()
                    .forEach((key, value) ->
                            found.add(new Sourced(value, read.origins().getOrDefault(key, name))));
        }
        return found;
    }

    /** The variable's value. Different values under its several names are a problem. */
    Optional<Sourced> get(Variable variable) {
        List<Sourced> found = all(variable);
        for (Sourced other : found) {
            if (!other.value().equals(found.getFirst().value())) {
                refuse(
                        other.origin(),
                        "differs from "
                                + found.getFirst().origin()
                                + ", which means the same; remove one of them");
            }
        }
        return found.stream().findFirst();
    }

    Optional<Boolean> flag(Variable variable) {
        return parsed(variable, LenientValues::bool, "true or false");
    }

    boolean isTrue(Variable variable) {
        return flag(variable).orElse(false);
    }

    Optional<Integer> number(Variable variable, int least) {
        return parsed(
                variable,
                text ->
                        Optional.of(text)
                                .filter(digits -> digits.matches("\\d{1,9}"))
                                .map(Integer::valueOf)
                                .filter(number -> number >= least),
                "a whole number, at least " + least);
    }

    Optional<String> choice(Variable variable, List<String> allowed) {
        return parsed(
                variable,
                text -> Optional.of(text.toLowerCase(Locale.ROOT)).filter(allowed::contains),
                "one of " + String.join(", ", allowed));
    }

    Optional<Path> path(Variable variable) {
        return parsed(
                variable,
                text -> Optional.of(Path.of(text).normalize()).filter(Path::isAbsolute),
                "an absolute path");
    }

    /** Items that are separated by commas. */
    List<String> list(Variable variable) {
        return parsed(
                        variable,
                        text -> Optional.of(items(text)).filter(items -> !items.isEmpty()),
                        "a list such as a,b")
                .orElse(List.of());
    }

    static List<String> items(String text) {
        return Stream.of(text.split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .distinct()
                .toList();
    }

    private <T> Optional<T> parsed(
            Variable variable, Function<String, Optional<T>> parser, String expected) {
        return get(variable)
                .flatMap(given -> {
                    Optional<T> value = parser.apply(given.value().strip());
                    if (value.isEmpty()) {
                        refuse(given, "must be " + expected);
                    }
                    return value;
                });
    }

    /** The names under which these are set, for messages; empty if none is. */
    String names(Variable... variables) {
        return Stream.of(variables)
                .flatMap(variable -> all(variable).stream())
                .map(Sourced::origin)
                .collect(Collectors.joining(", "));
    }

    @Nullable Object at(String path) {
        return Section.at(tree, path);
    }

    Optional<String> text(String path) {
        return Optional.ofNullable(Section.scalar(at(path))).filter(text -> !text.isEmpty());
    }

    void copy(Variable variable, String path) {
        get(variable).ifPresent(given -> set(path, given.value(), given.origin()));
    }

    void setDefault(String path, Object value) {
        if (at(path) == null) {
            set(path, value, IMAGE);
        }
    }

    void set(String path, Object value, String origin) {
        if (!fixed.contains(path)) {
            put(List.of(path.split("\\.", -1)), value, origin);
        } else if (!value.equals(at(path))) {
            warn("%1$s and %2$s differ: %1$s is used".formatted(written.origin(path), origin));
        }
    }

    /** As {@link #set}, for keys that may contain dots. */
    void put(List<String> keys, Object value, String origin) {
        Map<String, @Nullable Object> patch = Collections.singletonMap(keys.getLast(), value);
        for (String key : keys.subList(0, keys.size() - 1).reversed()) {
            patch = Collections.singletonMap(key, patch);
        }
        tree = ConfigPatch.apply(tree, patch);
        origins.put(String.join(".", keys), origin);
    }

    /** Shows the value, so it must not be a secret. */
    void refuse(Sourced given, String message) {
        problems.add(new Problem(given.origin(), given.value(), message));
    }

    /** Shows the value, so it must not be a secret. Does nothing if the variable isn't set. */
    void refuse(Variable variable, String message) {
        get(variable).ifPresent(given -> refuse(given, message));
    }

    void refuse(String name, String message) {
        problems.add(new Problem(name, "", message));
    }

    /** Ends a first start. A volume that has a database starts with a warning. */
    void refuseFirstStart(String name, String message) {
        if (Identity.hasData(this)) {
            warn(name + ": " + message);
        } else {
            refuse(name, message);
        }
    }

    /** A draft of the same sources, for an attempt that must leave this one unchanged. */
    Draft blank() {
        Draft blank = new Draft(written, fixed, environment);
        blank.problems.clear();
        return blank;
    }

    List<Problem> problems() {
        return List.copyOf(problems);
    }

    void warn(String sentence) {
        warnings.add(sentence);
    }

    /** Warns of those that are set. */
    void ignore(String reason, Variable... variables) {
        for (Variable variable : variables) {
            all(variable).forEach(given -> warn(given.origin() + " is ignored: " + reason));
        }
    }

    LocalConfig finish(ImageSetup setup) {
        return new LocalConfig(
                written.source(),
                tree,
                origins,
                List.copyOf(problems),
                written.mistakes(),
                List.copyOf(warnings),
                Optional.of(setup));
    }
}
