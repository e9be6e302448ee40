package io.redpoll.cli.importing;

import static io.redpoll.cli.connection.Pipeline.toArguments;

import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandFinder;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.config.ArrayConfig;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.family.DataFamilies;
import io.redpoll.node.persistence.DumpCommands;
import io.redpoll.node.replication.psync.Fallback;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.proto.resp.Requests;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.IntPredicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Forwards the commands of a source master's replication stream to the target, each to the master of its slot.
///
/// Commands for the same node stay in order. Commands for different nodes need no order, because they have no key in
/// common. A command with keys on several nodes waits for all commands before it. Used by one thread.
final class CommandSender {
    private static final int COMMAND_NAME_LENGTH_MAX = 64;
    private static final int STREAMED_ARGUMENT_BYTES_MIN = 1 << 20;
    private static final int COPY_BUFFER_BYTES = 64 << 10;
    private static final Pattern INFO_DATABASE_LINE = Pattern.compile("(?m)^db([0-9]{1,9}):");

    private final CommandFinder commandFinder = new CommandFinder(newCommandTable(), true);
    private final Slice[] nameWords = {new Slice(), new Slice()};
    private final KeyPositions keyPositions = new KeyPositions();
    private final Streamed currentCommand = new Streamed();
    private final TargetMasters targetMasters;
    private final List<Pipeline> masterPipelines;
    private final BitSet sourceSlots;
    private final SkippedData skippedData;
    private final boolean targetHadKeys;
    private final CrossSlotCommand crossSlotCommand;
    private int selectedDatabase;
    private boolean isAckRequested;

    /// A command in the buffer.
    private static final class Streamed implements Arguments {
        private final Slice argument = new Slice();
        private Requests requests = new Requests();
        private int requestIndex;
        private int firstIndex;

        /// Shows a request, or the command that it wraps for the older replicas of a Redpoll source.
        void pointAt(Requests newRequests, int newRequestIndex) {
            requests = newRequests;
            requestIndex = newRequestIndex;
            firstIndex = 0;
            firstIndex = Fallback.indexOfCommandIn(this);
        }

        @Override
        public int count() {
            return requests.argumentCount(requestIndex) - firstIndex;
        }

        @Override
        public Slice at(int index) {
            return argument.point(
                    requests.argumentAddress(requestIndex, firstIndex + index),
                    requests.argumentLength(requestIndex, firstIndex + index));
        }

        byte[][] copyAllArguments() {
            var words = new byte[count()][];
            Arrays.setAll(words, i -> at(i).toBytes(Integer.MAX_VALUE));
            return words;
        }
    }

    /// @param masterPipelines connections to the target's nodes, in their order
    /// @param sourceSlots the slots of the source master; only their keys are changed
    /// @param targetHadKeys whether the target had keys before the import
    CommandSender(
            TargetMasters targetMasters,
            List<Pipeline> masterPipelines,
            BitSet sourceSlots,
            SkippedData skippedData,
            boolean targetHadKeys) {
        this.targetHadKeys = targetHadKeys;
        this.targetMasters = targetMasters;
        this.masterPipelines = masterPipelines;
        this.sourceSlots = sourceSlots;
        this.skippedData = skippedData;
        this.crossSlotCommand = new CrossSlotCommand(targetMasters, masterPipelines);
    }

    /// The table of data commands, which is needed to find the keys among a command's arguments.
    private static CommandTable newCommandTable() {
        var families = DataFamilies.createAll(
                () -> KeyspaceConfig.DATABASES_DEFAULT,
                new KeyspaceConfig(),
                () -> ArrayConfig.DEFAULTS,
                () -> BloomConfig.DEFAULTS,
                () -> Slice.VALUE_BYTES_MAX,
                () -> false);
        return CommandTable.of(Stream.concat(families.stream(), Stream.of(new DumpCommands(() -> RdbVersion.AUTO)))
                .toArray(Family[]::new));
    }

