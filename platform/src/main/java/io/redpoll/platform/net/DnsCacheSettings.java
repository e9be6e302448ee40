package io.redpoll.platform.net;

import java.security.Security;

/// Controls how long the JVM caches the results of DNS lookups. Successful ones are cached only by [HostLookups]:
/// see `bin/jvm.options`.
public final class DnsCacheSettings {
    private DnsCacheSettings() {}

    /// Stops the JVM from caching failed lookups. Otherwise it would remember for 10 s that a container has no address,
    /// although the container is just starting. The setting is a security property, so it cannot be given on the
    /// command line.
    ///
    /// Has no effect after the first lookup.
    public static void disableNegativeCache() {
        Security.setProperty("networkaddress.cache.negative.ttl", "0");
    }
}
