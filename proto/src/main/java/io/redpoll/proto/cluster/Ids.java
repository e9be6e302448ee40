package io.redpoll.proto.cluster;

/// The IDs of nodes, shards and sentinels.
public final class Ids {
    private static final int ID_LENGTH_MAX = 512;

    private Ids() {}

    /// Whether an ID from a peer is safe to keep and to write to a file: it is one short line.
    public static boolean isValid(String id) {
        return id.length() <= ID_LENGTH_MAX && id.indexOf('\n') < 0 && id.indexOf('\r') < 0;
    }
}
