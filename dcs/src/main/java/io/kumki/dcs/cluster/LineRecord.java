package io.kumki.dcs.cluster;

import java.util.Optional;

/**
 * What the cluster's last leader has recorded about its timelines. It is a file among the archived
 * WAL, because only the repository outlasts the machines. The text is a stored format.
 *
 * @param cluster the name of the cluster that wrote it
 * @param timeline the leader's. Its history file has the rest of the line
 * @param ignored the archive's highest timeline at that time, if no leader of the cluster began it;
 *     otherwise 0
 * @param rival the timeline of another leader that claims to be the cluster's; otherwise 0
 * @param survivor of the last {@code kumkictl survive}
 */
public record LineRecord(
        String cluster, int timeline, int ignored, int rival, Optional<Survivor> survivor) {

    /** The member that has continued the cluster alone, and the timeline that it began. */
    public record Survivor(String member, int timeline) {

        /** Why a member that has missed this timeline mustn't lead. */
        public String described() {
            return "the backups' repository shows that kumkictl survive has continued the cluster on "
                    + member
                    + ", with timeline "
                    + timeline
                    + ", so this member mustn't lead";
        }
    }

    /** Its name in the archive. */
    public static final String FILE = "kumki.line";

    /** The file in a data directory that asks the agent to record its timeline as a survivor's. */
    public static final String SURVIVOR_REQUEST = "kumki.survivor";

    /** One line for each value. */
    public String text() {
        return "cluster="
                + cluster
                + "\ntimeline="
                + timeline
                + "\nignored="
                + ignored
                + "\nrival="
                + rival
                + "\n"
                + survivor.map(one ->
                                "survivor="
                                        + one.timeline()
                                        + "\nsurvivor_name="
                                        + one.member()
                                        + "\n")
                        .orElse("");
    }

    /** Empty unless the text names a timeline. Unknown lines are left out. */
    public static Optional<LineRecord> parse(String text) {
        Optional<Survivor> survivor =
                Optional.of(new Survivor(value(text, "survivor_name"), number(text, "survivor")))
                        .filter(one -> one.timeline() > 0 && !one.member().isEmpty());
        return Optional.of(
                        new LineRecord(
                                value(text, "cluster"),
                                number(text, "timeline"),
                                number(text, "ignored"),
                                number(text, "rival"),
                                survivor))
                .filter(found -> found.timeline() > 0);
    }

    /** The same record, after the leader of that timeline has disputed it. */
    public LineRecord disputedBy(int other) {
        return new LineRecord(cluster, timeline, ignored, other, survivor);
    }

    /** Whether the leader has seen this timeline in the archive, and didn't take it for its own. */
    public boolean dismisses(int other) {
        return other > timeline && other <= ignored;
    }

    private static String value(String text, String key) {
        return text.lines()
                .filter(line -> line.startsWith(key + "="))
                .map(line -> line.substring(key.length() + 1).strip())
                .findFirst()
                .orElse("");
    }

    private static int number(String text, String key) {
        String value = value(text, key);
        return value.matches("\\d{1,9}") ? Integer.parseInt(value) : 0;
    }
}
