package io.kumki.ha.sync;

import io.kumki.dcs.cluster.ApplicationNames;
import io.kumki.dcs.cluster.ClusterSettings.SynchronousMode;
import io.kumki.dcs.cluster.HostSpelling;
import io.kumki.dcs.cluster.Lsn;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.SlotNames;
import io.kumki.ha.model.LocalServer.Answer;
import io.kumki.ha.model.LocalServer.Sender;
import io.kumki.ha.model.Situation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Which members are connected to this primary, and could confirm its commits.
 *
 * <p>PostgreSQL identifies a standby only by {@code application_name}, which any client can set. So
 * a member counts only while exactly one connection has its name. That connection must use the
 * member's slot or, without slots, come from its address.
 */
public final class SyncStandbys {

    private SyncStandbys() {}

    /**
     * @param confirmed up to where commits don't wait for it
     */
    record Candidate(Member member, Sender sender, Lsn confirmed) {}

    /** The value of {@code synchronous_standby_names} for a demand. */
    static String setting(Situation s, SyncDemand demand) {
        return demand.textAmong(demand.wildcard() ? otherMembers(s) : List.of());
    }

    /**
     * The value of {@code synchronized_standby_slots} that belongs to a value of {@code
     * synchronous_standby_names}. While any standby may confirm, it names a slot that doesn't
     * exist, so consumers wait for the leader's choice.
     */
    public static String slotsOf(String names) {
        SyncDemand demand = SyncDemand.parse(names);
        return demand.wildcard()
                ? SyncDemand.PLACEHOLDER
                : String.join(
                        ",",
                        demand.names().stream().map(MemberName::new).map(SlotNames::of).toList());
    }

    /**
     * What the server demands, in the members' full names. A name that no connection can have is
     * left out.
     */
    static SyncDemand inForce(Situation s, Answer.Primary primary) {
        SyncDemand demand = SyncDemand.parse(primary.info().sync().inForce());
        List<MemberName> known = new ArrayList<>(s.cluster().sync().standbys());
        known.addAll(s.cluster().members().keySet());
        List<String> names =
                demand.names().stream()
                        .filter(name -> ApplicationNames.of(name).equals(name))
                        .map(name ->
                                known.stream()
                                        .filter(member -> same(member, name))
                                        .map(MemberName::value)
                                        .findFirst()
                                        .orElse(name))
                        .toList();
        return demand.wildcard() ? demand : SyncDemand.of(demand.kind(), demand.count(), names);
    }

    /** For a primary's log: which names don't identify one member, and what to do. */
    public static List<String> nameProblems(Situation s, Answer.Primary primary) {
        List<String> problems = new ArrayList<>();
        ApplicationNames.clashes(s.cluster().members().keySet())
                .forEach(clash -> problems.add(clash + ". Rename all but one"));
        if (s.synchronousMode() == SynchronousMode.OFF) {
            return problems;
        }
        for (MemberName name : s.cluster().members().keySet()) {
            for (Sender sender : doubtful(s, primary, name)) {
                problems.add(
                        "the connection from %s has the name of %s, but can't be identified as that member by its %s. The member can't be synchronous meanwhile. If it is another client, change its application_name"
                                .formatted(
                                        sender.clientAddr().orElse("a unix socket"),
                                        name,
                                        s.self().slots().used() ? "slot" : "address"));
            }
        }
        return problems;
    }

    /**
     * The connections that could confirm commits under a member's name without being that member.
     */
    static List<Sender> doubtful(Situation s, Answer.Primary primary, MemberName name) {
        Member member = s.cluster().members().getOrDefault(name, Member.nameOnly(name));
        List<Sender> receiving = named(primary, name).stream().filter(Sender::sendsWal).toList();
        List<Sender> others =
                receiving.stream().filter(sender -> !comesFrom(s, member, sender)).toList();
        return receiving.size() - others.size() > 1 ? receiving : others;
    }

    /** Whether its tags and its site let this member confirm commits. */
    static boolean mayConfirm(Situation s, Member member) {
        return !same(member.name(), s.me().value())
                && !member.tags().nosync()
                && SiteChoice.of(s).stream().allMatch(sites -> sites.allows(member.site()));
    }

    private static List<MemberName> otherMembers(Situation s) {
        Map<MemberName, Member> members = s.cluster().members();
        List<MemberName> names = new ArrayList<>(members.keySet());
        if (s.server().answer().orElse(null) instanceof Answer.Primary primary) {
            primary.info()
                    .senders()
                    .forEach(sender -> listed(primary, sender).ifPresent(names::add));
            names.removeIf(name -> !doubtful(s, primary, name).isEmpty());
        }
        names.removeIf(name ->
                !mayConfirm(
                        s,
                        members.values().stream()
                                .filter(member -> same(member.name(), name.value()))
                                .findFirst()
                                .orElse(Member.nameOnly(name))));
        return names;
    }

    /**
     * A standby whose agent is down has no member key, so its tags are unknown. It counts only if
     * it is listed already.
     */
    private static Optional<MemberName> listed(Answer.Primary primary, Sender sender) {
        String slot = sender.slotName();
        boolean logical =
                primary.slots().stream().anyMatch(one -> one.logical() && one.name().equals(slot));
        if (logical
                || sender.applicationName().isBlank()
                || sender.applicationName().contains("/")) {
            return Optional.empty();
        }
        return Optional.of(new MemberName(sender.applicationName()))
                .filter(name -> SyncDemand.lists(primary.info().sync().inForce(), name));
    }

