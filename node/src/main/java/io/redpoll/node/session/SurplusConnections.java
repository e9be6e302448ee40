package io.redpoll.node.session;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.redpoll.proto.peer.PeerServer;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Connections beyond `maxclients`. The limit does not apply to other processes of Redpoll, so such a connection gets a
/// moment to show that it is one. Safe for any thread.
public final class SurplusConnections {
    /// How many may wait at a time. The next one displaces the oldest, so that silent clients cannot keep a peer out.
    public static final int WAITING_CONNECTIONS_MAX = 64;

    /// How long a connection has for its first request.
    private static final long FIRST_REQUEST_TIMEOUT_MS = 500;

    private static final String BULK_STRING_REGEX = "\\$\\d+\r\n([^\r]*)\r\n";

    /// An optional AUTH with its one or two arguments, and UPGRADE.
    private static final Pattern PEER_HANDSHAKE_PATTERN =
            Pattern.compile("(\\*[23]\r\n\\$4\r\nAUTH\r\n" + BULK_STRING_REGEX + "(?:"
                    + BULK_STRING_REGEX + ")?)?(?:" + Pattern.quote(PeerServer.UPGRADE_REQUEST) + "|"
                    + Pattern.quote(PeerServer.REPLICATION_UPGRADE_REQUEST) + ")");

    /// Refuses each of the latest connections.
    private final Queue<Runnable> refusalTasks = new ArrayBlockingQueue<>(WAITING_CONNECTIONS_MAX);

    SurplusConnections() {}

    /// Lets a connection wait.
    ///
    /// @param refusalTask refuses the connection unless it has ended or belongs to a peer by then; runs on
    ///     `loop`, possibly twice
    public void scheduleRefusal(EventLoop loop, Runnable refusalTask) {
        var timeout = loop.schedule(refusalTask, FIRST_REQUEST_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        Runnable refuseEarly = () -> {
            timeout.cancel(false); // it would keep the connection in the heap
            loop.execute(refusalTask);
        };
        while (!refusalTasks.offer(refuseEarly)) {
            var oldestRefusalTask = refusalTasks.poll();
            if (oldestRefusalTask != null) {
                oldestRefusalTask.run();
            }
        }
    }

    /// Whether these first bytes of a connection are the handshake of a peer, which is sent in one piece.
    public static boolean isPeerHandshake(ByteBuf firstBytes) {
        var handshakeMatcher = PEER_HANDSHAKE_PATTERN.matcher(firstBytes.toString(StandardCharsets.ISO_8859_1));
        // With a wrong count or length, the rest of an argument would run as further commands.
        return handshakeMatcher.matches()
                && (handshakeMatcher.group(1) == null
                        || handshakeMatcher
                                .group(1)
                                .equals(encodeAuthRequest(handshakeMatcher.group(2), handshakeMatcher.group(3))));
    }

    private static String encodeAuthRequest(String firstArgument, @Nullable String secondArgument) {
        return secondArgument == null
                ? "*2\r\n" + encodeBulkString("AUTH") + encodeBulkString(firstArgument)
                : "*3\r\n" + encodeBulkString("AUTH") + encodeBulkString(firstArgument)
                        + encodeBulkString(secondArgument);
    }

    private static String encodeBulkString(String text) {
        return "$" + text.length() + "\r\n" + text + "\r\n";
    }
}
