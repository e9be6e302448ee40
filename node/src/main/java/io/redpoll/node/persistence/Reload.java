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

    private final ServingState state;
    private final Keyspace keyspace;
    private final Appliers appliers;
    private final Recovery recovery;
    private final Rewriter rewriter;
    private final SnapshotStarter snapshots;
    private final Supplier<Path> directory;

    /// @param directory the directory for the temporary file
    public Reload(
            ServingState state,
            Keyspace keyspace,
            Appliers appliers,
            Recovery recovery,
            Rewriter rewriter,
            SnapshotStarter snapshots,
            Supplier<Path> directory) {
        this.state = state;
        this.keyspace = keyspace;
        this.appliers = appliers;
        this.recovery = recovery;
        this.rewriter = rewriter;
        this.snapshots = snapshots;
        this.directory = directory;
    }

    /// Reloads the data from a temporary file. The old data stays until the copy is complete, so a failure changes
    /// nothing.
    public void throughFile() throws IOException {
        runExclusively(this::reloadThroughFile);
    }

    /// Reloads the data from the append-only file; if [that is not possible][DataReloader#reloadLocked()],
    /// from a temporary one.
    public void throughAppendOnlyFile() throws IOException {
        runExclusively(() -> {
            if (!recovery.reloader().reloadLocked()) {
                reloadThroughFile();
            }
        });
    }

    private void runExclusively(SnapshotStarter.Work<IOException> work) throws IOException {
        if (state.is(ServingState.LOADING)) {
            throw new IOException("the data is still being loaded");
        }
        rewriter.cancel();
        try {
            if (!snapshots.tryAcquire(PERMIT_WAIT_MS_MAX)) {
                throw new IOException("another snapshot is being made");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
        snapshots.beginApplying();
        keyspace.locks().lockAll();
        try {
            snapshots.exclusively(work); // a promotion appends to the journal without any slot lock
        } finally {
            keyspace.locks().unlockAll();
            snapshots.endApplying();
            snapshots.release();
        }
    }

    private void reloadThroughFile() throws IOException {
        var file = TemporaryFile.in(directory.get(), "reload-", "aof");
        try {
            read(file, write(file));
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /// Writes all data as commands. Returns the length of each piece, which has complete commands only.
    private List<Integer> write(Path file) throws IOException {
        var pieces = new ArrayList<Integer>();
        var text = recovery.newRespEncoder();
        try (var out = PrivateFiles.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.TRUNCATE_EXISTING, StandardOpenOption.WRITE)) {
            keyspace.exportAllLocked(text.ofWalk(), () -> {
                if (text.size() >= PIECE_BYTES) {
                    drain(text, out, pieces);
                }
            });
            drain(text, out, pieces);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            text.close();
        }
        return pieces;
    }

    private static void drain(RespSnapshotEncoder text, FileChannel out, List<Integer> pieces) {
        for (var piece = text.take(); piece != null; piece = text.take()) {
            try {
                var bytes = piece.nioBuffer();
                pieces.add(bytes.remaining());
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

    private void read(Path file, List<Integer> pieces) throws IOException {
        var loaded = recovery.newKeyspace();
        try {
            loaded.loadLimit().runLoadWhileServing(() -> {
                apply(file, pieces, loaded);
                return loaded;
            });
            keyspace.replaceContentFromLocked(loaded);
        } finally {
            loaded.close();
        }
    }

    /// Maps the pieces, so that the kernel can drop the pages of a large command if memory is short.
    private void apply(Path file, List<Integer> pieces, Keyspace loaded) throws IOException {
        try (var in = FileChannel.open(file);
                var applier = appliers.forJournal(loaded)) {
            long position = 0;
            for (int length : pieces) {
                try (var arena = Arena.ofConfined()) {
                    var piece = in.map(FileChannel.MapMode.READ_ONLY, position, length, arena);
                    applier.applySnapshotCommands(piece.address(), length);
                }
                position += length;
            }
        }
    }
}
