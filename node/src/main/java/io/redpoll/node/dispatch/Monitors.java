package io.redpoll.node.dispatch;

import io.netty.buffer.ByteBuf;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Flag;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.Mailbox;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/// Sessions that see every command (MONITOR). Safe for any thread.
///
/// If there is none, the only cost for a command is a call of [#hasMonitors()]. Commands of one event loop are shown
/// in order; those of different loops in any order.
public final class Monitors {
    private static final char[] HEX_DIGITS = "0123456789abcdef".toCharArray();

    private static final int ARGUMENT_BYTES_MAX = 16 * 1024;
    private static final int LINE_LENGTH_MAX = 256 * 1024;

    private final Clock clock;
    private final List<Session> monitoringSessions = new CopyOnWriteArrayList<>();
    private volatile boolean hasMonitors;
    private final LongSupplier unsentBytesMax;

    /// @param unsentBytesMax a monitor with more unread bytes is disconnected; 0 means no limit
    public Monitors(Clock clock, LongSupplier unsentBytesMax) {
        this.clock = clock;
        this.unsentBytesMax = unsentBytesMax;
    }

    /// Shows every command to the session from now on, until it ends or is no longer a
    /// [monitor][Subscriptions#isMonitor()]. Called on the session's event loop.
    synchronized void add(Session session) {
        if (session.subscriptions().isMonitor()) {
            return;
        }
        monitoringSessions.remove(session); // before RESET
        session.subscriptions().setMonitor(true);
        monitoringSessions.add(session);
        hasMonitors = true;
        session.addDisconnectTask(this, () -> {
            session.subscriptions().setMonitor(false);
            removeFormerMonitors();
        });
    }

    boolean hasMonitors() {
        return hasMonitors;
    }

    /// Sends a command to all monitors. As in Redis, administrative commands and commands with the flag skip_monitor
    /// are not shown (server.c, call).
    void broadcast(Command command, Call call) {
        if (command.has(Flag.ADMIN)) {
            return;
        }
        var lineBytes = formatLine(call);
        var line = new Line(lineBytes, new Mailbox.SharedBytes(lineBytes.length));
        boolean hasFormerMonitors = false;
        for (var monitor : monitoringSessions) {
            if (monitor.subscriptions().isMonitor()) {
                monitor.mailbox().put(line, unsentBytesMax.getAsLong());
            } else {
                hasFormerMonitors = true;
            }
        }
        if (hasFormerMonitors) {
            removeFormerMonitors();
        }
    }

    private synchronized void removeFormerMonitors() {
        monitoringSessions.removeIf(monitor -> !monitor.subscriptions().isMonitor());
        hasMonitors = !monitoringSessions.isEmpty();
    }

    /// Formats a line like `+1700000000.123456 [0 127.0.0.1:5000] "set" "k" "v"`. Long arguments are truncated, because
    /// lines are queued on the heap.
    private byte[] formatLine(Call call) {
        long nowUs = clock.nowUs();
        var session = call.session();
        var text = new StringBuilder(128)
                .append('+')
                .append(nowUs / 1_000_000)
                .append('.')
                .append(String.valueOf(1_000_000 + nowUs % 1_000_000), 1, 7)
                .append(" [")
                .append(session.db())
                .append(' ')
                .append(session.connection().remoteAddress())
                .append(']');
        for (int i = 0; i < call.count(); i++) {
            text.append(' ');
            if (text.length() > LINE_LENGTH_MAX) {
                text.append("\"... (").append(call.count() - i).append(" more arguments)\"");
                break;
            }
            if (call.isSecret(i)) {
                text.append("\"(redacted)\"");
            } else {
                appendArgument(call.at(i), text);
            }
        }
        return text.append("\r\n").toString().getBytes(StandardCharsets.ISO_8859_1);
    }

    private static void appendArgument(Slice argument, StringBuilder out) {
        if (argument.length() <= ARGUMENT_BYTES_MAX) {
            appendQuoted(argument, out);
            return;
        }
        appendQuoted(new Slice().point(argument.address(), ARGUMENT_BYTES_MAX), out);
        out.setLength(out.length() - 1);
        out.append("... (").append(argument.length() - ARGUMENT_BYTES_MAX).append(" more bytes)\"");
    }

    /// Quotes and escapes a string as Redis does (sds.c, sdscatrepr).
    static void appendQuoted(Slice bytes, StringBuilder out) {
        out.append('"');
        for (int i = 0; i < bytes.length(); i++) {
            int byteValue = bytes.at(i) & 0xff;
            switch (byteValue) {
                case '\\', '"' -> out.append('\\').append((char) byteValue);
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                case 7 -> out.append("\\a");
                case '\b' -> out.append("\\b");
                default -> {
                    if (byteValue >= ' ' && byteValue < 127) {
                        out.append((char) byteValue);
                    } else {
                        out.append("\\x").append(HEX_DIGITS[byteValue >> 4]).append(HEX_DIGITS[byteValue & 15]);
                    }
                }
            }
        }
        out.append('"');
    }

    private record Line(
            @SuppressWarnings("ArrayRecordComponent") byte[] text, Mailbox.SharedBytes sharedHeapCharge)
            implements Mailbox.PushMessage {

        @Override
        public int encodedBytes() {
            return text.length;
        }

        /// A client that is no longer a monitor would mistake the line for the reply to its next command.
        @Override
        public void writeTo(ByteBuf out, Session recipient) {
            if (recipient.subscriptions().isMonitor()) {
                out.writeBytes(text);
            }
        }
    }
}
