package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.channels.WritableByteChannel;

/// A new base file in progress: the keyspace at one position of the journal, as RESP commands or as an RDB file.
///
/// Created by [AofWriter#begin(boolean)] at that position, the cut. The caller writes all commands (including SELECT),
/// or the whole RDB file, to [#baseFileChannel()], from one thread at a time, then commits or aborts.
public interface Rewrite {
    /// The name of the AUX field with [#rdbAuxFieldValue()], which identifies an RDB file as a base of ours.
    String RDB_AUX_FIELD_NAME = "redpoll-base";

    /// Position of the cut: the base contains the changes of all records before it, and of none after it.
    long journalPosition();

    /// Whether an RDB file is expected. Its first AUX field must then be [#RDB_AUX_FIELD_NAME] with the value of
    /// [#rdbAuxFieldValue()], both without compression, which identifies the file as ours.
    boolean usesRdbFormat();

    /// The position of the cut and the epoch before it.
    String rdbAuxFieldValue();

    /// Receives the content; buffered, so that small writes are cheap.
    WritableByteChannel baseFileChannel();

    /// Makes the base and the increments since the cut the new log, and removes the older files. Returns when that is
    /// durable. It waits for the disk, so never call it on an event loop.
    void commit() throws IOException;

    /// Removes the new base; the log keeps its former files. Does nothing after a commit.
    void abort();
}
