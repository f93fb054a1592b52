package io.kumki.config.schema;

import io.kumki.dcs.cluster.IpNetwork;
import io.kumki.dcs.cluster.Site;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The forms that only one or two settings have. */
final class SpecialForms {

    static final Form SYNCHRONOUS_MODE =
            new Form(
                    "on, off or quorum",
                    value ->
                            Form.BOOLEAN.usable().test(value)
                                    || value instanceof String text
                                            && text.equalsIgnoreCase("quorum"),
                    value ->
                            Form.unless(
                                    value instanceof Boolean || "quorum".equals(value),
                                    "is not a boolean"));

    static final Form ETCD_HOSTS =
            new Form(
                    "a list of HOST[:PORT], or text with commas between them",
                    value -> value instanceof String || Form.TEXTS.usable().test(value),
                    value ->
                            Form.unless(
                                    value instanceof String || value instanceof Iterable,
                                    "is not a list"));

    /** An invalid list would admit all clients or none. */
    static final Form ALLOWLIST =
            new Form(
                    "a list of networks such as 10.0.0.0/8, addresses and host names",
                    value ->
                            Form.TEXTS.usable().test(value)
                                    && value instanceof List<?> list
                                    && list.stream().allMatch(SpecialForms::isHostOrNetwork),
                    Form.TEXTS.strict());

    static final Form GUARD_MODE =
            new Form(
                    "off, automatic or required",
                    SpecialForms::isGuardMode,
                    value -> Form.unless(isGuardMode(value), Form.WRONG_VALUE));

    static final Form POOL_SIZE = Form.yamlInteger(5, Integer.MAX_VALUE).runsWithAnything();

    private static final String SITE_NAME =
            Site.ALLOWED + " (in quotes if it looks like a number, yes or no)";

    static final Form SITE =
            new Form(
                    SITE_NAME,
                    SpecialForms::isSite,
                    value -> Form.unless(isSite(value), "must be " + SITE_NAME));

    private SpecialForms() {}

    /** YAML 1.1 reads a bare {@code off} as false. */
    private static boolean isGuardMode(@Nullable Object value) {
        return value instanceof Boolean flag && !flag
                || value instanceof String text
                        && List.of("off", "automatic", "required").contains(text);
    }

    private static boolean isSite(@Nullable Object value) {
        return value instanceof String text && Site.parse(text).isPresent();
    }

    private static boolean isHostOrNetwork(@Nullable Object entry) {
        String text = String.valueOf(entry);
        return text.matches("[^\\s\\[\\]/@,]+") || IpNetwork.parse(text).isPresent();
    }
}
