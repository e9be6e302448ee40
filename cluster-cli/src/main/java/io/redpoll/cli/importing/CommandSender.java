package io.redpoll.cli.importing;

import static io.redpoll.cli.connection.Pipeline.words;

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
    private static final int NAME_LENGTH_MAX = 64;
    private static final int LARGE_BYTES = 1 << 20;
    private static final int PART_BYTES = 64 << 10;
    private static final Pattern DATABASE = Pattern.compile("(?m)^db([0-9]{1,9}):");

    private final CommandFinder finder = new CommandFinder(table(), true);
    private final KeyPositions positions = new KeyPositions();
    private final Streamed command = new Streamed();
    private final TargetMasters target;
    private final List<Pipeline> masters;
    private final BitSet slots;
    private final SkippedData leftOut;
    private final boolean hadKeys;
    private final CrossSlotCommand crossSlot;
    private int database;
    private boolean isAcknowledgementWanted;

    /// A command in the buffer.
    private static final class Streamed implements Arguments {
        private final Slice argument = new Slice();
        private Requests requests = new Requests();
        private int request;

        @Override
        public int count() {
            return requests.argumentCount(request);
        }

        @Override
        public Slice at(int index) {
            return argument.point(requests.address(request, index), requests.length(request, index));
        }

        byte[][] words() {
            var words = new byte[count()][];
            Arrays.setAll(words, i -> at(i).toBytes(Integer.MAX_VALUE));
            return words;
        }
    }

    /// @param masters connections to the target's nodes, in their order
    /// @param slots the slots of the source master; only their keys are changed
    /// @param hadKeys whether the target had keys before the import
    CommandSender(TargetMasters target, List<Pipeline> masters, BitSet slots, SkippedData leftOut, boolean hadKeys) {
        this.hadKeys = hadKeys;
        this.target = target;
        this.masters = masters;
        this.slots = slots;
        this.leftOut = leftOut;
        this.crossSlot = new CrossSlotCommand(target, masters);
    }

    /// The table of data commands, which is needed to find the keys among a command's arguments.
    private static CommandTable table() {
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
        command.requests = requests;
        command.request = request;
        var name = command.at(0).begin(NAME_LENGTH_MAX).toLowerCase(Locale.ROOT);
        if (name.equals("restore-asking") && slots.cardinality() < HashSlot.COUNT) {
            // The deletion at the key's old master comes in another stream, and could be applied later.
            throw new OperatorException("keys moved between the masters of the source during the import");
        }
        switch (name) {
            case "ping", "multi", "exec" -> {} // no client reads from the target yet, so each command can run by itself
            case "xcfgset", "xidmprecord" -> {} // they concern ids that ProducerIds removes
            case "spublish" -> {} // it has no subscribers yet
            case "replconf" -> isAcknowledgementWanted = true;
            case "select" -> database = command.count() > 1 ? database(command.at(1)) : 0;
            case "flushall", "flushdb" -> flush(name);
            case "swapdb" -> swap();
            case "script" -> masters.forEach(master -> master.send(command.words()));
            case "function" -> function();
            case "publish" -> masters.getFirst().send(command.words());
            default -> {
                var found = finder.find(requests, request);
                if (found == Command.UNKNOWN || !found.acceptsArgumentCount(command.count())) {
                    leftOut.add("commands that Redpoll does not have: " + name);
                } else if (leftOut.affects(name)) {
                    leftOut.add("commands for skipped keys: " + name);
                } else if (target.isCluster() && database != 0) {
                    leftOut.add("commands for database " + database + ", which a cluster does not have");
                } else if (found.findKeys(command, positions) && positions.count() > 0) {
                    onKeys(found);
                } else {
                    leftOut.add("commands without keys: " + name);
                }
            }
        }
    }

    private static int database(Slice number) {
        return number.isLong() ? Math.clamp(number.toLong(), 0, Integer.MAX_VALUE) : 0;
    }

    /// Returns when the target has run all commands.
    void flush() {
        masters.forEach(Pipeline::await);
    }

    /// Whether the source has asked for an acknowledgement since the last call.
    boolean takeAcknowledgementWanted() {
        boolean wanted = isAcknowledgementWanted;
        isAcknowledgementWanted = false;
        return wanted;
    }

    private void flush(String name) {
        if (name.equals("flushdb") && target.isCluster() && database != 0) {
            return;
        }
        requireNoOwnKeys(name);
        if (slots.cardinality() < HashSlot.COUNT) {
            for (var master : masters) {
                for (int each : name.equals("flushdb") ? List.of(database) : databasesInUse(master)) {
                    master.select(each);
                    removeKeysOfSource(master);
                }
            }
            return;
        }
        for (var master : masters) {
            if (!target.isCluster()) {
                master.select(database);
            }
            master.send(words(name));
        }
    }

    private static List<Integer> databasesInUse(Pipeline master) {
        if (!(master.ask(words("INFO", "keyspace")) instanceof byte[] info)) {
            throw new OperatorException(master.address().displayText() + " does not list its databases");
        }
        return DATABASE.matcher(new String(info, StandardCharsets.US_ASCII))
                .results()
                .map(line -> Integer.parseInt(line.group(1)))
                .toList();
    }

    /// Deletes the keys of the source master's slots, because in a cluster a master's FLUSHALL affects only its own
    /// slots.
    private void removeKeysOfSource(Pipeline master) {
        var cursor = words("0")[0];
        do {
            if (!(master.ask(words("SCAN", cursor, "COUNT", "1000")) instanceof List<?> reply
                    && reply.size() == 2
                    && reply.get(0) instanceof byte[] next
                    && reply.get(1) instanceof List<?> keys)) {
                throw new OperatorException(master.address().displayText() + " does not list its keys");
            }
            cursor = next;
            for (var each : keys) {
                if (each instanceof byte[] key && slots.get(HashSlot.of(key))) {
                    master.send(words("UNLINK", key));
                }
            }
        } while (!Arrays.equals(cursor, words("0")[0]));
    }

    private void swap() {
        if (target.isCluster()) {
            leftOut.add("commands that exchange databases, which a cluster does not have");
        } else {
            requireNoOwnKeys("swapdb");
            masters.forEach(master -> master.send(command.words()));
        }
    }

    private void requireNoOwnKeys(String name) {
        if (hadKeys) {
            throw new OperatorException("a client of the source sent " + name.toUpperCase(Locale.ROOT)
                    + ", which would also affect the keys that the target had before the import");
        }
    }

    /// Each master of a cluster sends the same functions, so existing ones are replaced.
    private void function() {
        var sent = new ArrayList<>(List.of(command.words()));
        boolean isLoad = command.count() > 1 && command.at(1).is("LOAD");
        boolean isRestore = command.count() == 3 && command.at(1).is("RESTORE");
        if (isRestore) {
            sent.add(words("REPLACE")[0]);
        } else if (isLoad && command.count() == 3) {
            sent.add(2, words("REPLACE")[0]);
        }
        masters.forEach(master -> master.send(sent.toArray(byte[][]::new)));
    }

    private void onKeys(Command found) {
        int slot = command.at(positions.positionOf(0)).slot();
        if (!slots.get(slot)) {
            return; // for instance, the master deletes its old copies of keys that another master has
        }
        boolean isWithinSlot = true;
        for (int i = 1; i < positions.count(); i++) {
            isWithinSlot &= command.at(positions.positionOf(i)).slot() == slot;
        }
        if (isWithinSlot || !target.isCluster()) {
            var master = masters.get(target.indexOf(slot));
            master.select(database);
            send(master);
            return;
        }
        switch (found.name) {
            case "del", "unlink" -> {
                for (int i = 0; i < positions.count(); i++) {
                    sendAlone("UNLINK", positions.positionOf(i), 1);
                }
            }
            case "mset", "msetnx" -> { // a master sends MSETNX only if it has set the keys
                for (int i = 0; i < positions.count(); i++) {
                    sendAlone("SET", positions.positionOf(i), 2);
                }
            }
            default -> crossSlot.run(command.words(), positions);
        }
    }

    /// Sends some of the arguments as a separate command.
    private void sendAlone(String name, int first, int count) {
        var words = new byte[count + 1][];
        words[0] = words(name)[0];
        for (int i = 0; i < count; i++) {
            words[i + 1] = command.at(first + i).toBytes(Integer.MAX_VALUE);
        }
        masters.get(target.indexOf(command.at(first).slot())).send(words);
    }

    /// Sends the command without copying large arguments to the heap.
    private void send(Pipeline master) {
        int largest = 0;
        for (int i = 1; i < command.count(); i++) {
            largest = command.requests.length(command.request, i) > command.requests.length(command.request, largest)
                    ? i
                    : largest;
        }
        int length = command.requests.length(command.request, largest);
        boolean isAdd = command.at(0).is("XADD");
        if (length < LARGE_BYTES || isAdd) {
            var words = isAdd ? ProducerIds.removed(command.words()) : command.words();
            if (words.length > 0) {
                master.send(words);
            }
            return;
        }
        long address = command.requests.address(command.request, largest);
        master.send(
                arguments(0, largest),
                length,
                out -> write(address, length, out),
                arguments(largest + 1, command.count()));
    }

    private List<byte[]> arguments(int from, int to) {
        var words = new ArrayList<byte[]>();
        for (int i = from; i < to; i++) {
            words.add(command.at(i).toBytes(Integer.MAX_VALUE));
        }
        return words;
    }

    private static void write(long address, int length, OutputStream out) throws IOException {
        var part = new byte[PART_BYTES];
        for (int at = 0; at < length; at += PART_BYTES) {
            int size = Math.min(PART_BYTES, length - at);
            Memory.copy(address + at, part, 0, size);
            out.write(part, 0, size);
        }
    }
}
