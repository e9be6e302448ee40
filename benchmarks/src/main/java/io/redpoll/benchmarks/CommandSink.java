package io.redpoll.benchmarks;

import java.io.Closeable;
import java.io.IOException;

/// Sends commands in a pipeline. An error reply is thrown by [#flush] at the latest; other replies are dropped.
interface CommandSink extends Closeable {
    /// Buffers a command. It is sent together with later commands, or by [#flush].
    void add(String... words) throws IOException;

    /// Sends all buffered commands, and waits for their replies.
    void flush() throws IOException;
}
