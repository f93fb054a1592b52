package io.kumki.restapi.probes;

import io.kumki.restapi.http.Answer;
import io.kumki.restapi.http.Refusal;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A health check's parameter that asks for a wait, such as {@code timeout=200ms}. */
final class WaitParameter {

    /** Equal to the idle timeout of connections. */
    static final Duration LONGEST = Duration.ofSeconds(10);

    private static final Pattern LIMIT = Pattern.compile("(\\d{1,6})(ms|s)");

    private WaitParameter() {}

    static Duration parse(String name, String text) {
        Matcher matcher = LIMIT.matcher(text);
        if (matcher.matches()) {
            long number = Long.parseLong(matcher.group(1));
            Duration limit =
                    matcher.group(2).equals("s")
                            ? Duration.ofSeconds(number)
                            : Duration.ofMillis(number);
            if (limit.compareTo(LONGEST) <= 0) {
                return limit;
            }
        }
        throw Refusal.text(
                400,
                name
                        + "=\""
                        + Answer.shown(text)
                        + "\" can't be used: it must be a whole number with the unit ms or s, from"
                        + " 0ms to "
                        + LONGEST.toSeconds()
                        + "s, such as 200ms");
    }
}
