package io.kumki.config.schema;

import io.kumki.dcs.cluster.ClusterSetting;
import io.kumki.dcs.cluster.ClusterSetting.Validation;
import io.kumki.dcs.cluster.CrossSite;
import io.kumki.dcs.cluster.SettingType;
import java.util.Comparator;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The dynamic configuration as a part of the node's file, below {@code bootstrap.dcs}. It is
 * derived from {@link ClusterSetting}.
 */
final class ClusterSchema {

    private ClusterSchema() {}

    /** With paths relative to {@code bootstrap.dcs}. */
    static Stream<Setting> settings() {
        // the manual lists the older names of single values first
        Stream<Setting> olderNames =
                Stream.of(ClusterSetting.values())
                        .sorted(
                                Comparator.comparing(
                                        one -> !(one.type() instanceof SettingType.Scalar)))
                        .flatMap(one ->
                                one.olderKeys().stream()
                                        .map(older ->
                                                Setting.key(older, Form.ANY)
                                                        .olderNameOf(one.key())));
        return Stream.concat(
                Stream.of(ClusterSetting.values())
                        .flatMap(one -> Stream.concat(Stream.of(describe(one)), inside(one))),
                olderNames);
    }

    private static Stream<Setting> inside(ClusterSetting section) {
        return Stream.of(ClusterSectionKey.values())
                .map(Key::setting)
                .filter(inner -> inner.path().startsWith(section.key() + "."));
    }

    private static Setting describe(ClusterSetting one) {
        Setting setting = Setting.key(one.key(), form(one));
        if (one.type() instanceof SettingType.Unsupported) {
            return setting.ignored(one.meaning());
        }
        Setting listed = one.meaning().isEmpty() ? setting : setting.means(one.meaning());
        return one.type() instanceof SettingType.Scalar
                ? listed.byDefault(one.plainValue(Map.of()))
                : listed;
    }

    private static Form form(ClusterSetting one) {
        return switch (one.validation()) {
            case Validation.ByType _ -> form(one.type());
            case Validation.From(long least) -> Form.atLeast(least);
            case Validation.None _ -> Form.unchecked(kind(one.type()));
        };
    }

    /** Accepts only what members apply as it is written. */
    private static Form asMembersRead(SettingType type, String expected) {
        Predicate<@Nullable Object> fits =
                value -> value == null || type.deviation(value).isEmpty();
        return new Form(
                expected, fits, value -> Form.unless(fits.test(value), "must be " + expected));
    }

    private static Form form(SettingType type) {
        return switch (type) {
            case SettingType.Flag _ -> Form.BOOLEAN;
            case SettingType.Count count ->
                    Form.number(count.least(), count.most()).runsWithAnyNumber();
            case SettingType.Timeout timeout -> Form.atLeast(timeout.least());
            case SettingType.LoopTime time -> Form.atLeast(time.least());
            case SettingType.TimeSpan span ->
                    Form.seconds(span.shortest() == SettingType.TimeSpan.Shortest.ZERO ? 0 : 1)
                            .runsWithAnyNumber();
            case SettingType.PoolModeName _ ->
                    asMembersRead(
                            type, "one of " + String.join(", ", SettingType.PoolModeName.NAMES));
            case SettingType.Synchronous _ -> SpecialForms.SYNCHRONOUS_MODE;
            case SettingType.SiteChoice _ ->
                    asMembersRead(type, "one of " + String.join(", ", CrossSite.words()));
            case SettingType.SiteNames _ ->
                    asMembersRead(
                            type,
                            "a mapping to names of sites (in quotes if they look like a number)");
            case SettingType.Mapping _, SettingType.Remote _ -> Form.MAPPING;
            case SettingType.ListOfMappings _ -> Form.TEXTS_OR_MAPPINGS;
            case SettingType.Unsupported _ -> Form.ANY;
        };
    }

    /** What the manual calls the type of a setting that isn't validated. */
    private static String kind(SettingType type) {
        return switch (type) {
            case SettingType.Flag _ -> "true or false";
            case SettingType.Count _, SettingType.Timeout _, SettingType.LoopTime _ -> "an integer";
            case SettingType.Mapping _, SettingType.SiteNames _, SettingType.Remote _ ->
                    "a mapping";
            case SettingType.ListOfMappings _ -> "a list";
            case SettingType.TimeSpan _,
                    SettingType.PoolModeName _,
                    SettingType.Synchronous _,
                    SettingType.SiteChoice _,
                    SettingType.Unsupported _ ->
                    form(type).expected();
        };
    }
}
