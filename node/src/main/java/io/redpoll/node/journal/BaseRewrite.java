package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/// A [Rewrite] of the append-only file in progress. The caller's thread writes the new base file: the data up
/// to [#journalPosition()] in the journal. The [AofWriter]'s thread starts a new incremental file when it reaches that
/// position.
///
/// The base file has a temporary name. It is created when the caller first asks for it.
final class BaseRewrite implements Rewrite, WritableByteChannel {
    /// Small enough to stay in the young generation of the heap. In the old one, each rewrite would leave garbage.
    private static final int BUFFER_BYTES = 128 << 10;

    private final AofWriter writer;
    private final Disk disk;
    private final Path temporaryPath;
    private final boolean isRdb;
    private final long journalPosition;
    private final EpochTable epochHistory;
    private final long journalResetCount;
    private final @Nullable Reader readerAfterJournalReset;
    private final CountDownLatch fileRotatedLatch = new CountDownLatch(1);
    private final AnnotationChecksum checksum = new AnnotationChecksum().resetChainedTo(0);

    private @Nullable Output output;
    private long writtenBytes;

    /// The increment that begins where the new base ends; set before `fileRotatedLatch`.
    private volatile Manifest.@Nullable Entry firstIncrementalFile;

    private volatile boolean isSuperseded;
    private volatile boolean isFinished;

    /// @param epochHistory the epochs before the rewrite began
    /// @param journalResetCount the journal's generation when the rewrite began
    /// @param readerAfterJournalReset a new reader for the writer's thread, if a reset of the journal has
    ///     invalidated the old one
    BaseRewrite(
            AofWriter writer,
            Disk disk,
            Path temporaryPath,
            boolean isRdb,
            long journalPosition,
            EpochTable epochHistory,
            long journalResetCount,
            @Nullable Reader readerAfterJournalReset) {
        this.writer = writer;
        this.disk = disk;
        this.temporaryPath = temporaryPath;
        this.isRdb = isRdb;
        this.journalPosition = journalPosition;
        this.epochHistory = epochHistory;
        this.journalResetCount = journalResetCount;
        this.readerAfterJournalReset = readerAfterJournalReset;
    }

    @Override
    public long journalPosition() {
        return journalPosition;
    }

    @Override
    public boolean usesRdbFormat() {
        return isRdb;
    }

    @Override
    public String rdbAuxFieldValue() {
        return "offset=" + journalPosition + " epoch=" + epochHistory.epoch();
    }

    @Override
    public WritableByteChannel baseFileChannel() {
        return this;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        int length = source.remaining();
        var out = openOutputIfNeeded();
        var writeBuffer = out.buffer();
        while (source.hasRemaining()) {
            int chunkBytes = Math.min(source.remaining(), writeBuffer.remaining());
            writeBuffer.put(writeBuffer.position(), source, source.position(), chunkBytes);
            writeBuffer.position(writeBuffer.position() + chunkBytes);
            source.position(source.position() + chunkBytes);
            if (!writeBuffer.hasRemaining()) {
                flushBuffer(out);
            }
        }
        return length;
    }

    private Output openOutputIfNeeded() throws IOException {
        if (isFinishedOrSuperseded()) {
            throw new IOException("the rewrite was aborted, or another full resynchronization has replaced it");
        }
        var out = output;
        if (out == null) {
            disk.delete(temporaryPath);
            // On the heap, because the memory of an old direct buffer is freed only by a full garbage collection.
            out = new Output(disk.openForAppend(temporaryPath), ByteBuffer.allocate(BUFFER_BYTES));
            output = out;
            if (!isRdb) {
                out.buffer().put(toLatin1(Annotation.baseFileStartLine(journalPosition, epochHistory.epoch())));
            }
        }
        return out;
    }

    private void flushBuffer(Output out) throws IOException {
        var writeBuffer = out.buffer().flip();
        writtenBytes += writeBuffer.remaining();
        if (!isRdb) {
            checksum.add(writeBuffer.duplicate());
        }
        out.file().writeAll(writeBuffer);
        writeBuffer.clear();
    }

    private static byte[] toLatin1(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private record Output(Disk.DiskFile file, ByteBuffer buffer) {}

    @Override
    public boolean isOpen() {
        return !isFinishedOrSuperseded();
    }

    /// Closing the channel changes nothing: the rewrite is committed or aborted.
    @Override
    public void close() {}

    @Override
    public void commit() throws IOException {
        try {
            var out = openOutputIfNeeded();
            flushBuffer(out);
            if (!isRdb) {
                var line = Annotation.baseFileEndLineWithoutCrc(writtenBytes);
                out.buffer()
                        .put(toLatin1(line + "crc="
                                + AnnotationChecksum.toHex(checksum.add(line).value()) + "\r\n"));
                flushBuffer(out);
            }
            out.file().sync();
            out.file().close();
            writer.commit(this);
        } finally {
            abort();
        }
    }

    @Override
    public void abort() {
        if (isFinished) {
            return;
        }
        isFinished = true;
        var out = output;
        output = null;
        try {
            if (out != null) {
                out.file().close();
            }
            disk.delete(temporaryPath);
        } catch (IOException e) {
            // The name is temporary, so the next start removes the file.
            return;
        }
    }

    /// Marks the rewrite as done; its file has its final name now.
    void markFinished() {
        isFinished = true;
        output = null;
    }

    /// Cancels this rewrite in favour of another. The thread that writes the base notices that, and cleans up.
    void markSuperseded() {
        isSuperseded = true;
    }

    boolean isFinishedOrSuperseded() {
        return isFinished || isSuperseded;
    }

    Path temporaryPath() {
        return temporaryPath;
    }

    long writtenBytes() {
        return writtenBytes;
    }

    EpochTable epochHistory() {
        return epochHistory;
    }

    long journalResetCount() {
        return journalResetCount;
    }

    @Nullable
    Reader readerAfterJournalReset() {
        return readerAfterJournalReset;
    }

    void markRotatedTo(Manifest.Entry entry) {
        firstIncrementalFile = entry;
        fileRotatedLatch.countDown();
    }

    CountDownLatch fileRotatedLatch() {
        return fileRotatedLatch;
    }

    Manifest.@Nullable Entry firstIncrementalFile() {
        return firstIncrementalFile;
    }
}
