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
    private static final long CHECKSUM_INTERVAL_BYTES = 1 << 20;

    /// Receives the source text of each library of functions, before the rest of the file is read.
    @FunctionalInterface
    public interface LibrarySink {
        void accept(byte[] librarySource) throws IOException;
    }

    private final Path path;
    private final long fileAddress;
    private final RdbReader reader;
    private final Keyspace keyspace;
    private final long nowMs;
    private final boolean verifiesChecksum;
    private final LoadProgress progress;
    private final RdbLoaders parallelLoaders;
    private final UnsupportedContent unsupported = new UnsupportedContent();

    private long checksum;
    private long checksummedBytes;
    private int currentDatabase;
    private String replicationDatabaseText = "0";
    private @Nullable SavedPosition savedPosition;
    private BooleanSupplier isCancelled = () -> false;

    /// Entries that were found and are not loaded yet.
    private @Nullable RdbPart partBeingScanned;

    /// @param path the file, for error messages
    /// @param fileAddress the address of the file's bytes
    /// @param dropsExpiredKeys whether expired keys are left out
    /// @param verifiesChecksum whether the file's checksum is checked
    public RdbLoad(
            Path path,
            long fileAddress,
            long fileBytes,
            Keyspace keyspace,
            long nowMs,
            boolean dropsExpiredKeys,
            boolean verifiesChecksum,
            LoadProgress progress) {
        this.path = path;
        this.fileAddress = fileAddress;
        this.reader = new RdbReader(fileAddress, fileBytes);
        this.keyspace = keyspace;
        this.nowMs = nowMs;
        this.verifiesChecksum = verifiesChecksum;
        this.progress = progress;
        this.parallelLoaders = new RdbLoaders(fileAddress, keyspace, nowMs, dropsExpiredKeys);
    }

    /// Makes the load fail as soon as a condition is true, which is checked about once for each MB.
    public void cancelWhen(BooleanSupplier condition) {
        isCancelled = condition;
    }

    /// Loads the file.
    ///
    /// @return the size of the file including its checksum; other data may follow it
    /// @throws IOException if the file is damaged, or has data that cannot be loaded; the message names the byte
    ///     and says what to do
    public long loadFile(LibrarySink librarySink) throws IOException {
        long entryStartPosition = 0;
        try {
            var header = RdbHeader.read(fileAddress, reader);
            while (true) {
                entryStartPosition = reader.position();
                int opcode = reader.readByte();
                if (opcode == RdbOpcode.END_OF_FILE) {
                    break;
                }
                if (header.startsEntry(opcode)) {
                    addEntryToPart(opcode, header);
                } else {
                    submitScannedPart();
                    handleOpcode(opcode, librarySink);
                    requireNotCancelled();
                }
                if (reader.position() - checksummedBytes >= CHECKSUM_INTERVAL_BYTES) {
                    updateChecksum(reader.position());
                    progress.update(
                            checksummedBytes, parallelLoaders.keysLoaded(), parallelLoaders.expiredKeysSkipped());
                }
            }
            submitScannedPart();
            if (header.hasChecksum()) {
                verifyChecksum();
            }
            parallelLoaders.awaitAllParts();
            unsupported.requireNoKeys(path);
            unsupported.warnings().forEach(warning -> LOG.log(Level.WARNING, "{0}", warning));
            if (parallelLoaders.emptyKeysSkipped() > 0) {
                LOG.log(
                        Level.WARNING,
                        "Skipped {0} keys whose collection has no elements in the RDB file, as Redis does",
                        Long.toString(parallelLoaders.emptyKeysSkipped()));
            }
            progress.update(reader.position(), parallelLoaders.keysLoaded(), parallelLoaders.expiredKeysSkipped());
        } catch (RdbException e) {
            var errorWithPosition = e.withPosition(reader.position(), entryStartPosition);
            throw new IOException(
                    "%s cannot be loaded: at byte %d, in what begins at byte %d: %s. Unless a newer server wrote it, restore it from a copy, or see what redis-check-rdb says of it."
                            .formatted(
                                    path,
                                    errorWithPosition.position(),
                                    errorWithPosition.entryStartPosition(),
                                    e.getMessage()),
                    e);
        } finally {
            reader.close();
            parallelLoaders.close();
        }
        return reader.position();
    }

    /// The journal position that the file was saved at; null if the file does not contain it.
    @Nullable
    public SavedPosition savedPosition() {
        return savedPosition;
    }

    private void handleOpcode(int opcode, LibrarySink librarySink) throws IOException, RdbException {
        switch (opcode) {
            case RdbOpcode.SELECT_DATABASE -> selectDatabase(reader.readCount());
            case RdbOpcode.RESIZE_DATABASE -> {
                // Each slot has a table of its own, and these totals do not say how the keys are distributed.
                reader.readCount();
                reader.readCount();
            }
            case RdbOpcode.AUX_FIELD -> handleAuxField(reader.readAuxText(), reader.readAuxText());
            case RdbOpcode.SLOT_INFO -> {
                for (int i = 0; i < 3; i++) {
                    reader.readCount();
                }
            }
            case RdbOpcode.FUNCTION_LIBRARY -> librarySink.accept(reader.readLibrarySource());
            case RdbOpcode.FUNCTION_PRE_GA ->
                throw new RdbException("it holds a function as only release candidates of Redis 7.0 wrote it");
            case RdbOpcode.MODULE_AUX -> unsupported.skipModuleRecord(reader);
            case RdbOpcode.SLOT_IMPORT -> unsupported.skipSlotImport(reader);
            default -> throw new AssertionError(opcode);
        }
    }

    /// The database in which the replication stream continues after the file. A Redis replica sends no SELECT for
    /// it.
    ///
    /// @throws IOException if there is no such database here
    public int replicationDatabase() throws IOException {
        int databaseNumber =
                replicationDatabaseText.matches("[0-9]{1,9}") ? Integer.parseInt(replicationDatabaseText) : -1;
        if (databaseNumber < 0 || databaseNumber >= keyspace.databaseCount()) {
            throw new IOException("the master writes to a database that does not exist here (databases)");
        }
        return databaseNumber;
    }

    private void selectDatabase(long databaseNumber) throws RdbException {
        if (databaseNumber >= keyspace.databaseCount()) {
            throw new RdbException("it has keys in database " + databaseNumber + ", and there are "
                    + keyspace.databaseCount() + " here (databases)");
        }
        currentDatabase = (int) databaseNumber;
    }

    private void handleAuxField(String name, String text) {
        switch (name) {
            case "redis-ver" -> LOG.log(Level.INFO, "Loading RDB produced by version {0}", text);
            case "valkey-ver" -> LOG.log(Level.INFO, "Loading RDB produced by Valkey version {0}", text);
            case "ctime" -> logFileAge(text);
            case "repl-stream-db" -> replicationDatabaseText = text;
            case SavedPosition.AUX_FIELD_NAME -> {
                savedPosition = SavedPosition.parse(text);
                parallelLoaders
                        .keepExpiredKeys(); // replicas have these keys, too, and must be told when they are deleted
            }
            default -> {}
        }
    }

    private void logFileAge(String creationTimeText) {
        try {
            long ageSeconds = nowMs / 1000 - Long.parseLong(creationTimeText);
            LOG.log(Level.INFO, "RDB age {0} seconds", Long.toString(Math.max(0, ageSeconds)));
        } catch (NumberFormatException e) {
            LOG.log(Level.WARNING, "{0} has no valid creation time", path);
        }
    }

    /// Skips an entry, which is loaded later together with its neighbours.
    ///
    /// @param opcode its first byte, which has been read already
    private void addEntryToPart(int opcode, RdbHeader header) throws IOException, RdbException {
        if (partBeingScanned == null) {
            partBeingScanned = new RdbPart(currentDatabase, reader.position() - 1);
        }
        int type = opcode;
        while (RdbPartLoader.isKeyMetadataOpcode(type)) {
            RdbPartLoader.skipKeyMetadata(type, reader, unsupported);
            type = reader.readByte();
        }
        long keyPosition = reader.position();
        long decompressedStart = reader.decompressedPosition();
        if (!UnsupportedContent.trySkipEntry(reader, header, type, currentDatabase)) {
            unsupported.addKey(reader.keyAt(keyPosition), currentDatabase, reader.readLength());
            reader.skipModuleData();
        }
        if (unsupported.hasKeys()) { // the load fails, and only continues to name all such keys
            partBeingScanned = null;
            requireNotCancelled();
            return;
        }
        partBeingScanned.addEntry(keyPosition, reader.position());
        boolean isLarge = reader.decompressedPosition() - decompressedStart > parallelLoaders.parallelEntryBytesMax();
        if (partBeingScanned.isFull() || isLarge) {
            submitScannedPart();
            if (isLarge) {
                parallelLoaders.awaitAllParts();
            }
            requireNotCancelled();
        }
    }

    private void requireNotCancelled() throws IOException {
        if (isCancelled.getAsBoolean()) {
            throw new IOException("loading was cancelled");
        }
    }

    private void submitScannedPart() throws RdbException {
        if (partBeingScanned != null) {
            parallelLoaders.loadInBackground(partBeingScanned);
            partBeingScanned = null;
        }
    }

    private void updateChecksum(long position) {
        if (verifiesChecksum) {
            checksum = Crc64.update(checksum, fileAddress + checksummedBytes, position - checksummedBytes);
        }
        checksummedBytes = position;
    }

    private void verifyChecksum() throws RdbException {
        updateChecksum(reader.position());
        long storedChecksum = reader.readLongLE();
        if (!verifiesChecksum) {
            return;
        }
        if (storedChecksum == 0) {
            LOG.log(Level.INFO, "RDB file was saved with checksum disabled: no check performed.");
        } else if (storedChecksum != checksum) {
            throw new RdbException(String.format(
                    Locale.ROOT,
                    "it is damaged: its checksum is %016x, but its content has %016x",
                    storedChecksum,
                    checksum));
        }
    }
}
