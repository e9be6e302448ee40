package io.redpoll.sentinel.raft;

import io.redpoll.sentinel.state.StateLimits;
import java.util.LinkedHashMap;
import java.util.List;

/// A sentinel, identified by its host and port.
public record Member(String host, int port) {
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
        return new Peer(host.replace(':', '.') + "_" + port, this);
    }

    /// The peers of the founding members. Of hosts that differ only in colons and dots, the first one counts.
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
