package io.kumki.agent.config.merge;

import io.kumki.agent.config.ImageSetup;
import io.kumki.agent.config.NodeConfig;
import io.kumki.config.Section;
import io.kumki.config.schema.PostgresKey;
import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.ServerRole;
import io.kumki.dcs.cluster.SlotNames;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Merges server parameters by name. Local ones override dynamic ones, which override the local
 * defaults and then the image's base values. Those of the role override all of them. {@link
 * ControlledParameters} come from the dynamic configuration only.
 */
final class ParameterMerge {

    /** Lists of SQL names. In other lists, a blank needs no quotes. */
    private static final Set<String> OF_NAMES = Set.of("search_path", "temp_tablespaces");

    /** The server's list of the parameters that may differ between members on purpose. */
    static final String OF_MACHINE = "kumki.machine_parameters";

    /** PostgreSQL derives their defaults from {@code shared_buffers}. */
    private static final List<String> FOLLOW_SHARED_BUFFERS =
            List.of(
                    "commit_timestamp_buffers",
                    "subtransaction_buffers",
                    "transaction_buffers",
                    "wal_buffers");

    /** The agent finds the server and its files by these, and only a restart changes them. */
    private static final Set<String> OF_EVERY_ROLE =
            Set.of("hba_file", "ident_file", "unix_socket_directories");

    private final SortedMap<String, String> parameters = ControlledParameters.defaults();
    private final List<ConfigWarning> warnings = new ArrayList<>();

    /**
     * @param dynamic the dynamic {@code postgresql} section
     */
    ParameterMerge(NodeConfig node, Section dynamic, ServerRole role) {
        boolean ownTls =
                ImageSetup.OWN_TLS.stream()
                        .anyMatch(lowerCase(dynamic.section("parameters"))::containsKey);
        node.image()
                .ifPresent(image ->
                        image.baseParameters()
                                .forEach((name, given) -> {
                                    if (!ownTls || !given.origin().equals(ImageSetup.OFFERED_TLS)) {
                                        put(name, given.value());
                                    }
                                }));
        Set<String> differing = putDefaults(Section.of(node.postgresql()), dynamic);
        lowerCase(dynamic.section("parameters")).forEach(this::putDynamic);
        lowerCase(Section.of(node.postgresql()).section("parameters"))
                .forEach((name, value) -> {
                    if (!ControlledParameters.controlled(name)) {
                        parameters.remove(name);
                        put(name, value);
                    }
                });
        differing.addAll(putOfRole(PostgresMerge.both(node, dynamic), role));
        if (!differing.isEmpty()) {
            put(OF_MACHINE, String.join(",", differing));
        }
        node.image().ifPresent(this::askedByVariables);
        parameters.computeIfPresent(
                "synchronized_standby_slots",
                (_, slots) -> without(SlotNames.of(new MemberName(node.name())), slots));
    }

    /** Returns the names that any role sets. */
    private Set<String> putOfRole(Section section, ServerRole role) {
        Set<String> names = new TreeSet<>();
        PostgresMerge.ROLES.forEach(
                any -> names.addAll(lowerCase(section.section("parameters_" + any)).keySet()));
        names.removeIf(
                name -> ControlledParameters.controlled(name) || OF_EVERY_ROLE.contains(name));
        String key = "parameters_" + role;
        if (section.get(key) != null && !(section.get(key) instanceof Map)) {
            warnings.add(
                    new ConfigWarning.Parameter(
                            "postgresql." + key + " is ignored: it must be a mapping"));
        }
        lowerCase(section.section(key))
                .forEach((name, value) -> {
                    if (names.contains(name)) {
                        parameters.remove(name);
                        put(name, value);
                    } else {
                        warn(
                                name
                                        + " is ignored in "
                                        + key
                                        + ", because it must be the same in every role. Remove it there");
                    }
                });
        if (names.contains("shared_buffers")) {
            names.addAll(FOLLOW_SHARED_BUFFERS);
        }
        return names;
    }

