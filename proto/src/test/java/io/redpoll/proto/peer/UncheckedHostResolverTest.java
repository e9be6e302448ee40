package io.redpoll.proto.peer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.ConnectivityState;
import io.redpoll.testing.Await;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class UncheckedHostResolverTest {
    @ParameterizedTest
    @ValueSource(strings = {"no_such.invalid", "#", "/", "a#b.invalid", "a/b?c.invalid", "a@b.invalid", "_%.invalid"})
    void aHostThatIsNotValidInAUriIsJustUnknown(String host) {
        var channel = PeerChannels.anonymous().to(host, 1).build();
        try {
            Await.until("the name is not found", () -> channel.getState(true) == ConnectivityState.TRANSIENT_FAILURE);
            assertEquals("peer", channel.authority());
        } finally {
            channel.shutdownNow();
        }
    }
}
