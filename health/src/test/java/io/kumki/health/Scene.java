package io.kumki.health;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.kumki.dcs.EtcdMember;
import io.kumki.dcs.OperatorStore.ServerHealth;
import io.kumki.dcs.OperatorStore.StoreHealth;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.LeaderChanges;
import io.kumki.dcs.cluster.Leadership;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Roster;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.Tags;
import io.kumki.dcs.cluster.Verified;
import io.kumki.dcs.json.ConfigJson;
import io.kumki.dcs.json.MemberJson;
import io.kumki.dcs.json.SyncJson;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A healthy synchronous cluster on three machines, for a test to change. Its JSON has single
 * quotes.
 */
final class Scene {

    static final Instant NOW = Instant.parse("2030-01-01T12:00:00Z");
    static final List<MemberName> NAMES =
            Stream.of("postgresql0", "postgresql1", "postgresql2").map(MemberName::new).toList();

    private static final String READY_GUARD = "'guard': {'key': '%032d'}".formatted(0);

    ClusterView view;
    Roster roster = Roster.NONE.seeing(Set.copyOf(NAMES), NOW);
    LeaderChanges changes = LeaderChanges.NONE;
    Optional<Verified> verified = Optional.empty();
    final List<Report> reports = new ArrayList<>();
    final List<ServerHealth> etcd = new ArrayList<>();
    final List<EtcdMember> etcdMembers = new ArrayList<>();
    List<Member> citusMembers = List.of();
    HostIdentity hosts = HostIdentity.AS_WRITTEN;
    private final Map<Member, MemberFacts> facts = new LinkedHashMap<>();

    Scene() {
        SortedMap<MemberName, Member> members = new TreeMap<>();
        for (int i = 0; i < NAMES.size(); i++) {
            Member member =
                    Member.reachedBy(NAMES.get(i), "http://192.0.2." + i + ":8008/patroni")
                            .withStatus(statusOf(READY_GUARD));
            members.put(member.name(), member);
            reports.add(
                    new Report(
                            member,
                            json(
                                    "'kumki': {}, 'state': 'running', 'timeline': 1, 'backup_verification': {}"),
                            Optional.empty(),
                            Duration.ZERO,
                            Optional.empty()));
            status(
                    i,
                    i == 0
                            ? "'xlog': {'location': 9000000}, 'backup': {'last_success': '2030-01-01T01:00:00Z', 'age_seconds': 39600, 'interval_seconds': 86400}"
                            : "'replication_state': 'streaming', 'xlog': {'replayed_location': 9000000, 'received_since_start': true}");
            facts(i, "'archived_until': '2030-01-01T11:59:00Z'");
            etcdMembers.add(
                    new EtcdMember(
                            "e" + i,
                            List.of("192.0.2." + i),
                            EtcdMember.State.ANSWERS,
                            Optional.of(List.of())));
            etcd.add(
                    new ServerHealth(
                            "http://192.0.2." + i + ":2379",
                            Optional.of(Duration.ofMillis(2)),
                            List.of()));
        }
        view =
                ClusterView.EMPTY
                        .withMembers(members)
                        .withLeadership(new Leadership.Held(NAMES.getFirst(), 1, 1, 1))
                        .withSync(
                                SyncJson.read(
                                                text(
                                                        "'leader': 'postgresql0', 'sync_standby': 'postgresql1'"),
                                                1)
                                        .value());
        config("'ttl': 30");
    }

    /** Replaces what a member's key says about its lease guard. */
    void guard(int member, String fields) {
        replace(member, reports.get(member).member().withStatus(statusOf(fields)));
    }

    private static Member.Status statusOf(String fields) {
        return MemberJson.read(NAMES.getFirst(), text(fields), 0).value().status();
    }

    void config(String fields) {
        view =
                view.withConfig(
                        ConfigJson.read(text("'synchronous_mode': true, " + fields), 1).value());
    }

    /** Replaces these fields of a member's status; null removes one. */
    void status(int member, String fields) {
        ((ObjectNode) reports.get(member).status()).<ObjectNode>setAll(json(fields)).removeNulls();
    }

    void facts(int member, String fields) {
        facts.put(
                reports.get(member).member(),
                FactsJson.read(
                        200,
                        text(
                                "'evidence': {}, 'parameters': {'work_mem': '4MB'}, 'sections': {'backup': {'enabled': 'true'}, 'pgbouncer': {'enabled': 'true'}}, "
                                        + fields)));
    }

    /** Gives the first members these sites. */
    void sites(String... names) {
        for (int i = 0; i < names.length; i++) {
            replace(i, reports.get(i).member().withSite(Site.parse(names[i])));
        }
    }

    void tag(int member, String name, Object value) {
        Member old = reports.get(member).member();
        replace(
                member,
                new Member(
                                old.name(),
                                old.addresses(),
                                old.status(),
                                old.wal(),
                                Tags.of(Map.of(name, value)),
                                0)
                        .withSite(old.site()));
    }

    void replace(int index, Member member) {
        Report old = reports.get(index);
        reports.set(
                index,
                new Report(
                        member,
                        old.status(),
                        old.failure(),
                        old.clockOffset(),
                        old.certificateEnd()));
        facts.put(member, Objects.requireNonNull(facts.remove(old.member())));
        SortedMap<MemberName, Member> members = new TreeMap<>(view.members());
        members.put(member.name(), member);
        view = view.withMembers(members);
        roster = roster.placing(members.values());
    }

    void sync(String standbys, int quorum) {
        view =
                view.withSync(
                        SyncJson.read(
                                        text(
                                                "'leader': 'postgresql0', 'quorum': "
                                                        + quorum
                                                        + ", 'sync_standby': '"
                                                        + standbys
                                                        + "'"),
                                        1)
                                .value());
    }

    void silence(int member) {
        reports.set(member, Report.failed(reports.get(member).member(), "refused"));
    }

    void vanish(int member) {
        SortedMap<MemberName, Member> left = new TreeMap<>(view.members());
        facts.remove(left.remove(reports.remove(member).member().name()));
        view = view.withMembers(left);
        roster = roster.seeing(left.keySet(), NOW.minusSeconds(150));
    }

    Evidence evidence() {
        return new Evidence(
                view,
                reports,
                facts,
                roster,
                changes,
                verified,
                Optional.of(
                        new StoreHealth(3, etcd, false, List.of(), Optional.empty(), etcdMembers)),
                citusMembers,
                hosts,
                NOW);
    }

    Verdict verdict() {
        return Verdict.of(evidence());
    }

    /** The status, and the answers about writes, failover and restore. */
    String summary() {
        Verdict verdict = verdict();
        return verdict.status()
                + Stream.of(Question.general())
                        .map(question -> " " + verdict.reply(question).answer())
                        .collect(Collectors.joining());
    }

    private static ObjectNode json(String fields) {
        return (ObjectNode) FactsJson.parse(text(fields));
    }

    private static String text(String fields) {
        return "{" + fields.replace('\'', '"') + "}";
    }
}