    /** Returns the names whose defaults are in force. */
    private Set<String> putDefaults(Section local, Section dynamic) {
        Set<String> overridden = new TreeSet<>(lowerCase(local.section("parameters")).keySet());
        lowerCase(dynamic.section("parameters"))
                .forEach((name, value) -> {
                    if (value != null) {
                        overridden.add(name);
                    }
                });
        Set<String> inForce = new TreeSet<>();
        lowerCase(PostgresKey.DEFAULT_PARAMETERS.section(local))
                .forEach((name, value) -> {
                    if (ControlledParameters.controlled(name)) {
                        warn(
                                name
                                        + " is ignored in default_parameters, because it isn't a choice of one machine. Remove it there");
                    } else if (value != null && !overridden.contains(name)) {
                        put(name, value);
                        inForce.add(name);
                    }
                });
        if (inForce.contains("shared_buffers")) {
            inForce.addAll(FOLLOW_SHARED_BUFFERS);
            inForce.removeAll(overridden);
        }
        return inForce;
    }

    /** A member has no slot of its own name, so as a primary it would wait for it indefinitely. */
    private static String without(String own, String slots) {
        return Stream.of(slots.split(",", -1))
                .filter(slot -> !slot.strip().replace("\"", "").equalsIgnoreCase(own))
                .collect(Collectors.joining(","))
                .strip();
    }

    SortedMap<String, String> parameters() {
        return new TreeMap<>(parameters);
    }

    List<ConfigWarning> warnings() {
        return List.copyOf(warnings);
    }

    private void putDynamic(String name, @Nullable Object value) {
        Optional<ControlledParameters.Rule> rule = ControlledParameters.rule(name);
        if (ControlledParameters.derived(name)) {
            warn(
                    name
                            + " is ignored: it is made from "
                            + (name.equals("cluster_name") ? "scope" : "postgresql.listen"));
        } else if (rule.isEmpty()) {
            put(name, value);
        } else if (value != null) {
            Optional<String> text = rule.get().read().apply(value);
            if (text.isEmpty()) {
                warn(
                        name
                                + "="
                                + value
                                + " failed validation, defaulting to "
                                + ControlledParameters.replacement(name, rule.get()));
            }
            if (text.isPresent() || !name.equals(ControlledParameters.LOCKS)) {
                parameters.put(name, text.orElse(rule.get().fallback()));
            }
        }
    }

    /** A server without etcd has no other member whose values it must match. */
    private void askedByVariables(ImageSetup image) {
        image.clusterParameters()
                .forEach((name, asked) -> {
                    if (image.standalone()) {
                        parameters.put(name, asked.value());
                    } else if (!asked.value().equals(parameters.get(name))) {
                        warnings.add(
                                new ConfigWarning.General(
                                        "%1$s is ignored because the cluster already exists and %2$s must be the same on all members. Run \"kumkictl edit-config -p %2$s=%3$s\""
                                                .formatted(asked.origin(), name, asked.value())));
                    }
                });
    }

    private void warn(String text) {
        warnings.add(new ConfigWarning.Parameter("postgresql parameter " + text));
    }

    /** A null leaves the parameter to the server; a list is joined by commas. */
    private void put(String name, @Nullable Object value) {
        if (value == null) {
            return;
        }
        String text =
                value instanceof List<?> list
                                && list.stream().allMatch(item -> Section.scalar(item) != null)
                        ? String.join(
                                ",",
                                list.stream()
                                        .map(item ->
                                                listItem(
                                                        name, String.valueOf(Section.scalar(item))))
                                        .toList())
                        : Section.scalar(value);
        if (text == null || text.indexOf('\0') >= 0 || text.indexOf('\n') >= 0) {
            warn(name + " is ignored: its value must be one line of text, a number or on/off");
        } else {
            parameters.put(name, text);
        }
    }

    /** An item with quotes or commas is in PostgreSQL's syntax already. */
    private static String listItem(String name, String item) {
        boolean needsQuotes =
                OF_NAMES.contains(name)
                        && item.strip().contains(" ")
                        && !item.contains("\"")
                        && !item.contains(",");
        return needsQuotes ? '"' + item + '"' : item;
    }

    private static Map<String, @Nullable Object> lowerCase(Section section) {
        Map<String, @Nullable Object> copy = new LinkedHashMap<>();
        section.values().forEach((name, value) -> copy.put(name.toLowerCase(Locale.ROOT), value));
        return copy;
    }
}
