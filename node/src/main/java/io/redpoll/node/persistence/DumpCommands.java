package io.redpoll.node.persistence;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.ASKING;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandMemory;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.config.RdbVersion;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.rdb.Crc64;
import io.redpoll.node.rdb.KeyspaceRdbSink;
import io.redpoll.node.rdb.RdbException;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.node.rdb.RdbReader;
import io.redpoll.node.rdb.RdbType;
import io.redpoll.node.rdb.RdbWriter;
import io.redpoll.node.rdb.ValueSize;
import io.redpoll.node.store.Strings;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import java.util.function.Supplier;

/// DUMP and RESTORE: values in a format that other servers can read, too.
///
/// ```
/// type's number and value, as in RDB files · 2 bytes version of the format · 8 bytes checksum of all before
/// ```
public final class DumpCommands implements Family {
    private static final int BYTES_PER_WORK_STEP = 20;
    private static final int CHECKSUM_BYTES = 8;
    private static final String RESTORE_SYNTAX =
            " key ttl:integer serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency:integer]";

    private final Supplier<RdbVersion> rdbVersion;

    /// @param rdbVersion supplies the RDB version that DUMP writes
    public DumpCommands(Supplier<RdbVersion> rdbVersion) {
        this.rdbVersion = rdbVersion;
    }

    final Command dump = reads("dump key")
            .does("Returns the serialized value of a key, for RESTORE.")
            .since("2.6.0", "O(N) where N is the size of the value")
            .tips("nondeterministic_output")
            .by(this::dump);

    /// Replies with the serialized value, or nil if the key does not exist. Replies with an error if the RDB version
    /// cannot represent the value, or if there is no memory for it.
    void dump(Call call) {
        var key = call.at(1);
        try (var writer = new RdbWriter().withVersion(rdbVersion.get(), call.nowOrWallClockMs());
                var reservation = new MemoryReservation(MemoryCeiling.PROCESS)) {
            writer.setBeforeBufferGrows(bytes -> reserveOrThrow(reservation, bytes));
            replyWithPayload(call, key, writer, reservation);
        }
    }

