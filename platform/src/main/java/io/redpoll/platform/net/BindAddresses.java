package io.redpoll.platform.net;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.Comparator;
import java.util.List;

/// Finds the addresses in the directive `bind` at which others can reach a process.
///
/// As in Redis, `*` means all addresses, and an address with a leading hyphen is optional: the machine may not have it.
public final class BindAddresses {
    private static final String OPTIONAL_ADDRESS_PREFIX = "-";
    private static final String WILDCARD_ADDRESS = "0.0.0.0";

    private BindAddresses() {}

    /// Returns the required addresses, with loopback addresses last, because other machines cannot reach them. If all
    /// are optional, returns the first one that this machine has, or else loopback.
    ///
    /// @param bindAddresses the arguments of the directive; empty for all addresses
    /// @return at least one host
    public static List<String> reachableHosts(List<String> bindAddresses) {
        if (bindAddresses.isEmpty()) {
            return List.of(WILDCARD_ADDRESS);
        }
        var requiredAddresses = bindAddresses.stream()
                .filter(address -> !address.startsWith(OPTIONAL_ADDRESS_PREFIX))
                .map(BindAddresses::normalizeWildcard)
                .sorted(Comparator.comparing(BindAddresses::isLoopback))
                .toList();
        if (!requiredAddresses.isEmpty()) {
            return requiredAddresses;
        }
        return List.of(bindAddresses.stream()
                .map(address -> normalizeWildcard(address.substring(OPTIONAL_ADDRESS_PREFIX.length())))
                .filter(BindAddresses::isOnThisMachine)
                .findFirst()
                .orElse("127.0.0.1"));
    }

    private static String normalizeWildcard(String address) {
        return address.equals("*") || address.equals("::*") ? WILDCARD_ADDRESS : address;
    }

    private static boolean isLoopback(String host) {
        return host.equals("localhost") || host.startsWith("127.") || host.equals("::1");
    }

    private static boolean isOnThisMachine(String host) {
        try {
            var address = InetAddress.getByName(host);
            return address.isAnyLocalAddress()
                    || (address.isLoopbackAddress() && !host.contains(":"))
                    || NetworkInterface.getByInetAddress(address) != null;
        } catch (IOException unknown) {
            return false;
        }
    }

    /// Whether an error means that a port is in use. Java's sockets and Netty's native ones have the same message,
    /// but no common class.
    public static boolean isPortInUseError(Throwable error) {
        for (var cause = error; cause != null; cause = cause.getCause()) {
            if (String.valueOf(cause.getMessage()).contains("already in use")) {
                return true;
            }
        }
        return false;
    }
}
