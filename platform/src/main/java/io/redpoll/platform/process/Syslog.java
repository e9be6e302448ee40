package io.redpoll.platform.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.channel.epoll.Epoll;
import io.netty.channel.unix.Socket;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;
import java.util.logging.Level;
import org.jspecify.annotations.Nullable;

/// Sends log messages to the machine's syslog daemon, as datagrams in the format of syslog(3).
///
/// Unlike that function, it never waits. If the daemon is missing or its queue is full, a message is dropped, and the
/// number of dropped messages is sent later. Each datagram names the socket, so the daemon may be restarted. Safe for
/// any thread.
public final class Syslog {
    /// The values of `syslog-facility`, with their numbers in RFC 5424.
    public enum Facility {
        USER(1),
        LOCAL0(16),
        LOCAL1(17),
        LOCAL2(18),
        LOCAL3(19),
        LOCAL4(20),
        LOCAL5(21),
        LOCAL6(22),
        LOCAL7(23);

        private final int code;

        Facility(int code) {
            this.code = code;
        }
    }

    /// The daemon's socket: `/dev/log`, unless the system property names another one.
    public static final Path SYSTEM_SOCKET = Path.of(System.getProperty("redpoll.syslog-socket", "/dev/log"));

    /// The default limit of rsyslog. Longer messages are truncated.
    private static final int DATAGRAM_BYTES_MAX = 8096;

    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("MMM ppd HH:mm:ss", Locale.ENGLISH).withZone(ZoneId.systemDefault());

    private final Path daemonSocket;
    private final String tag;
    private final Facility facility;
    private final ByteBuffer datagram = ByteBuffer.allocateDirect(DATAGRAM_BYTES_MAX);

    /// Null if the system lacks Netty's native transport.
    private final @Nullable Socket socket = Epoll.isAvailable() ? Socket.newSocketDomainDgram() : null;

    private long droppedCount;

    /// @param ident the program's name in each message
    public Syslog(Path daemonSocket, String ident, Facility facility) {
        this.daemonSocket = daemonSocket;
        this.tag = ident + "[" + ProcessHandle.current().pid() + "]";
        this.facility = facility;
    }

    /// A warning for the other log, if no message can arrive now.
    public Optional<String> unreachableWarning() {
        if (socket == null) {
            return Optional.of("syslog-enabled has no effect: it needs Linux");
        }
        return Files.exists(daemonSocket)
                ? Optional.empty()
                : Optional.of("syslog-enabled has no effect until a syslog daemon listens on " + daemonSocket);
    }

    /// Sends a message as one line, or drops it.
    public synchronized void send(Level level, Instant time, String message) {
        if (droppedCount > 0
                && trySend(Level.WARNING, time, droppedCount + " messages were dropped: syslog was missing or full")) {
            droppedCount = 0;
        }
        if (!trySend(level, time, message)) {
            droppedCount++;
        }
    }

    private boolean trySend(Level level, Instant time, String message) {
        if (socket == null) {
            return false;
        }
        var line = "<" + (facility.code * 8 + severityOf(level)) + ">" + TIME_FORMAT.format(time) + " " + tag + ": "
                + message.replaceAll("\\p{Cntrl}+", " ");
        UTF_8.newEncoder()
                .onMalformedInput(CodingErrorAction.REPLACE)
                .encode(CharBuffer.wrap(line), datagram.clear(), true);
        try {
            return socket.sendToDomainSocket(
                            datagram,
                            0,
                            datagram.position(),
                            daemonSocket.toString().getBytes(UTF_8))
                    > 0;
        } catch (IOException noDaemon) {
            return false;
        }
    }

    /// Redis's four levels: warning, notice, informational and debug.
    private static int severityOf(Level level) {
        if (level.intValue() >= Level.WARNING.intValue()) {
            return 4;
        }
        if (level.intValue() >= Level.INFO.intValue()) {
            return 5;
        }
        return level.intValue() >= Level.FINE.intValue() ? 6 : 7;
    }
}
