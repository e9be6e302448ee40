package io.redpoll.platform.net;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Looks up the host names of other servers, a few at a time. Safe for any thread.
///
/// A lookup blocks a platform thread, cannot be interrupted, and takes ten seconds or more if a DNS server is silent.
/// So all callers share the lookup of a name, and further names wait in a queue for as long as a caller wants them.
/// While all threads are busy, a name that was found before keeps its last address, so that silent names do not make
/// other hosts look down. IP addresses need no lookup.
public final class HostLookups {
    private static final Executor LOOKUP_EXECUTOR = Executors.newCachedThreadPool(
            Thread.ofPlatform().name("host lookup").daemon().factory());

    /// For the names of known nodes and sentinels, and for those in the configuration.
    public static final HostLookups FOR_KNOWN_HOSTS = new HostLookups(32, InetAddress::getAllByName, LOOKUP_EXECUTOR);

    /// For the names that a client can make up. They never delay those of [#FOR_KNOWN_HOSTS].
    public static final HostLookups FOR_UNTRUSTED_HOSTS =
            new HostLookups(8, InetAddress::getAllByName, LOOKUP_EXECUTOR);

    /// How long a start may try one name after the other.
    public static final long STARTUP_LOOKUPS_NS_MAX = TimeUnit.SECONDS.toNanos(10);

    /// For callers that have no timeout of their own.
    private static final int DEFAULT_TIMEOUT_MS = 60_000;

    /// For IPv4 and for IPv6. A name can have thousands of addresses, and each channel keeps its own list.
    private static final int ADDRESSES_PER_IP_FAMILY_MAX = 8;

    private static final int CACHED_NAMES_MAX = 256;

    /// Short, so that a host that comes back with another address is found soon.
    private static final int CACHE_TTL_SECONDS = 2;

    /// More than the nodes of a sentinel with the default heap.
    private static final int LAST_KNOWN_ADDRESSES_MAX = 2048;

    /// The system's resolver.
    @FunctionalInterface
    public interface Resolver {
        InetAddress[] addressesOf(String name) throws UnknownHostException;
    }

    private final int runningLookupsMax;
    private final Resolver resolver;
    private final Executor lookupExecutor;

    /// Replaces the cache of the JDK, which has no limit.
    private final Cache<String, List<InetAddress>> addressCache = CacheBuilder.newBuilder()
            .maximumSize(CACHED_NAMES_MAX)
            .expireAfterWrite(Duration.ofSeconds(CACHE_TTL_SECONDS))
            .build();

    /// The first address of each name whose last lookup has succeeded.
    private final Cache<String, InetAddress> lastKnownAddresses =
            CacheBuilder.newBuilder().maximumSize(LAST_KNOWN_ADDRESSES_MAX).build();

    /// The callers that wait for each name that is queued or being looked up.
    @GuardedBy("this")
    private final Map<String, List<CompletableFuture<List<InetAddress>>>> pendingResultsByName = new HashMap<>();

    @GuardedBy("this")
    private final SequencedSet<String> queuedNames = new LinkedHashSet<>();

    @GuardedBy("this")
    private int runningLookupCount;

    public HostLookups(int runningLookupsMax, Resolver resolver, Executor lookupExecutor) {
        this.runningLookupsMax = runningLookupsMax;
        this.resolver = resolver;
        this.lookupExecutor = lookupExecutor;
    }

    /// Waits for the first address of a host.
    public InetSocketAddress resolve(String host, int port, int timeoutMs) throws IOException {
        return new InetSocketAddress(awaitAddresses(host, timeoutMs).getFirst(), port);
    }

    /// Waits for the addresses of a host; there is at least one.
    public List<InetAddress> resolve(String host) throws IOException {
        return awaitAddresses(host, DEFAULT_TIMEOUT_MS);
    }