    /// Sends one command, or skips it.
    void send(Requests requests, int requestIndex) {
        currentCommand.pointAt(requests, requestIndex);
        var name = currentCommand.at(0).prefixAsText(COMMAND_NAME_LENGTH_MAX).toLowerCase(Locale.ROOT);
        if (name.equals("restore-asking") && sourceSlots.cardinality() < HashSlot.COUNT) {
            // The deletion at the key's old master comes in another stream, and could be applied later.
            throw new OperatorException("keys moved between the masters of the source during the import");
        }
        switch (name) {
            case "ping", "multi", "exec" -> {} // no client reads from the target yet, so each command can run by itself
            case "xcfgset", "xidmprecord" -> {} // they concern ids that ProducerIds removes
            case "spublish" -> {} // it has no subscribers yet
            case "replconf" -> isAckRequested = true;
            case "select" -> selectedDatabase = currentCommand.count() > 1 ? parseDatabase(currentCommand.at(1)) : 0;
            case "flushall", "flushdb" -> forwardFlushCommand(name);
            case "swapdb" -> forwardSwapdb();
            case "cluster" -> forwardClusterCommand();
            case "script" -> masterPipelines.forEach(master -> master.send(currentCommand.copyAllArguments()));
            case "function" -> forwardFunction();
            case "publish" -> masterPipelines.getFirst().send(currentCommand.copyAllArguments());
            default -> {
                var command = findCurrentCommand();
                if (command == Command.UNKNOWN || !command.acceptsArgumentCount(currentCommand.count())) {
                    skippedData.countSkipped("commands that Redpoll does not have: " + name);
                } else if (skippedData.mustSkipCommand(name)) {
                    skippedData.countSkipped("commands for skipped keys: " + name);
                } else if (targetMasters.isCluster() && selectedDatabase != 0) {
                    skippedData.countSkipped(
                            "commands for database " + selectedDatabase + ", which a cluster does not have");
                } else if (command.findKeys(currentCommand, keyPositions) && keyPositions.count() > 0) {
                    forwardByKeys(command);
                } else {
                    skippedData.countSkipped("commands without keys: " + name);
                }
            }
        }
    }

    private Command findCurrentCommand() {
        nameWords[0].point(currentCommand.at(0));
        nameWords[1].point(currentCommand.at(Math.min(1, currentCommand.count() - 1)));
        return commandFinder.find(nameWords, currentCommand.count());
    }

    private static int parseDatabase(Slice number) {
        return number.isLong() ? Math.clamp(number.toLong(), 0, Integer.MAX_VALUE) : 0;
    }

    /// Returns when the target has run all commands.
    void awaitReplies() {
        masterPipelines.forEach(Pipeline::awaitReplies);
    }

    /// Whether the source has asked for an acknowledgement since the last call.
    boolean consumeAckRequest() {
        boolean wasRequested = isAckRequested;
        isAckRequested = false;
        return wasRequested;
    }

    private void forwardFlushCommand(String commandName) {
        if (commandName.equals("flushdb") && targetMasters.isCluster() && selectedDatabase != 0) {
            return;
        }
        requireTargetWasEmpty(commandName);
        if (sourceSlots.cardinality() < HashSlot.COUNT) {
            for (var master : masterPipelines) {
                for (int databaseNumber :
                        commandName.equals("flushdb") ? List.of(selectedDatabase) : databasesInUse(master)) {
                    master.selectDatabase(databaseNumber);
                    unlinkKeysInSlots(master, sourceSlots::get);
                }
            }
            return;
        }
        for (var master : masterPipelines) {
            if (!targetMasters.isCluster()) {
                master.selectDatabase(selectedDatabase);
            }
            master.send(toArguments(commandName));
        }
    }

    /// Valkey replicates CLUSTER FLUSHSLOT, and the progress of slot migrations.
    private void forwardClusterCommand() {
        if (currentCommand.count() < 3
                || !currentCommand.at(1).is("FLUSHSLOT")
                || !currentCommand.at(2).isLong()) {
            skippedData.countSkipped("commands of slot migrations");
            return;
        }
        long deletedSlot = currentCommand.at(2).toLong();
        requireTargetWasEmpty("cluster flushslot");
        for (var master : masterPipelines) {
            for (int databaseNumber : databasesInUse(master)) {
                master.selectDatabase(databaseNumber);
                unlinkKeysInSlots(master, slot -> slot == deletedSlot && sourceSlots.get(slot));
            }
        }
    }

    private static List<Integer> databasesInUse(Pipeline master) {
        if (!(master.call(toArguments("INFO", "keyspace")) instanceof byte[] info)) {
            throw new OperatorException(master.address().displayText() + " does not list its databases");
        }
        return INFO_DATABASE_LINE
                .matcher(new String(info, StandardCharsets.US_ASCII))
                .results()
                .map(line -> Integer.parseInt(line.group(1)))
                .toList();
    }

    /// Deletes the keys of some slots. In a cluster, even a master's FLUSHALL affects only its own slots.
    private static void unlinkKeysInSlots(Pipeline master, IntPredicate isSlotDeleted) {
        var cursor = toArguments("0")[0];
        do {
            if (!(master.call(toArguments("SCAN", cursor, "COUNT", "1000")) instanceof List<?> reply
                    && reply.size() == 2
                    && reply.get(0) instanceof byte[] nextCursor
                    && reply.get(1) instanceof List<?> keys)) {
                throw new OperatorException(master.address().displayText() + " does not list its keys");
            }
            cursor = nextCursor;
            for (var each : keys) {
                if (each instanceof byte[] key && isSlotDeleted.test(HashSlot.of(key))) {
                    master.send(toArguments("UNLINK", key));
                }
            }
        } while (!Arrays.equals(cursor, toArguments("0")[0]));
    }

    private void forwardSwapdb() {
        if (targetMasters.isCluster()) {
            skippedData.countSkipped("commands that exchange databases, which a cluster does not have");
        } else {
            requireTargetWasEmpty("swapdb");
            masterPipelines.forEach(master -> master.send(currentCommand.copyAllArguments()));
        }
    }

