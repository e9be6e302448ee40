package io.redpoll.cli.connection;

import io.redpoll.proto.cluster.HostAndPort;
import picocli.CommandLine.TypeConversionException;

/// Reads the addresses that an operator types or a server reports.
public final class AddressParser {
    private AddressParser() {}

    /// Reads `host:port`. An IPv6 address needs no brackets, but may have them.
    ///
    /// @throws TypeConversionException which picocli reports as wrong usage
    public static HostAndPort parse(String text) {
        if (!isAddress(text)) {
            throw new TypeConversionException("'" + text + "' is not HOST:PORT");
        }
        return HostAndPort.parseDisplayText(text);
    }

    /// Whether a text is an address, and not a word of a command or the id of a node.
    public static boolean isAddress(String text) {
        int colonIndex = text.lastIndexOf(':');
        if (colonIndex < 1 || !text.substring(colonIndex + 1).matches("[0-9]{1,5}")) {
            return false;
        }
        int port = Integer.parseInt(text.substring(colonIndex + 1));
        return port > 0 && port < 65536;
    }
}
