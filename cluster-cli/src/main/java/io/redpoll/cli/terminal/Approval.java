package io.redpoll.cli.terminal;

import picocli.CommandLine.Option;

/// Asks for confirmation before a change, unless `--yes` was given.
public final class Approval {
    @Option(
            names = {"-y", "--yes", "--cluster-yes"},
            description = "Do not ask for confirmation.")
    private boolean isGiven;

    /// The same as `--yes`.
    public static Approval given() {
        var approval = new Approval();
        approval.isGiven = true;
        return approval;
    }

    /// Asks the question; returns whether the answer is yes. If not, prints that nothing was changed.
    public boolean isGiven(Terminal terminal, String question) {
        if (isGiven || terminal.confirms(question)) {
            return true;
        }
        terminal.line("Nothing was changed.");
        return false;
    }
}
