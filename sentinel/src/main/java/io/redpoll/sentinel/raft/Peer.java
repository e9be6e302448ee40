package io.redpoll.sentinel.raft;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.GroupPeer;
import io.redpoll.sentinel.state.StateLimits;
import java.util.LinkedHashMap;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/// A sentinel as a member of the Raft group.
///
/// @param id the Raft peer id, which belongs to a data directory. A sentinel that has lost its data gets a new id, so
///     that it does not vote again under an id whose earlier votes it has forgotten.
public record Peer(String id, HostAndPort address) {
    /// The length of the longest DNS name. It leaves room for the suffixes of a valid Raft id.
    private static final int HOST_LENGTH_IN_ID_MAX = 255;

    /// The peer of a founding member of the group. Its id has no colon, because the names of JMX beans must not contain
    /// one.
    static Peer founder(HostAndPort address) {
        var truncatedHost = address.host().substring(0, Math.min(address.host().length(), HOST_LENGTH_IN_ID_MAX));
        return new Peer(truncatedHost.replace(':', '.') + "_" + address.port(), address);
    }

    /// The peers of the founding members. Of members that get the same id, the first one counts.
    static List<Peer> founders(List<HostAndPort> members) {
        var peersById = new LinkedHashMap<String, Peer>();
        members.stream().map(Peer::founder).forEach(peer -> peersById.putIfAbsent(peer.id(), peer));
        return List.copyOf(peersById.values());
    }

    /// Whether the address of a sentinel can be saved and read again.
    public static boolean isValidAddress(HostAndPort address) {
        return address.port() > 0
                && address.port() <= StateLimits.PORT_MAX
                && address.host().length() <= StateLimits.TEXT_LENGTH_MAX
                && address.host().chars().noneMatch(Character::isISOControl);
    }

    public static Peer of(GroupPeer peer) {
        return new Peer(peer.getId(), new HostAndPort(peer.getHost(), peer.getPort()));
    }

    /// Whether this is a sentinel that has found its group by discovery, under its present or a former Raft id.
    public boolean belongsToSentinel(String sentinelId) {
        return id.startsWith(sentinelId + "_");
    }

    /// Whether the id and the address from another process may be kept.
    public boolean isValid() {
        return id.length() <= StateLimits.TEXT_LENGTH_MAX && Peer.isValidAddress(address);
    }

    public GroupPeer toGroupPeer() {
        return GroupPeer.newBuilder()
                .setId(id)
                .setHost(address.host())
                .setPort(address.port())
                .build();
    }

    static Peer of(RaftPeer peer) {
        return new Peer(peer.getId().toString(), HostAndPort.parse(peer.getAddress()));
    }

    RaftPeerId raftId() {
        return RaftPeerId.valueOf(id);
    }

    RaftPeer toRaftPeer() {
        return RaftPeer.newBuilder().setId(id).setAddress(address.toString()).build();
    }
}
