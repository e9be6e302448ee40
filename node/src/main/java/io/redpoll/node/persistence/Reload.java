package io.redpoll.node.persistence;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.replay.Appliers;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.file.PrivateFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/// Writes all data to disk and loads it again (DEBUG RELOAD, DEBUG LOADAOF), to test that the data is the same
/// afterwards.
///
/// Every slot is locked from the first byte written to the last key loaded, so no client is served meanwhile. The
/// caller must not hold a lock.
public final class Reload {
    private static final long SNAPSHOT_PERMIT_TIMEOUT_MS = 60_000;
    private static final int FLUSH_THRESHOLD_BYTES = 1 << 20;

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Appliers appliers;
    private final Recovery recovery;
    private final Rewriter aofRewriter;
    private final SnapshotStarter snapshotStarter;
    private final Supplier<Path> directory;

    /// @param directory the directory for the temporary file
    public Reload(
            ServingState servingState,
            Keyspace keyspace,
            Appliers appliers,
            Recovery recovery,
            Rewriter aofRewriter,
            SnapshotStarter snapshotStarter,
            Supplier<Path> directory) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.appliers = appliers;
        this.recovery = recovery;
        this.aofRewriter = aofRewriter;
        this.snapshotStarter = snapshotStarter;
        this.directory = directory;
    }

    /// Reloads the data from a temporary file. The old data stays until the copy is complete, so a failure changes
    /// nothing.
    public void reloadViaTemporaryFile() throws IOException {
        runExclusively(this::dumpAndLoadTemporaryFile);
    }

    /// Reloads the data from the append-only file; if [that is not
    /// possible][DataReloader#reloadWithSlotsLocked()], from a temporary one.
    public void reloadViaAppendOnlyFile() throws IOException {
        runExclusively(() -> {
            if (!recovery.reloader().reloadWithSlotsLocked()) {
                dumpAndLoadTemporaryFile();
            }
        });
    }

    private void runExclusively(SnapshotStarter.Work<IOException> work) throws IOException {
        if (servingState.hasRestriction(ServingState.LOADING)) {
            throw new IOException("the data is still being loaded");
        }
        aofRewriter.cancel();
        try {
            if (!snapshotStarter.tryAcquirePermit(SNAPSHOT_PERMIT_TIMEOUT_MS)) {
                throw new IOException("another snapshot is being made");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        snapshotStarter.lockForJournalApply();
        keyspace.locks().lockAll();
        try {
            snapshotStarter.runExcludingSnapshotStart(work); // a promotion appends to the journal without any slot lock
        } finally {
            keyspace.locks().unlockAll();
            snapshotStarter.unlockAfterJournalApply();
            snapshotStarter.releasePermit();
        }
    }

    private void dumpAndLoadTemporaryFile() throws IOException {
        var file = TemporaryFile.tempPathIn(directory.get(), "reload-", "aof");
        try {
            loadFileAndReplaceKeyspace(file, dumpAsCommands(file));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Writes all data as commands. Returns the length of each piece, which has complete commands only.
    private List<Integer> dumpAsCommands(Path file) throws IOException {
        var chunkLengths = new ArrayList<Integer>();
        var encoder = recovery.newRespEncoder();
        try (var out = PrivateFiles.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            keyspace.exportAllLocked(encoder.forScanThread(), () -> {
                if (encoder.pendingBytes() >= FLUSH_THRESHOLD_BYTES) {
                    writePendingChunks(encoder, out, chunkLengths);
                }
            });
            writePendingChunks(encoder, out, chunkLengths);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            encoder.close();
        }
        return chunkLengths;
    }

    private static void writePendingChunks(RespSnapshotEncoder encoder, FileChannel out, List<Integer> chunkLengths) {
        for (var chunk = encoder.takePendingBytes(); chunk != null; chunk = encoder.takePendingBytes()) {
            try {
                var bytes = chunk.nioBuffer();
                chunkLengths.add(bytes.remaining());
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                chunk.release();
            }
        }
    }

    private void loadFileAndReplaceKeyspace(Path file, List<Integer> chunkLengths) throws IOException {
        var newKeyspace = recovery.newKeyspace();
        try {
            newKeyspace.loadLimit().runLoadWhileServing(() -> {
                applyCommandChunks(file, chunkLengths, newKeyspace);
                return newKeyspace;
            });
            keyspace.replaceContentFromLocked(newKeyspace);
        } finally {
            newKeyspace.close();
        }
    }

    /// Maps the pieces, so that the kernel can drop the pages of a large command if memory is short.
    private void applyCommandChunks(Path file, List<Integer> chunkLengths, Keyspace newKeyspace) throws IOException {
        try (var in = FileChannel.open(file);
                var applier = appliers.forJournal(newKeyspace)) {
            long fileOffset = 0;
            for (int length : chunkLengths) {
                try (var arena = Arena.ofConfined()) {
                    var chunk = in.map(FileChannel.MapMode.READ_ONLY, fileOffset, length, arena);
                    applier.applySnapshotCommands(chunk.address(), length);
                }
                fileOffset += length;
            }
        }
    }
}
