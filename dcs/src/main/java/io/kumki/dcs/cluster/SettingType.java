package io.kumki.dcs.cluster;

import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The type, range and default of a {@link ClusterSetting}. As in Patroni, any value can be stored.
 * So a type says both what members make of a value, and what the operator should learn about it.
 */
public sealed interface SettingType {

    /** Ten years. Sums of such durations still fit into a long as nanoseconds. */
    long MAX_SECONDS = 10L * 366 * 24 * 3600;

    String REFUSED = "members refuse the whole new configuration and keep the previous one";
    String IGNORED = "members ignore it";

    /** Empty if members use the value as it is written. */
    Optional<Deviation> deviation(Object value);

    /** What would be allowed, and what members do instead. */
    record Deviation(String allowed, String consequence) {

        private static final String TRUTH = "true or false (on, off, yes, no, 1, 0)";
        private static final String DEFAULT = "members take the default";

        private static Optional<Deviation> when(boolean wrong, String allowed, String consequence) {
            return wrong ? Optional.of(new Deviation(allowed, consequence)) : Optional.empty();
        }

        private static Optional<Deviation> ofLength(long seconds) {
            return when(
                    seconds > MAX_SECONDS,
                    "at most " + MAX_SECONDS + " seconds",
                    "members take the largest allowed");
        }

        public String text(String key, Object value) {
            return "%s: %s (allowed: %s): %s".formatted(key, value, allowed, consequence);
        }
    }

    /** A type with a single value and a default. */
    sealed interface Scalar extends SettingType {
        /**
         * What members use: the default if the value is absent or of another type, and otherwise
         * the nearest value in the range.
         */
        Object read(@Nullable Object value);
    }

    /** A {@link Boolean}. */
    record Flag(boolean standard) implements Scalar {

        /** False by default. */
        public Flag() {
            this(false);
        }

        @Override
        public Boolean read(@Nullable Object value) {
            return LenientValues.bool(value).orElse(standard);
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(
                    LenientValues.bool(value).isEmpty(),
                    Deviation.TRUTH,
                    "members treat it as " + standard);
        }
    }

    /** A whole number. The limits of a long stand for no limit. */
    record Count(long least, long most, long standard) implements Scalar {

        static Count from(long least, long standard) {
            return new Count(least, Long.MAX_VALUE, standard);
        }

        @Override
        public Long read(@Nullable Object value) {
            return Math.clamp(LenientValues.integer(value).orElse(standard), least, most);
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            OptionalLong written = LenientValues.integer(value);
            long used = read(value);
            return written.isEmpty()
                    ? Optional.of(new Deviation(allowed(), Deviation.DEFAULT))
                    : Deviation.when(
                            written.getAsLong() != used, allowed(), "members take " + used);
        }

        private String allowed() {
            if (most != Long.MAX_VALUE) {
                return "a whole number from " + least + " to " + most;
            }
            return least == Long.MIN_VALUE ? "a whole number" : "a whole number, at least " + least;
        }
    }

    /**
     * Whole seconds, without a unit. A negative number counts as 0, and is worth a remark only
     * below {@code least}.
     */
    record Timeout(long least, long standard) implements Scalar {
        @Override
        public Duration read(@Nullable Object value) {
            return Duration.ofSeconds(
                    Math.clamp(LenientValues.integer(value).orElse(standard), 0, MAX_SECONDS));
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Count.from(least, standard)
                    .deviation(value)
                    .or(() -> Deviation.ofLength(LenientValues.integer(value).orElseThrow()));
        }
    }

    /** One of the three times of {@link ClusterSettings.Timing}, in whole seconds. */
    record LoopTime(long least, long standard) implements Scalar {
        @Override
        public Duration read(@Nullable Object value) {
            return Duration.ofSeconds(
                    Math.clamp(LenientValues.integer(value).orElse(standard), least, MAX_SECONDS));
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            String allowed = "a whole number of seconds, at least " + least;
            OptionalLong seconds = LenientValues.integer(value);
            return seconds.isEmpty()
                    ? Optional.of(new Deviation(allowed, REFUSED))
                    : Deviation.when(
                                    seconds.getAsLong() < least,
                                    allowed,
                                    "members take the smallest allowed")
                            .or(() -> Deviation.ofLength(seconds.getAsLong()));
        }
    }

