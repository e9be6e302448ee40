package io.redpoll.node.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/// A [Rewrite] of the append-only file in progress. The caller's thread writes the new base file: the data up
/// to [#offset()] in the journal. The [AofWriter]'s thread starts a new incremental file when it reaches that
/// position.
///
/// The base file has a temporary name. It is created when the caller first asks for it.
final class BaseRewrite implements Rewrite, WritableByteChannel {
    /// Small enough to stay in the young generation of the heap. In the old one, each rewrite would leave garbage.
    private static final int BUFFER_BYTES = 128 << 10;

    private final AofWriter writer;
    private final Disk disk;
    private final Path path;
    private final boolean rdb;
    private final long offset;
    private final EpochTable epochs;
    private final long generation;
    private final @Nullable Reader reader;
    private final CountDownLatch rotated = new CountDownLatch(1);
    private final AnnotationChecksum chain = new AnnotationChecksum().after(0);

    private @Nullable Output output;
    private long bytes;

    /// The increment that begins where the new base ends; set before `rotated`.
    private volatile Manifest.@Nullable Entry first;

    private volatile boolean superseded;
    private volatile boolean isOver;

    /// @param epochs the epochs before the rewrite began
    /// @param generation the journal's generation when the rewrite began
    /// @param reader a new reader for the writer's thread, if a reset of the journal has invalidated the old one
    BaseRewrite(
            AofWriter writer,
            Disk disk,
            Path path,
            boolean rdb,
            long offset,
            EpochTable epochs,
            long generation,
            @Nullable Reader reader) {
        this.writer = writer;
        this.disk = disk;
        this.path = path;
        this.rdb = rdb;
        this.offset = offset;
        this.epochs = epochs;
        this.generation = generation;
        this.reader = reader;
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public boolean isRdb() {
        return rdb;
    }

    @Override
    public String mark() {
        return "offset=" + offset + " epoch=" + epochs.epoch();
    }

    @Override
    public WritableByteChannel base() {
        return this;
    }

    @Override
    public int write(ByteBuffer source) throws IOException {
        int length = source.remaining();
        var out = opened();
        var pending = out.buffer();
        while (source.hasRemaining()) {
            int part = Math.min(source.remaining(), pending.remaining());
            pending.put(pending.position(), source, source.position(), part);
            pending.position(pending.position() + part);
            source.position(source.position() + part);
            if (!pending.hasRemaining()) {
                drain(out);
            }
        }
        return length;
    }

    private Output opened() throws IOException {
        if (isOver()) {
            throw new IOException("the rewrite was aborted, or another full resynchronization has replaced it");
        }
        var out = output;
        if (out == null) {
            disk.delete(path);
            // On the heap, because the memory of an old direct buffer is freed only by a full garbage collection.
            out = new Output(disk.append(path), ByteBuffer.allocate(BUFFER_BYTES));
            output = out;
            if (!rdb) {
                out.buffer().put(ascii(Annotation.base(offset, epochs.epoch())));
            }
        }
        return out;
    }

    private void drain(Output out) throws IOException {
        var pending = out.buffer().flip();
        bytes += pending.remaining();
        if (!rdb) {
            chain.add(pending.duplicate());
        }
        out.file().writeAll(pending);
        pending.clear();
    }

    private static byte[] ascii(String text) {
        return text.getBytes(StandardCharsets.ISO_8859_1);
    }

    private record Output(Disk.DiskFile file, ByteBuffer buffer) {}

    @Override
    public boolean isOpen() {
        return !isOver();
    }

    /// Closing the channel changes nothing: the rewrite is committed or aborted.
    @Override
    public void close() {}

    @Override
    public void commit() throws IOException {
        try {
            var out = opened();
            drain(out);
            if (!rdb) {
                var line = Annotation.end(bytes);
                out.buffer()
                        .put(ascii(line + "crc="
                                + AnnotationChecksum.digits(chain.add(line).value()) + "\r\n"));
                drain(out);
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
        if (isOver) {
            return;
        }
        isOver = true;
        var out = output;
        output = null;
        try {
            if (out != null) {
                out.file().close();
            }
            disk.delete(path);
        } catch (IOException e) {
            // The name is temporary, so the next start removes the file.
            return;
        }
    }

    /// Marks the rewrite as done; its file has its final name now.
    void finished() {
        isOver = true;
        output = null;
    }

    /// Cancels this rewrite in favour of another. The thread that writes the base notices that, and cleans up.
    void supersede() {
        superseded = true;
    }

    boolean isOver() {
        return isOver || superseded;
    }

    Path path() {
        return path;
    }

    long bytes() {
        return bytes;
    }

    EpochTable epochs() {
        return epochs;
    }

    long generation() {
        return generation;
    }

    @Nullable
    Reader reader() {
        return reader;
    }

    void rotatedTo(Manifest.Entry entry) {
        first = entry;
        rotated.countDown();
    }

    CountDownLatch rotated() {
        return rotated;
    }

    Manifest.@Nullable Entry first() {
        return first;
    }
}
