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
import org.jspecify.annotations.Nullable;

/// Copies the data of one master of the source to the target: an RDB file, then the commands after it.
final class SourceImport implements AutoCloseable {
    private static final int CONNECTION_COUNT = 4;

    private final SourceLink link;
    private final BitSet slots;
    private final TargetMasters target;
    private final Credentials credentials;
    private final SkippedData skippedData;
    private final AtomicLong sentKeyCount;
    private volatile long endOffset = Long.MAX_VALUE;
    private volatile @Nullable CommandReplay commandReplay;

    /// @param slots the slots of the master; its keys in other slots are ignored
    /// @param sentKeyCount counts the keys that were sent
    SourceImport(
            SourceLink link,
            BitSet slots,
            TargetMasters target,
            Credentials credentials,
            SkippedData skippedData,
            AtomicLong sentKeyCount) {
        this.link = link;
        this.slots = slots;
        this.target = target;
        this.credentials = credentials;
        this.skippedData = skippedData;
        this.sentKeyCount = sentKeyCount;
    }

    /// Copies the present data.
    ///
    /// @return the RDB file with that data
    Path copySnapshot(boolean followsWrites) {
        link.requestSnapshot();
        var file = link.receiveSnapshot();
        if (followsWrites) {
            link.startReceivingCommands();
        }
        try (var tasks = new Tasks<Boolean>()) {
            for (int i = 0; i < CONNECTION_COUNT; i++) {
                int part = i;
                tasks.submit(() -> {
                    sendSnapshotPart(file, part, followsWrites);
                    return true;
                });
            }
            tasks.awaitAll(() -> {});
        }
        return file;
    }

    /// Each connection reads the whole file and sends the keys of every fourth slot.
    private void sendSnapshotPart(Path path, int part, boolean followsWrites) {
        var connections = connectToTarget(followsWrites);
        try (var sender = new KeySender(target, connections, sentKeyCount);
                var file = new RdbFile(path)) {
            file.read(new Part(sender, part));
            sender.flush();
        } catch (IOException e) {
            throw new OperatorException(
                    "cannot read the RDB file of " + link.master().displayText() + ": " + e.getMessage());
        }
    }

    private List<Pipeline> connectToTarget(boolean followsWrites) {
        var connections = target.openPipelines(credentials, this::onTargetError);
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
        try (var commands =
                new CommandReplay(link, new CommandSender(target, connections, slots, skippedData, targetHadKeys))) {
            commandReplay = commands;
            commands.replayUntil(() -> endOffset);
        } finally {
            connections.forEach(Pipeline::close);
        }
    }

    /// Called when clients no longer write: [#replayCommands(boolean)] then ends at the master's current offset.
    void endAtCurrentOffset() {
        endOffset = readSourceOffset();
    }

    /// How many bytes of commands the target has not run yet.
    long lagBytes() {
        var commands = commandReplay;
        return Math.max(0, readSourceOffset() - (commands == null ? link.snapshotOffset() : commands.appliedOffset()));
    }

    private long readSourceOffset() {
        return link.readMasterOffset();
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
                    skippedData.add(command + " commands that the target refused: " + error);
                }
            }
        }
    }

    @Override
    public void close() {
        link.close();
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
        public void onLibrary(byte[] text) {
            if (partIndex == 0) {
                sender.onLibrary(text);
            }
        }

        @Override
        public void onEntry(RdbFile.Entry entry) {
            if (entry.slot() % CONNECTION_COUNT != partIndex || !slots.get(entry.slot())) {
                return;
            }
            if (target.isCluster() && entry.database() != 0) {
                skippedData.add("keys in database " + entry.database() + ", which a cluster does not have");
            } else {
                sender.onEntry(entry);
            }
        }

        @Override
        public boolean skipsModuleData(String type) {
            if (partIndex == 0) {
                skippedData.addModuleData(type);
            }
            return true;
        }
    }
}
