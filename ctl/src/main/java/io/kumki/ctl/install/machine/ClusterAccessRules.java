package io.kumki.ctl.install.machine;

import io.kumki.ctl.setup.Bundle;
import io.kumki.ctl.setup.Clients;
import io.kumki.ctl.setup.Description;
import io.kumki.ctl.setup.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The lines of {@code pg_hba.conf} that follow from a cluster's description. */
public final class ClusterAccessRules {

    private static final String LOOPBACK = "127.0.0.1/32";
    private static final String FIRST = admit(LOOPBACK);
    private static final String REJECT =
            "host all " + String.join(",", Clients.CLUSTER_ROLES) + " all reject";
    private static final String LAST = "local all postgres peer";

    private static final Pattern REPLICATION =
            Pattern.compile("hostssl replication replicator (\\S+) scram-sha-256");

    private ClusterAccessRules() {}

    /** The rules of the bundle's machine, and of all others in its Citus group. */
    public static List<String> of(Bundle bundle) {
        return of(bundle.cluster(), bundle.machine().group());
    }

    /**
     * The first and the last rule are fixed, so that one list of rules is never a part of another.
     * Applications don't connect to a Citus worker.
     */
    public static List<String> of(Description cluster, OptionalInt group) {
        List<String> rules = new ArrayList<>(CitusRules.of(cluster, group));
        ownNetworks(cluster).forEach(network -> rules.addAll(ofMembers(network)));
        rules.add(REJECT);
        if (group.orElse(Machine.COORDINATOR) == Machine.COORDINATOR) {
            cluster.clients().networks().forEach(network -> rules.add(admit(network)));
        }
        rules.add(LAST);
        return List.copyOf(rules);
    }

    private static List<String> ofMembers(String network) {
        return List.of(
                admit(network), "hostssl replication replicator " + network + " scram-sha-256");
    }

    /**
     * The rules that come before an adopted server's rules, if one of those could lock the members
     * out.
     */
    public static List<String> aboveAdopted(List<String> networks) {
        return networks.stream()
                .flatMap(network ->
                        Stream.of(
                                "hostssl all %s %s scram-sha-256"
                                        .formatted(
                                                String.join(",", Clients.CLUSTER_ROLES), network),
                                ofMembers(network).getLast()))
                .toList();
    }

    /** The members' networks that these rules admit. */
    private static List<String> networks(List<String> rules) {
        return rules.stream()
                .map(REPLICATION::matcher)
                .filter(Matcher::matches)
                .map(rule -> rule.group(1))
                .toList();
    }

    private static String admit(String network) {
        return "hostssl all all " + network + " scram-sha-256";
    }

    /**
     * Makes the change from {@code old} to {@code wanted} in a list that also has other rules.
     * Those keep their order, and a generated rule that the operator has removed stays away. A
     * second call changes nothing.
     *
     * @return empty if the list lacks one of the three fixed rules, which show where a rule belongs
     */
    public static Optional<List<String>> updated(
            List<String> present, List<String> old, List<String> wanted) {
        int first = present.indexOf(FIRST);
        int reject = present.indexOf(REJECT);
        if (first < 0
                || reject < first
                || !present.subList(reject, present.size()).contains(LAST)) {
            return Optional.empty();
        }
        List<String> rules = new ArrayList<>(present);
        if (rules.getFirst().equals(aboveAdopted(List.of(LOOPBACK)).getFirst())) {
            List<String> known = aboveAdopted(networks(rules));
            change(
                    rules.subList(0, (int) rules.stream().takeWhile(known::contains).count()),
                    aboveAdopted(networks(old)),
                    aboveAdopted(networks(wanted)));
        }
        change(nodes(rules), nodes(old), nodes(wanted));
        change(members(rules), members(old), members(wanted));
        change(clients(rules), clients(old), clients(wanted));
        return Optional.of(List.copyOf(rules));
    }

    /**
     * Updates the rules of a backup, whose description is lost. It drops the networks of former
     * members. Those of clients stay, because they look like the operator's own rules.
     */
    public static Optional<List<String>> recovered(List<String> present, List<String> wanted) {
        List<String> old = new ArrayList<>();
        present.stream().filter(CitusRules::isOne).forEach(old::add);
        old.add(FIRST);
        for (String rule : present) {
            Matcher replication = REPLICATION.matcher(rule);
            if (replication.matches() && present.contains(admit(replication.group(1)))) {
                old.addAll(ofMembers(replication.group(1)));
            }
        }
        old.addAll(List.of(REJECT, LAST));
        return present.isEmpty() ? Optional.of(wanted) : updated(present, old, wanted);
    }

    /**
     * Gives the coordinator's list the rules for all workers, and drops those for retired ones. It
     * needs no earlier description, so a new machine can admit itself.
     */
    public static Optional<List<String>> withWorkers(List<String> present, Description cluster) {
        List<String> wanted = of(cluster, OptionalInt.of(Machine.COORDINATOR));
        List<String> old = new ArrayList<>(CitusRules.ofRetired(cluster));
        wanted.stream().filter(rule -> !CitusRules.isOne(rule)).forEach(old::add);
        return updated(present, old, wanted);
    }

    private static void change(List<String> part, List<String> old, List<String> wanted) {
        part.removeIf(rule -> old.contains(rule) && !wanted.contains(rule));
        part.addAll(
                wanted.stream()
                        .filter(rule -> !old.contains(rule) && !part.contains(rule))
                        .toList());
    }

    /** A view of the rules before the members' rules, which is the place of {@link CitusRules}. */
    private static List<String> nodes(List<String> rules) {
        return rules.subList(0, rules.indexOf(REJECT) - members(rules).size());
    }

    /** A view of the rules that also admit the cluster's own roles. */
    private static List<String> members(List<String> rules) {
        List<String> head = rules.subList(0, rules.indexOf(REJECT));
        // an adopted server's rules come first, and may include the same one
        return head.subList(head.lastIndexOf(FIRST), head.size());
    }

    /** A view of the rules that admit only other roles. */
    private static List<String> clients(List<String> rules) {
        List<String> rest = rules.subList(rules.indexOf(REJECT), rules.size());
        return rest.subList(0, rest.indexOf(LAST));
    }

    public static List<String> ownNetworks(Description cluster) {
        return Stream.concat(loopback(cluster), cluster.layout().networks().stream()).toList();
    }

    static Stream<String> loopback(Description cluster) {
        return cluster.hasIpv6() ? Stream.of(LOOPBACK, "::1/128") : Stream.of(LOOPBACK);
    }
}
