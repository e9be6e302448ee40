package io.redpoll.node.server;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.unix.UnixChannel;
import io.redpoll.platform.net.FileDescriptors;
import io.redpoll.platform.net.SocketEviction;
import io.redpoll.platform.net.TcpSocketBudget;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import java.io.IOException;
import java.net.Socket;
import java.nio.channels.DatagramChannel;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/// Closes new sockets on the acceptor's thread if file descriptors or heap are short. `maxclients` cannot do that: it
/// does not count peers, and it is checked on an event loop, which may be busy.
///
/// The kernel always assigns the lowest free descriptor. So the number of a new socket tells that all lower ones are in
/// use, for whatever purpose, and refusing the highest numbers keeps them free for data files.
@ChannelHandler.Sharable
final class AcceptedSockets extends ChannelInboundHandlerAdapter {
    /// For data files, the 128 connections of the HTTP port, and outgoing connections.
    private static final int RESERVED_DESCRIPTOR_COUNT = 208;

    /// The sockets with the last allowed descriptors can be displaced, so that idle ones cannot keep a peer out.
    private static final int EVICTABLE_SOCKET_COUNT = 16;

    /// Without epoll, the numbers are unknown. This many descriptors are then assumed besides the accepted sockets.
    private static final int ASSUMED_OTHER_DESCRIPTORS = 100;

    /// The heap of a socket that waits for its event loop.
    static final int QUEUED_SOCKET_HEAP_BYTES = 2 << 10;

    private final long descriptorLimit;
    private final HeapAccount queuedSocketsHeapAccount;
    private final Runnable onRefusal;
    private final AtomicInteger servedSocketCount = new AtomicInteger();
    private final Queue<Channel> evictableSockets = new ConcurrentLinkedQueue<>();

    AcceptedSockets(Runnable onRefusal) {
        this(
                FileDescriptors.OPEN_FILES_MAX,
                HeapBudget.CLIENTS.openAccount(HeapBudget.CLIENTS.bytesMax() / 4),
                onRefusal);
        initializeSocketClasses();
    }

    /// These classes of the JDK need a descriptor to initialize. If they find none, they fail until a restart.
    private static void initializeSocketClasses() {
        try {
            new Socket().close();
            DatagramChannel.open().close();
        } catch (IOException e) {
            // The classes are initialized by now, and their users report their own errors.
        }
    }

    AcceptedSockets(long descriptorsMax, HeapAccount queuedSocketsHeapAccount, Runnable onRefusal) {
        this.descriptorLimit = descriptorLimit(descriptorsMax);
        this.queuedSocketsHeapAccount = queuedSocketsHeapAccount;
        this.onRefusal = onRefusal;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object accepted) {
        var socket = (Channel) accepted;
        if (descriptorNumberOrEstimate(socket) >= descriptorLimit) {
            refuse(socket);
            evictOldestSocket();
        } else if (queuedSocketsHeapAccount.usedBytes() + QUEUED_SOCKET_HEAP_BYTES
                > queuedSocketsHeapAccount.bytesMax()) {
            refuse(socket);
        } else {
            queuedSocketsHeapAccount.forceCharge(
                    QUEUED_SOCKET_HEAP_BYTES); // even if clients have used up the share, because it may be a peer
            SocketEviction.watch(socket);
            context.fireChannelRead(socket);
        }
    }

    private long descriptorNumberOrEstimate(Channel socket) {
        return socket instanceof UnixChannel unix
                ? unix.fd().intValue()
                : queuedSocketsHeapAccount.usedBytes() / QUEUED_SOCKET_HEAP_BYTES
                        + servedSocketCount.get()
                        + ASSUMED_OTHER_DESCRIPTORS;
    }

    /// The lowest number of the descriptors that clients must leave free.
    static long descriptorLimit(long descriptorsMax) {
        return descriptorsMax - Math.min(RESERVED_DESCRIPTOR_COUNT, descriptorsMax / 3);
    }

    /// Counts a socket that was closed without being served. Safe for any thread.
    void countRefusal() {
        onRefusal.run();
    }

    private void refuse(Channel socket) {
        countRefusal();
        TcpSocketBudget.PROCESS.closeRefusedSocket(socket);
    }

    private void evictOldestSocket() {
        var oldest = evictableSockets.poll();
        var firstHandlerContext = oldest == null ? null : oldest.pipeline().firstContext();
        if (firstHandlerContext != null) {
            firstHandlerContext.close(); // bypasses the handlers, which might wait for the other side
        }
    }

    /// Called by the event loop of an accepted socket when it begins to serve it.
    void onRegistered(Channel socket) {
        queuedSocketsHeapAccount.release(QUEUED_SOCKET_HEAP_BYTES);
        servedSocketCount.incrementAndGet();
        if (descriptorNumberOrEstimate(socket) >= descriptorLimit - EVICTABLE_SOCKET_COUNT) {
            evictableSockets.add(socket);
        }
        socket.closeFuture().addListener(closed -> {
            servedSocketCount.decrementAndGet();
            evictableSockets.remove(socket);
        });
    }
}
