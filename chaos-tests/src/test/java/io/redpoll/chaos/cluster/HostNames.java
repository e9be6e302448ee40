package io.redpoll.chaos.cluster;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.security.Security;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/// Makes the JVM of the tests resolve the names of containers and [Machines], so that clients can follow redirects.
///
/// All other names are resolved by the system.
public final class HostNames extends InetAddressResolverProvider {
    /// A domain that is reserved for tests (RFC 6761).
    private static final String DOMAIN = ".test";

    private static final Map<String, String> ADDRESSES = new ConcurrentHashMap<>();

    public HostNames() {
        // A restarted server may have another address.
        Security.setProperty("networkaddress.cache.ttl", "0");
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }

    /// The name of a host in this domain.
    public static String of(String host) {
        return host + DOMAIN;
    }

    public static void add(String name, String address) {
        ADDRESSES.put(name, address);
    }

    public static void remove(String name) {
        ADDRESSES.remove(name);
    }

    @Override
    public InetAddressResolver get(Configuration configuration) {
        var system = configuration.builtinResolver();
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                if (!host.endsWith(DOMAIN)) {
                    return system.lookupByName(host, policy);
                }
                var address = ADDRESSES.get(host);
                if (address == null) {
                    throw new UnknownHostException(host + " does not run");
                }
                return Stream.of(InetAddress.getByAddress(
                        host, InetAddress.ofLiteral(address).getAddress()));
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return system.lookupByAddress(address);
            }
        };
    }

    @Override
    public String name() {
        return "hosts under test";
    }
}