    private static void reserveOrThrow(MemoryReservation reservation, long bytes) {
        if (!reservation.releaseAndTryReserve(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    private static void replyWithPayload(Call call, Slice key, RdbWriter writer, MemoryReservation reservation) {
        int version = writer.version().formatVersionNumber();
        if (call.keys().type(key) == Type.STRING) {
            var value = call.strings().get(key);
            if (value == null) {
                call.reply().nil();
                return;
            }
            call.expectWork(value.length() / BYTES_PER_WORK_STEP);
            writer.writeTypeAndKey(RdbType.STRING);
            writer.writeString(value);
        } else {
            var elements = call.keys().elements(key);
            if (elements == null) {
                call.reply().nil();
                return;
            }
            call.expectWorkOnValue(key, BYTES_PER_WORK_STEP);
            if (elements.type() == Type.LIST) {
                // Its chunks are written as they are. So a list that is too large need not fill the memory first.
                reserveOrThrow(reservation, call.keys().memoryUsageBytes(key, Long.MAX_VALUE));
            }
            if (elements.hasFieldExpiry()) {
                version = versionForFieldExpiry(writer.version());
            }
            writer.writeCollection(elements);
        }
        writer.writeLittleEndian(version, 2);
        writer.writeLittleEndian(writer.checksum(), CHECKSUM_BYTES);
        reserveOrThrow(reservation, writer.size());
        call.reply().bulk(writer.address(), writer.size());
    }

    /// Returns the RDB version for a hash with fields that expire. Fails if the version cannot store their expiry
    /// times, because a key must not lose them when MIGRATE moves it.
    private static int versionForFieldExpiry(RdbVersion version) {
        if (version.fieldExpiryFormat() == RdbVersion.FieldTimes.NONE) {
            throw CommandException.error("The hash has fields that expire, which version "
                    + version.formatVersionNumber() + " of the format cannot express: see rdb-version");
        }
        return version == RdbVersion.AUTO ? RdbVersion.REDIS_7_4.formatVersionNumber() : version.formatVersionNumber();
    }

    final Command restore = writes("restore" + RESTORE_SYNTAX, GROWS)
            .does("Creates a key from a serialized value of DUMP.")
            .since("2.6.0", "O(N) where N is the size of the value")
            .keyAccess(KeyAccess.REPLACES)
            .extraCategories(Category.DANGEROUS)
            .by(this::restore);

    /// Replies with OK. The time to live is in milliseconds, 0 for none; with ABSTTL, it is a Unix time. If the key has
    /// a time to live, the command is journalled with ABSTTL.
    void restore(Call call) {
        boolean replacesExistingKey = false;
        boolean isTtlAbsolute = false;
        long idleSeconds = -1;
        int lfuFrequency = -1;
        var options = call.optionsFrom(4);
        while (options.next()) {
            if (options.is("REPLACE")) {
                replacesExistingKey = true;
            } else if (options.is("ABSTTL")) {
                isTtlAbsolute = true;
            } else if (options.is("IDLETIME") && options.hasArgumentsLeft(1) && lfuFrequency < 0) {
                idleSeconds = options.nextLong();
                if (idleSeconds < 0) {
                    throw CommandException.INVALID_IDLETIME;
                }
            } else if (options.is("FREQ") && options.hasArgumentsLeft(1) && idleSeconds < 0) {
                long requestedFrequency = options.nextLong();
                if (requestedFrequency < 0 || requestedFrequency > 255) {
                    throw CommandException.INVALID_FREQ;
                }
                lfuFrequency = (int) requestedFrequency;
            } else {
                throw SYNTAX;
            }
        }
        call.expectWork(call.at(3).length() / BYTES_PER_WORK_STEP);
        var key = call.at(1);
        if (!replacesExistingKey && call.keys().exists(key)) {
            throw CommandException.BUSY_KEY;
        }
        long ttlMs = call.longAt(2);
        if (ttlMs < 0) {
            throw CommandException.INVALID_TTL;
        }
        long expiresAtMs = ttlMs == 0 || isTtlAbsolute ? ttlMs : ttlMs + call.nowOrWallClockMs();
        requireValidPayload(call, call.at(3));
        storeValue(call, key, call.at(3), expiresAtMs, ttlMs != 0 && !isTtlAbsolute);
        if (idleSeconds >= 0) {
            call.keys().setIdleSeconds(key, idleSeconds);
        }
        if (lfuFrequency >= 0) {
            call.keys().setLfuCounter(key, lfuFrequency);
        }
        call.reply().ok();
    }

    /// Checks the version and the checksum, which are the last [RdbFile#DUMP_FOOTER_BYTES].
    ///
    /// @return the number of bytes before them
    static int verifyFooterAndGetBodyBytes(Slice payload) {
        int bodyBytes = payload.length() - RdbFile.DUMP_FOOTER_BYTES;
        if (bodyBytes < 0) {
            throw CommandException.BAD_PAYLOAD_CHECKSUM;
        }
        int version = Memory.getShort(payload.address() + bodyBytes) & 0xffff;
        int checksummedBytes = payload.length() - CHECKSUM_BYTES;
        long checksum = Memory.getLong(payload.address() + checksummedBytes);
        // As in Redis: a checksum of 0 means that there is none (cluster.c, verifyDumpPayload).
        boolean isChecksumValid = checksum == 0 || checksum == Crc64.update(0, payload.address(), checksummedBytes);
        if (version > RdbType.READABLE_VERSION_MAX || !isChecksumValid) {
            throw CommandException.BAD_PAYLOAD_CHECKSUM;
        }
        return bodyBytes;
    }

    /// Checks that the payload is exactly one value, and not an empty collection.
    private static void requireValidPayload(Call call, Slice payload) {
        try (var reader = new RdbReader(payload.address(), verifyFooterAndGetBodyBytes(payload))) {
            long decompressedBytes = reader.decompressedValueBytes();
            call.expectWork(decompressedBytes / BYTES_PER_WORK_STEP);
            call.session().requireOffHeapRoom(decompressedBytes);
            call.requireMemory(decompressedBytes);
            var valueSize = new ValueSize(call.streams().encodingLimits());
            if (!reader.readValue(valueSize) || !reader.isAtEnd()) {
                throw CommandException.BAD_DUMP_PAYLOAD;
            }
            reserveMemoryForValue(call, valueSize, payload);
        } catch (RdbException e) {
            throw CommandException.BAD_DUMP_PAYLOAD;
        }
    }

    private static void reserveMemoryForValue(Call call, ValueSize valueSize, Slice payload) {
        call.memory().requireFitsInJournalRecord(valueSize.largestElementBytes());
        call.expectBytesCopied(valueSize.estimatedBytes());
        if (!call.cannotBeRefused() && !call.control().fitsInProcessMemory(valueSize.estimatedBytes())) {
            throw CommandException.OUT_OF_MEMORY;
        }
        call.memory()
                .reserveOffHeap(
                        valueSize.estimatedBytes() - payload.length()); // every write has room to store its arguments
        // Replicas and files may get each entry of a stream as one XADD, so it has the limit of that command.
        call.memory()
                .reserveHeap(
                        (long) CommandMemory.OVERHEAD_BYTES_PER_ARGUMENT * valueSize.largestStreamEntryStringCount());
    }

    private static void storeValue(Call call, Slice key, Slice payload, long expiresAtMs, boolean isTtlRelative) {
        if (expiresAtMs != 0 && expiresAtMs <= call.nowMs()) {
            call.dataAccess().countDiscardedWrite();
            if (call.keys().delete(key)) {
                call.journalAs(2).bulk(JournalKeywords.DEL);
                call.journalRecord().bulk(key);
            }
            return;
        }
        call.keys().deleteSilently(key);
        var valueSink = KeyspaceRdbSink.forDumpPayload(call.dataAccess());
        valueSink.beginValue(key, expiresAtMs == 0 ? Strings.NO_EXPIRY : expiresAtMs);
        try (var reader = new RdbReader(payload.address(), payload.length() - RdbFile.DUMP_FOOTER_BYTES)) {
            reader.readValue(valueSink);
        } catch (RdbException e) {
            call.keys().delete(key); // a part of the value may be too large to be copied to the journal
            throw new IllegalStateException("neither the memory nor the disk has room for the value any more", e);
        }
        valueSink.endValue();
        if (isTtlRelative) {
            journalWithAbsoluteTtl(call, expiresAtMs);
        }
    }

    /// Journals the command unchanged, except that the time to live becomes an absolute time.
    private static void journalWithAbsoluteTtl(Call call, long expiresAtMs) {
        var journalRecord = call.journalAs(call.count() + 1);
        journalRecord.bulk(JournalKeywords.RESTORE);
        for (int i = 1; i < call.count(); i++) {
            if (i == 2) {
                journalRecord.bulk(expiresAtMs);
            } else {
                journalRecord.bulk(call.at(i));
            }
        }
        journalRecord.bulk(JournalKeywords.ABSTTL);
    }

    final Command restoreAsking = writes("restore-asking" + RESTORE_SYNTAX, GROWS, ASKING, Flag.SYSTEM)
            .does("Like RESTORE, for a slot that is being imported.")
            .since("3.0.0", "O(N) where N is the size of the value")
            .keyAccess(KeyAccess.REPLACES)
            .extraCategories(Category.DANGEROUS)
            .documentedIn(Group.SERVER)
            .by(this::restoreAsking);

    /// Does nothing if the connection was closed while the command waited for a worker thread. After a failed MIGRATE,
    /// the source relies on that: it may have deleted or changed the key since.
    void restoreAsking(Call call) {
        if (call.session().isOffloaded()
                && !call.session().delegation().clientSession().connection().isOpen()) {
            throw CommandException.error("The connection is closed");
        }
        restore(call);
    }
}
