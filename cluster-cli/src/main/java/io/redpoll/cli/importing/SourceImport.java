package io.redpoll.cli.importing;

import io.redpoll.cli.cluster.KeySender;
import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Tasks;
import io.redpoll.node.rdb.RdbFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Copies the data of one master of the source to the target: an RDB file, then the commands after it.
final class SourceImport implements AutoCloseable {
    private static final int PARALLEL_SENDER_COUNT = 4;

    private final SourceLink sourceLink;
    private final BitSet sourceSlots;
    private final TargetMasters targetMasters;
    private final Credentials targetCredentials;
    private final SkippedData skippedData;
    private final AtomicLong sentKeyCount;
    private volatile long cutoverOffset = Long.MAX_VALUE;
    private volatile @Nullable CommandReplay commandReplay;

    /// @param sourceSlots the slots of the master; its keys in other slots are ignored
    /// @param sentKeyCount counts the keys that were sent
    SourceImport(
            SourceLink sourceLink,
            BitSet sourceSlots,
            TargetMasters targetMasters,
            Credentials targetCredentials,
            SkippedData skippedData,
            AtomicLong sentKeyCount) {
        this.sourceLink = sourceLink;
        this.sourceSlots = sourceSlots;
        this.targetMasters = targetMasters;
        this.targetCredentials = targetCredentials;
        this.skippedData = skippedData;
        this.sentKeyCount = sentKeyCount;
    }

    /// Receives the present data and checks that it can be read. Does not change the target.
    ///
    /// @param skipsModuleKeys whether keys that only a module can read are left out, instead of refused
    /// @param onWarning called for each kind of metadata that is left out
    /// @return the RDB file with that data
    Path receiveSnapshot(boolean followsWrites, boolean skipsModuleKeys, Consumer<String> onWarning) {
        sourceLink.requestSnapshot();
        var path = sourceLink.receiveSnapshot();
        if (followsWrites) {
            sourceLink.startReceivingCommands();
        }
        read(path, new Check(skipsModuleKeys, onWarning));
        return path;
    }

    /// Sends the keys and functions of a [received][#receiveSnapshot] file to the target.
    void sendSnapshot(Path snapshotFile, boolean followsWrites) {
        try (var tasks = new Tasks<Boolean>()) {
            for (int i = 0; i < PARALLEL_SENDER_COUNT; i++) {
                int partIndex = i;
                tasks.submit(() -> {
                    sendSnapshotPart(snapshotFile, partIndex, followsWrites);
                    return true;
                });
            }
            tasks.awaitAll(() -> {});
        }
    }

    /// Each connection reads the whole file and sends the keys of every fourth slot.
    private void sendSnapshotPart(Path path, int partIndex, boolean followsWrites) {
        var connections = connectToTarget(followsWrites);
        try (var sender = new KeySender(targetMasters, connections, sentKeyCount)) {
            read(path, new Part(sender, partIndex));
            sender.flush();
        }
    }

    private void read(Path path, RdbFile.Visitor visitor) {
        try (var file = new RdbFile(path)) {
            file.read(visitor);
        } catch (IOException e) {
            throw new OperatorException(
                    "cannot read the RDB file of " + sourceLink.masterAddress().displayText() + ": " + e.getMessage());
        }
    }

    private List<Pipeline> connectToTarget(boolean followsWrites) {
        var connections = targetMasters.openPipelines(targetCredentials, this::onTargetError);
        if (followsWrites) {
            ImportMode.markAsImportSource(connections);
        }
        return connections;
    }

    /// Runs the later commands on the target until [#endAtCurrentOffset()] is reached.
    ///
    /// @param targetHadKeys whether the target had keys before the import
    void replayCommands(boolean targetHadKeys) {
        var connections = connectToTarget(true);
        try (var replay = new CommandReplay(
                sourceLink, new CommandSender(targetMasters, connections, sourceSlots, skippedData, targetHadKeys))) {
            commandReplay = replay;
            replay.replayUntil(() -> cutoverOffset);
        } finally {
            connections.forEach(Pipeline::close);
        }
    }

    /// Called when clients no longer write: [#replayCommands(boolean)] then ends at the master's current offset.
    void endAtCurrentOffset() {
        cutoverOffset = readSourceOffset();
    }

    /// How many bytes of commands the target has not run yet.
    long lagBytes() {
        var replay = commandReplay;
        return Math.max(
                0, readSourceOffset() - (replay == null ? sourceLink.snapshotOffset() : replay.appliedOffset()));
    }

    private long readSourceOffset() {
        return sourceLink.readMasterOffset();
    }

    private void onTargetError(String command, String error) {
        switch (error.split(" ", 2)[0]) {
            case "ASK",
                    "CLUSTERDOWN",
                    "LOADING",
                    "MISCONF",
                    "MOVED",
                    "NOAUTH",
                    "NOPERM",
                    "OOM",
                    "READONLY",
                    "TRYAGAIN" -> throw new OperatorException("the target refused " + command + ": " + error);
            default -> {
                if (!error.equals("ERR Library not found")) { // another master of the source has already removed it
                    skippedData.countSkipped(command + " commands that the target refused: " + error);
                }
            }
        }
    }

    @Override
    public void close() {
        sourceLink.close();
    }

    /// Looks only at what cannot be copied.
    private record Check(boolean skipsModuleKeys, Consumer<String> warnings) implements RdbFile.Visitor {
        @Override
        public void onFunctionLibrary(byte[] librarySource) {}

        @Override
        public void onEntry(RdbFile.Entry entry) {}

        @Override
        public boolean maySkipModuleKey(String type) {
            return skipsModuleKeys;
        }

        @Override
        public void onWarning(String warning) {
            warnings.accept(warning);
        }
    }

    /// Sends the keys of some of the slots. Part 0 also handles everything in the file that is not a key.
    private final class Part implements RdbFile.Visitor {
        private final KeySender sender;
        private final int partIndex;

        Part(KeySender sender, int partIndex) {
            this.sender = sender;
            this.partIndex = partIndex;
        }

        @Override
        public void onFunctionLibrary(byte[] text) {
            if (partIndex == 0) {
                sender.onFunctionLibrary(text);
            }
        }

        @Override
        public void onEntry(RdbFile.Entry entry) {
            if (entry.slot() % PARALLEL_SENDER_COUNT != partIndex || !sourceSlots.get(entry.slot())) {
                return;
            }
            if (targetMasters.isCluster() && entry.database() != 0) {
                skippedData.countSkipped("keys in database " + entry.database() + ", which a cluster does not have");
            } else {
                sender.onEntry(entry);
            }
        }

        @Override
        public boolean maySkipModuleKey(String type) {
            if (partIndex == 0) {
                skippedData.countSkippedModuleData(type);
            }
            return true;
        }
    }
}
