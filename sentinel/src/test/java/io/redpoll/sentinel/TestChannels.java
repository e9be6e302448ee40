package io.redpoll.sentinel;

import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.RpcChannels;

/// Creates the channels of a sentinel for tests.
public final class TestChannels {
    private TestChannels() {}

    /// Channels without a login and without TLS.
    public static RpcChannels anonymous() {
        return new RpcChannels(
                SentinelEntry::getDefaultInstance,
                new EmbeddedSentinels.NodeLogin(PeerChannels.anonymous()),
                new TlsContext());
    }
}
