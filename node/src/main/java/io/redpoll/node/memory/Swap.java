package io.redpoll.node.memory;

import io.redpoll.platform.bytes.SwappedBuffer;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Puts data into mapped files if the memory limit of the container has no room for it. Safe for any thread.
///
/// Data can need more memory after a load than it had before: encodings depend on the order of writes and on settings,
/// and free space on the timing of defragmentation. A node that refused such data could never start again, so nobody
/// could delete a key. The kernel writes the pages of a mapped file to the disk instead of killing the process, so the
/// node starts. It is then above `maxmemory`, and evicts keys or refuses writes.
///
/// Outside of a load, other limits refuse a write long before. Swap is then the last resort if one of them is wrong,
/// or if others have taken the room that a command had reserved. So it also takes [large buffers][SwappedBuffer] and
/// [the journal's large records][SwappablePages]. If the JVM grows up to the limit, resident data is
/// [swapped out][Slab#swapOut()].
public final class Swap {
    private static final Logger LOG = Logger.getLogger(Swap.class.getName());

    public static final Swap PROCESS = new Swap();

    /// What is left on the disk for the append-only file.
    private static final long DISK_BYTES_MIN = 64 << 20;

    /// Half of the mappings that Linux allows by default (`vm.max_map_count`). The JVM needs some, too.
    private static final int FILES_MAX = 32_000;

    /// The kernel cannot free its objects for a file, nor the page tables, and they count towards the limit.
    private static final long KERNEL_BYTES_MAX = MemoryCeiling.LIMIT_BYTES / 32;

    private static final long KERNEL_BYTES_OF_FILE = 2 << 10;
    private static final long BYTES_FOR_PAGE_TABLE_BYTE = AddressSpace.PAGE_BYTES / Long.BYTES;

    /// The files of these count towards the memory limit.
    private static final Set<String> MEMORY_FILE_SYSTEMS = Set.of("tmpfs", "ramfs");

    /// What swap must know about the node.
    ///
    /// @param directory where the files are created
    /// @param reservedBytes all memory of the allocator, including the files
    /// @param acceptedBytes up to this size of the allocator, only the last bytes of the limit stay free
    public record Settings(Supplier<Path> directory, LongSupplier reservedBytes, long acceptedBytes) {}

    private record Location(Path directory, FileStore store) {}

    private final Set<Long> addresses = ConcurrentHashMap.newKeySet();
    private final AtomicLong swappedBytes = new AtomicLong();

    /// The files of [LazyPages], which are not a part of the allocator.
    private final Set<Long> lazyAddresses = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean hasWarned = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfBuffer = new AtomicBoolean();
    private volatile @Nullable Settings settings;
    private volatile @Nullable Location location;
    private volatile boolean isLoading;
    private volatile boolean hasFailed;
    private volatile long loadedBytes;

    /// How large the allocator may become in this load. The measured size of the process is not enough, because it
    /// lacks the pages that are allocated now and filled later, such as the spare room of strings.
    private volatile long loadBytesMax;

    private Swap() {}

    /// Without this call, or without a memory limit, nothing is swapped.
    public void enable(Settings next) {
        settings = MemoryCeiling.LIMIT_BYTES > 0 ? next : null;
        SwappedBuffer.enable(this::buffer);
    }

    /// A load begins to swap earlier, which leaves room for the clients that come afterwards.
    public void setLoading(boolean loading) {
        var now = settings;
        loadBytesMax = now == null ? 0 : unswappedBytes(now) + roomForLoadBytes();
        hasFailed = false;
        isLoading = loading;
        loadedBytes = bytes();
    }

    /// The size of the data that is in files.
    public long bytes() {
        return swappedBytes.get();
    }

    /// By how much [#bytes()] exceeds its value at the end of the last load.
    public long bytesSinceLoad() {
        return Math.max(0, bytes() - loadedBytes);
    }

    /// The memory that the files need besides the process: the kernel's objects, and the pages that are being written.
    public long overheadBytes() {
        return fileCount() == 0 ? 0 : kernelBytes() + MemoryCeiling.EMERGENCY_MARGIN_BYTES;
    }

    /// Whether a load is running, and files can hold this many more bytes. Slow.
    public boolean hasRoomForLoad(long bytes) {
        var now = settings;
        return now != null && isLoading && !hasFailed && hasRoom(now.directory().get(), bytes);
    }

    /// Maps a buffer until the arena is closed; null if the disk has no room.
    public @Nullable MemorySegment buffer(long bytes, Arena arena) {
        long address = mapTemporary(0, bytes);
        return address == SwapFile.FAILED
                ? null
                : MemorySegment.ofAddress(address).reinterpret(bytes, arena, _ -> SwapFile.unmap(address, bytes));
    }

