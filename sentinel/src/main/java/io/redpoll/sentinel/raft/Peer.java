package io.redpoll.sentinel.raft;

import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.sentinel.state.StateLimits;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/// A sentinel as a member of the Raft group.
///
/// @param id the Raft peer id, which belongs to a data directory. A sentinel that has lost its data gets a new id, so
///     that it does not vote again under an id whose earlier votes it has forgotten.
public record Peer(String id, Member member) {
    public static Peer of(GroupPeer peer) {
        return new Peer(peer.getId(), new Member(peer.getHost(), peer.getPort()));
    }

    /// Whether this is a sentinel that has found its group by discovery, under its present or a former Raft id.
    public boolean belongsTo(String sentinelId) {
        return id.startsWith(sentinelId + "_");
    }

    /// Whether the id and the address from another process may be kept.
    public boolean isValid() {
        return id.length() <= StateLimits.TEXT_LENGTH_MAX && member.isValid();
    }

    public GroupPeer toWire() {
        return GroupPeer.newBuilder()
                .setId(id)
                .setHost(member.host())
                .setPort(member.port())
                .build();
    }

    static Peer of(RaftPeer peer) {
        return new Peer(peer.getId().toString(), Member.parse(peer.getAddress()));
    }

    RaftPeerId raftId() {
        return RaftPeerId.valueOf(id);
    }

    RaftPeer toRaft() {
        return RaftPeer.newBuilder().setId(id).setAddress(member.toString()).build();
    }
}
