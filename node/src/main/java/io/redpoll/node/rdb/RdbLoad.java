package io.redpoll.node.rdb;

import io.redpoll.node.store.Keyspace;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.function.BooleanSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Loads an RDB file into a keyspace, from the first byte to the checksum.
///
/// The thread that runs it finds where each entry ends, and [RdbLoaders] load the entries on all cores. Can be run
/// once. The calling thread must not hold a slot lock.
public final class RdbLoad {
    private static final Logger LOG = Logger.getLogger(RdbLoad.class.getName());
    private static final long SUM_BYTES = 1 << 20;

    /// Receives the source text of each library of functions, before the rest of the file is read.
    @FunctionalInterface
    public interface LibrarySink {
        void accept(byte[] text) throws IOException;
    }

    private final Path path;
    private final long address;
    private final RdbReader reader;
    private final Keyspace keyspace;
    private final long nowMs;
    private final boolean checksums;
    private final LoadProgress progress;
    private final RdbLoaders loaders;

    private int version;
    private long sum;
    private long summed;
    private int database;
    private String streamDatabase = "0";
    private @Nullable SavedPosition position;
    private BooleanSupplier isCancelled = () -> false;

    /// Entries that were found and are not loaded yet.
    private @Nullable RdbPart part;

    /// @param path the file, for error messages
    /// @param address the address of the file's bytes
    /// @param dropsExpired whether expired keys are left out
    /// @param checksums whether the file's checksum is checked
    public RdbLoad(
            Path path,
            long address,
            long size,
            Keyspace keyspace,
            long nowMs,
            boolean dropsExpired,
            boolean checksums,
            LoadProgress progress) {
        this.path = path;
        this.address = address;
        this.reader = new RdbReader(address, size);
        this.keyspace = keyspace;
        this.nowMs = nowMs;
        this.checksums = checksums;
        this.progress = progress;
        this.loaders = new RdbLoaders(address, keyspace, nowMs, dropsExpired);
    }

    /// Makes the load fail as soon as a condition is true, which is checked about once for each MB.
    public void endIf(BooleanSupplier condition) {
        isCancelled = condition;
    }

    /// Loads the file.
    ///
    /// @return the size of the file including its checksum; other data may follow it
    /// @throws IOException if the file is damaged, or has data that cannot be loaded; the message names the byte
    ///     and says what to do
    public long run(LibrarySink libraries) throws IOException {
        long at = 0;
        try {
            version = RdbHeader.read(address, reader);
            while (true) {
                at = reader.position();
                int code = reader.oneByte();
                if (code == RdbOpcode.END) {
                    break;
                }
                if (isEntry(code)) {
                    entry(code);
                } else {
                    loadPart();
                    next(code, libraries);
                    requireNotCancelled();
                }
                if (reader.position() - summed >= SUM_BYTES) {
                    addUp(reader.position());
                    progress.reached(summed, loaders.keys(), loaders.keysExpired());
                }
            }
            loadPart();
            checksum();
            loaders.finish();
            if (loaders.keysEmpty() > 0) {
                LOG.log(
                        Level.WARNING,
                        "Skipped {0} keys whose collection has no elements in the RDB file, as Redis does",
                        Long.toString(loaders.keysEmpty()));
            }
            progress.reached(reader.position(), loaders.keys(), loaders.keysExpired());
        } catch (RdbException e) {
            var located = e.at(reader.position(), at);
            throw new IOException(
                    "%s cannot be loaded: at byte %d, in what begins at byte %d: %s. Restore it from a copy, or see what redis-check-rdb says of it."
                            .formatted(path, located.position(), located.start(), e.getMessage()),
                    e);
        } finally {
            reader.close();
            loaders.close();
        }
        return reader.position();
    }

    /// The journal position that the file was saved at; null if the file does not contain it.
    @Nullable
    public SavedPosition position() {
        return position;
    }

