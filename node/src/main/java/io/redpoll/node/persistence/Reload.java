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
    private static final long PERMIT_WAIT_MS_MAX = 60_000;
    private static final int PIECE_BYTES = 1 << 20;

    private final ServingState servingState;
    private final Keyspace keyspace;
    private final Appliers appliers;
    private final Recovery recovery;
    private final Rewriter rewriter;
    private final SnapshotStarter snapshots;
    private final Supplier<Path> directory;

    /// @param directory the directory for the temporary file
    public Reload(
            ServingState servingState,
            Keyspace keyspace,
            Appliers appliers,
            Recovery recovery,
            Rewriter rewriter,
            SnapshotStarter snapshots,
            Supplier<Path> directory) {
        this.servingState = servingState;
        this.keyspace = keyspace;
        this.appliers = appliers;
        this.recovery = recovery;
        this.rewriter = rewriter;
        this.snapshots = snapshots;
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
        rewriter.cancel();
        try {
            if (!snapshots.tryAcquirePermit(PERMIT_WAIT_MS_MAX)) {
                throw new IOException("another snapshot is being made");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        snapshots.lockForJournalApply();
        keyspace.locks().lockAll();
        try {
            snapshots.runJournalChange(work); // a promotion appends to the journal without any slot lock
        } finally {
            keyspace.locks().unlockAll();
            snapshots.unlockAfterJournalApply();
            snapshots.releasePermit();
        }
    }

    private void dumpAndLoadTemporaryFile() throws IOException {
        var file = TemporaryFile.tempPathIn(directory.get(), "reload-", "aof");
        try {
            loadAndSwap(file, dumpAsCommands(file));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Writes all data as commands. Returns the length of each piece, which has complete commands only.
    private List<Integer> dumpAsCommands(Path file) throws IOException {
        var pieces = new ArrayList<Integer>();
        var encoder = recovery.newRespEncoder();
        try (var out = PrivateFiles.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            keyspace.exportAllLocked(encoder.forScanThread(), () -> {
                if (encoder.pendingBytes() >= PIECE_BYTES) {
                    writePendingPieces(encoder, out, pieces);
                }
            });
            writePendingPieces(encoder, out, pieces);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            encoder.close();
        }
        return pieces;
    }

    private static void writePendingPieces(RespSnapshotEncoder encoder, FileChannel out, List<Integer> pieceLengths) {
        for (var piece = encoder.takePendingBytes(); piece != null; piece = encoder.takePendingBytes()) {
            try {
                var bytes = piece.nioBuffer();
                pieceLengths.add(bytes.remaining());
                while (bytes.hasRemaining()) {
                    out.write(bytes);
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                piece.release();
            }
        }
    }

    private void loadAndSwap(Path file, List<Integer> pieceLengths) throws IOException {
        var loaded = recovery.newKeyspace();
        try {
            loaded.loadLimit().runLoadWhileServing(() -> {
                applyPieces(file, pieceLengths, loaded);
                return loaded;
            });
            keyspace.replaceContentFromLocked(loaded);
        } finally {
            loaded.close();
        }
    }

    /// Maps the pieces, so that the kernel can drop the pages of a large command if memory is short.
    private void applyPieces(Path file, List<Integer> pieceLengths, Keyspace loaded) throws IOException {
        try (var in = FileChannel.open(file);
                var applier = appliers.forJournal(loaded)) {
            long position = 0;
            for (int length : pieceLengths) {
                try (var arena = Arena.ofConfined()) {
                    var piece = in.map(FileChannel.MapMode.READ_ONLY, position, length, arena);
                    applier.applySnapshotCommands(piece.address(), length);
                }
                position += length;
            }
        }
    }
}