    private void requireTargetWasEmpty(String commandName) {
        if (targetHadKeys) {
            throw new OperatorException("a client of the source sent " + commandName.toUpperCase(Locale.ROOT)
                    + ", which would also affect the keys that the target had before the import");
        }
    }

    /// Each master of a cluster sends the same functions, so existing ones are replaced.
    private void forwardFunction() {
        var arguments = new ArrayList<>(List.of(currentCommand.copyAllArguments()));
        boolean isLoad = currentCommand.count() > 1 && currentCommand.at(1).is("LOAD");
        boolean isRestore = currentCommand.count() == 3 && currentCommand.at(1).is("RESTORE");
        if (isRestore) {
            arguments.add(toArguments("REPLACE")[0]);
        } else if (isLoad && currentCommand.count() == 3) {
            arguments.add(2, toArguments("REPLACE")[0]);
        }
        masterPipelines.forEach(master -> master.send(arguments.toArray(byte[][]::new)));
    }

    private void forwardByKeys(Command command) {
        int slot = currentCommand.at(keyPositions.positionOf(0)).slot();
        if (!sourceSlots.get(slot)) {
            return; // for instance, the master deletes its old copies of keys that another master has
        }
        boolean areAllKeysInOneSlot = true;
        for (int i = 1; i < keyPositions.count(); i++) {
            areAllKeysInOneSlot &= currentCommand.at(keyPositions.positionOf(i)).slot() == slot;
        }
        if (areAllKeysInOneSlot || !targetMasters.isCluster()) {
            var master = masterPipelines.get(targetMasters.nodeIndexOf(slot));
            master.selectDatabase(selectedDatabase);
            sendCurrentCommand(master);
            return;
        }
        switch (command.name) {
            case "del", "unlink" -> {
                for (int i = 0; i < keyPositions.count(); i++) {
                    sendAsSeparateCommand("UNLINK", keyPositions.positionOf(i), 1);
                }
            }
            case "mset", "msetnx" -> { // a master sends MSETNX only if it has set the keys
                for (int i = 0; i < keyPositions.count(); i++) {
                    sendAsSeparateCommand("SET", keyPositions.positionOf(i), 2);
                }
            }
            default -> crossSlotCommand.run(currentCommand.copyAllArguments(), keyPositions);
        }
    }

    /// Sends some of the arguments as a separate command.
    private void sendAsSeparateCommand(String commandName, int keyArgumentIndex, int argumentCount) {
        var words = new byte[argumentCount + 1][];
        words[0] = toArguments(commandName)[0];
        for (int i = 0; i < argumentCount; i++) {
            words[i + 1] = currentCommand.at(keyArgumentIndex + i).toBytes(Integer.MAX_VALUE);
        }
        masterPipelines
                .get(targetMasters.nodeIndexOf(
                        currentCommand.at(keyArgumentIndex).slot()))
                .send(words);
    }

    /// Sends the command without copying large arguments to the heap.
    private void sendCurrentCommand(Pipeline master) {
        int largestArgumentIndex = 0;
        for (int i = 1; i < currentCommand.count(); i++) {
            if (currentCommand.at(i).length()
                    > currentCommand.at(largestArgumentIndex).length()) {
                largestArgumentIndex = i;
            }
        }
        int largestArgumentBytes = currentCommand.at(largestArgumentIndex).length();
        boolean isXadd = currentCommand.at(0).is("XADD");
        if (largestArgumentBytes < STREAMED_ARGUMENT_BYTES_MIN || isXadd) {
            var words = isXadd
                    ? ProducerIds.removeIdmpOption(currentCommand.copyAllArguments())
                    : currentCommand.copyAllArguments();
            if (words.length > 0) {
                master.send(words);
            }
            return;
        }
        long address = currentCommand.at(largestArgumentIndex).address();
        master.send(
                copyArguments(0, largestArgumentIndex),
                largestArgumentBytes,
                out -> writeFromNativeMemory(address, largestArgumentBytes, out),
                copyArguments(largestArgumentIndex + 1, currentCommand.count()));
    }

    private List<byte[]> copyArguments(int startIndex, int endIndex) {
        var words = new ArrayList<byte[]>();
        for (int i = startIndex; i < endIndex; i++) {
            words.add(currentCommand.at(i).toBytes(Integer.MAX_VALUE));
        }
        return words;
    }

    private static void writeFromNativeMemory(long address, int length, OutputStream out) throws IOException {
        var chunk = new byte[COPY_BUFFER_BYTES];
        for (int offset = 0; offset < length; offset += COPY_BUFFER_BYTES) {
            int chunkBytes = Math.min(COPY_BUFFER_BYTES, length - offset);
            Memory.copy(address + offset, chunk, 0, chunkBytes);
            out.write(chunk, 0, chunkBytes);
        }
    }
}
