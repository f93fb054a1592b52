package io.kumki.dcs.cluster;

/**
 * Words by which other members and {@code kumkictl} recognise an agent's report. Released agents
 * write no code for these cases, so the words are part of the format and must stay.
 */
public final class ReportPhrases {

    public static final String NEXT_PASSWORD_DIFFERS = "Set the same next_password";
    public static final String GROUP_NOT_READY = "doesn't take part";
    public static final String POOLED_LOGIN_FAILS = "new clients can't log in through the pooler";

    public static final String BUSY = " already in progress";

    private ReportPhrases() {}

    /** Begins each problem that a coordinator reports about one Citus group. */
    public static String about(int group) {
        return "group " + group + ": ";
    }
}