    private void next(int code, LibrarySink libraries) throws IOException, RdbException {
        switch (code) {
            case RdbOpcode.SELECT_DATABASE -> select(reader.count());
            case RdbOpcode.RESIZE_DATABASE -> {
                // Each slot has a table of its own, and these totals do not say how the keys are distributed.
                reader.count();
                reader.count();
            }
            case RdbOpcode.AUX -> aux(reader.auxText(), reader.auxText());
            case RdbOpcode.SLOT_INFO -> {
                for (int i = 0; i < 3; i++) {
                    reader.count();
                }
            }
            case RdbOpcode.FUNCTION -> libraries.accept(reader.text());
            case RdbOpcode.FUNCTION_OF_CANDIDATES ->
                throw new RdbException("it holds a function as only release candidates of Redis 7.0 wrote it");
            case RdbOpcode.MODULE_AUX ->
                throw new RdbException(
                        "it holds data of the module '" + reader.moduleName() + "', which is not supported");
            default -> throw new AssertionError(code);
        }
    }

    /// The database in which the replication stream continues after the file. A Redis replica sends no SELECT for
    /// it.
    ///
    /// @throws IOException if there is no such database here
    public int streamDatabase() throws IOException {
        int number = streamDatabase.matches("[0-9]{1,9}") ? Integer.parseInt(streamDatabase) : -1;
        if (number < 0 || number >= keyspace.databases()) {
            throw new IOException("the master writes to a database that does not exist here (databases)");
        }
        return number;
    }

    private static boolean isEntry(int code) {
        return code < RdbOpcode.SLOT_INFO || RdbPartLoader.isAttribute(code);
    }

    private void select(long number) throws RdbException {
        if (number >= keyspace.databases()) {
            throw new RdbException("it has keys in database " + number + ", and there are " + keyspace.databases()
                    + " here (databases)");
        }
        database = (int) number;
    }

    private void aux(String name, String text) {
        switch (name) {
            case "redis-ver" -> LOG.log(Level.INFO, "Loading RDB produced by version {0}", text);
            case "valkey-ver" -> LOG.log(Level.INFO, "Loading RDB produced by Valkey version {0}", text);
            case "ctime" -> age(text);
            case "repl-stream-db" -> streamDatabase = text;
            case SavedPosition.FIELD -> {
                position = SavedPosition.parse(text);
                loaders.keepExpired(); // replicas have these keys, too, and must be told when they are deleted
            }
            default -> {}
        }
    }

    private void age(String text) {
        try {
            long seconds = nowMs / 1000 - Long.parseLong(text);
            LOG.log(Level.INFO, "RDB age {0} seconds", Long.toString(Math.max(0, seconds)));
        } catch (NumberFormatException e) {
            LOG.log(Level.WARNING, "{0} has no valid creation time", path);
        }
    }

    /// Skips an entry, which is loaded later together with its neighbours.
    ///
    /// @param code its first byte, which has been read already
    private void entry(int code) throws IOException, RdbException {
        if (part == null) {
            part = new RdbPart(database, reader.position() - 1);
        }
        int type = code;
        while (RdbPartLoader.isAttribute(type)) {
            RdbPartLoader.skipAttribute(type, reader);
            type = reader.oneByte();
        }
        long key = reader.position();
        long before = reader.expandedPosition();
        reader.skipString();
        reader.skipValue(type);
        part.add(key, reader.position());
        boolean isLarge = reader.expandedPosition() - before > loaders.entryBytesMax();
        if (part.isFull() || isLarge) {
            loadPart();
            if (isLarge) {
                loaders.finish();
            }
            requireNotCancelled();
        }
    }

    private void requireNotCancelled() throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException("loading was cancelled");
        }
    }

    private void loadPart() throws RdbException {
        if (part != null) {
            loaders.load(part);
            part = null;
        }
    }

    private void addUp(long position) {
        if (checksums) {
            sum = Crc64.of(sum, address + summed, position - summed);
        }
        summed = position;
    }

    private void checksum() throws RdbException {
        if (!RdbHeader.hasChecksum(version)) {
            return;
        }
        addUp(reader.position());
        long told = reader.littleEndian();
        if (!checksums) {
            return;
        }
        if (told == 0) {
            LOG.log(Level.INFO, "RDB file was saved with checksum disabled: no check performed.");
        } else if (told != sum) {
            throw new RdbException(String.format(
                    Locale.ROOT, "it is damaged: its checksum is %016x, but its content has %016x", told, sum));
        }
    }
}
