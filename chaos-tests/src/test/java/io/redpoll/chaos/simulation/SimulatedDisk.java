package io.redpoll.chaos.simulation;

import io.redpoll.node.journal.Disk;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A simulated disk. A power failure keeps everything that was synced, and a random part of the rest.
///
/// An fsync of the journal can fail with an I/O error. As on Linux, the bytes can still be read afterwards, and the
/// next fsync succeeds without writing them. After a power failure they are zeros.
final class SimulatedDisk implements Disk {
    private static final int BLOCK_BYTES = 512;

    private static final class File {
        /// The bytes that are only in the page cache, because their fsync has failed.
        private final BitSet unwritten = new BitSet();

        private byte[] bytes = new byte[512];
        private int length;
        private int forced;

        void write(ByteBuffer from) {
            int count = from.remaining();
            if (length + count > bytes.length) {
                bytes = Arrays.copyOf(bytes, Math.max(length + count, bytes.length * 2));
            }
            from.get(bytes, length, count);
            length += count;
        }

        void truncate(int kept) {
            length = kept;
            forced = kept;
            unwritten.clear(kept, Integer.MAX_VALUE);
        }
    }

    /// A change of a directory: a file was created, renamed or removed.
    private record Change(Path path, Consumer<Map<Path, File>> operation) {}

    /// The first damaged byte of a file.
    private record Damage(Path path, int at) {}

    private final Set<Path> directories = new HashSet<>();
    private final Map<Path, File> names = new TreeMap<>();
    private final Map<Path, File> forcedNames = new HashMap<>();
    private final List<Change> unforced = new ArrayList<>();

    private final Interference interference;

    private int operationsLeft = Integer.MAX_VALUE;
    private int fsyncsLeft = Integer.MAX_VALUE;
    private boolean hasReportedError;
    private @Nullable Damage damage;

    SimulatedDisk(Interference interference) {
        this.interference = interference;
    }

    /// Makes the power fail after this many further operations.
    void failAfter(int operations) {
        operationsLeft = operations;
    }

    boolean hasFailed() {
        return operationsLeft <= 0;
    }

    /// Makes one fsync of the journal fail with an I/O error.
    ///
    /// @param number 1 for the next fsync
    void failFsync(int number) {
        fsyncsLeft = number;
    }

    /// Whether an fsync has reported an I/O error since the last call.
    boolean takeError() {
        boolean had = hasReportedError;
        hasReportedError = false;
        return had;
    }

    private static boolean isIncrement(Path path) {
        return path.toString().endsWith(".incr.aof");
    }

    /// Damages a file of the journal before its end: flips a bit, or overwrites a block with zeros or random bytes.
    void damage(RandomGenerator random) {
        var increments = names.keySet().stream()
                .filter(path -> isIncrement(path) && Objects.requireNonNull(names.get(path)).length > 1)
                .toList();
        if (increments.isEmpty()) {
            return;
        }
        var path = increments.get(random.nextInt(increments.size()));
        var file = Objects.requireNonNull(names.get(path));
        int at = random.nextInt(file.length - 1);
        var block = new byte[Math.min(BLOCK_BYTES, file.length - 1 - at)];
        switch (random.nextInt(3)) {
            case 0 -> block = new byte[] {(byte) (file.bytes[at] ^ (1 << random.nextInt(Byte.SIZE)))};
            case 1 -> random.nextBytes(block);
            default -> {}
        }
        System.arraycopy(block, 0, file.bytes, at, block.length);
        damage = new Damage(path, at);
    }

    /// Whether a file has other bytes than those that were written to it.
    boolean isDamaged() {
        return damage != null;
    }

    /// Removes the first damaged byte, and the rest of its file.
    void cutAtDamage() {
        cutDamagedFile(Damage::at);
    }

    /// Removes all bytes of the damaged file.
    void emptyDamagedFile() {
        cutDamagedFile(_ -> 0);
    }

    private void cutDamagedFile(ToIntFunction<Damage> keptBytes) {
        var found = damage;
        if (found != null) {
            var file = Objects.requireNonNull(names.get(found.path()));
            file.truncate(Math.min(file.length, keptBytes.applyAsInt(found))); // a power failure may have cut it
            damage = null;
        }
    }

