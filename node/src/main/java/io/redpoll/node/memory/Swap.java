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
/// [swapped out][Slab#beginSwapOut()].
public final class Swap {
    private static final Logger LOG = Logger.getLogger(Swap.class.getName());

    public static final Swap PROCESS = new Swap();

    /// What is left on the disk for the append-only file.
    private static final long FREE_DISK_BYTES_MIN = 64 << 20;

    /// Half of the mappings that Linux allows by default (`vm.max_map_count`). The JVM needs some, too.
    private static final int SWAP_FILES_MAX = 32_000;

    /// The kernel cannot free its objects for a file, nor the page tables, and they count towards the limit.
    private static final long KERNEL_OVERHEAD_BYTES_MAX = MemoryCeiling.MEMORY_LIMIT_BYTES / 32;

    private static final long KERNEL_OVERHEAD_BYTES_PER_FILE = 2 << 10;
    private static final long MAPPED_BYTES_PER_PAGE_TABLE_BYTE = AddressSpace.PAGE_BYTES / Long.BYTES;

    /// The files of these count towards the memory limit.
    private static final Set<String> RAM_BACKED_FILE_SYSTEMS = Set.of("tmpfs", "ramfs");

    /// What swap must know about the node.
    ///
    /// @param directory where the files are created
    /// @param allocatorBytes all memory of the allocator, including the files
    /// @param swapThresholdBytes up to this size of the allocator, only the last bytes of the limit stay free
    public record Settings(Supplier<Path> directory, LongSupplier allocatorBytes, long swapThresholdBytes) {}

    private record Location(Path directory, FileStore fileStore) {}

    private final Set<Long> swappedAddresses = ConcurrentHashMap.newKeySet();
    private final AtomicLong swappedBytes = new AtomicLong();

    /// The files of [LazyPages], which are not a part of the allocator.
    private final Set<Long> swappedLazyPageAddresses = ConcurrentHashMap.newKeySet();

    private final AtomicBoolean hasWarnedOfSwappedData = new AtomicBoolean();
    private final AtomicBoolean hasWarnedOfSwappedBuffer = new AtomicBoolean();
    private volatile @Nullable Settings settings;
    private volatile @Nullable Location cachedSwapLocation;
    private volatile boolean isLoadingDataset;
    private volatile boolean hasMappingFailed;
    private volatile long swappedBytesAfterLoad;

    /// How large the allocator may become in this load. The measured size of the process is not enough, because it
    /// lacks the pages that are allocated now and filled later, such as the spare room of strings.
    private volatile long residentBytesWhileLoadingMax;

    private Swap() {}

    /// Without this call, or without a memory limit, nothing is swapped.
    public void enable(Settings newSettings) {
        settings = MemoryCeiling.MEMORY_LIMIT_BYTES > 0 ? newSettings : null;
        SwappedBuffer.setSwapFileMapper(this::tryMapBuffer);
    }

    /// A load begins to swap earlier, which leaves room for the clients that come afterwards.
    public void setLoading(boolean loading) {
        var currentSettings = settings;
        residentBytesWhileLoadingMax =
                currentSettings == null ? 0 : unswappedBytes(currentSettings) + bytesAvailableForLoading();
        hasMappingFailed = false;
        isLoadingDataset = loading;
        swappedBytesAfterLoad = swappedBytes();
    }

    /// The size of the data that is in files.
    public long swappedBytes() {
        return swappedBytes.get();
    }

    /// By how much [#swappedBytes()] exceeds its value at the end of the last load.
    public long swapGrowthSinceLoadBytes() {
        return Math.max(0, swappedBytes() - swappedBytesAfterLoad);
    }

    /// The memory that the files need besides the process: the kernel's objects, and the pages that are being written.
    public long swapOverheadBytes() {
        return swapFileCount() == 0 ? 0 : kernelOverheadBytes() + MemoryCeiling.EMERGENCY_MARGIN_BYTES;
    }

    /// Whether a load is running, and files can hold this many more bytes. Slow.
    public boolean canSwapWhileLoading(long bytes) {
        var currentSettings = settings;
        return currentSettings != null
                && isLoadingDataset
                && !hasMappingFailed
                && hasDiskRoom(currentSettings.directory().get(), bytes);
    }

    /// Maps a buffer until the arena is closed; null if the disk has no room.
    public @Nullable MemorySegment tryMapBuffer(long bytes, Arena arena) {
        long address = mapTemporaryFile(0, bytes);
        return address == SwapFile.MAP_FAILED
                ? null
                : MemorySegment.ofAddress(address).reinterpret(bytes, arena, _ -> SwapFile.unmap(address, bytes));
    }

    /// Whether this much new memory of the allocator belongs into a file. The caller must not hold the monitor of
    /// [Spans], because measuring the process takes it.
    public boolean isSwapNeededFor(long bytes) {
        var currentSettings = settings;
        if (currentSettings == null) {
            return false;
        }
        if (MemoryCeiling.isNearLimitWith(bytes)) {
            return true;
        }
        long unswappedBytes = unswappedBytes(currentSettings) + bytes;
        if (unswappedBytes <= currentSettings.swapThresholdBytes()) {
            return false;
        }
        // Unlike a buffer, data stays while the JVM grows. So a replica swaps from where a master refuses writes.
        return isLoadingDataset
                ? unswappedBytes > residentBytesWhileLoadingMax || bytesAvailableForLoading() < bytes
                : MemoryCeiling.PROCESS.isExhausted();
    }