    /** The members that stream from here, may be synchronous, and don't lag too much. */
    static List<Candidate> eligible(Situation s, Answer.Primary primary) {
        List<Candidate> connected = new ArrayList<>();
        for (Member member : s.cluster().members().values()) {
            candidate(s, member, primary).ifPresent(connected::add);
        }
        Lsn best = connected.size() == 1 ? primary.flushedLsn() : furthest(connected);
        // distance must not cost a remote standby its place, so it is compared only with preferred
        // ones
        List<Candidate> preferred =
                connected.stream()
                        .filter(one ->
                                SiteChoice.of(s)
                                        .filter(sites -> sites.prefers(one.member().site()))
                                        .isPresent())
                        .toList();
        Lsn bestPreferred = furthest(preferred);
        long limit = s.settings().maximumLagOnSyncnode();
        return connected.stream()
                .filter(one -> !cascades(one.member(), connected))
                .filter(one ->
                        limit <= 0
                                || (preferred.contains(one) ? bestPreferred : best)
                                                .bytesBeyond(one.confirmed())
                                        <= limit)
                .toList();
    }

    private static Lsn furthest(List<Candidate> candidates) {
        return candidates.stream().map(Candidate::confirmed).max(Lsn::compareTo).orElse(Lsn.ZERO);
    }

    private static Optional<Candidate> candidate(
            Situation s, Member member, Answer.Primary primary) {
        boolean may =
                !same(member.name(), s.me().value())
                        && member.status().running()
                        && !member.tags().nosync()
                        && !member.tags().nostream()
                        && namesakes(s, member) == 1;
        return may
                ? sender(s, member, primary)
                        .map(one ->
                                new Candidate(
                                        member, one, primary.info().sync().confirmation().by(one)))
                : Optional.empty();
    }

    /** PostgreSQL ignores case and the end of a long name. */
    private static long namesakes(Situation s, Member member) {
        long count = 0;
        for (MemberName name : s.cluster().members().keySet()) {
            count += same(name, member.name().value()) ? 1 : 0;
        }
        return count;
    }

    private static boolean same(MemberName name, String other) {
        return ApplicationNames.same(name, other);
    }

    static boolean isConnected(Situation s, Member member, Answer.Primary primary) {
        return sender(s, member, primary).isPresent();
    }

    private static Optional<Sender> sender(Situation s, Member member, Answer.Primary primary) {
        List<Sender> named = named(primary, member.name());
        return named.size() == 1
                ? Optional.of(named.getFirst())
                        .filter(Sender::streams)
                        .filter(one -> !one.flushedLsn().isZero())
                        .filter(one -> comesFrom(s, member, one))
                : Optional.empty();
    }

    private static List<Sender> named(Answer.Primary primary, MemberName name) {
        List<Sender> named = new ArrayList<>();
        for (Sender sender : primary.info().senders()) {
            if (same(name, sender.applicationName())) {
                named.add(sender);
            }
        }
        return named;
    }

    /** A slot serves one connection at a time, and only its member is configured to use it. */
    private static boolean comesFrom(Situation s, Member member, Sender sender) {
        if (s.self().slots().used()) {
            return sender.slotName().equals(SlotNames.of(member.name()));
        }
        Optional<String> address = member.addresses().connUrl().flatMap(SyncStandbys::addressIn);
        return address.isEmpty()
                || sender.clientAddr().isEmpty()
                || HostSpelling.same(address.get(), sender.clientAddr().get());
    }

    /** The address in a connection URL if it is a number; a host name can't be compared. */
    private static Optional<String> addressIn(String url) {
        int begin = url.indexOf("://");
        if (begin < 0) {
            return Optional.empty();
        }
        String rest = url.substring(begin + 3);
        String host =
                rest.startsWith("[")
                        ? rest.substring(1, Math.max(1, rest.indexOf(']')))
                        : rest.split("[:/?]", 2)[0];
        boolean number = host.contains(":") || host.matches("[0-9]{1,3}(\\.[0-9]{1,3}){3}");
        return number ? Optional.of(host) : Optional.empty();
    }

    /**
     * Whether the member should stream from another eligible standby, and is connected here only
     * temporarily.
     */
    private static boolean cascades(Member member, List<Candidate> connected) {
        return member.tags()
                .replicatefrom()
                .filter(from ->
                        connected.stream()
                                .anyMatch(other ->
                                        !other.member().name().equals(member.name())
                                                && same(from, other.member().name().value())))
                .isPresent();
    }

    /** How many of those demanded have everything up to there. */
    static long having(SyncDemand demand, Lsn position, Answer.Primary primary) {
        return demand.names().stream()
                .map(MemberName::new)
                .filter(name -> {
                    List<Sender> named = named(primary, name);
                    return named.size() == 1
                            && named.getFirst().flushedLsn().compareTo(position) >= 0;
                })
                .count();
    }

    /** Whether every WAL sender has reloaded the setting. */
    static boolean knownToSenders(SyncDemand demand, Answer.Primary primary) {
        return primary.info().senders().stream()
                .filter(Sender::streams)
                .allMatch(sender ->
                        sender.syncPriority() > 0
                                == (demand.wildcard()
                                        || demand.names().stream()
                                                .map(ApplicationNames::of)
                                                .anyMatch(
                                                        sender.applicationName()
                                                                ::equalsIgnoreCase)));
    }
}
