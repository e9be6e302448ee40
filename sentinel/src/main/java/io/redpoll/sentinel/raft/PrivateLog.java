package io.redpoll.sentinel.raft;

import io.redpoll.platform.file.PrivateFiles;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.sentinel.state.ControlState;
import java.io.IOException;
import java.nio.file.Path;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Gives the files of the Raft log mode 600, because entries contain passwords and Ratis has no setting for the mode.
/// Until then, the mode of the Raft directory protects a new file.
///
/// @param groupDirectory the directory in which Ratis keeps the group
record PrivateLog(Path groupDirectory) implements StateListener {
    private static final Logger LOG = Logger.getLogger(PrivateLog.class.getName());

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        try {
            PrivateFiles.restrictFilesToOwner(groupDirectory.resolve("current"));
        } catch (IOException e) {
            LOG.log(Level.FINE, "Cannot set the mode of the Raft log: {0}", ErrorText.of(e));
        }
    }

    @Override
    public void onReplayed(ControlState before, ControlState after, ControlEntry entry) {}
}
