package io.kumki.ctl.install.update;

import io.kumki.config.Section;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.install.machine.InstalledFiles;
import io.kumki.ctl.install.machine.MachineFiles;
import io.kumki.ctl.output.OperatorYaml;
import io.kumki.ctl.setup.Disk;
import io.kumki.ctl.setup.Template;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * The text of an installed {@code kumki.yml}. A change replaces only the lines of one key, so the
 * operator's comments and edits stay. Keys are paths with dots.
 */
record NodeFile(String text) {

    static NodeFile of(InstalledFiles files) {
        return new NodeFile(files.text(MachineFiles.NODE));
    }

    void write(InstalledFiles files) throws IOException {
        if (!equals(of(files))) {
            Disk.rewrite(files.at(MachineFiles.NODE), text);
        }
    }

    @Nullable Object get(String key) {
        return Section.at(values(), key);
    }

    Optional<String> value(String key) {
        return Optional.ofNullable(Section.scalar(get(key)));
    }

    /** Sets a key. A new one comes after {@code sibling}, which must exist. */
    NodeFile with(String key, String value, String sibling) {
        if (value(key).equals(Optional.of(value))) {
            return this;
        }
        Optional<NodeTuple> present = find(key);
        NodeTuple entry = present.or(() -> find(sibling)).orElseThrow(() -> uneditable(key));
        List<String> lines = new ArrayList<>(text.lines().toList());
        lines.add(
                lastLine(entry.getValueNode()) + 1,
                " ".repeat(entry.getKeyNode().getStartMark().getColumn())
                        + key.substring(key.lastIndexOf('.') + 1)
                        + ": "
                        + Template.quoted(value));
        present.ifPresent(old -> remove(old, lines));
        return checked(lines, key, value);
    }

    NodeFile without(String key) {
        Optional<NodeTuple> entry = find(key);
        if (entry.isEmpty()) {
            return this;
        }
        List<String> lines = new ArrayList<>(text.lines().toList());
        remove(entry.get(), lines);
        return checked(lines, key, null);
    }

    private static void remove(NodeTuple entry, List<String> lines) {
        int first = entry.getKeyNode().getStartMark().getLine();
        // an alias has the marks of its anchor
        lines.subList(first, Math.max(first, lastLine(entry.getValueNode())) + 1).clear();
    }

    /** A list's own end mark is at the next key, after any comments. */
    private static int lastLine(Node value) {
        return value instanceof SequenceNode list && !list.getValue().isEmpty()
                ? lastLine(list.getValue().getLast())
                : value.getEndMark().getLine();
    }

    /** The lines of a key may also hold others, such as in <code>{a: 1, b: 2}</code>. */
    private NodeFile checked(List<String> lines, String key, @Nullable String value) {
        NodeFile changed = new NodeFile(String.join("\n", lines) + "\n");
        try {
            if (ConfigTree.same(changed.values(), ConfigTree.set(values(), key, value))) {
                return changed;
            }
        } catch (CtlException e) {
            throw new CtlException(String.valueOf(uneditable(key).getMessage()), e);
        }
        throw uneditable(key);
    }

    private static CtlException uneditable(String key) {
        return new CtlException(
                "can't change %s in %s. Give each key of that section a line of its own, without braces or anchors, and repeat this command"
                        .formatted(key, MachineFiles.NODE));
    }

    private Map<String, @Nullable Object> values() {
        return OperatorYaml.parseMapping(text, MachineFiles.NODE.toString());
    }

    private Optional<NodeTuple> find(String key) {
        Node node = new Yaml().compose(new StringReader(text));
        Optional<NodeTuple> found = Optional.empty();
        for (String name : key.split("\\.", -1)) {
            found = node instanceof MappingNode mapping ? entry(mapping, name) : Optional.empty();
            if (found.isEmpty()) {
                break;
            }
            node = found.get().getValueNode();
        }
        return found;
    }

    private static Optional<NodeTuple> entry(MappingNode mapping, String name) {
        return mapping.getValue().stream()
                .filter(entry ->
                        entry.getKeyNode() instanceof ScalarNode key && key.getValue().equals(name))
                .findFirst();
    }
}
