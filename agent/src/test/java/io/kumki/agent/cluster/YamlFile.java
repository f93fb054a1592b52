package io.kumki.agent.cluster;

import java.io.StringReader;
import java.io.StringWriter;
import java.util.List;
import java.util.Optional;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Edits YAML by the paths of its keys, such as {@code postgresql.parameters.fsync}. Each value is
 * written in YAML too. An edit fails if its path doesn't fit the file.
 */
final class YamlFile {

    private final Node root;

    YamlFile(String text) {
        root = parse(text);
    }

    /** Adds or replaces a key. The section around it must exist. */
    YamlFile set(String path, Object value) {
        List<NodeTuple> section = sectionAround(path);
        NodeTuple entry = new NodeTuple(parse(lastKey(path)), parse(value.toString()));
        find(section, lastKey(path))
                .ifPresentOrElse(
                        old -> section.set(section.indexOf(old), entry), () -> section.add(entry));
        return this;
    }

    /** Adds or replaces several keys of an existing section. */
    YamlFile setAll(String path, String keys) {
        List<NodeTuple> section = entries(path, get(path));
        for (NodeTuple entry : entries(keys, parse(keys))) {
            section.removeIf(old -> name(old).equals(name(entry)));
            section.add(entry);
        }
        return this;
    }

    YamlFile remove(String path) {
        sectionAround(path).remove(entry(path));
        return this;
    }

    /** Adds an item at the beginning of an existing list. */
    YamlFile addFirst(String path, String item) {
        items(path).addFirst(parse(item));
        return this;
    }

    /** Adds an item at the end of an existing list. */
    YamlFile addLast(String path, String item) {
        items(path).addLast(parse(item));
        return this;
    }

    /** Removes a list's item that is a plain text. */
    YamlFile removeItem(String path, String item) {
        if (!items(path)
                .removeIf(old -> old instanceof ScalarNode s && s.getValue().equals(item))) {
            throw new AssertionError("the list " + path + " has no item " + item);
        }
        return this;
    }

    /** The value of a key, in YAML. */
    String value(String path) {
        return print(get(path));
    }

    String text() {
        return print(root);
    }

    private Node get(String path) {
        return entry(path).getValueNode();
    }

    private NodeTuple entry(String path) {
        return find(sectionAround(path), lastKey(path))
                .orElseThrow(() -> new AssertionError("there is no key " + path));
    }

    private List<NodeTuple> sectionAround(String path) {
        int dot = path.lastIndexOf('.');
        if (dot < 0) {
            return entries("the file", root);
        }
        String parent = path.substring(0, dot);
        return entries(parent, get(parent));
    }

    private List<Node> items(String path) {
        if (get(path) instanceof SequenceNode list) {
            return list.getValue();
        }
        throw new AssertionError(path + " isn't a list");
    }

    private static List<NodeTuple> entries(String what, Node node) {
        if (node instanceof MappingNode section) {
            return section.getValue();
        }
        throw new AssertionError(what + " isn't a section");
    }

    /** If a key occurs twice, the agent uses the last one. */
    private static Optional<NodeTuple> find(List<NodeTuple> section, String key) {
        return section.reversed().stream().filter(entry -> name(entry).equals(key)).findFirst();
    }

    private static String name(NodeTuple entry) {
        return ((ScalarNode) entry.getKeyNode()).getValue();
    }

    private static String lastKey(String path) {
        return path.substring(path.lastIndexOf('.') + 1);
    }

    private static Node parse(String text) {
        return Optional.ofNullable(new Yaml().compose(new StringReader(text)))
                .orElseThrow(() -> new AssertionError("there is no value in '" + text + "'"));
    }

    private static String print(Node node) {
        DumperOptions options = new DumperOptions();
        options.setSplitLines(false);
        options.setIndicatorIndent(2);
        options.setIndentWithIndicator(true);
        StringWriter text = new StringWriter();
        new Yaml(options).serialize(node, text);
        return text.toString();
    }
}
