package io.kumki.config.schema;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The description of one setting or section. Begin with {@link #key}.
 *
 * @param path keys joined by dots
 * @param meaning its sentence in {@code docs/reference/settings.md}
 * @param example shown when a required setting is missing
 * @param defaultNote describes a default that isn't a fixed value
 * @param printsDefault whether {@code --dry-run} prints {@code defaultValue}
 * @param variables without their prefix; a later one overrides an earlier one
 * @param secret whether output masks the values of all keys with this name
 * @param open whether this section may hold keys besides the described ones
 */
@RecordBuilder
public record Setting(
        String path,
        Form form,
        Listing listing,
        String meaning,
        Need need,
        String example,
        Optional<Object> defaultValue,
        String defaultNote,
        boolean printsDefault,
        List<String> variables,
        Conversion conversion,
        boolean secret,
        boolean open)
        implements SettingBuilder.With {

    /** Whether a key must be there when the section that holds it is. */
    public enum Need {
        NO,
        /** {@code --validate-config} asks for it; a node runs without. */
        STRICTLY,
        /** A node can't run without. */
        ALWAYS
    }

    /** How {@code docs/reference/settings.md} lists a key. */
    public enum Listing {
        /** A section, or a key that another row explains. */
        NONE,
        CURRENT,
        OLDER_NAME,
        IGNORED
    }

    public Setting {
        variables = List.copyOf(variables);
    }

    /** An optional key without a default or a variable. */
    static Setting key(String path, Form form) {
        return new Setting(
                path,
                form,
                Listing.NONE,
                "",
                Need.NO,
                "",
                Optional.empty(),
                "",
                false,
                List.of(),
                Conversion.TEXT,
                false,
                false);
    }

    /** The last part of the path. */
    public String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    /** The path of the section that holds it; empty at the top. */
    public String parent() {
        return path.substring(0, Math.max(0, path.lastIndexOf('.')));
    }

    Setting means(String sentence) {
        return withListing(Listing.CURRENT).withMeaning(sentence);
    }

    Setting olderNameOf(String current) {
        return withListing(Listing.OLDER_NAME).withMeaning("`" + current + "`");
    }

    Setting ignored(String note) {
        return withListing(Listing.IGNORED).withMeaning(note);
    }

    Setting unlisted() {
        return withListing(Listing.NONE);
    }

    Setting required(String sample) {
        return withNeed(Need.ALWAYS).withExample(sample);
    }

    Setting requiredStrictly() {
        return withNeed(Need.STRICTLY);
    }

    Setting byDefault(Object value) {
        return withDefaultValue(Optional.of(value));
    }

    Setting derivedDefault(String note) {
        return withDefaultNote(note);
    }

    Setting inDryRun() {
        return withPrintsDefault(true);
    }

    Setting variable(String name) {
        return withVariables(Stream.concat(variables.stream(), Stream.of(name)).toList());
    }

    Setting variable(String name, Conversion ofText) {
        return variable(name).withConversion(ofText);
    }

    Setting masked() {
        return withSecret(true);
    }

    Setting allowsOtherKeys() {
        return withOpen(true);
    }

    Setting below(Setting section) {
        return withPath(section.path + "." + path);
    }
}
