package io.kumki.ctl.doctor;

import io.kumki.ctl.members.Reports;
import io.kumki.ctl.rest.ApiAnswer;
import io.kumki.ctl.rest.ApiUnreachableException;
import io.kumki.ctl.rest.MemberApi;
import io.kumki.ctl.session.Session;
import io.kumki.dcs.cluster.ClusterView;
import io.kumki.dcs.cluster.Member;
import io.kumki.dcs.cluster.MemberName;
import io.kumki.dcs.cluster.Site;
import io.kumki.dcs.cluster.SiteSwitchover;
import io.kumki.health.Finding;
import io.kumki.health.LossFacts;
import io.kumki.health.Proofs;
import io.kumki.health.Rehearsal;
import io.kumki.health.Report;
import io.kumki.health.UnloggedTables;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Says beforehand what a command loses. It writes to the error stream, and never stops the command.
 */
public record LossWarnings(Session session) {

    private static final Logger LOG = LoggerFactory.getLogger(LossWarnings.class);

    public void ofLeaderChange(ClusterView view) {
        if (view.members().size() > 1) {
            ofDemotion(view);
        }
    }

    /** The leader restarts as a standby, even if it is the only member. */
    public void ofDemotion(ClusterView view) {
        ask(view).ofLeaderChange().forEach(this::print);
    }

    /** For a standby's new base backup. The leader's key shows whether its pages are damaged. */
    public void ofReinit(ClusterView view, MemberName standby) {
        Optional<String> damage = view.leaderMember().flatMap(Member::unfit);
        if (damage.isPresent()) {
            session.console()
                    .printError(
                            "Warning: "
                                    + standby
                                    + " may have the last good copy of some data, because "
                                    + damage.get()
                                    + ". Run kumkictl doctor first.");
        }
    }

    /** For a restore, and for the undo of a restore or an upgrade. */
    public void ofReplacedData(ClusterView view) {
        LossFacts losses = ask(view);
        losses.ofLeaderChange().stream()
                .filter(loss -> loss.code().equals(Optional.of(UnloggedTables.CODE)))
                .forEach(this::print);
        losses.logicalSlots().keySet().forEach(this::printSlot);
        losses.subscriptions().forEach(this::printSubscription);
    }

    /**
     * Warns of each standby that may take over and isn't fit to lead.
     *
     * @param named the operator's candidate
     * @return that candidate. Without one, a fit standby if the members could otherwise choose an
     *     unfit one
     */
    public Optional<MemberName> ofCandidates(
            ClusterView view, Optional<MemberName> named, Optional<Site> site) {
        Rehearsal rehearsal =
                new Rehearsal(
                        view,
                        Reports.of(
                                session,
                                view.members().values().stream()
                                        .filter(member ->
                                                view.leadership().heldBy(member.name())
                                                        || named.orElse(member.name())
                                                                        .equals(member.name())
                                                                && (site.isEmpty()
                                                                        || site.equals(
                                                                                member.site())))
                                        .toList()));
        Proofs proofs = StandbyEvidence.proofs(session, rehearsal);
        List<Finding> problems =
                rehearsal.standbys().stream()
                        .flatMap(standby -> proofs.unfit(standby).stream())
                        .toList();
        Optional<MemberName> fit =
                rehearsal.standbys().stream()
                        .filter(standby ->
                                standby.streams(rehearsal.reports())
                                        && proofs.unfit(standby).isEmpty())
                        .map(Report::member)
                        .filter(member ->
                                !member.tags().nofailover()
                                        && !(rehearsal.synchronous()
                                                && SiteSwitchover.isNeverSynchronous(member, view)))
                        .max(
                                Comparator.comparingInt(
                                                (Member member) -> member.tags().failoverPriority())
                                        .thenComparing(
                                                member -> view.sync().namesStandby(member.name())))
                        .map(Member::name)
                        .filter(_ -> !problems.isEmpty());
        problems.forEach(this::print);
        fit.ifPresent(name -> session.console().printError("So the candidate is " + name + "."));
        return named.or(() -> fit);
    }

    /**
     * @param listed the permanent slots in that database, which Patroni doesn't report
     */
    public void ofReplacedDatabase(ClusterView view, String database, List<String> listed) {
        LossFacts losses = ask(view);
        losses.subscriptions().stream()
                .filter(name -> name.endsWith(" in the database " + database))
                .forEach(this::printSubscription);
        Stream.concat(
                        listed.stream(),
                        losses.logicalSlots().entrySet().stream()
                                .filter(slot -> slot.getValue().equals(database))
                                .map(Map.Entry::getKey))
                .distinct()
                .forEach(this::printSlot);
    }

    private void print(Finding loss) {
        session.console().printError("Warning: " + loss.problem() + ". " + loss.remedy());
    }

    private void printSubscription(String name) {
        session.console()
                .printError(
                        "Warning: the subscription "
                                + name
                                + " loses changes that its publisher won't repeat. Its tables will need a new copy.");
    }

    private void printSlot(String name) {
        session.console()
                .printError(
                        "Warning: this loses the logical slot "
                                + name
                                + ". Its consumer will need a new copy of the data.");
    }

    private LossFacts ask(ClusterView view) {
        if (view.leaderMember().isEmpty()) {
            return LossFacts.NONE;
        }
        try {
            ApiAnswer answer =
                    session.api()
                            .send(
                                    view.leaderMember().get(),
                                    "GET",
                                    "facts?losses=true",
                                    null,
                                    MemberApi.PROBE);
            return answer.status() == 200 ? LossFacts.parse(answer.json()) : LossFacts.NONE;
        } catch (ApiUnreachableException e) {
            // the command itself reports a leader that is down
            LOG.atDebug()
                    .addKeyValue("error", e.getMessage())
                    .log("can't ask the leader what would be lost");
            return LossFacts.NONE;
        }
    }
}
