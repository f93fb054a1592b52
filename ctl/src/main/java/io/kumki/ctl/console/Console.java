package io.kumki.ctl.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * Standard input, output and error of a command, with patronictl's prompts.
 *
 * <p>Prompts go to standard output without a line feed and work alike with a terminal and with
 * piped answers; the end of the input at a prompt is an {@link AbortedException}.
 */
public final class Console {

    private final BufferedReader in;
    private final PrintStream out;
    private final PrintStream err;
    private final boolean terminal;
    private boolean statusShown;

    /**
     * @param terminal whether the output goes to a terminal, which allows colours and a pager
     */
    public Console(BufferedReader in, PrintStream out, PrintStream err, boolean terminal) {
        this.in = in;
        this.out = out;
        this.err = err;
        this.terminal = terminal;
    }

    /** Prints the text and a line feed. */
    public synchronized void print(String text) {
        eraseStatus();
        out.print(text);
        out.print('\n');
        out.flush();
    }

    /** Prints the text and a line feed on standard error. */
    public synchronized void printError(String text) {
        eraseStatus();
        err.print(text);
        err.print('\n');
        err.flush();
    }

    /** Standard output, for what prints by itself. */
    public PrintWriter writer() {
        return new PrintWriter(out, true, StandardCharsets.UTF_8);
    }

    /** Whether a write failed, as it does after {@code | head} has ended. */
    public boolean outputClosed() {
        return out.checkError();
    }

    public boolean terminal() {
        return terminal;
    }

    /** Moves to the top left of an empty screen; does nothing unless it is a terminal. */
    public void clear() {
        if (terminal) {
            out.print("\u001b[2J\u001b[H");
            out.flush();
        }
    }

    /** Shows what is going on, and for how long, until it is closed. Only on a terminal. */
    public Progress progress(String text) {
        return Progress.start(this, text);
    }

    /** Line wrapping is off meanwhile, so that one line is all there is to erase. */
    synchronized void showStatus(String text) {
        err.print("\r\u001b[K\u001b[?7l" + text + "\u001b[?7h");
        err.flush();
        statusShown = true;
    }

    synchronized void eraseStatus() {
        if (statusShown) {
            err.print("\r\u001b[K");
            err.flush();
            statusShown = false;
        }
    }

    /** Asks without showing the answer on a terminal. */
    @SuppressWarnings("SystemConsoleNull") // it is null without a terminal
    public String promptHidden(String text) {
        java.io.Console screen = terminal ? System.console() : null;
        if (screen == null) {
            return HiddenInput.read(() -> {
                err.print(text + ": ");
                err.flush();
                String answer = ask("");
                printError("");
                return answer;
            });
        }
        char[] answer = screen.readPassword("%s: ", text);
        if (answer == null) {
            throw new AbortedException();
        }
        return new String(answer);
    }

    /** Asks until something is entered. */
    public String prompt(String text) {
        while (true) {
            String answer = ask(text + ": ");
            if (!answer.isEmpty()) {
                return answer;
            }
        }
    }

    /** Asks once; an empty answer means {@code standard}. */
    public String prompt(String text, String standard) {
        String answer = ask(text + " [" + standard + "]: ");
        return answer.isEmpty() ? standard : answer;
    }

    /** Asks until the answer is yes or no; an empty one means no. */
    public boolean confirm(String text) {
        while (true) {
            switch (ask(text + " [y/N]: ").strip().toLowerCase(Locale.ROOT)) {
                case "y", "yes" -> {
                    return true;
                }
                case "", "n", "no" -> {
                    return false;
                }
                default -> print("Error: invalid input");
            }
        }
    }

    /** The rest of standard input, cut off after {@code maxCharacters}. */
    public String read(int maxCharacters) {
        try {
            return read(in, maxCharacters);
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read standard input", e);
        }
    }

    /** Leaves the rest unread, so that a huge input can't fill the heap. */
    public static String read(Reader reader, int maxCharacters) throws IOException {
        StringBuilder text = new StringBuilder();
        for (int c; text.length() < maxCharacters && (c = reader.read()) >= 0; ) {
            text.append((char) c);
        }
        return text.toString();
    }

    private String ask(String prompt) {
        out.print(prompt);
        out.flush();
        try {
            String line = in.readLine();
            if (line == null) {
                throw new AbortedException();
            }
            return line;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read standard input", e);
        }
    }
}
