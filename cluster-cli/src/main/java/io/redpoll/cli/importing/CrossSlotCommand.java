package io.redpoll.cli.importing;

import static io.redpoll.cli.connection.Pipeline.toArguments;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.cli.cluster.TargetMasters;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.platform.bytes.HashSlot;
import java.lang.foreign.Arena;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Runs a command whose keys are in several slots of a cluster, for instance a RENAME from a single server.
///
/// The keys are copied to temporary names in the slot of the first key, the command runs there, and its results are
/// copied back.
final class CrossSlotCommand {
    /// Room for the digits of any `int` and a terminating zero.
    private static final int TAG_BYTES_MAX = 16;

    private final TargetMasters target;
    private final List<Pipeline> masters;

    CrossSlotCommand(TargetMasters target, List<Pipeline> masters) {
        this.target = target;
        this.masters = masters;
    }

    /// A key's temporary name in the slot where the command runs.
    private static final class Copy {
        private final byte[] temporaryName;
        private boolean isWritten;

        Copy(byte[] temporaryName) {
            this.temporaryName = temporaryName;
        }
    }

    /// @param positions indexes of the keys among the words
    void run(byte[][] command, KeyPositions positions) {
        masters.forEach(Pipeline::awaitReplies);
        int destinationSlot = HashSlot.of(command[positions.positionOf(0)]);
        var destinationMaster = masters.get(target.nodeIndexOf(destinationSlot));
        Map<String, Copy> copies = new LinkedHashMap<>();
        var moved = command.clone();
        for (int i = 0; i < positions.count(); i++) {
            var key = command[positions.positionOf(i)];
            if (HashSlot.of(key) == destinationSlot) {
                continue;
            }
            var copy = copies.get(Arrays.toString(key));
            if (copy == null) {
                copy = new Copy(("{" + hashTagFor(destinationSlot) + "}:cluster-cli-import:" + copies.size())
                        .getBytes(US_ASCII));
                copies.put(Arrays.toString(key), copy);
                copyKey(masterOf(key), key, destinationMaster, copy.temporaryName);
            }
            copy.isWritten |= positions.accessOf(i).changesData();
            moved[positions.positionOf(i)] = copy.temporaryName;
        }
        destinationMaster.send(moved);
        for (int i = 0; i < positions.count(); i++) {
            var key = command[positions.positionOf(i)];
            var copy = copies.remove(Arrays.toString(key));
            if (copy != null) {
                if (copy.isWritten) {
                    copyKey(destinationMaster, copy.temporaryName, masterOf(key), key);
                }
                destinationMaster.send(toArguments("UNLINK", copy.temporaryName));
            }
        }
    }

    private Pipeline masterOf(byte[] key) {
        return masters.get(target.nodeIndexOf(HashSlot.of(key)));
    }

    /// Copies a key with its expiry time. If the key does not exist, the destination key is deleted.
    private static void copyKey(Pipeline from, byte[] name, Pipeline to, byte[] newName) {
        if (!(callOrThrow(from, toArguments("DUMP", name)) instanceof byte[] value)) {
            to.send(toArguments("UNLINK", newName));
            return;
        }
        var expiresAtMs = callOrThrow(from, toArguments("PEXPIRETIME", name)) instanceof Long at && at > 0 ? at : 0L;
        to.send(toArguments("RESTORE", newName, expiresAtMs, value, "ABSTTL", "REPLACE"));
    }

    private static @Nullable Object callOrThrow(Pipeline node, byte[][] words) {
        var reply = node.call(words);
        if (reply instanceof String error) {
            throw new OperatorException(
                    node.address().displayText() + " refused " + new String(words[0], US_ASCII) + ": " + error);
        }
        return reply;
    }

    /// A hash tag for the slot: the lowest number that hashes to that slot.
    static String hashTagFor(int slot) {
        try (var arena = Arena.ofConfined()) {
            var digits = arena.allocate(TAG_BYTES_MAX);
            for (int number = 0; ; number++) {
                var tag = Integer.toString(number);
                digits.setString(0, tag);
                if (HashSlot.of(digits.address(), tag.length()) == slot) {
                    return tag;
                }
            }
        }
    }
}
