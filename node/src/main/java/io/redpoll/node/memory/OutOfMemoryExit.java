package io.redpoll.node.memory;

import java.util.logging.Level;
import java.util.logging.Logger;

/// Ends the process if the system refuses memory for data, as Redis does.
public final class OutOfMemoryExit {
    private static final Logger LOG = Logger.getLogger(OutOfMemoryExit.class.getName());

    private OutOfMemoryExit() {}

    /// Logs the failure and halts the process. Continuing would be unsafe: a running command may already have freed the
    /// value that it was replacing, or reserved space in the journal, and partly loaded data must not be served.
    ///
    /// @param requestedBytes the size of the allocation that failed
    public static void endProcess(long requestedBytes) {
        LOG.log(
                Level.SEVERE,
                "Out of memory: the system refused {0} bytes. Lower maxmemory, or see vm.overcommit_memory and ulimit -v",
                Long.toString(requestedBytes));
        Runtime.getRuntime().halt(1);
    }
}
