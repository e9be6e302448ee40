package io.redpoll.cli.terminal;

import java.io.BufferedReader;
import java.io.Console;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;

/// The terminal of the tool. Uses colours and progress lines only if the output is a terminal.
public final class Terminal {
    /// How to highlight a word. The text must be clear without it, because there may be no colours.
    public enum Style {
        BOLD("1"),
        GOOD("32"),
        BAD("31"),
        DOUBTFUL("33");

        private final String ansiCode;

        Style(String ansiCode) {
            this.ansiCode = ansiCode;
        }
    }

    private final PrintWriter out;
    private final PrintWriter err;
    private final BufferedReader in;
    private final boolean isInteractive;
    private String currentProgressText = "";

    /// @param err the writer for errors, so that they do not mix with output that a script reads
    public Terminal(PrintWriter out, PrintWriter err, Reader in, boolean isInteractive) {
        this.out = out;
        this.err = err;
        this.in = new BufferedReader(in);
        this.isInteractive = isInteractive;
    }

    /// The terminal that the process was started on. `NO_COLOR` in the environment turns the colours off.
    public static Terminal ofProcess() {
        boolean isInteractive =
                Optional.ofNullable(System.console()).map(Console::isTerminal).orElse(false)
                        && System.getenv("NO_COLOR") == null
                        && !"dumb".equals(System.getenv("TERM"));
        return new Terminal(
                new PrintWriter(System.out, true, StandardCharsets.UTF_8),
                new PrintWriter(System.err, true, StandardCharsets.UTF_8),
                new InputStreamReader(System.in, StandardCharsets.UTF_8),
                isInteractive);
    }

    public PrintWriter out() {
        return out;
    }

    public PrintWriter err() {
        return err;
    }

    public boolean isInteractive() {
        return isInteractive;
    }

    public void printLine(String text) {
        endProgressLine();
        out.println(text);
        out.flush();
    }

    public void printError(String text) {
        endProgressLine();
        err.println(styled(Style.BAD, "[ERR]") + " " + text);
        err.flush();
    }

    public void printWarning(String text) {
        endProgressLine();
        err.println(styled(Style.DOUBTFUL, "[WARN]") + " " + text);
        err.flush();
    }

    public String styled(Style style, String text) {
        return isInteractive ? "\u001b[" + style.ansiCode + "m" + text + "\u001b[0m" : text;
    }

    /// Shows the progress: on a terminal in place, otherwise as a new line after each change.
    public void showProgress(String text) {
        if (text.equals(currentProgressText)) {
            return;
        }
        currentProgressText = text;
        out.print(isInteractive ? "\r\u001b[K" + text : text + System.lineSeparator());
        out.flush();
    }

    /// Waits until Enter is pressed; returns false if the input has ended instead.
    public boolean awaitEnter() {
        try {
            return in.readLine() != null;
        } catch (IOException e) {
            return false;
        }
    }

    /// Clears the screen for the next table of a live view. Does nothing if the output is not a terminal.
    public void clearScreen() {
        if (isInteractive) {
            out.print("\u001b[H\u001b[2J");
        }
    }

    private void endProgressLine() {
        if (!currentProgressText.isEmpty() && isInteractive) {
            out.println();
        }
        currentProgressText = "";
    }

    /// Asks a question and reads a line. The end of the input counts as no.
    boolean askForConfirmation(String question) {
        out.print(question + " (type 'yes' to accept): ");
        out.flush();
        try {
            String answer = in.readLine();
            return answer != null && answer.strip().equalsIgnoreCase("yes");
        } catch (IOException e) {
            throw new OperatorException("cannot read the answer: " + e.getMessage());
        }
    }

    /// Formats 18204 as `18,204`.
    public static String formatNumber(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
