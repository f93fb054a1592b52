package io.kumki.ctl.setup;

import io.kumki.ctl.console.CtlException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The passwords of a cluster, and the passphrase of its backups.
 *
 * <p>The directory never learns whether the cluster has taken renewed passwords. So it keeps the
 * previous ones, and a new machine gets both.
 */
public final class Passwords {

    /** What a password is for. The names are the keys of the file. */
    public enum Use {
        superuser,
        replication,
        rewind,
        /** Optional. Without it, the agents derive the pooler's from the replication password. */
        pooler,
        rest,
        application,
        backups,
        /** Optional. That of {@link EtcdAccount#user}. */
        etcd
    }

    private static final List<Use> OPTIONAL = List.of(Use.pooler, Use.etcd);

    /** The passwords that a renewal changes. Each names a section of the agent's file. */
    public static final List<Use> RENEWED = List.of(Use.superuser, Use.replication, Use.rewind);

    static final String FILE = "passwords.yml";

    private static final String PREVIOUS = "previous_";
    private static final String RENEWED_IN = "renewed_in";

    private static final String ALPHABET =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
    private static final int LENGTH = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final Map<Use, String> values;
    private final Map<Use, String> previous;
    private final int renewedIn;

    private Passwords(Map<Use, String> values, Map<Use, String> previous, int renewedIn) {
        this.values = values;
        this.previous = previous;
        this.renewedIn = renewedIn;
    }

    static Passwords random(Optional<String> ofEtcd) {
        Map<Use, String> values = new EnumMap<>(Use.class);
        for (Use use : Use.values()) {
            values.put(use, randomText());
        }
        OPTIONAL.forEach(values::remove);
        ofEtcd.ifPresent(text -> values.put(Use.etcd, line("etcd's password", text)));
        return new Passwords(values, Map.of(), 0);
    }

    /** Letters and digits, so it needs no quotes anywhere. */
    public static String randomText() {
        return RANDOM.ints(LENGTH, 0, ALPHABET.length())
                .mapToObj(index -> ALPHABET.substring(index, index + 1))
                .collect(Collectors.joining());
    }

    static Passwords parse(String text, String file) {
        List<String> keys = new ArrayList<>();
        List.of(Use.values()).forEach(use -> keys.add(use.name()));
        RENEWED.forEach(use -> keys.add(PREVIOUS + use));
        keys.add(RENEWED_IN);
        return YamlFields.read(text, file, keys, Passwords::read);
    }

    private static Passwords read(YamlFields fields) {
        Map<Use, String> values = new EnumMap<>(Use.class);
        for (Use use : Use.values()) {
            if (!OPTIONAL.contains(use) || fields.has(use.name())) {
                values.put(use, line(use.name(), fields.text(use.name())));
            }
        }
        if (!fields.has(RENEWED_IN)) {
            return new Passwords(values, Map.of(), 0);
        }
        Map<Use, String> previous = new EnumMap<>(Use.class);
        RENEWED.forEach(
                use -> previous.put(use, line(PREVIOUS + use, fields.text(PREVIOUS + use))));
        return new Passwords(values, previous, fields.count(RENEWED_IN));
    }

    private static String line(String key, String value) {
        if (!value.matches("[^\\p{C}\\p{Zl}\\p{Zp}]+") || !value.equals(value.strip())) {
            throw new CtlException(
                    key + " must be one line that isn't empty, without blanks at its ends");
        }
        return value;
    }

    /** Keeps a renewal that was interrupted before it wrote that revision. */
    Passwords renewed(int revision) {
        if (renewedIn == revision) {
            return this;
        }
        Map<Use, String> next = new EnumMap<>(values);
        Map<Use, String> old = new EnumMap<>(Use.class);
        for (Use use : RENEWED) {
            old.put(use, of(use));
            next.put(use, randomText());
        }
        return new Passwords(next, old, revision);
    }

    Passwords withoutPrevious() {
        return new Passwords(values, Map.of(), 0);
    }

    /** For an optional one, use {@link #find}. */
    public String of(Use use) {
        return Objects.requireNonNull(values.get(use));
    }

    public Optional<String> find(Use use) {
        return Optional.ofNullable(values.get(use));
    }

    /** The password before the last renewal, which the cluster may still have. */
    public Optional<String> previous(Use use) {
        return Optional.ofNullable(previous.get(use));
    }

    /** The revision of the last renewal, or 0. */
    public int renewedIn() {
        return renewedIn;
    }

    /**
     * Gives the template each password in quotes, at places such as {@code rest_password}. A
     * renewed role gets both passwords, as two lines of its section in {@code kumki.yml}.
     */
    public Template fill(Template template) {
        template.with("pooler_password", "null # so it changes with the replication password");
        values.forEach((use, value) ->
                template.with(
                        use + "_password",
                        previous(use)
                                        .map(old ->
                                                Template.quoted(old) + "\n      next_password: ")
                                        .orElse("")
                                + Template.quoted(value)));
        return template;
    }

    String text() {
        StringBuilder more = new StringBuilder();
        OPTIONAL.forEach(use -> more.append(Template.line(use.name(), find(use))));
        if (!previous.isEmpty()) {
            more.append("\n# From \"kumkictl passwords renew\". The cluster may still have these:");
            previous.forEach((use, value) ->
                    more.append("\n" + PREVIOUS + use + ": " + Template.quoted(value)));
            more.append("\n" + RENEWED_IN + ": " + renewedIn);
        }
        Template template = new Template(FILE).with("more", more);
        values.forEach((use, value) -> template.with(use.name(), Template.quoted(value)));
        return template.text();
    }
}
