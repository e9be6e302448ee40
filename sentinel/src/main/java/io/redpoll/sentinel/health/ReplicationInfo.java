package io.redpoll.sentinel.health;

import io.redpoll.proto.rpc.NodeEntry;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// A node's reply to INFO replication, which may be an error. Immutable.
///
/// It keeps only the text, because the parsed addresses would take several times its memory.
public final class ReplicationInfo {
    private static final int REPLICAS_MAX = 256;

    /// Neither pattern backtracks or searches beyond the next line, because any server can be monitored.
    private static final Pattern REPLICA_PATTERN =
            Pattern.compile("(?m)^slave\\d++:ip=([^,\\s]{1,255}+),port=(\\d{1,5})");

    private static final Pattern MASTER_PATTERN =
            Pattern.compile("(?m)^master_host:(\\S++)\\R?+master_port:(\\d{1,5})");

    static final ReplicationInfo NONE = new ReplicationInfo("");

    private final String infoText;
    private final int replicaAddressesHash;

    ReplicationInfo(String infoText) {
        this.infoText = infoText;
        replicaAddressesHash =
                replicaLines().mapToInt(line -> line.group().hashCode()).reduce(0, (all, next) -> 31 * all + next);
    }

    public String infoText() {
        return infoText;
    }

    /// The addresses of the first 256 replicas, without ids. Parses the text, so the event loop must not call it.
    public List<NodeEntry> replicas() {
        return replicaLines().map(ReplicationInfo::toNodeEntry).toList();
    }

    /// Changes when [#replicas()] does.
    public int replicaAddressesHash() {
        return replicaAddressesHash;
    }

    /// The address of a replica's master, without its id.
    public Optional<NodeEntry> master() {
        return MASTER_PATTERN.matcher(infoText).results().findFirst().map(ReplicationInfo::toNodeEntry);
    }

    private Stream<MatchResult> replicaLines() {
        return REPLICA_PATTERN.matcher(infoText).results().limit(REPLICAS_MAX);
    }

    private static NodeEntry toNodeEntry(MatchResult hostAndPortMatch) {
        int port = Integer.parseInt(hostAndPortMatch.group(2));
        return NodeEntry.newBuilder()
                .setHost(hostAndPortMatch.group(1))
                .setPort(port)
                .setPeerPort(port)
                .build();
    }
}
