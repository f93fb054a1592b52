package io.kumki.ctl.console;

import java.util.Timer;
import java.util.TimerTask;

/** A status line on standard error that is redrawn every second. Short work shows nothing. */
public final class Progress implements AutoCloseable {

    private static final long TICK_MILLIS = 1_000;

    private final Console console;
    private final Timer timer = new Timer("progress", true);
    private String text;
    private long seconds;
    private boolean closed;

    private Progress(Console console, String text) {
        this.console = console;
        this.text = text;
    }

    static Progress start(Console console, String text) {
        Progress progress = new Progress(console, text);
        if (console.terminal()) {
            progress.timer.scheduleAtFixedRate(
                    new TimerTask() {
                        @Override
                        public void run() {
                            progress.tick();
                        }
                    },
                    TICK_MILLIS,
                    TICK_MILLIS);
        }
        return progress;
    }

    public synchronized void update(String newText) {
        text = newText;
    }

    private synchronized void tick() {
        seconds++;
        if (!closed) {
            console.showStatus("[" + seconds + " s] " + text.replace('\n', ' '));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        timer.cancel();
        console.eraseStatus();
    }
}
