package io.kumki.ctl.command.configure;

import io.kumki.config.Section;
import io.kumki.config.environment.OwnVariables;
import io.kumki.ctl.config.ConfigTree;
import io.kumki.ctl.config.CtlConfig;
import io.kumki.ctl.console.CtlException;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.ClusterAccess;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.ControlledParameters;
import io.kumki.dcs.cluster.DynamicKeys;
import io.kumki.dcs.cluster.Member;
import io.kumki.health.FactsJson;
import io.kumki.health.Parallel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the changes of the dynamic configuration that a member's own file overrides. As in the
 * agent, a local key of {@code postgresql} replaces the dynamic one, and parameters count one by
 * one.
 */
final class LocalOverrides {

    private static final Logger LOG = LoggerFactory.getLogger(LocalOverrides.class);

    /** An agent waits up to 3 s for its self-tests. */
    private static final Duration LIMIT = Duration.ofSeconds(5);

    private static final String SECTION = "postgresql";
    private static final String PARAMETERS = "parameters";

    private LocalOverrides() {}

    /** One warning for each member and key. It leaves out a member that doesn't answer. */
    static List<String> of(
            Session session,
            ClusterAccess cluster,
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        if (ConfigTree.same(before.get(SECTION), after.get(SECTION))) {
            return List.of();
        }
        Map<String, Section> files = ofMembers(session, cluster);
        CtlConfig local = session.config();
        // the image's file has only defaults, so its agent must say which of them override
        if (!session.surroundings().environment().containsKey(OwnVariables.IMAGE)
                && local.scope().equals(Optional.of(cluster.name()))
                && local.citusGroup().equals(cluster.group())) {
            files.put(
                    local.value("name").orElse("this member"),
                    Section.of(local.root()).section(SECTION));
        }
        return files.entrySet().stream()
                .flatMap(file -> of(file.getKey(), file.getValue(), before, after).stream())
                .toList();
    }

    private static Map<String, Section> ofMembers(Session session, ClusterAccess cluster) {
        Map<String, Section> files = new TreeMap<>();
        try {
            MemberApi api = session.api();
            Parallel.ask(
                            List.copyOf(cluster.read().members().values()),
                            member -> keysOf(api, member))
                    .forEach((member, keys) -> files.put(member.name().value(), keys));
        } catch (CtlException e) {
            // the change itself needs no REST API, so unusable TLS files mustn't prevent it
            session.console()
                    .printError("Warning: the members' files weren't checked: " + e.getMessage());
        }
        return files;
    }

    /** An agent reports no values, because they may be secret. */
    private static Section keysOf(MemberApi api, Member member) {
        try {
            ApiAnswer answer = api.send(member, "GET", "facts", null, LIMIT);
            Map<String, Map<String, String>> sections =
                    FactsJson.read(answer.status(), answer.body()).sections();
            Map<String, Object> keys = new TreeMap<>(sections.getOrDefault(SECTION, Map.of()));
            keys.put(PARAMETERS, sections.getOrDefault(SECTION + "." + PARAMETERS, Map.of()));
            return Section.of(keys);
        } catch (ApiUnreachableException | IllegalArgumentException e) {
            LOG.atDebug()
                    .addKeyValue("member", member.name())
                    .addKeyValue("error", e.getMessage())
                    .log("can't check whether this member's file overrides the change");
            return Section.of(Map.of());
        }
    }

    private static List<String> of(
            String member,
            Section own,
            Map<String, ? extends @Nullable Object> before,
            Map<String, ? extends @Nullable Object> after) {
        Section old = Section.of(before).section(SECTION);
        Section wanted = Section.of(after).section(SECTION);
        List<String> keys = new ArrayList<>();
        for (String key : overridden(own.values(), old.values(), wanted.values())) {
            // DynamicKeys reports the others
            if ((DynamicKeys.POSTGRESQL.contains(key) || wanted.get(key) instanceof Map)
                    && !key.matches("use_slots|" + PARAMETERS)) {
                keys.add(key);
            }
        }
        for (String name : overridden(parameters(own), parameters(old), parameters(wanted))) {
            if (!ControlledParameters.controlled(name)) {
                keys.add(PARAMETERS + "." + name);
            }
        }
        return keys.stream()
                .map(key ->
                        "the file of %s overrides %s.%s, so this change has no effect there. Remove the key from each member's file that has it, and run kumkictl reload"
                                        .formatted(member, SECTION, key)
                                + (key.matches("pg_(hba|ident)")
                                        ? ". In a container, set dynamic_pg_hba: true"
                                        : ""))
                .toList();
    }

    private static SortedSet<String> overridden(
            Map<String, @Nullable Object> own,
            Map<String, @Nullable Object> old,
            Map<String, @Nullable Object> wanted) {
        SortedSet<String> keys = new TreeSet<>(own.keySet());
        keys.removeIf(key ->
                ConfigTree.same(old.get(key), wanted.get(key))
                        || ConfigTree.same(own.get(key), wanted.get(key)));
        return keys;
    }

    private static Map<String, @Nullable Object> parameters(Section postgresql) {
        Map<String, @Nullable Object> values = new TreeMap<>();
        postgresql
                .section(PARAMETERS)
                .values()
                .forEach((name, value) -> values.put(name.toLowerCase(Locale.ROOT), value));
        return values;
    }
}
