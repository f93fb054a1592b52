package io.kumki.ctl.install.machine;

import io.kumki.ctl.setup.Template;
import io.kumki.dcs.cluster.HbaLine;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.Collectors;

/**
 * What an adopted server passes on to the cluster's dynamic configuration, so that every member
 * serves its applications in the same way.
 *
 * @param secrets the settings that may hold one. Any client can read the dynamic configuration, so
 *     these stay in {@code postgresql.auto.conf}, which the other members get with their copy
 * @param accessRules they come before the cluster's rules, so each keeps its effect
 * @param userMaps the lines of {@code pg_ident.conf}
 * @param replaced the names of the operator's settings that the cluster has other values for
 */
public record Inheritance(
        SortedMap<String, String> parameters,
        SortedMap<String, String> secrets,
        List<String> accessRules,
        List<String> userMaps,
        List<String> replaced) {

    /** With these methods, a rule admits the cluster's own roles too. */
    public static final Set<String> BY_PASSWORD =
            Set.of("scram-sha-256", "md5", "password", "trust");

    /** The rules that may keep a pooler's password from counting, because they come first. */
    public List<String> rulesAgainstPoolers() {
        return HbaLine.parse(accessRules).stream()
                .filter(line -> line.isForOtherMachines() && !BY_PASSWORD.contains(line.method()))
                .map(HbaLine::toString)
                .toList();
    }

    /** The lines for {@code postgresql.auto.conf}. */
    public String secretLines() {
        return secrets.entrySet().stream()
                .map(setting ->
                        setting.getKey()
                                + " = "
                                + Template.quoted(setting.getValue())
                                        .replace("\\", "\\\\")
                                        .replace("\n", "\\n")
                                + "\n")
                .collect(Collectors.joining());
    }

    /** Leaves out the secrets. */
    @Override
    public String toString() {
        return "Inheritance" + parameters.keySet();
    }
}
