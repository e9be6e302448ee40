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
    private static final int HASH_TAG_BYTES_MAX = 16;

    private final TargetMasters targetMasters;
    private final List<Pipeline> masterPipelines;

    CrossSlotCommand(TargetMasters targetMasters, List<Pipeline> masterPipelines) {
        this.targetMasters = targetMasters;
        this.masterPipelines = masterPipelines;
    }

    /// A key's temporary name in the slot where the command runs.
    private static final class Copy {
        private final byte[] temporaryKey;
        private boolean isModifiedByCommand;

        Copy(byte[] temporaryKey) {
            this.temporaryKey = temporaryKey;
        }
    }

    /// @param keyPositions indexes of the keys among the words
    void run(byte[][] command, KeyPositions keyPositions) {
        masterPipelines.forEach(Pipeline::awaitReplies);
        int destinationSlot = HashSlot.of(command[keyPositions.positionOf(0)]);
        var destinationMaster = masterPipelines.get(targetMasters.nodeIndexOf(destinationSlot));
        Map<String, Copy> temporaryCopyByKey = new LinkedHashMap<>();
        var rewrittenCommand = command.clone();
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = command[keyPositions.positionOf(i)];
            if (HashSlot.of(key) == destinationSlot) {
                continue;
            }
            var copy = temporaryCopyByKey.get(Arrays.toString(key));
            if (copy == null) {
                copy = new Copy(
                        ("{" + hashTagFor(destinationSlot) + "}:cluster-cli-import:" + temporaryCopyByKey.size())
                                .getBytes(US_ASCII));
                temporaryCopyByKey.put(Arrays.toString(key), copy);
                copyKey(masterOf(key), key, destinationMaster, copy.temporaryKey);
            }
            copy.isModifiedByCommand |= keyPositions.accessOf(i).changesData();
            rewrittenCommand[keyPositions.positionOf(i)] = copy.temporaryKey;
        }
        destinationMaster.send(rewrittenCommand);
        for (int i = 0; i < keyPositions.count(); i++) {
            var key = command[keyPositions.positionOf(i)];
            var copy = temporaryCopyByKey.remove(Arrays.toString(key));
            if (copy != null) {
                if (copy.isModifiedByCommand) {
                    copyKey(destinationMaster, copy.temporaryKey, masterOf(key), key);
                }
                destinationMaster.send(toArguments("UNLINK", copy.temporaryKey));
            }
        }
    }

    private Pipeline masterOf(byte[] key) {
        return masterPipelines.get(targetMasters.nodeIndexOf(HashSlot.of(key)));
    }

    /// Copies a key with its expiry time. If the key does not exist, the destination key is deleted.
    private static void copyKey(
            Pipeline sourceMaster, byte[] sourceKey, Pipeline destinationMaster, byte[] destinationKey) {
        if (!(callOrThrow(sourceMaster, toArguments("DUMP", sourceKey)) instanceof byte[] dumpPayload)) {
            destinationMaster.send(toArguments("UNLINK", destinationKey));
            return;
        }
        var expiresAtMs = callOrThrow(sourceMaster, toArguments("PEXPIRETIME", sourceKey)) instanceof Long expireTimeMs
                        && expireTimeMs > 0
                ? expireTimeMs
                : 0L;
        destinationMaster.send(toArguments("RESTORE", destinationKey, expiresAtMs, dumpPayload, "ABSTTL", "REPLACE"));
    }

    private static @Nullable Object callOrThrow(Pipeline pipeline, byte[][] words) {
        var reply = pipeline.call(words);
        if (reply instanceof String error) {
            throw new OperatorException(
                    pipeline.address().displayText() + " refused " + new String(words[0], US_ASCII) + ": " + error);
        }
        return reply;
    }

    /// A hash tag for the slot: the lowest number that hashes to that slot.
    static String hashTagFor(int slot) {
        try (var arena = Arena.ofConfined()) {
            var tagBuffer = arena.allocate(HASH_TAG_BYTES_MAX);
            for (int number = 0; ; number++) {
                var tag = Integer.toString(number);
                tagBuffer.setString(0, tag);
                if (HashSlot.of(tagBuffer.address(), tag.length()) == slot) {
                    return tag;
                }
            }
        }
    }
}
