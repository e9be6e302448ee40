package io.redpoll.sentinel.discovery;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.Shard;
import java.util.Optional;
import java.util.regex.Pattern;

/// The message by which a sentinel announces itself on the channel `__sentinel__:hello` of a node that it monitors.
///
/// The first eight fields are Redis's: address, id and epoch of the sentinel, name, address and epoch of the master.
/// The ninth is the sender's Raft id. Redis Sentinel ignores a message with nine fields, so it does not wait for a vote
/// that never comes.
final class SentinelHello {
    static final String CHANNEL = "__sentinel__:hello";

    private static final int REDIS_FIELD_COUNT = 8;
    private static final int PORT_MAX = 65_535;

    /// A master's name may contain commas.
    private static final Pattern REDPOLL_HELLO_PATTERN =
            Pattern.compile("([\\w.:%-]{1,255}),([1-9]\\d{0,4}),[0-9a-f]{40},0,.*,0,([\\w.%-]{1,300})");

    private SentinelHello() {}

    static String format(String sentinelId, Peer sender, Shard shard) {
        var master = shard.master();
        return sender.address().host() + "," + sender.address().port() + "," + sentinelId + ",0," + shard.name() + ","
                + master.getHost() + "," + master.getPort() + ",0," + sender.id();
    }

    /// Who claims to have sent a message; empty if it is not one of ours.
    static Optional<Peer> parseSender(String helloMessage) {
        var matcher = REDPOLL_HELLO_PATTERN.matcher(helloMessage);
        if (isFromRedisSentinel(helloMessage) || !matcher.matches() || Integer.parseInt(matcher.group(2)) > PORT_MAX) {
            return Optional.empty();
        }
        return Optional.of(
                new Peer(matcher.group(3), new HostAndPort(matcher.group(1), Integer.parseInt(matcher.group(2)))));
    }

    static boolean isFromRedisSentinel(String helloMessage) {
        return helloMessage.split(",", -1).length == REDIS_FIELD_COUNT;
    }
}
