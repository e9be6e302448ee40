package io.redpoll.sentinel.resp;

import io.netty.util.NetUtil;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.config.LocalSettings;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Replaces host names with IP addresses in what clients get, if `resolve-hostnames` is on and `announce-hostnames` is
/// off. Safe for any thread.
///
/// The names of all nodes and sentinels are resolved in the background, so no caller waits for DNS. A name keeps its
/// last address while it cannot be resolved, and is passed on unchanged if it never had one.
final class AnnouncedHosts implements StateListener, AutoCloseable {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(1);

    /// A word that is followed by a port.
    private static final Pattern HOST_PATTERN = Pattern.compile("(?<![^ ])[^ :]+(?=[ :]\\d+(?: |$))");

    private final LocalSettings settings;
    private final Map<String, String> ipAddressByHostName = new ConcurrentHashMap<>();

    /// The thread that resolves each name.
    private final Map<String, Thread> resolverThreadByName = new ConcurrentHashMap<>();

    private ControlState state = ControlState.empty();
    private boolean isClosed;

    AnnouncedHosts(LocalSettings settings) {
        this.settings = settings;
    }

    String hostForClients(String host) {
        return settings.announcesIpAddresses() ? ipAddressByHostName.getOrDefault(host, host) : host;
    }

    /// Replaces the hosts in the message of an event.
    String withClientFacingHosts(String message) {
        return HOST_PATTERN.matcher(message).replaceAll(host -> Matcher.quoteReplacement(hostForClients(host.group())));
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        updateState(after);
    }

    synchronized void updateState(ControlState next) {
        state = next;
        updateResolvers();
    }

    /// Starts and stops resolving names, after the state or the settings have changed. The threads stay while
    /// the setting is off, because clients could switch it faster than they end.
    synchronized void updateResolvers() {
        var namesToResolve = isClosed || (resolverThreadByName.isEmpty() && !settings.announcesIpAddresses())
                ? Set.<String>of()
                : hostNames();
        for (var name : Set.copyOf(resolverThreadByName.keySet())) {
            var resolver = namesToResolve.contains(name) ? null : resolverThreadByName.remove(name);
            if (resolver != null) {
                resolver.interrupt();
            }
        }
        ipAddressByHostName.keySet().retainAll(namesToResolve);
        namesToResolve.forEach(name -> resolverThreadByName.computeIfAbsent(
                name, added -> Thread.ofVirtual().name("resolve " + name).start(() -> resolvePeriodically(name))));
    }

    private Set<String> hostNames() {
        var hosts = new HashSet<String>();
        state.shards().forEach(shard -> shard.nodes().forEach(node -> hosts.add(node.getHost())));
        state.sentinels().forEach(sentinel -> hosts.add(sentinel.getHost()));
        hosts.removeIf(host -> host.isEmpty() || NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host));
        return hosts;
    }

    private void resolvePeriodically(String name) {
        try {
            while (true) {
                if (settings.announcesIpAddresses()) {
                    resolveAndCache(name);
                }
                Thread.sleep(REFRESH_INTERVAL);
            }
        } catch (InterruptedException end) {
            Thread.currentThread().interrupt();
        }
    }

    private void resolveAndCache(String name) {
        try {
            ipAddressByHostName.put(
                    name,
                    NetUtil.toAddressString(
                            HostLookups.FOR_KNOWN_HOSTS.resolve(name).getFirst()));
        } catch (IOException stopped) {
            // The name of a container is unknown while it is stopped.
        }
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        updateResolvers();
    }
}
