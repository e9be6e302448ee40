package io.redpoll.node.server;

import io.netty.channel.Channel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.DomainSocketChannel;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.jspecify.annotations.Nullable;

/// The addresses of a client's connection, as CLIENT LIST and the log show them.
final class ClientAddress {
    private ClientAddress() {}

    /// `host:port`. For a client of a Unix socket, the path of the socket, as in Redis.
    static String formatRemote(Channel channel) {
        return format(isUnixSocket(channel) ? channel.localAddress() : channel.remoteAddress());
    }

    static String formatLocal(Channel channel) {
        return format(channel.localAddress());
    }

    private static String format(@Nullable SocketAddress address) {
        if (address instanceof InetSocketAddress inet) {
            String host = inet.getAddress().getHostAddress();
            return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + inet.getPort();
        }
        return address instanceof DomainSocketAddress unix ? unix.path() + ":0" : String.valueOf(address);
    }

    static boolean isUnixSocket(Channel channel) {
        return channel instanceof DomainSocketChannel;
    }

    /// Whether the client is on this machine.
    static boolean isLoopback(Channel channel) {
        return !(channel.remoteAddress() instanceof InetSocketAddress inet)
                || inet.getAddress().isLoopbackAddress();
    }
}
