package io.redpoll.platform.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketAddress;
import java.net.SocketException;
import org.jspecify.annotations.Nullable;

/// The local address of this process's outgoing connections: `bind-source-addr`.
///
/// As in Redis, the kernel chooses the address if the configured one cannot be used.
public final class SourceAddress {
    private static volatile @Nullable InetAddress configuredAddress;

    private SourceAddress() {}

    /// Applies to new connections.
    ///
    /// @param ipAddress a literal address; empty to let the kernel choose
    public static void set(String ipAddress) {
        configuredAddress = ipAddress.isEmpty() ? null : InetAddress.ofLiteral(ipAddress);
    }

    /// Makes a socket that is not connected yet use the address.
    static void applyTo(Channel socket) {
        if (configuredAddress != null) {
            socket.pipeline().addFirst(new BindAtConnect());
        }
    }

    /// The address to bind a connection to; null if the kernel chooses.
    static @Nullable SocketAddress forConnectionTo(SocketAddress target) {
        var source = configuredAddress;
        return source != null
                        && target instanceof InetSocketAddress resolved
                        && !resolved.isUnresolved()
                        && canReach(source, resolved.getAddress())
                ? new InetSocketAddress(source, 0)
                : null;
    }

    private static boolean canReach(InetAddress source, InetAddress target) {
        if (source.getAddress().length != target.getAddress().length) {
            return false;
        }
        try {
            return source.isLoopbackAddress()
                    ? target.isLoopbackAddress()
                    : NetworkInterface.getByInetAddress(source) != null;
        } catch (SocketException interfacesAreUnknown) {
            return false;
        }
    }

    private static final class BindAtConnect extends ChannelOutboundHandlerAdapter {
        @Override
        @SuppressWarnings("FutureReturnValueIgnored") // it is the caller's promise
        public void connect(
                ChannelHandlerContext context,
                SocketAddress target,
                @Nullable SocketAddress ignoredSource,
                ChannelPromise promise) {
            context.connect(target, forConnectionTo(target), promise);
        }
    }
}