    private List<InetAddress> awaitAddresses(String host, int timeoutMs) throws IOException {
        var result = resolveAsync(host);
        try {
            return result.get(timeoutMs, TimeUnit.MILLISECONDS);
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof IOException unknown ? unknown : new IOException(failed.getCause());
        } catch (TimeoutException slow) {
            throw new UnknownHostException(host + ": no answer from DNS within " + timeoutMs + " ms");
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while looking up " + host);
        } finally {
            result.cancel(false);
        }
    }

    /// Returns at once. A caller that no longer needs the addresses must cancel the result.
    public CompletableFuture<List<InetAddress>> resolveAsync(String host) {
        if (host.isEmpty()) { // the JDK would return the loopback address
            return CompletableFuture.failedFuture(new UnknownHostException("the host is empty"));
        }
        try {
            return CompletableFuture.completedFuture(List.of(InetAddress.ofLiteral(host)));
        } catch (IllegalArgumentException isName) {
            var lastKnownAddress = lastKnownAddresses.getIfPresent(host);
            if (lastKnownAddress != null && queueRefreshIfBusy(host)) {
                return CompletableFuture.completedFuture(List.of(lastKnownAddress));
            }
            var result = new CompletableFuture<List<InetAddress>>();
            var _ = result.whenComplete((_, _) -> removeCompletedResults(host));
            if (enqueueAndTryClaimThread(host, result)) {
                lookupExecutor.execute(this::lookUpQueuedNames);
            }
            return result;
        }
    }

    /// Returns false if a thread is free.
    private synchronized boolean queueRefreshIfBusy(String name) {
        boolean isBusy = runningLookupCount == runningLookupsMax;
        if (isBusy && !pendingResultsByName.containsKey(name)) {
            pendingResultsByName.put(name, new ArrayList<>());
            queuedNames.add(name);
        }
        return isBusy;
    }

    /// Returns true if another thread must be started.
    private synchronized boolean enqueueAndTryClaimThread(String name, CompletableFuture<List<InetAddress>> result) {
        boolean isNewName = !pendingResultsByName.containsKey(name);
        pendingResultsByName.computeIfAbsent(name, _ -> new ArrayList<>()).add(result);
        if (isNewName) {
            queuedNames.add(name);
        }
        if (!isNewName || runningLookupCount == runningLookupsMax) {
            return false;
        }
        runningLookupCount++;
        return true;
    }

    private synchronized void removeCompletedResults(String name) {
        var pendingResults = pendingResultsByName.get(name);
        if (pendingResults != null
                && pendingResults.removeIf(CompletableFuture::isDone)
                && pendingResults.isEmpty()
                && queuedNames.remove(name)) {
            pendingResultsByName.remove(name);
        }
    }

    private void lookUpQueuedNames() {
        for (var name = takeNextQueuedName(); name != null; name = takeNextQueuedName()) {
            try {
                var addresses = addressesOf(name);
                lastKnownAddresses.put(name, addresses.getFirst());
                takePendingResults(name).forEach(result -> result.complete(addresses));
            } catch (UnknownHostException | RuntimeException failed) {
                lastKnownAddresses.invalidate(name);
                takePendingResults(name).forEach(result -> result.completeExceptionally(failed));
            }
        }
    }

    private List<InetAddress> addressesOf(String name) throws UnknownHostException {
        var addresses = addressCache.getIfPresent(name);
        if (addresses == null) {
            addresses = Stream.of(resolver.addressesOf(name))
                    .collect(Collectors.groupingBy(InetAddress::getClass, LinkedHashMap::new, Collectors.toList()))
                    .values()
                    .stream()
                    .flatMap(family -> family.stream().limit(ADDRESSES_PER_IP_FAMILY_MAX))
                    .toList();
            addressCache.put(name, addresses);
        }
        return addresses;
    }

    /// Returns null if the thread must end.
    private synchronized @Nullable String takeNextQueuedName() {
        if (queuedNames.isEmpty()) {
            runningLookupCount--;
            return null;
        }
        return queuedNames.removeFirst();
    }

    private synchronized List<CompletableFuture<List<InetAddress>>> takePendingResults(String name) {
        var pendingResults = pendingResultsByName.remove(name);
        return pendingResults == null ? List.of() : pendingResults;
    }
}
