package io.redpoll.sentinel;

import io.redpoll.node.cluster.EmbeddedSentinel;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.peer.PeerLogin;
import io.redpoll.sentinel.channel.Logins;
import io.redpoll.sentinel.event.EventLogger;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.RaftTiming;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Sentinels inside nodes: each is a [ControlPlane] without a port for clients.
public final class EmbeddedSentinels implements EmbeddedSentinel.Provider {
    private static final Logger LOG = Logger.getLogger(EmbeddedSentinels.class.getName());

    /// Ratis logs every lost connection in detail; our own messages contain the important part. Kept in a field,
    /// because a logger without references loses its level.
    private static final Logger RATIS_LOG = Logger.getLogger("org.apache.ratis");

    static {
        RATIS_LOG.setLevel(Level.SEVERE);
    }

    @Override
    public EmbeddedSentinel start(EmbeddedSentinel.Site hostNode) throws IOException, InterruptedException {
        var ownAddress = hostNode.address();
        var members = new ArrayList<>(List.of(ownAddress));
        members.addAll(hostNode.otherSentinels().get());
        var controlPlane = new ControlPlane(
                hostNode.nodeId(),
                hostNode.sentinelDirectory(),
                ownAddress,
                hostNode.grpcServer(),
                new NodeLogin(hostNode.peerChannels()),
                hostNode.tlsContext(),
                new InitialGroup(
                        InitialGroup.Origin.NODE,
                        () -> members,
                        List.copyOf(hostNode.replacedSentinels()),
                        () -> List.copyOf(hostNode.otherSentinels().get()),
                        List.of(),
                        InitialGroup.AddressSearch.NONE),
                RaftTiming.DEFAULT,
                new Events(new NodeLog()),
                group -> {});
        controlPlane.searchForGroupAndStart();
        return new Running(controlPlane);
    }

    private record Running(ControlPlane controlPlane) implements EmbeddedSentinel {
        @Override
        public void transferRaftLeadership() {
            controlPlane.controlService().resignLeadership();
        }

        @Override
        public boolean wasRemovedFromRaftGroup() {
            return controlPlane.wasRemovedFromGroup();
        }

        @Override
        public void close() throws IOException {
            controlPlane.close();
        }
    }

    /// A sentinel inside a node logs in everywhere as its node does.
    record NodeLogin(PeerChannels peerChannels) implements Logins {
        @Override
        public PeerLogin forSentinels() {
            return peerChannels.login();
        }

        @Override
        public PeerLogin forClusterNodes() {
            return peerChannels.login();
        }

        @Override
        public PeerLogin forShard(Shard shard) {
            return peerChannels.login();
        }
    }

    /// Writes the events to the node's log.
    private static final class NodeLog implements EventLogger {
        @Override
        public void warning(String text) {
            LOG.log(Level.WARNING, "{0}", text);
        }

        @Override
        public void notice(String text) {
            LOG.log(Level.INFO, "{0}", text);
        }
    }
}
