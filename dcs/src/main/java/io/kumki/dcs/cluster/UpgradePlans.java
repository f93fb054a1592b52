package io.kumki.dcs.cluster;

import static io.kumki.dcs.cluster.ProcedureRefusedException.refuseIf;

import io.kumki.dcs.cluster.ProcedureRequests.Plan;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What etcd's keys must show before a major upgrade, its undo or its confirmation. The members
 * check the rest.
 */
public final class UpgradePlans {
    /** The new major version. */
    public static final String TO = "to";

    /** A member's name. As an argument, the empty text asks for no reserve. */
    public static final String RESERVE = "reserve";

    public static final String LEADER = "leader";

    /** From this version on, pg_upgrade keeps the OIDs of tablespaces. */
    private static final int LOWEST_TARGET = 15;

    private UpgradePlans() {}

    static Plan upgrade(ClusterView view, Map<String, String> arguments) {
        ProcedureRequests.allowOnly(arguments, TO, RESERVE, WaitLimit.MAX_WAIT, WaitLimit.GIVE_UP);
        String to = arguments.getOrDefault(TO, "");
        refuseIf(
                !to.matches("[0-9]{2}") || Integer.parseInt(to) < LOWEST_TARGET,
                "\"to\" is \""
                        + to
                        + "\", but must be a major version from "
                        + LOWEST_TARGET
                        + " on, such as 18");
        refuseIf(
                ProcedureRequests.settings(view).standbyCluster().isPresent(),
                "a standby cluster has the version of its source. Upgrade the source, and create this cluster again");
        refuseIf(
                view.upgrade().filter(MajorUpgrade::unconfirmed).isPresent(),
                "the last upgrade isn't confirmed. Run kumkictl upgrade --confirm");
        refuseIf(
                view.restore()
                        .currentOf(view.systemIdentifier())
                        .filter(last -> last.stage() != RestoreState.Stage.CONFIRMED)
                        .isPresent(),
                "the last restore isn't confirmed. Run kumkictl restore --confirm");
        refuseIf(!view.hasRunningPrimary(), "the cluster has no running primary. Start one");
        MemberName leader = view.leader().orElseThrow();
        Optional<MemberName> reserve = reserve(view, Optional.ofNullable(arguments.get(RESERVE)));
        Map<String, String> values = new TreeMap<>(Map.of(TO, to, LEADER, leader.value()));
        reserve.ifPresent(name -> values.put(RESERVE, name.value()));
        values.putAll(WaitLimit.parse(arguments, ProcedureRefusedException::new).fields());
        return new Plan(
                values,
                "All servers stop, and the poolers hold their clients. "
                        + leader
                        + " runs pg_upgrade, and the standbys link their own files.\n"
                        + reserve.map(name ->
                                        name
                                                + " is the reserve: it stays stopped on the old version until --confirm or --undo.")
                                .orElse(
                                        "There is no reserve. Once the new version has started, only a backup leads back."));
    }

    private static Optional<MemberName> reserve(ClusterView view, Optional<String> chosen) {
        List<Member> standbys =
                view.members().values().stream()
                        .filter(member -> !view.leadership().heldBy(member.name()))
                        .toList();
        if (chosen.map(String::isEmpty).orElse(standbys.isEmpty())) {
            return Optional.empty();
        }
        refuseIf(
                chosen.isEmpty() && standbys.size() == 1,
                "there is only one standby. With --reserve NAME it keeps the old version, so you can undo, but can't fail over until you confirm. With --no-reserve it is upgraded too");
        MemberName reserve =
                standbys.stream()
                        .filter(member -> !member.tags().nofailover())
                        .map(Member::name)
                        .filter(name ->
                                standbys.stream()
                                        .noneMatch(other ->
                                                other.tags()
                                                        .replicatefrom()
                                                        .equals(Optional.of(name))))
                        .filter(name -> chosen.map(name.value()::equals).orElse(true))
                        .min(Comparator.comparing(view.sync()::namesStandby))
                        .orElseThrow(() ->
                                new ProcedureRefusedException(
                                        chosen.map(name -> name + " can't").orElse("no member can")
                                                + " be the reserve. That takes a standby without the tag nofailover, from which no other one streams. Choose one, or use --no-reserve"));
        ClusterSettings settings = ProcedureRequests.settings(view);
        boolean anotherConfirms =
                standbys.stream()
                        .anyMatch(member ->
                                !member.name().equals(reserve)
                                        && view.siteMayConfirm(member)
                                        && !member.tags().nosync()
                                        && !member.tags().nofailover());
        refuseIf(
                settings.synchronousMode() != ClusterSettings.SynchronousMode.OFF
                        && settings.synchronousModeStrict()
                        && !anotherConfirms,
                "with synchronous_mode_strict, commits would wait for "
                        + reserve
                        + " while it is the reserve. Use --no-reserve, or add a standby");
        return Optional.of(reserve);
    }

    static Plan undo(ClusterView view, Map<String, String> arguments) {
        MajorUpgrade upgrade = unconfirmed(view, arguments);
        MemberName reserve =
                upgrade.reserve()
                        .orElseThrow(() ->
                                new ProcedureRefusedException(
                                        "the upgrade has no reserve. Restore a backup of the old version into a new cluster. After AUTO_UPGRADE, see docs/reference/container-details.md"));
        refuseIf(
                view.member(reserve).isEmpty(),
                "the agent of the reserve " + reserve + " isn't running. Start it");
        return new Plan(
                Map.of(),
                "All servers stop. "
                        + reserve
                        + " starts on PostgreSQL "
                        + upgrade.from()
                        + ". The other members then delete their data, and copy it.\nYou lose every commit since the upgrade, and all rows of unlogged tables.\nIf you have your own archive_command, move the WAL of PostgreSQL "
                        + upgrade.to()
                        + " out of the archive before you upgrade again.");
    }

    static Plan confirm(ClusterView view, Map<String, String> arguments) {
        MajorUpgrade upgrade = unconfirmed(view, arguments);
        refuseIf(
                !view.hasRunningPrimary(),
                "the cluster has no running primary, so the old data may be the last good copy");
        return new Plan(
                Map.of(),
                upgrade.reserve()
                                .map(name ->
                                        name
                                                + (upgrade.walIsKept(view.status())
                                                        ? " joins as a standby"
                                                        : " gets a new base backup")
                                                + " on PostgreSQL "
                                                + upgrade.to()
                                                + ", and the upgrade can't be undone any more.\n")
                                .orElse("Old data that a container has kept is deleted.\n")
                        + "The backups of PostgreSQL "
                        + upgrade.from()
                        + " will expire as usual.");
    }

    private static MajorUpgrade unconfirmed(ClusterView view, Map<String, String> arguments) {
        ProcedureRequests.allowOnly(arguments);
        return view.upgrade()
                .filter(MajorUpgrade::unconfirmed)
                .orElseThrow(
                        () -> new ProcedureRefusedException("there is no unconfirmed upgrade"));
    }
}
