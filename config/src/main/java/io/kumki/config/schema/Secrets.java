package io.kumki.config.schema;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Masks passwords in output and logs. */
public final class Secrets {

    private static final int MAX_SHOWN = 200;

    private static final Set<String> DESCRIBED =
            Settings.ALL.stream()
                    .filter(Setting::secret)
                    .map(Setting::name)
                    .collect(Collectors.toUnmodifiableSet());

    /**
     * These sections hold a user and a password. A plain value in their place may be the password.
     */
    private static final Set<String> SECTIONS =
            Set.of("authentication", "superuser", "replication", "rewind");

    /**
     * In lines and commands: {@code ldapbindpasswd="x"}, {@code PGPASSWORD=x}, {@code --token x}.
     */
    private static final Pattern IN_TEXT =
            Pattern.compile(
                    "((?i)[\\w-]*(?:passw(?:or)?d|passphrase|secret|token|api_?key)\\w*(?:\\s*[=:]\\s*|(?<=--[\\w-]{1,40})\\s+))"
                            + "(\"[^\"]*\"|'[^']*'|[^\\s,;]+)");

    private static final Pattern AUTHORIZATION =
            Pattern.compile("((?i)\\b(?:bearer|basic)\\s+)[A-Za-z0-9+/=._~-]{4,}");

    /** Headers, and keys of whatever else may be written. */
    private static final Pattern SECRET_KEY =
            Pattern.compile(
                    "(?i)authorization|(?:set-)?cookie|.*passphrase.*|.*(?:password|secret|token|api[-_]?key)");

    private Secrets() {}

    /** The value as text, at most some 200 characters of it. */
    public static String shown(String path, @Nullable Object value) {
        if (path.endsWith("authentication.rewind") && value instanceof List) {
            return "***";
        }
        String text = String.valueOf(masked(path.substring(path.lastIndexOf('.') + 1), value));
        return text.length() > MAX_SHOWN ? text.substring(0, MAX_SHOWN) + "…" : text;
    }

    /** {@code postgresql.rewind} has the same name as a role's section. */
    private static boolean isOptions(String name, Object value) {
        return name.equals("rewind") && value instanceof List;
    }

    private static String inText(String text) {
        String masked = text.replaceAll("://[^/@\\s]*@", "://***@");
        masked = IN_TEXT.matcher(masked).replaceAll("$1***");
        return AUTHORIZATION.matcher(masked).replaceAll("$1***");
    }

    /** A copy with {@code ***} for secrets. */
    public static @Nullable Object masked(String key, @Nullable Object value) {
        String name = key.toLowerCase(Locale.ROOT);
        if (value != null
                && (SECRET_KEY.matcher(name).matches()
                        || DESCRIBED.contains(name)
                        || name.equals("auth_data")
                        || name.endsWith("conninfo")
                        || (SECTIONS.contains(name)
                                && !(value instanceof Map)
                                && !isOptions(name, value)))) {
            return "***";
        }
        return switch (value) {
            case Map<?, ?> map -> {
                Map<String, @Nullable Object> copy = new LinkedHashMap<>();
                map.forEach((inner, item) ->
                        copy.put(String.valueOf(inner), masked(String.valueOf(inner), item)));
                yield copy;
            }
            case List<?> list -> {
                List<@Nullable Object> copy = new ArrayList<>();
                list.forEach(item -> copy.add(masked("", item)));
                yield copy;
            }
            case String text -> inText(text);
            case null, default -> value;
        };
    }
}