    /// Whether this much new memory of the allocator belongs into a file. The caller must not hold the monitor of
    /// [Spans], because measuring the process takes it.
    public boolean isNeeded(long bytes) {
        var now = settings;
        if (now == null) {
            return false;
        }
        if (MemoryCeiling.isAtLimitWith(bytes)) {
            return true;
        }
        long unswappedBytes = unswappedBytes(now) + bytes;
        if (unswappedBytes <= now.acceptedBytes()) {
            return false;
        }
        // Unlike a buffer, data stays while the JVM grows. So a replica swaps from where a master refuses writes.
        return isLoading
                ? unswappedBytes > loadBytesMax || roomForLoadBytes() < bytes
                : MemoryCeiling.PROCESS.isExhausted();
    }

    /// Whether the process is at its limit, and this much resident data can move into files.
    boolean needsSwapOut(long bytes) {
        var now = settings;
        return now != null
                && MemoryCeiling.isAtLimitWith(0)
                && hasRoom(now.directory().get(), bytes);
    }

    /// Moves pages into a file [if that is needed][#needsSwapOut(long)]. They keep their address and their content.
    /// Nobody may write to them meanwhile.
    void swapOutIfNeeded(long address, long bytes) {
        long copy = !contains(address) && needsSwapOut(bytes) ? map(0, bytes) : SwapFile.FAILED;
        if (copy != SwapFile.FAILED) {
            SwapFile.replace(address, copy, bytes);
            register(address, bytes);
        }
    }

    private long unswappedBytes(Settings now) {
        return now.reservedBytes().getAsLong() - bytes();
    }

    private static long roomForLoadBytes() {
        return MemoryCeiling.PROCESS.roomBytes() - MemoryCeiling.PROCESS.bytes() / 16;
    }

    /// Replaces unused pages by a file, if the disk has room.
    ///
    /// @return whether it has
    boolean add(long address, long bytes) {
        if (map(address, bytes) == SwapFile.FAILED) {
            hasFailed = true;
            return false;
        }
        register(address, bytes);
        return true;
    }

    private void register(long address, long bytes) {
        addresses.add(address);
        swappedBytes.addAndGet(bytes);
        if (!hasWarned.getAndSet(true)) {
            LOG.log(
                    Level.WARNING,
                    "The data does not fit into the memory limit of {0} MiB. The rest is kept in temporary files,"
                            + " which is slow: delete keys, or raise the limit",
                    Long.toString(MemoryCeiling.LIMIT_BYTES >> 20));
        }
    }

    /// Like [SwapFile#map], if the disk has room. The caller unmaps the file, which does not count as data.
    long mapTemporary(long address, long bytes) {
        long mapped = map(address, bytes);
        if (mapped != SwapFile.FAILED && !hasWarnedOfBuffer.getAndSet(true)) {
            LOG.warning("A large buffer does not fit into the memory limit. It is kept in a temporary file");
        }
        return mapped;
    }

    /// Replaces the unused pages of a [LazyPages] by a file, if a load has no room for them. Outside of a load, they
    /// count towards the ceiling like any other memory.
    void addLazyIfNeeded(long address) {
        if (isLoading && isNeeded(LazyPages.BYTES) && map(address, LazyPages.BYTES) != SwapFile.FAILED) {
            lazyAddresses.add(address);
        }
    }

    /// Whether a file of the allocator begins at this address.
    boolean contains(long address) {
        return swappedBytes.get() > 0 && addresses.contains(address);
    }

    /// Forgets the file at this address; returns false if there is none.
    boolean remove(long address, long bytes) {
        boolean isFile = contains(address) && addresses.remove(address);
        swappedBytes.addAndGet(isFile ? -bytes : 0);
        return isFile || (!lazyAddresses.isEmpty() && lazyAddresses.remove(address));
    }

    private long map(long address, long bytes) {
        var now = settings;
        return now != null && hasRoom(now.directory().get(), bytes)
                ? SwapFile.map(now.directory().get(), address, bytes)
                : SwapFile.FAILED;
    }

    private int fileCount() {
        return addresses.size() + lazyAddresses.size();
    }

    private long kernelBytes() {
        return fileCount() * KERNEL_BYTES_OF_FILE + bytes() / BYTES_FOR_PAGE_TABLE_BYTE;
    }

    private boolean hasRoom(Path directory, long bytes) {
        long kernelBytes = kernelBytes() + bytes / BYTES_FOR_PAGE_TABLE_BYTE;
        try {
            var store = storeOf(directory);
            return fileCount() < FILES_MAX
                    && kernelBytes <= KERNEL_BYTES_MAX
                    && !MEMORY_FILE_SYSTEMS.contains(store.type())
                    && store.getUsableSpace() >= bytes + DISK_BYTES_MIN
                    && Files.isWritable(directory);
        } catch (IOException e) {
            return false;
        }
    }

    /// Finding the file system takes much longer than a replayed command, each of which may ask for room.
    private FileStore storeOf(Path directory) throws IOException {
        var known = location;
        if (known == null || !known.directory().equals(directory)) {
            known = new Location(directory, Files.getFileStore(directory));
            location = known;
        }
        return known.store();
    }
}