    private void operate() throws IOException {
        if (--operationsLeft <= 0) {
            operationsLeft = 0;
            throw new IOException("the power has failed");
        }
    }

    /// The content of the disk after a power failure.
    SimulatedDisk afterPowerFailure(RandomGenerator random) {
        var after = new SimulatedDisk(interference);
        after.damage = damage;
        after.directories.addAll(directories);
        var left = new TreeMap<>(forcedNames);
        int done = random.nextInt(unforced.size() + 1);
        unforced.subList(0, done).forEach(change -> change.operation().accept(left));
        left.forEach((path, file) -> {
            var copy = new File();
            int kept = file.forced + random.nextInt(file.length - file.forced + 1);
            copy.write(ByteBuffer.wrap(file.bytes, 0, kept));
            copy.forced = kept;
            if (!file.unwritten.isEmpty()) {
                file.unwritten.stream().forEach(at -> copy.bytes[at] = 0);
                after.damage = new Damage(path, file.unwritten.nextSetBit(0));
            }
            after.names.put(path, copy);
            after.forcedNames.put(path, copy);
        });
        return after;
    }

    @Override
    public boolean exists(Path path) {
        return names.containsKey(path) || directories.contains(path);
    }

    private File file(Path path) throws IOException {
        var file = names.get(path);
        if (file == null) {
            throw new FileNotFoundException(path.toString());
        }
        return file;
    }

    @Override
    public long size(Path path) throws IOException {
        return file(path).length;
    }

    @Override
    public List<String> list(Path directory) {
        return names.keySet().stream()
                .filter(path -> directory.equals(path.getParent()))
                .map(path -> String.valueOf(path.getFileName()))
                .toList();
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        operate();
        directories.add(directory);
    }

    private void change(Path path, Consumer<Map<Path, File>> operation) {
        operation.accept(names);
        unforced.add(new Change(path, operation));
    }

    @Override
    public DiskFile openForAppend(Path path) throws IOException {
        operate();
        if (!names.containsKey(path)) {
            var file = new File();
            change(path, map -> map.put(path, file));
        }
        return new Opened(file(path), path);
    }

    @Override
    public MemorySegment map(Path path, Arena arena) throws IOException {
        var file = file(path);
        var mapped = arena.allocate(Math.max(1, file.length), 8);
        MemorySegment.copy(file.bytes, 0, mapped, ValueLayout.JAVA_BYTE, 0, file.length);
        return mapped.asSlice(0, file.length);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        operate();
        var file = file(from);
        change(to, map -> {
            map.remove(from);
            map.put(to, file);
        });
    }

    @Override
    public void delete(Path path) throws IOException {
        operate();
        if (names.containsKey(path)) {
            change(path, map -> map.remove(path));
        }
    }

    @Override
    public void truncate(Path path, long bytes) throws IOException {
        operate();
        file(path).truncate((int) bytes);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        operate();
        unforced.removeIf(change -> {
            boolean isForced = directory.equals(change.path().getParent())
                    && !(interference.isDeceptive(change.path()) && forcedNames.containsKey(change.path()));
            if (isForced) {
                change.operation().accept(forcedNames);
            }
            return isForced;
        });
    }

    private final class Opened implements DiskFile {
        private final File file;
        private final Path path;
        private boolean isOpen = true;

        Opened(File file, Path path) {
            this.file = file;
            this.path = path;
        }

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            operate();
            int count = bytes.remaining();
            file.write(bytes);
            return count;
        }

        @Override
        public void sync() throws IOException {
            operate();
            if (isIncrement(path) && --fsyncsLeft == 0) {
                file.unwritten.set(file.forced, file.length);
                file.forced = file.length;
                if (!interference.retriesFsync()) {
                    hasReportedError = true;
                    throw new IOException("Input/output error");
                }
                sync();
            } else if (!interference.isDeceptive(path)) {
                file.forced = file.length;
            }
        }

        @Override
        public boolean isOpen() {
            return isOpen;
        }

        @Override
        public void close() {
            isOpen = false;
        }
    }
}
