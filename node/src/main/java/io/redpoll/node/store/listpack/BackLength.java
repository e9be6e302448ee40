package io.redpoll.node.store.listpack;

/// The number after each entry of a listpack: the length of the entry, which is read backwards.
public final class BackLength {
    private BackLength() {}

    /// The size of the number in bytes. As in Redis, the largest value that would fit a given size takes one byte more
    /// than necessary (listpack.c, lpEncodeBacklen).
    ///
    /// @param entryBytes the length of the entry without this number
    public static int bytes(long entryBytes) {
        if (entryBytes < 128) {
            return 1;
        }
        if (entryBytes < 16383) {
            return 2;
        }
        if (entryBytes < 2097151) {
            return 3;
        }
        return entryBytes < 268435455 ? 4 : 5;
    }
}
