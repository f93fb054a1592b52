package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.security.SecureRandom;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The passwords of a cluster, and the passphrase of its backups. */
public final class Passwords {

    /** What a password is for. The names are the keys of the file. */
    public enum Use {
        superuser,
        replication,
        rewind,
        pooler,
        rest,
        application,
        backups
    }

    static final String FILE = "passwords.yml";

    private static final String ALPHABET =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private static final int LENGTH = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Map<Use, String> values = new EnumMap<>(Use.class);

    private Passwords(Function<Use, String> source) {
        for (Use use : Use.values()) {
            String value = source.apply(use);
            if (!value.matches("[^\\p{C}\\p{Zl}\\p{Zp}]+") || !value.equals(value.strip())) {
                throw new CtlException(
                        use + " must be one line that isn't empty, without blanks at its ends");
            }
            values.put(use, value);
        }
    }

    static Passwords random() {
        return new Passwords(_ -> randomText());
    }

    static String randomText() {
        return RANDOM.ints(LENGTH, 0, ALPHABET.length())
                .mapToObj(index -> ALPHABET.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    static Passwords parse(String text, String file) {
        return Fields.read(
                text,
                file,
                Stream.of(Use.values()).map(Use::name).toList(),
                fields -> new Passwords(use -> fields.text(use.name())));
    }

    public String of(Use use) {
        return Objects.requireNonNull(values.get(use));
    }

    /** Gives the template each password in quotes, at places such as {@code rest_password}. */
    public Template fill(Template template) {
        values.forEach((use, value) -> template.with(use + "_password", Template.quoted(value)));
        return template;
    }

    String text() {
        return fill(new Template(FILE)).text();
    }
}