    /// Whether the process is at its limit, and this much resident data can move into files.
    boolean needsSwapOut(long bytes) {
        var currentSettings = settings;
        return currentSettings != null
                && MemoryCeiling.isNearLimitWith(0)
                && hasDiskRoom(currentSettings.directory().get(), bytes);
    }

    /// Moves pages into a file [if that is needed][#needsSwapOut(long)]. They keep their address and their content.
    /// Nobody may write to them meanwhile.
    void swapOutIfNeeded(long address, long bytes) {
        long fileMappingAddress =
                !isBackedBySwapFile(address) && needsSwapOut(bytes) ? mapFileIfRoom(0, bytes) : SwapFile.MAP_FAILED;
        if (fileMappingAddress != SwapFile.MAP_FAILED) {
            SwapFile.movePagesToFile(address, fileMappingAddress, bytes);
            registerSwapFile(address, bytes);
        }
    }

    private long unswappedBytes(Settings currentSettings) {
        return currentSettings.allocatorBytes().getAsLong() - swappedBytes();
    }

    private static long bytesAvailableForLoading() {
        return MemoryCeiling.PROCESS.roomBytes() - MemoryCeiling.PROCESS.bytes() / 16;
    }

    /// Replaces unused pages by a file, if the disk has room.
    ///
    /// @return whether it has
    boolean tryBackWithFile(long address, long bytes) {
        if (mapFileIfRoom(address, bytes) == SwapFile.MAP_FAILED) {
            hasMappingFailed = true;
            return false;
        }
        registerSwapFile(address, bytes);
        return true;
    }

    private void registerSwapFile(long address, long bytes) {
        swappedAddresses.add(address);
        swappedBytes.addAndGet(bytes);
        if (!hasWarnedOfSwappedData.getAndSet(true)) {
            LOG.log(
                    Level.WARNING,
                    "The data does not fit into the memory limit of {0} MiB. The rest is kept in temporary files,"
                            + " which is slow: delete keys, or raise the limit",
                    Long.toString(MemoryCeiling.MEMORY_LIMIT_BYTES >> 20));
        }
    }

    /// Like [SwapFile#createAndMapFile], if the disk has room. The caller unmaps the file, which does not count as
    /// data.
    long mapTemporaryFile(long address, long bytes) {
        long mappedAddress = mapFileIfRoom(address, bytes);
        if (mappedAddress != SwapFile.MAP_FAILED && !hasWarnedOfSwappedBuffer.getAndSet(true)) {
            LOG.warning("A large buffer does not fit into the memory limit. It is kept in a temporary file");
        }
        return mappedAddress;
    }

    /// Replaces the unused pages of a [LazyPages] by a file, if a load has no room for them. Outside of a load, they
    /// count towards the ceiling like any other memory.
    void swapLazyPagesIfNeeded(long address) {
        if (isLoadingDataset
                && isSwapNeededFor(LazyPages.CAPACITY_BYTES)
                && mapFileIfRoom(address, LazyPages.CAPACITY_BYTES) != SwapFile.MAP_FAILED) {
            swappedLazyPageAddresses.add(address);
        }
    }

    /// Whether a file of the allocator begins at this address.
    boolean isBackedBySwapFile(long address) {
        return swappedBytes.get() > 0 && swappedAddresses.contains(address);
    }

    /// Forgets the file at this address; returns false if there is none.
    boolean unregisterSwapFile(long address, long bytes) {
        boolean wasSwapped = isBackedBySwapFile(address) && swappedAddresses.remove(address);
        swappedBytes.addAndGet(wasSwapped ? -bytes : 0);
        return wasSwapped || (!swappedLazyPageAddresses.isEmpty() && swappedLazyPageAddresses.remove(address));
    }

    private long mapFileIfRoom(long address, long bytes) {
        var currentSettings = settings;
        return currentSettings != null
                        && hasDiskRoom(currentSettings.directory().get(), bytes)
                ? SwapFile.createAndMapFile(currentSettings.directory().get(), address, bytes)
                : SwapFile.MAP_FAILED;
    }

    private int swapFileCount() {
        return swappedAddresses.size() + swappedLazyPageAddresses.size();
    }

    private long kernelOverheadBytes() {
        return swapFileCount() * KERNEL_OVERHEAD_BYTES_PER_FILE + swappedBytes() / MAPPED_BYTES_PER_PAGE_TABLE_BYTE;
    }

    private boolean hasDiskRoom(Path directory, long bytes) {
        long kernelBytes = kernelOverheadBytes() + bytes / MAPPED_BYTES_PER_PAGE_TABLE_BYTE;
        try {
            var store = fileStoreOf(directory);
            return swapFileCount() < SWAP_FILES_MAX
                    && kernelBytes <= KERNEL_OVERHEAD_BYTES_MAX
                    && !RAM_BACKED_FILE_SYSTEMS.contains(store.type())
                    && store.getUsableSpace() >= bytes + FREE_DISK_BYTES_MIN
                    && Files.isWritable(directory);
        } catch (IOException e) {
            return false;
        }
    }

    /// Finding the file system takes much longer than a replayed command, each of which may ask for room.
    private FileStore fileStoreOf(Path directory) throws IOException {
        var location = cachedSwapLocation;
        if (location == null || !location.directory().equals(directory)) {
            location = new Location(directory, Files.getFileStore(directory));
            cachedSwapLocation = location;
        }
        return location.fileStore();
    }
}
