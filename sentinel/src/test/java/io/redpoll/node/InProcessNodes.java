package io.redpoll.node;

import io.redpoll.node.config.ConfigFileException;
import io.redpoll.node.config.NodeDirectives;
import io.redpoll.node.journal.Disk;
import io.redpoll.node.memory.Slab;
import io.redpoll.platform.net.LoopWatch;
import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;

/// Starts real nodes for the tests of sentinels. It is in this package because the constructors of [Node] are not
/// public.
public final class InProcessNodes {
    private static final long ADDRESS_BYTES = 1L << 34;

    private InProcessNodes() {}

    /// Starts a node with options as on the command line. The caller closes it.
    public static Node start(List<String> options) throws IOException, ConfigFileException {
        var node = new Node(
                NodeDirectives.read(options),
                Disk.system(),
                new Slab(ADDRESS_BYTES),
                new LoopWatch(MonotonicClock.SYSTEM),
                error -> {
                    throw new UncheckedIOException(error);
                },
                List.of());
        node.start();
        return node;
    }
}
