package io.kumki.config.environment;

import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Our variables, each under its {@code PATRONI_} name. {@code KUMKI_X} is another name of {@code
 * PATRONI_X} and wins over it; {@code X_FILE} of either names a file that holds the value of X, so
 * that a secret needn't stand in the environment.
 *
 * @param values by the name with {@code PATRONI_}
 * @param origins for each name, the variable that was actually set
 * @param problems what can't be used
 * @param warnings one sentence for each variable that overrides another
 */
public record OwnVariables(
        SortedMap<String, String> values,
        SortedMap<String, String> origins,
        List<Problem> problems,
        List<String> warnings) {

    public static final String PREFIX = "PATRONI_";
    private static final String OWN_PREFIX = "KUMKI_";
    private static final String FILE = "_FILE";

    /** Windows editors write this invisible character at the start of a file. */
    private static final String BYTE_ORDER_MARK = "\ufeff";

    /** Set in the container image: where its PostgreSQL programs are. */
    public static final String IMAGE = "KUMKI_IMAGE_BIN_DIR";

    /** Set by the image's entry point: the arguments {@code -c NAME=VALUE}, one on each line. */
    public static final String IMAGE_ARGUMENTS = "KUMKI_IMAGE_ARGUMENTS";

    private static final Set<String> READ_BY_IMAGE =
            Set.of(IMAGE, IMAGE_ARGUMENTS, "PATRONI_ENABLE", "KUMKI_EDITION");

    private static final long MAX_FILE_BYTES = 1 << 20;

    /**
     * A variable that can't be used.
     *
     * @param variable its name
     * @param value as given; never a secret, as it names a file
     * @param message what is wrong and what to do
     */
    public record Problem(String variable, String value, String message) {}

    // NullAway can't infer the components' types from a compact constructor
    public OwnVariables(
            SortedMap<String, String> values,
            SortedMap<String, String> origins,
            List<Problem> problems,
            List<String> warnings) {
        this.values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
        this.origins = Collections.unmodifiableSortedMap(new TreeMap<>(origins));
        this.problems = List.copyOf(problems);
        this.warnings = List.copyOf(warnings);
    }

    /** Reads Kumki's variables and the files that they name. */
    public static OwnVariables of(Map<String, String> environment) {
        SortedMap<String, String> variables = new TreeMap<>(environment);
        if (environment.containsKey(IMAGE)) {
            variables.keySet().removeAll(READ_BY_IMAGE);
        }
        Reader reader = new Reader(variables);
        reader.take(PREFIX);
        reader.take(OWN_PREFIX);
        return new OwnVariables(reader.values, reader.origins, reader.problems, reader.warnings);
    }

    /** Reads a variable without our prefix, or the file in {@code NAME_FILE}: at most one value. */
    public static OwnVariables foreign(String name, Map<String, String> environment) {
        Reader reader = new Reader(new TreeMap<>(environment));
        reader.takeForeign(name);
        return new OwnVariables(reader.values, reader.origins, reader.problems, reader.warnings);
    }

    private static final class Reader {
        private final SortedMap<String, String> environment;
        private final SortedMap<String, String> values = new TreeMap<>();
        private final SortedMap<String, String> origins = new TreeMap<>();
        private final List<Problem> problems = new ArrayList<>();
        private final List<String> warnings = new ArrayList<>();

        private Reader(SortedMap<String, String> environment) {
            this.environment = environment;
        }

        private void takeForeign(String name) {
            String text = environment.getOrDefault(name, "");
            if (!text.isEmpty()) {
                put(name, name, text);
            }
            String file = environment.getOrDefault(name + FILE, "");
            if (!file.isEmpty()) {
                file(name, name, name + FILE, file);
            }
        }

        private void take(String prefix) {
            environment.forEach((name, text) -> {
                if (name.startsWith(prefix)) {
                    String rest = name.substring(prefix.length());
                    if (!rest.endsWith(FILE)) {
                        put(rest, name, text);
                    } else if (!text.isEmpty()) {
                        String plain = rest.substring(0, rest.length() - FILE.length());
                        file(plain, prefix + plain, name, text);
                    }
                }
            });
        }

        private void file(String rest, String plain, String name, String file) {
            if (!environment.getOrDefault(plain, "").isEmpty()) {
                problems.add(
                        new Problem(name, file, plain + " is set as well: leave one of them out"));
                return;
            }
            try {
                Path path = Path.of(file);
                if (Files.size(path) > MAX_FILE_BYTES) {
                    problem(name, file, "the file is larger than " + MAX_FILE_BYTES + " bytes");
                    return;
                }
                String text = Files.readString(path).replaceFirst("\\R+\\z", "");
                if (text.startsWith(BYTE_ORDER_MARK)) {
                    text = text.substring(1);
                }
                if (text.isEmpty()) {
                    problem(name, file, "the file is empty: write the value into it");
                    return;
                }
                put(rest, name, text);
            } catch (NoSuchFileException e) {
                problem(name, file, "there is no such file: mount it, or correct the path");
            } catch (AccessDeniedException e) {
                problem(
                        name,
                        file,
                        "user "
                                + System.getProperty("user.name")
                                + " may not read the file: change its owner or mode");
            } catch (CharacterCodingException e) {
                problem(name, file, "the file is not UTF-8 text: save it as UTF-8");
            } catch (IOException | IllegalArgumentException e) {
                problem(name, file, "the file can't be read: " + e);
            }
        }

        private void problem(String name, String file, String message) {
            problems.add(new Problem(name, file, message));
        }

        private void put(String rest, String name, String text) {
            String key = PREFIX + rest;
            String before = values.get(key);
            if (text.isEmpty() && before != null && !before.isEmpty()) {
                return; // an empty variable counts as unset
            }
            if (before != null && !before.isEmpty() && !before.equals(text)) {
                warnings.add(name + " and " + origins.get(key) + " differ: " + name + " is used");
            }
            values.put(key, text);
            origins.put(key, name);
        }
    }
}
