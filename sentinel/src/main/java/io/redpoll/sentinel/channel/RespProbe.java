package io.redpoll.sentinel.channel;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.SimpleChannelInboundHandler;
import io.redpoll.platform.net.HandshakeLimit;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.JdkSslHandler;
import io.redpoll.platform.net.KeyUpdateLimit;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.ReplyDecoder;
import io.redpoll.sentinel.state.Directives;
import java.net.InetAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Sends the same command periodically over one connection to a node's port for clients.
final class RespProbe implements Probe {
    private final Bootstrap bootstrap;
    private final String nodeHost;
    private final int nodePort;
    private final TlsContext tls;
    private final Supplier<Directives> shardDirectives;
    private final Supplier<byte[]> encodedCommand;
    private final IntSupplier replyBytesMax;
    private final Listener<String> listener;
    private @Nullable Connection connection;

    /// @param bootstrap a bootstrap that has the event loop and a connection timeout set
    /// @param shardDirectives returns the settings that contain the password, if there is one
    /// @param replyBytesMax returns the length to which a longer reply is cut
    RespProbe(
            Bootstrap bootstrap,
            String nodeHost,
            int nodePort,
            TlsContext tls,
            Supplier<Directives> shardDirectives,
            Listener<String> listener,
            Supplier<byte[]> encodedCommand,
            IntSupplier replyBytesMax) {
        this.bootstrap = bootstrap;
        this.nodeHost = nodeHost;
        this.nodePort = nodePort;
        this.tls = tls;
        this.shardDirectives = shardDirectives;
        this.listener = listener;
        this.encodedCommand = encodedCommand;
        this.replyBytesMax = replyBytesMax;
    }

    @Override
    public void sendRequest() {
        var currentDirectives = shardDirectives.get();
        if (connection != null && !connection.hasLoginOf(currentDirectives)) {
            close(); // a master may be monitored shortly before its password is known
        }
        var openConnection = connection;
        if (openConnection == null) {
            var newConnection = new Connection(currentDirectives);
            connection = newConnection;
            newConnection.start();
        } else if (openConnection.channel != null) {
            openConnection.send(encodedCommand.get());
        }
    }

    @Override
    public void resetConnection() {
        close();
    }

    @Override
    public void close() {
        var openConnection = connection;
        connection = null;
        if (openConnection != null) {
            openConnection.close();
        }
    }

    /// One connection of the probe. Its events are ignored once the probe has closed it.
    private final class Connection extends SimpleChannelInboundHandler<String> {
        private final String user;
        private final String password;
        private final CompletableFuture<List<InetAddress>> hostLookup =
                HostLookups.FOR_KNOWN_HOSTS.resolveAsync(nodeHost);
        private final ReplyDecoder decoder = new ReplyDecoder(replyBytesMax);
        private @Nullable Channel channel;
        private boolean isAuthenticating;

        Connection(Directives directives) {
            user = directives.authUser();
            password = directives.authPass();
        }

        boolean hasLoginOf(Directives directives) {
            return user.equals(directives.authUser()) && password.equals(directives.authPass());
        }

        void start() {
            var _ = hostLookup.whenCompleteAsync(
                    (addresses, failure) -> {
                        if (failure != null) {
                            onDisconnect(false);
                        } else if (connection == this) {
                            connect(addresses.getFirst());
                        }
                    },
                    bootstrap.config().group());
        }

        void close() {
            hostLookup.cancel(false);
            if (channel != null) {
                channel.close();
            }
        }

        private void connect(InetAddress address) {
            bootstrap
                    .clone()
                    .handler(new ChannelInitializer<>() {
                        @Override
                        protected void initChannel(Channel newChannel) {
                            var sslContext = tls.outgoingContext();
                            if (sslContext != null) {
                                newChannel.pipeline().addLast(HandshakeBackoff.PROCESS_WIDE.newHandler());
                                newChannel
                                        .pipeline()
                                        .addLast(new KeyUpdateLimit(), HandshakeLimit.forOutgoingConnection());
                                newChannel
                                        .pipeline()
                                        .addLast(new JdkSslHandler(sslContext.newEngine(newChannel.alloc())));
                            }
                            newChannel.pipeline().addLast(decoder, Connection.this);
                        }
                    })
                    .connect(address, nodePort)
                    .addListener((ChannelFuture connectFuture) -> onConnectResult(connectFuture));
        }

        private void onConnectResult(ChannelFuture connectFuture) {
            if (!connectFuture.isSuccess()) {
                // Without a socket, Netty reports the failure on another thread.
                bootstrap
                        .config()
                        .group()
                        .execute(() -> onDisconnect(RpcChannels.isConnectionRefused(connectFuture.cause())));
                return;
            }
            if (connection != this) {
                connectFuture.channel().close();
                return;
            }
            channel = connectFuture.channel();
            if (!password.isEmpty()) {
                isAuthenticating = true;
                send(CommandEncoder.encode(CommandEncoder.authCommand(user, password)));
            }
            send(encodedCommand.get());
        }

        private void send(byte[] command) {
            // A server may reply without reading. The request then times out.
            if (channel != null && channel.isWritable()) {
                decoder.expectReply();
                channel.writeAndFlush(Unpooled.wrappedBuffer(command), channel.voidPromise());
            }
        }

        private void onDisconnect(boolean wasConnectionRefused) {
            if (connection == this) {
                connection = null;
                listener.onDisconnect(wasConnectionRefused);
            }
        }

        /// If the password is wrong, the next reply is an error.
        @Override
        protected void channelRead0(ChannelHandlerContext context, String reply) {
            if (isAuthenticating) {
                isAuthenticating = false;
            } else if (connection == this) {
                listener.onReply(reply);
            }
        }

        @Override
        public void channelInactive(ChannelHandlerContext context) {
            onDisconnect(false);
        }

        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
            context.close();
        }
    }
}
