package io.redpoll.node.command;

import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.redpoll.proto.peer.PeerServer;
import java.nio.charset.StandardCharsets;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/// Connections beyond `maxclients`. The limit does not apply to other processes of Redpoll, so such a connection gets a
/// moment to show that it is one. Safe for any thread.
public final class SurplusConnections {
    /// How many may wait at a time. The next one displaces the oldest, so that silent clients cannot keep a peer out.
    public static final int COUNT_MAX = 64;

    /// How long a connection has for its first request.
    private static final long WAIT_MS_MAX = 500;

    /// An optional AUTH, and UPGRADE.
    private static final Pattern HANDSHAKE = Pattern.compile(
            "(\\*[23]\r\n\\$4\r\nAUTH\r\n(\\$\\d+\r\n[^\r]*\r\n){1,2})?(" + Pattern.quote(PeerServer.UPGRADE_REQUEST)
                    + "|" + Pattern.quote(PeerServer.REPLICATION_REQUEST) + ")");

    /// Refuses each of the latest connections.
    private final Queue<Runnable> refusals = new ArrayBlockingQueue<>(COUNT_MAX);

    SurplusConnections() {}

    /// Lets a connection wait.
    ///
    /// @param refusal refuses the connection unless it has ended or belongs to a peer by then; runs on
    ///     `loop`, possibly twice
    public void add(EventLoop loop, Runnable refusal) {
        var timeout = loop.schedule(refusal, WAIT_MS_MAX, TimeUnit.MILLISECONDS);
        Runnable displace = () -> {
            timeout.cancel(false); // it would keep the connection in the heap
            loop.execute(refusal);
        };
        while (!refusals.offer(displace)) {
            var oldest = refusals.poll();
            if (oldest != null) {
                oldest.run();
            }
        }
    }

    /// Whether these first bytes of a connection are the handshake of a peer, which is sent in one piece.
    public static boolean isHandshake(ByteBuf first) {
        return HANDSHAKE.matcher(first.toString(StandardCharsets.ISO_8859_1)).matches();
    }
}
