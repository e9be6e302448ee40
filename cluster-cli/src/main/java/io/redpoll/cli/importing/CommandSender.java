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
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.family.DataFamilies;
import io.redpoll.node.persistence.DumpCommands;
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
    private final KeyPositions keyPositions = new KeyPositions();
    private final Streamed currentCommand = new Streamed();
    private final TargetMasters target;
    private final List<Pipeline> masters;
    private final BitSet sourceSlots;
    private final SkippedData skippedData;
    private final boolean targetHadKeys;
    private final CrossSlotCommand crossSlotCommand;
    private int database;
    private boolean isAckRequested;

    /// A command in the buffer.
    private static final class Streamed implements Arguments {
        private final Slice argument = new Slice();
        private Requests requests = new Requests();
        private int requestIndex;

        @Override
        public int count() {
            return requests.argumentCount(requestIndex);
        }

        @Override
        public Slice at(int index) {
            return argument.point(
                    requests.argumentAddress(requestIndex, index), requests.argumentLength(requestIndex, index));
        }

        byte[][] words() {
            var words = new byte[count()][];
            Arrays.setAll(words, i -> at(i).toBytes(Integer.MAX_VALUE));
            return words;
        }
    }

    /// @param masters connections to the target's nodes, in their order
    /// @param sourceSlots the slots of the source master; only their keys are changed
    /// @param targetHadKeys whether the target had keys before the import
    CommandSender(
            TargetMasters target,
            List<Pipeline> masters,
            BitSet sourceSlots,
            SkippedData skippedData,
            boolean targetHadKeys) {
        this.targetHadKeys = targetHadKeys;
        this.target = target;
        this.masters = masters;
        this.sourceSlots = sourceSlots;
        this.skippedData = skippedData;
        this.crossSlotCommand = new CrossSlotCommand(target, masters);
    }

    /// The table of data commands, which is needed to find the keys among a command's arguments.
    private static CommandTable newCommandTable() {
        var families = DataFamilies.createAll(
                () -> KeyspaceConfig.DATABASES_DEFAULT,
                new KeyspaceConfig(),
                () -> BloomConfig.DEFAULTS,
                () -> Slice.VALUE_BYTES_MAX,
                () -> false);
        return CommandTable.of(Stream.concat(families.stream(), Stream.of(new DumpCommands(() -> RdbVersion.AUTO)))
                .toArray(Family[]::new));
    }

    /// Sends one command, or skips it.
    void send(Requests requests, int request) {
        currentCommand.requests = requests;
        currentCommand.requestIndex = request;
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
            case "select" -> database = currentCommand.count() > 1 ? parseDatabase(currentCommand.at(1)) : 0;
            case "flushall", "flushdb" -> forwardFlushCommand(name);
            case "swapdb" -> forwardSwapdb();
            case "script" -> masters.forEach(master -> master.send(currentCommand.words()));
            case "function" -> forwardFunction();
            case "publish" -> masters.getFirst().send(currentCommand.words());
            default -> {
                var found = commandFinder.find(requests, request);
                if (found == Command.UNKNOWN || !found.acceptsArgumentCount(currentCommand.count())) {
                    skippedData.add("commands that Redpoll does not have: " + name);
                } else if (skippedData.mustSkipCommand(name)) {
                    skippedData.add("commands for skipped keys: " + name);
                } else if (target.isCluster() && database != 0) {
                    skippedData.add("commands for database " + database + ", which a cluster does not have");
                } else if (found.findKeys(currentCommand, keyPositions) && keyPositions.count() > 0) {
                    forwardByKeys(found);
                } else {
                    skippedData.add("commands without keys: " + name);
                }
            }
        }
    }

    private static int parseDatabase(Slice number) {
        return number.isLong() ? Math.clamp(number.toLong(), 0, Integer.MAX_VALUE) : 0;
    }

    /// Returns when the target has run all commands.
    void awaitReplies() {
        masters.forEach(Pipeline::awaitReplies);
    }

    /// Whether the source has asked for an acknowledgement since the last call.
    boolean consumeAckRequest() {
        boolean wanted = isAckRequested;
        isAckRequested = false;
        return wanted;
    }

    private void forwardFlushCommand(String name) {
        if (name.equals("flushdb") && target.isCluster() && database != 0) {
            return;
        }
        requireTargetWasEmpty(name);
        if (sourceSlots.cardinality() < HashSlot.COUNT) {
            for (var master : masters) {
                for (int each : name.equals("flushdb") ? List.of(database) : databasesInUse(master)) {
                    master.selectDatabase(each);
                    removeKeysOfSource(master);
                }
            }
            return;
        }
        for (var master : masters) {
            if (!target.isCluster()) {
                master.selectDatabase(database);
            }
            master.send(toArguments(name));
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

    /// Deletes the keys of the source master's slots, because in a cluster a master's FLUSHALL affects only its own
    /// slots.
    private void removeKeysOfSource(Pipeline master) {
        var cursor = toArguments("0")[0];
        do {
            if (!(master.call(toArguments("SCAN", cursor, "COUNT", "1000")) instanceof List<?> reply
                    && reply.size() == 2
                    && reply.get(0) instanceof byte[] next
                    && reply.get(1) instanceof List<?> keys)) {
                throw new OperatorException(master.address().displayText() + " does not list its keys");
            }
            cursor = next;
            for (var each : keys) {
                if (each instanceof byte[] key && sourceSlots.get(HashSlot.of(key))) {
                    master.send(toArguments("UNLINK", key));
                }
            }
        } while (!Arrays.equals(cursor, toArguments("0")[0]));
    }

    private void forwardSwapdb() {
        if (target.isCluster()) {
            skippedData.add("commands that exchange databases, which a cluster does not have");
        } else {
            requireTargetWasEmpty("swapdb");
            masters.forEach(master -> master.send(currentCommand.words()));
        }
    }

    private void requireTargetWasEmpty(String name) {
        if (targetHadKeys) {
            throw new OperatorException("a client of the source sent " + name.toUpperCase(Locale.ROOT)
                    + ", which would also affect the keys that the target had before the import");
        }
    }

    /// Each master of a cluster sends the same functions, so existing ones are replaced.
    private void forwardFunction() {
        var sent = new ArrayList<>(List.of(currentCommand.words()));
        boolean isLoad = currentCommand.count() > 1 && currentCommand.at(1).is("LOAD");
        boolean isRestore = currentCommand.count() == 3 && currentCommand.at(1).is("RESTORE");
        if (isRestore) {
            sent.add(toArguments("REPLACE")[0]);
        } else if (isLoad && currentCommand.count() == 3) {
            sent.add(2, toArguments("REPLACE")[0]);
        }
        masters.forEach(master -> master.send(sent.toArray(byte[][]::new)));
    }

    private void forwardByKeys(Command found) {
        int slot = currentCommand.at(keyPositions.positionOf(0)).slot();
        if (!sourceSlots.get(slot)) {
            return; // for instance, the master deletes its old copies of keys that another master has
        }
        boolean isWithinSlot = true;
        for (int i = 1; i < keyPositions.count(); i++) {
            isWithinSlot &= currentCommand.at(keyPositions.positionOf(i)).slot() == slot;
        }
        if (isWithinSlot || !target.isCluster()) {
            var master = masters.get(target.nodeIndexOf(slot));
            master.selectDatabase(database);
            sendCurrentCommand(master);
            return;
        }
        switch (found.name) {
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
            default -> crossSlotCommand.run(currentCommand.words(), keyPositions);
        }
    }

    /// Sends some of the arguments as a separate command.
    private void sendAsSeparateCommand(String name, int first, int count) {
        var words = new byte[count + 1][];
        words[0] = toArguments(name)[0];
        for (int i = 0; i < count; i++) {
            words[i + 1] = currentCommand.at(first + i).toBytes(Integer.MAX_VALUE);
        }
        masters.get(target.nodeIndexOf(currentCommand.at(first).slot())).send(words);
    }

    /// Sends the command without copying large arguments to the heap.
    private void sendCurrentCommand(Pipeline master) {
        int largest = 0;
        for (int i = 1; i < currentCommand.count(); i++) {
            largest = currentCommand.requests.argumentLength(currentCommand.requestIndex, i)
                            > currentCommand.requests.argumentLength(currentCommand.requestIndex, largest)
                    ? i
                    : largest;
        }
        int length = currentCommand.requests.argumentLength(currentCommand.requestIndex, largest);
        boolean isAdd = currentCommand.at(0).is("XADD");
        if (length < STREAMED_ARGUMENT_BYTES_MIN || isAdd) {
            var words = isAdd ? ProducerIds.removeIdmpOption(currentCommand.words()) : currentCommand.words();
            if (words.length > 0) {
                master.send(words);
            }
            return;
        }
        long address = currentCommand.requests.argumentAddress(currentCommand.requestIndex, largest);
        master.send(
                copyArguments(0, largest),
                length,
                out -> writeFromNativeMemory(address, length, out),
                copyArguments(largest + 1, currentCommand.count()));
    }

    private List<byte[]> copyArguments(int from, int to) {
        var words = new ArrayList<byte[]>();
        for (int i = from; i < to; i++) {
            words.add(currentCommand.at(i).toBytes(Integer.MAX_VALUE));
        }
        return words;
    }

    private static void writeFromNativeMemory(long address, int length, OutputStream out) throws IOException {
        var part = new byte[COPY_BUFFER_BYTES];
        for (int at = 0; at < length; at += COPY_BUFFER_BYTES) {
            int size = Math.min(COPY_BUFFER_BYTES, length - at);
            Memory.copy(address + at, part, 0, size);
            out.write(part, 0, size);
        }
    }
}
