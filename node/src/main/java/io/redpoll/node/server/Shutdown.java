package io.redpoll.node.server;

/// Ends the process after everything is saved. May be called from any thread; does not block.
public interface Shutdown {
    /// Whether the data is saved as an RDB file first.
    enum Saving {
        /// Save if `save` is configured.
        AS_CONFIGURED,
        YES,
        NO
    }

    /// Begins a shutdown: writes are stopped, replicas and the disk get the latest changes, then the process exits.
    ///
    /// @param skipsReplicaWait whether to skip waiting for replicas
    /// @param isForced whether to exit even if the data could not be saved
    /// @param onSaveFailed called if the process keeps running because the data could not be saved
    void begin(Saving saveMode, boolean skipsReplicaWait, boolean isForced, Runnable onSaveFailed);

    /// Cancels the shutdown, if that is still possible.
    ///
    /// @return whether a shutdown was in progress
    boolean tryAbort();
}
