package io.kumki.agent.config.source;

import io.kumki.agent.config.ImageSetup;
import io.kumki.config.Problem;
import io.kumki.config.schema.Secrets;
import io.kumki.config.source.YamlText;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The merged local configuration as it was written: files under the environment.
 *
 * @param source file, directory or {@code environment}, for messages
 * @param tree nested maps with text keys, lists, text, numbers, booleans, nulls
 * @param origins path of a value, or of the mapping it is in, to the file or variable that set it
 * @param problems what can't be used at all
 * @param mistakes what a node runs with, although it can't be meant so
 * @param warnings what was ignored on the way, one sentence each
 * @param image present in the container image
 */
public record LocalConfig(
        String source,
        Map<String, @Nullable Object> tree,
        SortedMap<String, String> origins,
        List<Problem> problems,
        List<Problem> mistakes,
        List<String> warnings,
        Optional<ImageSetup> image) {

    // not the compact form: it loses the annotation on the map's values for other modules
    public LocalConfig(
            String source,
            Map<String, @Nullable Object> tree,
            SortedMap<String, String> origins,
            List<Problem> problems,
            List<Problem> mistakes,
            List<String> warnings,
            Optional<ImageSetup> image) {
        this.image = image;
        this.source = source;
        this.tree = Collections.unmodifiableMap(new LinkedHashMap<>(tree));
        this.origins = Collections.unmodifiableSortedMap(new TreeMap<>(origins));
        this.problems = List.copyOf(problems);
        this.mistakes = List.copyOf(mistakes);
        this.warnings = List.copyOf(warnings);
    }

    /** Whether it is that of one server without etcd. */
    boolean standalone() {
        return image.filter(ImageSetup::standalone).isPresent();
    }

    /** The file or variable that set the value at a path. */
    public String origin(String path) {
        for (String part = path; ; part = part.substring(0, part.lastIndexOf('.'))) {
            String origin = origins.get(part);
            if (origin != null || part.lastIndexOf('.') < 0) {
                return origin == null ? source : origin;
            }
        }
    }

    /** As YAML, block style, keys sorted, passwords included: {@code --print}. */
    public String toYaml() {
        return YamlText.print(tree);
    }

    @Override
    public String toString() {
        return "LocalConfig[source=" + source + ", tree=" + Secrets.masked("", tree) + "]";
    }
}
