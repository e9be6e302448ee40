package io.redpoll.proto.cluster;

import io.redpoll.proto.rpc.NodeEntry;

/// The address at which a process listens. The constructor accepts any values, even those of a hostile peer.
///
/// @param host a name, an IPv4 address, or an IPv6 address without brackets
public record HostAndPort(String host, int port) {
    private static final int HOST_LENGTH_MAX = 512;
    private static final int PORT_MAX = 65_535;

    /// The address of a node's port for clients.
    public static HostAndPort of(NodeEntry node) {
        return new HostAndPort(node.getHost(), node.getPort());
    }

    /// Parses the format of [#toString()]. The port follows the last colon, so `::1:7000` is valid.
    ///
    /// @throws IndexOutOfBoundsException if there is no colon
    /// @throws NumberFormatException if the port is not a number
    public static HostAndPort parse(String text) {
        int colonIndex = text.lastIndexOf(':');
        return new HostAndPort(text.substring(0, colonIndex), Integer.parseInt(text.substring(colonIndex + 1)));
    }

    /// Like [#parse(String)], but also accepts the format of [#displayText()].
    public static HostAndPort parseDisplayText(String text) {
        var address = parse(text);
        var host = address.host;
        return host.startsWith("[") && host.endsWith("]")
                ? new HostAndPort(host.substring(1, host.length() - 1), address.port)
                : address;
    }

    /// Whether an address from a client or a peer is safe to write to a file: its host is one short word.
    public static boolean isValid(String host, int port) {
        return !host.isEmpty()
                && host.length() <= HOST_LENGTH_MAX
                && host.chars()
                        .noneMatch(next -> next <= ' ' || Character.isWhitespace(next) || next == '"' || next == '\'')
                && port >= 0
                && port <= PORT_MAX;
    }

    /// Returns this address.
    ///
    /// @throws IllegalArgumentException if the host is empty or the port is out of range
    public HostAndPort requireHostAndValidPort() {
        if (host.isEmpty() || port < 0 || port > PORT_MAX) {
            throw new IllegalArgumentException("no host and port: '" + host + "', " + port);
        }
        return this;
    }

    /// The address as cluster-cli shows it: an IPv6 address has brackets, as in `[::1]:7000`.
    public String displayText() {
        return host.contains(":") ? "[" + host + "]:" + port : toString();
    }

    /// `host:port` without brackets, as in Redis. Servers use this format in files, messages and logs.
    @Override
    public String toString() {
        return host + ":" + port;
    }
}