    /** Seconds, or a number with a unit. A value that is too short gives the default. */
    record TimeSpan(Shortest shortest, Duration standard) implements Scalar {

        /** The lower end of the range. */
        public enum Shortest {
            ZERO,
            ABOVE_ZERO
        }

        @Override
        public Duration read(@Nullable Object value) {
            Duration longest = Duration.ofSeconds(MAX_SECONDS);
            return longEnough(value).map(time -> Durations.shorter(time, longest)).orElse(standard);
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            Optional<Duration> time = longEnough(value);
            String least = shortest == Shortest.ZERO ? "at least 0" : "more than 0";
            return time.isPresent()
                    ? Deviation.ofLength(time.get().toSeconds())
                    : Optional.of(
                            new Deviation(
                                    "seconds, or a number with s, min, h or d, " + least,
                                    Deviation.DEFAULT));
        }

        private Optional<Duration> longEnough(@Nullable Object value) {
            return LenientValues.seconds(value)
                    .filter(time ->
                            time.isPositive() || (time.isZero() && shortest == Shortest.ZERO));
        }
    }

    /** A {@link SynchronousMode}, which is off by default. */
    record Synchronous() implements Scalar {
        @Override
        public SynchronousMode read(@Nullable Object value) {
            if (String.valueOf(value).equalsIgnoreCase("quorum")) {
                return SynchronousMode.QUORUM;
            }
            return new Flag().read(value) ? SynchronousMode.ON : SynchronousMode.OFF;
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(
                    LenientValues.bool(value).isEmpty() && read(value) != SynchronousMode.QUORUM,
                    Deviation.TRUTH + ", or quorum",
                    "members take false");
        }
    }

    /** A {@link CrossSite}, which is {@code any} by default. */
    record SiteChoice() implements Scalar {
        @Override
        public CrossSite read(@Nullable Object value) {
            return CrossSite.parse(String.valueOf(value)).orElse(CrossSite.ANY);
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(
                    CrossSite.parse(String.valueOf(value)).isEmpty(),
                    "one of " + String.join(", ", CrossSite.words()),
                    "members take any");
        }
    }

    /** A mapping to names of sites. */
    record SiteNames() implements SettingType {
        /** The entries whose value is a valid name. */
        static SortedMap<String, Site> read(@Nullable Object value) {
            SortedMap<String, Site> sites = new TreeMap<>();
            if (value instanceof Map<?, ?> entries) {
                entries.forEach((key, name) -> {
                    if (name instanceof String text) {
                        Site.parse(text).ifPresent(site -> sites.put(String.valueOf(key), site));
                    }
                });
            }
            return Collections.unmodifiableSortedMap(sites);
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(
                    !(value instanceof Map<?, ?> entries)
                            || entries.values().stream().filter(Objects::nonNull).count()
                                    != read(value).size(),
                    "a mapping to names of sites, in quotes if they look like a number",
                    "members ignore the other entries");
        }
    }

    /** One of PgBouncer's modes. */
    record PoolModeName() implements SettingType {
        public static final List<String> NAMES = List.of("session", "transaction", "statement");

        /** Empty if the value is absent, or isn't a mode. */
        public static Optional<String> read(@Nullable Object value) {
            return NAMES.stream().filter(String.valueOf(value)::equalsIgnoreCase).findFirst();
        }

        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(
                    read(value).isEmpty(), "one of " + String.join(", ", NAMES), IGNORED);
        }
    }

    /** A mapping whose content has a reader of its own. */
    record Mapping(String consequenceOfAnotherType) implements SettingType {
        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(!(value instanceof Map), "a mapping", consequenceOfAnotherType);
        }
    }

    /** A list whose content has a reader of its own. */
    record ListOfMappings() implements SettingType {
        @Override
        public Optional<Deviation> deviation(Object value) {
            return Deviation.when(!(value instanceof List), "a list of mappings", IGNORED);
        }
    }

    /** The section that {@link StandbySection} reads and checks. */
    record Remote() implements SettingType {
        @Override
        public Optional<Deviation> deviation(Object value) {
            return Optional.empty();
        }
    }

    /**
     * Only versions of Patroni after 4.1 apply it. {@link DynamicKeys#unsupported} has the warning.
     */
    record Unsupported() implements SettingType {
        @Override
        public Optional<Deviation> deviation(Object value) {
            return Optional.empty();
        }
    }
}
