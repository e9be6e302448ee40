package io.redpoll.cli.console;

import io.redpoll.cli.terminal.Terminal;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.Writer;

/// Keeps what a command of cluster-cli prints, as a screen would: a progress line replaces the previous one. Safe for
/// any thread.
final class OperationOutput extends Writer {
    private static final int CHARACTERS_MAX = 64 << 10;

    private final StringBuilder text = new StringBuilder();

    /// A terminal that prints here, and has no input.
    Terminal terminal() {
        var out = new PrintWriter(this);
        return new Terminal(out, out, Reader.nullReader(), true);
    }

    @Override
    public synchronized void write(char[] characters, int offset, int length) {
        var newText = new String(characters, offset, length);
        if (newText.startsWith("\r")) {
            text.setLength(text.lastIndexOf("\n") + 1);
        }
        text.append(newText.replaceAll("\r|\u001b\\[\\d*[mK]", ""));
        text.delete(0, Math.max(0, text.length() - CHARACTERS_MAX));
    }

    synchronized String text() {
        return text.toString();
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
}
