package io.kumki.health;

/** The questions that a {@link Verdict} answers, named as in JSON and metrics. */
public enum Question {
    write("Can clients write?"),
    failover("Would we survive the loss of the primary now?"),
    restore("Could we restore, and to when?"),
    /** The answer is never better than that to {@link #failover}. */
    site_loss("Would we survive the loss of a site?");

    /** Worst first. */
    public enum Answer {
        no,
        changing,
        unknown,
        at_risk,
        yes,
        /** The cluster isn't meant to have this ability. */
        off;

        public String words() {
            return name().replace('_', ' ');
        }
    }

    private final String text;

    Question(String text) {
        this.text = text;
    }

    /** The questions that apply with and without sites. */
    static Question[] general() {
        return new Question[] {write, failover, restore};
    }

    public String text() {
        return text;
    }
}
