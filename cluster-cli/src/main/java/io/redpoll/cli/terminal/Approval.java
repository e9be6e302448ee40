package io.redpoll.cli.terminal;

import picocli.CommandLine.Option;

/// Asks for confirmation before a change, unless `--yes` was given.
public final class Approval {
    @Option(
            names = {"-y", "--yes", "--cluster-yes"},
            description = "Do not ask for confirmation.")
    private boolean skipsConfirmation;

    /// The same as `--yes`.
    public static Approval alreadyGiven() {
        var approval = new Approval();
        approval.skipsConfirmation = true;
        return approval;
    }

    /// Asks the question; returns whether the answer is yes. If not, prints that nothing was changed.
    public boolean confirm(Terminal terminal, String question) {
        if (skipsConfirmation || terminal.askForConfirmation(question)) {
            return true;
        }
        terminal.printLine("Nothing was changed.");
        return false;
    }
}
