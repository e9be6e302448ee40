package io.redpoll.platform.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HostLookupsTest {
    private static final InetAddress FOUND = InetAddress.ofLiteral("192.0.2.1");

    private final List<Runnable> threads = new ArrayList<>();
    private final List<String> names = new ArrayList<>();
    private final HostLookups lookups = new HostLookups(
            2,
            name -> {
                names.add(name);
                return new InetAddress[] {FOUND};
            },
            threads::add);

    @Test
    void eachNameIsLookedUpOnceByABoundedNumberOfThreads() {
        var results = Stream.of("a", "b", "a", "c", "d", "c")
                .map(lookups::resolveAsync)
                .toList();

        assertEquals(2, threads.size());
        threads.forEach(Runnable::run);
        assertEquals(List.of("a", "b", "c", "d"), names);
        results.forEach(result -> assertEquals(List.of(FOUND), result.resultNow()));
    }

    @Test
    void nameIsDequeuedWhenItsLastCallerCancels() {
        var patient = lookups.resolveAsync("a");
        lookups.resolveAsync("a").cancel(false);
        assertThrows(UnknownHostException.class, () -> lookups.resolve("b", 1, 1));

        threads.forEach(Runnable::run);
        assertEquals(List.of("a"), names);
        assertEquals(List.of(FOUND), patient.resultNow());
    }

    @Test
    void knownNameKeepsItsAddressWhileAllThreadsAreBusy() {
        var _ = lookups.resolveAsync("known");
        threads.removeFirst().run();
        var others = Stream.of("a", "b", "c").map(lookups::resolveAsync).toList();

        assertEquals(List.of(FOUND), lookups.resolveAsync("known").resultNow());
        assertTrue(others.stream().noneMatch(CompletableFuture::isDone));
    }

    @Test
    void ipAddressesNeedNoThread() {
        assertTrue(Stream.of("127.0.0.1", "::1", "[::1]")
                .map(lookups::resolveAsync)
                .allMatch(CompletableFuture::isDone));
        assertEquals(List.of(), threads);
    }

    @Test
    void addressesOfANameAreLimitedPerIpFamily() throws IOException {
        var all = new InetAddress[4_000];
        Arrays.setAll(all, i -> InetAddress.ofLiteral(i < all.length - 1 ? "2001:db8::" + i : "192.0.2.1"));

        var kept = new HostLookups(1, _ -> all, Runnable::run).resolve("a");

        assertEquals(Stream.concat(Stream.of(all).limit(8), Stream.of(FOUND)).toList(), kept);
    }
}
