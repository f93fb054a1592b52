package io.kumki.health;

import io.kumki.dcs.cluster.Tags;
import io.kumki.health.Finding.Check;
import io.kumki.health.Question.Answer;
import java.util.List;

/**
 * The finding of a member whose server has counted checksum failures. Pure.
 *
 * @param places at least one, such as {@code the database shop}
 */
public record DamageCheck(List<String> places) {

    private static final String PROBLEM = "PostgreSQL has found damaged pages";

    /** A failing disk may concern hundreds of databases. */
    private static final int NAMED = 5;

    public DamageCheck {
        places = List.copyOf(places);
    }

    /**
     * Statements that need such a page fail, and new backups copy it.
     *
     * @param mark the file that keeps the finding
     */
    public Finding ofLeader(String mark) {
        return Check.checksums
                .critical(
                        problem(),
                        "Check its disk. Switch over to an undamaged standby, and then reinitialize this member. "
                                + "Without one, restore a backup, or repair what PostgreSQL's log names and delete "
                                + mark
                                + ". See docs/trouble/crashes.md.")
                .answers(Answer.at_risk, Question.write, Question.restore)
                .openly(PROBLEM);
    }

    /**
     * @param reinit the command that replaces its data
     */
    public Finding ofStandby(String reinit, Tags tags) {
        return Check.checksums
                .warning(
                        problem(),
                        "Check its disk. If the leader is undamaged, run "
                                + reinit
                                + ". See docs/trouble/crashes.md.")
                .answersIf(!tags.nofailover(), Answer.at_risk, Question.failover)
                .openly(PROBLEM);
    }

    private String problem() {
        int named = Math.min(NAMED, places.size());
        return PROBLEM
                + " in "
                + String.join(", ", places.subList(0, named))
                + (named < places.size() ? " and " + (places.size() - named) + " more" : "");
    }
}
