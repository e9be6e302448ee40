package io.redpoll.sentinel.raft;

import io.redpoll.sentinel.state.StateLimits;
import java.util.LinkedHashMap;
import java.util.List;

/// A sentinel, identified by its host and port.
public record Member(String host, int port) {
    /// The length of the longest DNS name. It leaves room for the suffixes of a valid Raft id.
    private static final int HOST_LENGTH_IN_ID_MAX = 255;

    /// Parses the format of [#toString()].
    public static Member parse(String text) {
        int colon = text.lastIndexOf(':');
        return new Member(text.substring(0, colon), Integer.parseInt(text.substring(colon + 1)));
    }

    /// Whether the address can be saved and read again.
    public boolean isValid() {
        return port > 0
                && port <= StateLimits.PORT_MAX
                && host.length() <= StateLimits.TEXT_LENGTH_MAX
                && host.chars().noneMatch(Character::isISOControl);
    }

    /// The peer of a founding member of the group. Its id has no colon, because the names of JMX beans must not contain
    /// one.
    Peer founder() {
        var name = host.substring(0, Math.min(host.length(), HOST_LENGTH_IN_ID_MAX));
        return new Peer(name.replace(':', '.') + "_" + port, this);
    }

    /// The peers of the founding members. Of members that get the same id, the first one counts.
    static List<Peer> founders(List<Member> members) {
        var byId = new LinkedHashMap<String, Peer>();
        members.stream().map(Member::founder).forEach(peer -> byId.putIfAbsent(peer.id(), peer));
        return List.copyOf(byId.values());
    }

    @Override
    public String toString() {
        return host + ":" + port;
    }
}
