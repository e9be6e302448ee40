package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.testing.Await;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostResolverTest {
    private final List<Runnable> threads = new ArrayList<>();
    private final List<String> names = new ArrayList<>();
    private final HostLookups lookups = new HostLookups(
            4,
            name -> {
                names.add(name);
                throw new UnknownHostException(name);
            },
            threads::add);

    @Test
    void channelsShareALookupAndReleaseItOnClose() {
        for (int i = 0; i < 100; i++) {
            connect("slow" + i + ".invalid").shutdownNow();
        }
        var open = List.of(connect("slow.invalid"), connect("slow.invalid"));

        assertEquals(4, threads.size());
        threads.getFirst().run();
        open.forEach(ManagedChannel::shutdownNow);
        assertEquals(List.of("slow.invalid"), names);
    }

    @Test
    void anUnknownNameIsLookedUpAgain() {
        var channel = connect("not_yet.invalid");
        threads.getFirst().run();
        assertEquals(ConnectivityState.TRANSIENT_FAILURE, channel.getState(false));

        channel.resetConnectBackoff();
        threads.getLast().run();
        channel.shutdownNow();
        assertEquals(List.of("not_yet.invalid", "not_yet.invalid"), names);
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 65_536})
    void invalidPortIsTreatedAsUnreachable(int port) {
        var channel = PeerChannels.anonymous().builderFor("127.0.0.1", port).build();
        try {
            Await.until("it has failed", () -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
        } finally {
            channel.shutdownNow();
        }
    }

    private ManagedChannel connect(String host) {
        var channel = PeerChannels.anonymous()
                .withHostLookups(_ -> lookups)
                .builderFor(host, 1)
                .build();
        channel.getState(true);
        return channel;
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"no_such.invalid", "", "#", "/", "a#b.invalid", "a/b?c.invalid", "a@b.invalid", "_%.invalid"})
    void hostThatIsInvalidInAUriIsTreatedAsUnknown(String host) {
        var channel = PeerChannels.anonymous().builderFor(host, 1).build();
        try {
            Await.until("the name is not found", () -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
            assertEquals("peer", channel.authority());
        } finally {
            channel.shutdownNow();
        }
    }
}
