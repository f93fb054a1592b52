package io.kumki.ctl.console;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Turns the terminal's echo off while output is redirected. Java offers no console then. */
final class HiddenInput {

    private static final Logger LOG = LoggerFactory.getLogger(HiddenInput.class);

    private HiddenInput() {}

    static String read(Supplier<String> prompt) {
        boolean hidden = stty("-echo");
        try {
            return prompt.get();
        } finally {
            if (hidden) {
                stty("echo");
            }
        }
    }

    /** False if standard input isn't a terminal. */
    private static boolean stty(String setting) {
        try {
            return new ProcessBuilder("stty", setting)
                            .redirectInput(Redirect.INHERIT)
                            .redirectError(Redirect.DISCARD)
                            .start()
                            .waitFor()
                    == 0;
        } catch (IOException e) {
            LOG.warn("the password may be visible while you type it: {}", e.getMessage());
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AbortedException();
        }
    }
}
