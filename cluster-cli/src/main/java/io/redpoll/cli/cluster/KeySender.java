package io.redpoll.cli.cluster;

import static io.redpoll.cli.connection.Pipeline.toArguments;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.Pipeline;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.node.rdb.RdbFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Sends keys to the masters of their slots with RESTORE, with pipelining. Replaces existing keys. Used by one thread.
public final class KeySender implements RdbFile.Visitor, AutoCloseable {
    private static final int STREAMED_PAYLOAD_BYTES_MIN = 1 << 20;

    private final TargetMasters targetMasters;
    private final List<Pipeline> masterPipelines;
    private final AtomicLong sentKeyCount;

    /// @param sentKeyCount counts the keys that were sent
    /// @param masterPipelines connections to the target's masters, in the order of [TargetMasters#nodes()]
    public KeySender(TargetMasters targetMasters, List<Pipeline> masterPipelines, AtomicLong sentKeyCount) {
        this.targetMasters = targetMasters;
        this.masterPipelines = masterPipelines;
        this.sentKeyCount = sentKeyCount;
    }

    /// Opens its own connections. Fails if a node refuses a key.
    ///
    /// @param sentKeyCount counts the keys that were sent
    public static KeySender connect(ClusterView cluster, Credentials credentials, AtomicLong sentKeyCount) {
        var target = TargetMasters.of(cluster);
        var masterPipelines = target.openPipelines(credentials, (command, error) -> {
            throw new OperatorException(
                    "a node refused a " + (command.equals("FUNCTION") ? "library of functions" : "key") + ": " + error);
        });
        return new KeySender(target, masterPipelines, sentKeyCount);
    }

    /// Every master gets every library, because functions must exist on all nodes of a cluster.
    @Override
    public void onFunctionLibrary(byte[] libraryCode) {
        masterPipelines.forEach(master -> master.send(toArguments("FUNCTION", "LOAD", "REPLACE", libraryCode)));
    }

    @Override
    public void onEntry(RdbFile.Entry entry) {
        var argumentsBeforePayload = toArguments("RESTORE", entry.key(), Long.toString(entry.expiresAtMs()));
        var options = new ArrayList<>(List.of(toArguments("REPLACE", "ABSTTL")));
        if (entry.idleSeconds() >= 0) {
            options.addAll(List.of(toArguments("IDLETIME", entry.idleSeconds())));
        } else if (entry.lfuFrequency() >= 0) {
            options.addAll(List.of(toArguments("FREQ", entry.lfuFrequency())));
        }
        var masterPipeline = masterPipelines.get(targetMasters.nodeIndexOf(entry.slot()));
        masterPipeline.selectDatabase(entry.database());
        long payloadBytes = entry.dumpPayloadBytes();
        if (payloadBytes >= STREAMED_PAYLOAD_BYTES_MIN) {
            masterPipeline.send(List.of(argumentsBeforePayload), payloadBytes, entry::writeDumpPayload, options);
        } else {
            masterPipeline.send(
                    Stream.of(Stream.of(argumentsBeforePayload), Stream.of(dumpPayload(entry)), options.stream())
                            .flatMap(words -> words)
                            .toArray(byte[][]::new));
        }
        sentKeyCount.incrementAndGet();
    }

    /// Returns when the masters have processed everything.
    public void flush() {
        masterPipelines.forEach(Pipeline::awaitReplies);
    }

    private static byte[] dumpPayload(RdbFile.Entry entry) {
        var payload = new ByteArrayOutputStream((int) entry.dumpPayloadBytes());
        try {
            entry.writeDumpPayload(payload);
        } catch (IOException e) {
            throw new AssertionError("writing to memory cannot fail", e);
        }
        return payload.toByteArray();
    }

    @Override
    public void close() {
        masterPipelines.forEach(Pipeline::close);
    }
}
