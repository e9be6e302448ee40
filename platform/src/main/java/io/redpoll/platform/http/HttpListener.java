package io.redpoll.platform.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.redpoll.platform.net.HandshakeLimit;
import io.redpoll.platform.net.JdkSslHandler;
import io.redpoll.platform.net.KeyUpdateLimit;
import io.redpoll.platform.net.SocketBuffers;
import io.redpoll.platform.net.TcpSocketBudget;
import io.redpoll.platform.process.MeasuredHeap;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// An HTTP server whose memory and threads are bounded, whatever its peers send. A connection carries one request.
///
/// An event loop of its own reads each request completely, and only then a virtual thread answers it. If there are too
/// many connections, a new one replaces one that is waiting for its peer, so that holding connections open locks nobody
/// out. The JDK's server would refuse the new one instead.
public final class HttpListener implements AutoCloseable {
    /// Enough for two ClientHellos with post-quantum keys. Clients send no certificate here.
    private static final int HANDSHAKE_BYTES_MAX = 6 << 10;

    /// A handshake with one such ClientHello is never refused, because it may be a health check.
    private static final int UNCHECKED_HANDSHAKE_BYTES_MAX = 2 << 10;

    private static final int HANDSHAKE_HEAP_BYTES_MAX =
            HandshakeLimit.HEAP_BYTES_PER_RECEIVED_BYTE * HANDSHAKE_BYTES_MAX;

    /// The heap that the headers of an incomplete request can take.
    private static final int HEAP_BYTES_PER_REQUEST = 64 << 10;

    /// So many connections need no room in the heap: for health checks and an operator.
    private static final int CONNECTIONS_BEFORE_HEAP_CHECK = 16;

    /// How much is read from one connection before the others. With TLS, each 23 bytes may be a record to decrypt.
    private static final int BYTES_PER_READ_MAX = 4 << 10;

    /// As in Redis. A health check waits for the TLS handshakes of all connections before it, even abandoned ones.
    private static final int ACCEPT_BACKLOG = 511;

    /// Answers requests.
    public interface Handler {
        /// Called on a virtual thread. Until it returns, the connection cannot be replaced, so it must not wait for
        /// long on behalf of an unlimited number of peers that have not logged in.
        void handleRequest(HttpExchange exchange) throws IOException;

        /// The limit for the body of a request whose headers have arrived. Called on the event loop.
        default int requestBodyBytesMax(HttpExchange exchange) {
            return 0;
        }
    }

    /// The limits of one port.
    ///
    /// @param timeout how long a peer may take to send its request, and to receive an answer or a part of a stream
    public record Limits(int connectionsMax, int requestLineBytesMax, Duration timeout) {}

    private final Limits limits;
    private final EventLoopGroup eventLoopGroup =
            new MultiThreadIoEventLoopGroup(1, new DefaultThreadFactory("http", true), NioIoHandler.newFactory());
    private final ExecutorService handlerExecutor = Executors.newVirtualThreadPerTaskExecutor();
    private final Channel serverChannel;

    /// Oldest first. Used only by the event loop.
    private final Set<HttpConnection> connections = new LinkedHashSet<>();

    /// Starts to listen.
    ///
    /// @param tls for HTTPS; null for HTTP
    /// @throws java.net.BindException if the port is taken, or the address belongs to another machine
    public HttpListener(InetSocketAddress address, @Nullable SslContext tls, Limits limits, Handler handler)
            throws IOException {
        this.limits = limits;
        var bindFuture = new ServerBootstrap()
                .group(eventLoopGroup)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_BACKLOG, ACCEPT_BACKLOG)
                .option(ChannelOption.SO_RCVBUF, SocketBuffers.SMALL_BUFFER_BYTES)
                // Heap buffers: with a pool of direct ones, each connection would get its own copy of a large answer.
                .childOption(ChannelOption.ALLOCATOR, new UnpooledByteBufAllocator(false))
                .childOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new FixedRecvByteBufAllocator(BYTES_PER_READ_MAX).maxMessagesPerRead(1))
                .childOption(ChannelOption.ALLOW_HALF_CLOSURE, true)
                .childHandler(new ChannelInitializer<SocketChannel>() {
                    @Override
                    protected void initChannel(SocketChannel channel) {
                        admitConnection(channel, tls, handler);
                    }
                })
                .bind(address)
                .awaitUninterruptibly();
        serverChannel = bindFuture.channel();
        if (!bindFuture.isSuccess()) {
            close();
            throw bindFuture.cause() instanceof IOException e
                    ? e
                    : new IOException(
                            address.isUnresolved() ? "Unresolved address" : "" + bindFuture.cause(),
                            bindFuture.cause());
        }
    }

    /// Converts the value of a directive: a single address, or `*` for all, including those of IPv6.
    public static InetSocketAddress bindAddress(String host, int port) {
        return host.equals("*") ? new InetSocketAddress(port) : new InetSocketAddress(host, port);
    }

    public InetSocketAddress localAddress() {
        return (InetSocketAddress) serverChannel.localAddress();
    }

    private void admitConnection(SocketChannel channel, @Nullable SslContext tls, Handler handler) {
        TcpSocketBudget.PROCESS.trackUntilClosed(channel);
        if (isAtConnectionLimit() && !tryEvictWaitingConnection()) {
            channel.close();
            return;
        }
        if (tls != null) {
            var handshakeLimit = new HandshakeLimit(HANDSHAKE_BYTES_MAX, HttpListener::hasHeapForHandshake);
            channel.pipeline()
                    .addLast(new KeyUpdateLimit(), handshakeLimit, new JdkSslHandler(tls.newEngine(channel.alloc())));
        }
        var connection = new HttpConnection(channel, limits, handler, handlerExecutor, connections::remove);
        connections.add(connection);
        connection.start();
    }

    private boolean isAtConnectionLimit() {
        int count = connections.size();
        return count >= limits.connectionsMax()
                || (count >= CONNECTIONS_BEFORE_HEAP_CHECK
                        && !MeasuredHeap.allowsGrowth((count + 1L) * HEAP_BYTES_PER_REQUEST, HEAP_BYTES_PER_REQUEST));
    }

    private static boolean hasHeapForHandshake(int receivedBytes) {
        return receivedBytes <= UNCHECKED_HANDSHAKE_BYTES_MAX
                || MeasuredHeap.allowsGrowth(HANDSHAKE_HEAP_BYTES_MAX, HANDSHAKE_HEAP_BYTES_MAX);
    }

    /// Closes the oldest waiting connection of the address that has the most of them.
    ///
    /// @return false if all connections are being answered
    private boolean tryEvictWaitingConnection() {
        var waitingConnections =
                connections.stream().filter(HttpConnection::isWaitingForPeer).toList();
        var countsByAddress = new HashMap<InetAddress, Integer>();
        int highestCount = 0;
        for (var connection : waitingConnections) {
            highestCount = Math.max(highestCount, countsByAddress.merge(connection.peerAddress(), 1, Integer::sum));
        }
        for (var connection : waitingConnections) {
            if (countsByAddress.getOrDefault(connection.peerAddress(), 0) == highestCount) {
                connections.remove(connection);
                connection.abort();
                return true;
            }
        }
        return false;
    }

    /// Closes the port and all connections, and interrupts the threads that answer.
    @Override
    public void close() {
        eventLoopGroup.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
        handlerExecutor.shutdownNow();
    }
}
