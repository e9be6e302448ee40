package io.redpoll.node.journal;

import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Reads the files of the log from the first byte to the last: finds every record and its position, and checks the
/// annotations.
///
/// ## Truncated, damaged or edited?
///
/// The annotation of a batch precedes its bytes and contains their number and checksum.
/// - Fewer bytes than announced, and the file ends there: the write was interrupted (*torn*). The existing bytes are
///   right. A file from whose end somebody removed whole records looks the same, and is treated the same.
/// - Commands after the last announced byte, or a file without annotations: another server wrote them. They are loaded,
///   but the log counts as *edited*: its positions no longer agree with those of other nodes.
/// - Any other difference from the annotations: the file has *changed*. Damage and a deliberate edit look the same, so
///   it is refused, unless the operator has [accepted][AofEdits] it. Then the log counts as edited, too.
/// - An epoch out of order: the node has begun a new history, and has stopped before the rewrite. The log counts as
///   edited, although no one else has written to it.
/// - Bytes that cannot be parsed as commands: the file is refused, whatever the reason.
///
/// A record whose length points beyond the file is torn only if the announced bytes are missing, too; otherwise one
/// damaged digit would silently cut off everything after it.
///
/// Not thread-safe; runs once. The class is long because these cases are told apart by one state: the place in the
/// file, the batch and its checksum.
final class AofWalk {
    private static final int WARNINGS_MAX = 20;

    /// Matches the start of an RDB base that Redpoll wrote: the version, then our AUX field. The two dots match the
    /// length bytes of the field's name and value.
    private static final Pattern RDB_MARK = Pattern.compile(
            "^REDIS[0-9]{4}\\xfa." + Rewrite.MARK + ".offset=([0-9]{1,18}) epoch=([0-9]{1,18})", Pattern.DOTALL);

    private static final int RDB_MARK_BYTES_MAX = 128;
    private static final String CUT_LINE = Annotation.MARK + Annotation.CUT + " ";

    /// Receives what the files contain.
    interface Visitor extends CommandSink {
        /// Called when a record begins at byte `at` of an increment.
        default void recordBegins(AofWalk walk, Manifest.Entry file, long at) {}

        /// Called with the time of the following commands, in seconds since 1970.
        default void runAt(long second) {}

        /// Whether to stop reading. Called between records.
        default boolean isDone(AofWalk walk) {
            return false;
        }
    }

    /// The end of a file that was not written completely.
    ///
    /// @param keep number of valid bytes
    /// @param bytes number of bytes after them
    /// @param cutLine to be appended after the valid bytes; empty if none is needed
    /// @param crc checksum that the next annotation continues
    record Torn(Path path, long keep, long bytes, String cutLine, int crc) {}

    private final Disk disk;
    private final JournalConfig config;
    private final Manifest manifest;
    private final Visitor visitor;
    private final AnnotationChecksum chain = new AnnotationChecksum();

    private long position;
    private EpochTable epochs = EpochTable.EMPTY;
    private long lastEpoch;
    private boolean edited;
    private @Nullable String firstForeignChange;
    private boolean acceptsChanges;
    private final Set<Path> changedFiles = new LinkedHashSet<>();
    private long commands;
    private final List<String> warnings = new ArrayList<>();
    private @Nullable Torn torn;
    private int db;

    // The state of the file that is being read.
    private Manifest.Entry file = new Manifest.Entry("", 0);
    private Path path = Path.of("");
    private long address;
    private long size;
    private boolean inBase;
    private boolean hasOurAnnotations;
    private boolean complete;
    private boolean unannounced;

    /// Whether it is an RDB file that [AofUpgrade] has made the base. A node without `appendonly` loads it as well.
    private boolean isCopiedRdb;

    // The state of the batch that is being read; `batch` is null outside a batch.
    private @Nullable Annotation batch;

    private boolean hasRecords;
    private int finished;
    private long verifiedEnd;
    private int crcBefore;
    private int crc;
    private long lineAt;
    private long bytesAt;

    AofWalk(Disk disk, JournalConfig config, Manifest manifest, Visitor visitor) {
        this.disk = disk;
        this.config = config;
        this.manifest = manifest;
        this.visitor = visitor;
    }

    /// Makes the walk treat every file as if the operator had accepted it.
    AofWalk acceptingChanges() {
        acceptsChanges = true;
        return this;
    }

    void run() throws IOException {
        if (manifest.base() != null) {
            inBase = true;
            walk(manifest.base());
            inBase = false;
            verifiedEnd = position;
        }
        for (var increment : manifest.increments()) {
            if (torn != null) {
                throw corrupt(torn.keep(), "begins an incomplete record, but this is not the last file of the log");
            }
            if (visitor.isDone(this)) {
                return;
            }
            walk(increment);
        }
    }

    private void walk(Manifest.Entry entry) throws IOException {
        file = entry;
        path = config.path().resolve(entry.name());
        if (!disk.exists(path)) {
            throw new JournalException(
                    "%s is named in the manifest, but missing. Restore it from a copy or from another node."
                            .formatted(path));
        }
        hasOurAnnotations = false;
        complete = false;
        unannounced = false;
        isCopiedRdb = false;
        batch = null;
        crc = 0;
        db = 0;
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(path, arena);
            address = mapped.address();
            size = mapped.byteSize();
            try {
                records(isRdb() ? snapshot() : 0);
            } finally {
                visitor.fileEnds();
            }
        }
    }

    private boolean isRdb() {
        return (size >= 5 && Memory.getInt(address) == 0x49444552 && Memory.getByte(address + 4) == 'S')
                || (size >= 6 && Memory.getInt(address) == 0x4b4c4156 && Memory.getShort(address + 4) == 0x5945);
    }

    /// Reads a snapshot at the start of the file. Returns where the commands after it begin.
    private long snapshot() throws IOException {
        if (!inBase) {
            throw corrupt(0, "begins an RDB file, which only a base may be");
        }
        long end = readSnapshot();
        isCopiedRdb = end == size && !file.name().startsWith(config.appendFile());
        var mark = RDB_MARK.matcher(text(0, Math.min(size, RDB_MARK_BYTES_MAX)));
        if (mark.find()) {
            hasOurAnnotations = true;
            complete = true; // the end of the snapshot was found
            position = Long.parseLong(mark.group(1));
            lastEpoch = Math.max(lastEpoch, Long.parseLong(mark.group(2)));
            if (end < size) {
                changed(end, "comes after the end of the RDB file");
            }
        }
        return end;
    }

    private long readSnapshot() throws IOException {
        try {
            return visitor.snapshot(path, address, size);
        } catch (IOException e) {
            if (manifest.increments().isEmpty()) {
                throw e; // an RDB file that has only just become the base
            }
            throw new IOException(
                    "%s (`%s` accepts only edited commands. To load an RDB file that you edited on purpose, start once with rdbchecksum no.)"
                            .formatted(e.getMessage(), AofEdits.command(config.path(), config.appendFile())),
                    e);
        }
    }

    private String text(long at, long length) {
        return new String(new Slice().point(address + at, (int) length).toBytes(), StandardCharsets.ISO_8859_1);
    }

    private void records(long from) throws IOException {
        var cursor = new RespCursor(address, size, visitor::argumentsNeeded);
        long at = from;
        while (at < size && torn == null && !visitor.isDone(this)) {
            at = Memory.getByte(address + at) == '#' ? comment(at) : record(cursor, at);
        }
        if (torn == null && at == size) {
            endOfFile();
        }
    }

    private long record(RespCursor cursor, long at) throws IOException {
        long end = cursor.read(at);
        if (end < 0) {
            return handleBrokenRecord(cursor, at, at, end);
        }
        if (cursor.is("SELECT", 2)) {
            select(cursor, at);
        } else if (cursor.is("MULTI", 1)) {
            return transaction(cursor, at, end);
        } else {
            begins(at);
            command(cursor, at);
            advancePosition(end - at);
        }
        return end;
    }

    private void command(RespCursor cursor, long at) throws IOException {
        try {
            visitor.command(db, cursor.arguments(), cursor.count());
        } catch (IllegalArgumentException e) {
            throw new JournalException(
                    "Cannot run a command of the append-only file %s, at byte %d: %s. The node does not start with a part of its data. If a module or a newer version wrote the command, start that version with the same modules. %s"
                            .formatted(path, at, e.getMessage(), remedy()));
        }
        commands++;
    }

    private void begins(long at) {
        if (!inBase) {
            if (batch == null && !unannounced) {
                unannounced = true;
                edit(at, "begins records that no annotation announced");
            }
            visitor.recordBegins(this, file, at);
            hasRecords = true;
        }
    }

    private void advancePosition(long payload) {
        if (!inBase) {
            position += Frame.sizeOf((int) payload);
        }
    }

    private void select(RespCursor cursor, long at) throws IOException {
        var number = cursor.arguments()[1];
        if (!number.isLong() || number.toLong() < 0 || number.toLong() >= KeyspaceConfig.DATABASES_MAX) {
            throw corrupt(at, "selects no database");
        }
        db = (int) number.toLong();
    }

    /// Finds the end of a transaction first, so that the visitor receives either all of it or nothing.
    private long transaction(RespCursor cursor, long at, long first) throws IOException {
        long last = first;
        while (true) {
            if (last < size && Memory.getByte(address + last) == '#') {
                long line = lineEnd(last);
                if (line < 0) {
                    return tear(at);
                }
                last = line;
                continue;
            }
            long next = cursor.read(last);
            if (next < 0) {
                return handleBrokenRecord(cursor, at, last, next);
            }
            if (cursor.is("EXEC", 1)) {
                deliver(cursor, at, first, last);
                return next;
            }
            last = next;
        }
    }

    private void deliver(RespCursor cursor, long at, long first, long last) throws IOException {
        begins(at);
        visitor.transactionBegins(db);
        for (long next = first; next < last; ) {
            if (Memory.getByte(address + next) == '#') {
                next = lineEnd(next);
                continue;
            }
            long command = next;
            next = cursor.read(next);
            if (cursor.is("SELECT", 2)) {
                select(cursor, command);
            } else {
                command(cursor, command);
            }
        }
        visitor.transactionEnds();
        if (last > first) {
            advancePosition(last - first);
        }
    }

    /// Handles a command that cannot be read: treats the file as torn, or throws if it is corrupt.
    ///
    /// @param at where the record begins
    /// @param command where the unreadable command of that record begins
    private long handleBrokenRecord(RespCursor cursor, long at, long command, long result) throws IOException {
        if (result == RespCursor.INCOMPLETE) {
            return tear(at);
        }
        if (!inBase && endsInZeros(command)) {
            return tearZeros(at);
        }
        throw corrupt(cursor.errorAt(), "is not valid at this point of a command");
    }

    /// Whether the command is valid up to some byte, and the rest of the file is zeros. This happens if the file's new
    /// length reached the disk, but its last bytes did not.
    private boolean endsInZeros(long command) {
        long end = zerosFrom();
        return end < size && new RespCursor(address, end, _ -> 0).read(command) == RespCursor.INCOMPLETE;
    }

    private long tearZeros(long at) throws IOException {
        if (batch != null && at >= bytesAt + batch.number("bytes")) {
            finish(at);
        }
        return tearAt(at);
    }

    private long zerosFrom() {
        long end = size;
        while (end > 0 && Memory.getByte(address + end - 1) == 0) {
            end--;
        }
        return end;
    }

    /// Treats the file as truncated, because the bytes from `at` on are not complete.
    private long tear(long at) throws IOException {
        if (batch != null) {
            long announcedEnd = bytesAt + batch.number("bytes");
            if (at < announcedEnd && announcedEnd <= size && !beginsCutLine(at)) {
                throw corrupt(at, "begins a record that is longer than the bytes announced before it");
            }
            if (at >= announcedEnd) {
                finish(at);
            }
        }
        if (inBase && !hasOurAnnotations && manifest.increments().isEmpty()) {
            edit(0, "begins a file without annotations"); // by Redis 6: such a file stays in use until it is converted
        } else if (inBase) {
            throw corrupt(at, "begins an incomplete record, but a base file is never truncated");
        }
        return tearAt(at);
    }

    /// Whether the file ends in the middle of a cut line: the power failed again while a torn end was being repaired.
    private boolean beginsCutLine(long at) {
        for (int i = 0; i < CUT_LINE.length() && at + i < size; i++) {
            if (Memory.getByte(address + at + i) != CUT_LINE.charAt(i)) {
                return i > 0 && zerosFrom() <= at + i;
            }
        }
        return true;
    }

    private long tearAt(long at) throws IOException {
        if (batch != null && hidesCutLine(at)) {
            changed(lineAt, "begins a batch that was cut off earlier, and whose records no longer end at the cut");
        }
        torn = tornAt(at);
        return size;
    }

    /// Whether the batch has a cut line that was read as part of a record. A batch that was cut off announces bytes
    /// that are missing, so a damaged length in it would otherwise make all later batches look like one torn
    /// record.
    private boolean hidesCutLine(long tornAt) {
        var prefix = Annotation.cutPrefix(crc);
        for (long at = bytesAt; at + prefix.length() <= size; at++) {
            if (at != tornAt
                    && Memory.getByte(address + at) == '#'
                    && text(at, prefix.length()).equals(prefix)) {
                return true;
            }
        }
        return false;
    }

    private Torn tornAt(long at) {
        if (batch == null) {
            return new Torn(path, at, size - at, "", crc);
        }
        if (at == bytesAt) {
            return new Torn(path, lineAt, size - lineAt, "", crcBefore);
        }
        return new Torn(path, at, size - at, cutLine(at), cutCrc(at));
    }

    private void endOfFile() throws IOException {
        var last = batch;
        if (last != null && isInterrupted(last)) {
            tearAt(size);
            return;
        }
        finish(size);
        if (inBase && hasOurAnnotations && !complete) {
            changed(size, "is the end of the base, which has no last line");
        }
        if (!hasOurAnnotations && isCopiedRdb) {
            distrustPositions(path + " is the copy of an RDB file, without annotations");
        } else if (!hasOurAnnotations && !unannounced && size > 0) {
            edit(0, "begins a file without annotations");
        }
    }

    /// Whether the last batch of the log lacks bytes. It does not if its checksum shows that only the announced number
    /// is wrong.
    private boolean isInterrupted(Annotation last) {
        long present = size - bytesAt;
        if (present >= last.number("bytes")
                || !file.equals(manifest.increments().getLast())) {
            return false;
        }
        var line = Annotation.batch(last.number("offset"), last.number("epoch"), present);
        return chain.after(crcBefore).add(line).add(address + bytesAt, present).value() != crc;
    }

    private long lineEnd(long at) {
        long bound = Math.min(size, at + Annotation.LINE_BYTES_MAX);
        for (long next = at; next < bound; next++) {
            if (Memory.getByte(address + next) == '\n') {
                return next + 1;
            }
        }
        return bound == size ? RespCursor.INCOMPLETE : bound;
    }

    private long comment(long at) throws IOException {
        long end = lineEnd(at);
        if (end == RespCursor.INCOMPLETE) {
            return tear(at);
        }
        if (Memory.getByte(address + end - 1) != '\n') {
            if (!inBase && zerosFrom() < end) {
                return tearZeros(at);
            }
            throw corrupt(at, "begins a line of more than " + Annotation.LINE_BYTES_MAX + " bytes");
        }
        var line = Annotation.parse(address + at, (int) (end - at));
        if (line == null) {
            long second = Annotation.second(address + at, (int) (end - at));
            if (second >= 0) {
                visitor.runAt(second);
            } else if (hasOurAnnotations || Annotation.resemblesOurs(text(at, end - at))) {
                changed(at, "begins an annotation that cannot be read");
            }
            // A file of another server may have any other comment.
            return end;
        }
        switch (line.kind()) {
            case Annotation.BATCH -> begin(line, at, end);
            case Annotation.CUT -> cut(line, at, end);
            case Annotation.HISTORY -> history(line, at);
            case Annotation.EPOCH -> epoch(line, at);
            case Annotation.NOOP -> noop(line, at);
            case Annotation.BASE -> base(line, at);
            case Annotation.END -> end(line, at, end);
            default -> changed(at, "has an annotation of an unknown kind");
        }
        return end;
    }

    private void begin(Annotation line, long at, long end) throws IOException {
        finish(at);
        if (visitor.isDone(this)) {
            return;
        }
        long offset = line.number("offset");
        if (inBase || line.crc() < 0 || offset < 0 || line.number("bytes") < 0 || line.number("epoch") < 0) {
            throw corrupt(at, "begins an annotation that cannot be read");
        }
        if (unannounced) {
            changed(at, "begins a batch after bytes that no annotation announced");
            unannounced = false;
        }
        if (offset != position) {
            changed(at, "goes on at position " + offset + " where " + position + " was expected");
            position = offset;
        }
        hasOurAnnotations = true;
        batch = line;
        hasRecords = false;
        crcBefore = crc;
        crc = (int) line.crc();
        lineAt = at;
        bytesAt = end;
        lastEpoch = Math.max(lastEpoch, line.number("epoch"));
    }

    /// Checks the batch in progress, which ends here.
    private void finish(long end) throws IOException {
        var line = batch;
        if (line == null) {
            return;
        }
        batch = null;
        long announced = line.number("bytes");
        if (end - bytesAt < announced) {
            changed(lineAt, "announces " + announced + " bytes, but " + (end - bytesAt) + " follow");
        } else if (checksumUpTo(bytesAt + announced).value() != crc) {
            changed(lineAt, "begins a batch of " + announced + " bytes that do not match its checksum");
        } else if (end - bytesAt > announced) {
            unannounced = true;
            edit(bytesAt + announced, "begins records that no annotation announced");
        } else {
            finished++;
            verifiedEnd = position;
        }
    }

    /// The checksum that the current batch would have if it ended at `end`.
    private AnnotationChecksum checksumUpTo(long end) {
        long prefix = bytesAt - lineAt - Annotation.CRC_BYTES;
        return chain.after(crcBefore).add(address + lineAt, prefix).add(address + bytesAt, end - bytesAt);
    }

    /// The annotation that marks the current batch as deliberately cut at `end`; empty outside a batch.
    String cutLine(long end) {
        if (batch == null) {
            return "";
        }
        return Annotation.cut(crc, position) + "crc=" + AnnotationChecksum.digits(cutCrc(end)) + "\r\n";
    }

    private int cutCrc(long end) {
        return checksumUpTo(end).add(Annotation.cut(crc, position)).value();
    }

    private void cut(Annotation line, long at, long end) throws IOException {
        if (batch == null || line.number("offset") != position) {
            changed(at, "has a cut line, although no batch was cut off here");
        } else if (line.crc()
                != (checksumUpTo(at)
                                .add(address + at, end - at - Annotation.CRC_BYTES)
                                .value()
                        & 0xffffffffL)) {
            changed(at, "has a cut line whose checksum does not match the bytes before it");
        }
        batch = null;
        crc = (int) line.crc();
    }

    private void history(Annotation line, long at) {
        addEpoch(line, at, line.number("offset") <= position);
    }

    private void epoch(Annotation line, long at) {
        begins(at);
        addEpoch(line, at, line.number("offset") == position);
        advancePosition(Long.BYTES + line.coordinator().getBytes(StandardCharsets.UTF_8).length);
    }

    private void addEpoch(Annotation line, long at, boolean inPlace) {
        var start = new EpochTable.Start(line.number("epoch"), line.number("offset"), line.coordinator());
        lastEpoch = Math.max(lastEpoch, start.epoch());
        if (epochs.starts().contains(start)) {
            return;
        }
        var last = epochs.last();
        if (!inPlace
                || start.epoch() <= 0
                || !epochs.follows(start.epoch(), start.coordinator())
                || start.offset() < 0
                || (last != null && start.offset() < last.offset())) {
            distrustPositions("%s: byte %d names an epoch that does not follow the earlier ones".formatted(path, at));
            return;
        }
        epochs = epochs.with(start.epoch(), start.offset(), start.coordinator());
    }

    private void noop(Annotation line, long at) throws IOException {
        begins(at);
        long length = line.number("length");
        if (line.number("offset") != position || length < 1 || length > Frame.PAYLOAD_BYTES_MAX) {
            changed(at, "has a noop line with a wrong position or length");
        } else {
            advancePosition(length);
        }
    }

    private void base(Annotation line, long at) throws IOException {
        if (!inBase || at > 0 || line.number("offset") < 0) {
            throw corrupt(at, "has a base's first line in the wrong place");
        }
        hasOurAnnotations = true;
        position = line.number("offset");
        lastEpoch = Math.max(lastEpoch, line.number("epoch"));
    }

    private void end(Annotation line, long at, long end) throws IOException {
        if (!inBase || line.crc() < 0) {
            throw corrupt(at, "has a base's last line in the wrong place");
        }
        complete = true;
        int stated = (int) line.crc();
        int found = chain.after(0).add(address, end - Annotation.CRC_BYTES).value();
        if (end != size) {
            changed(end, "comes after the last line");
        } else if (line.number("bytes") != at) {
            changed(at, "announces " + line.number("bytes") + " bytes, but " + at + " are there");
        } else if (stated != found) {
            changed(at, "has a checksum that does not match the bytes before it");
        }
    }

    /// Handles bytes that differ from what the annotations say: refuses the file, unless the operator has accepted it.
    private void changed(long at, String what) throws IOException {
        if (!acceptsChanges && !changedFiles.contains(path) && !AofEdits.isAccepted(disk, path)) {
            throw corrupt(at, what);
        }
        changedFiles.add(path);
        edit(at, what);
    }

    private void edit(long at, String what) {
        var warning = "%s: byte %d %s; it was edited, or written by another server".formatted(path, at, what);
        if (firstForeignChange == null) {
            firstForeignChange = warning;
        }
        distrustPositions(warning);
    }

    private void distrustPositions(String warning) {
        edited = true;
        if (warnings.size() < WARNINGS_MAX) {
            warnings.add(warning);
        }
    }

    private JournalException corrupt(long at, String what) {
        return new JournalException("%s: byte %d %s. The file is damaged or was edited, so it is not loaded. %s"
                .formatted(path, at, what, remedy()));
    }

    private String remedy() {
        return AofEdits.remedy(config.path(), config.appendFile());
    }

    /// The files that have changed since they were written, and are accepted.
    Set<Path> changedFiles() {
        return changedFiles;
    }

    long position() {
        return position;
    }

    /// The number of batches that were read completely.
    int finished() {
        return finished;
    }

    /// The position up to which every byte is known to be unchanged.
    long verifiedEnd() {
        return verifiedEnd;
    }

    int db() {
        return db;
    }

    EpochTable epochs() {
        return epochs;
    }

    long lastEpoch() {
        return lastEpoch;
    }

    boolean isEdited() {
        return edited;
    }

    /// Describes the first bytes that a person or another server has written; null if there are none.
    @Nullable
    String firstForeignChange() {
        return firstForeignChange;
    }

    long commands() {
        return commands;
    }

    List<String> warnings() {
        return warnings;
    }

    @Nullable
    Torn torn() {
        return torn;
    }

    /// Whether the last file has annotations of ours, so that it can be continued.
    boolean hasOurAnnotations() {
        return hasOurAnnotations && !inBase;
    }

    /// The checksum that the next annotation of the last file continues.
    int crc() {
        return crc;
    }

    /// The length that the file has if it is cut before the record at `at`. If the record is the first of its batch,
    /// the batch's annotation is removed, too.
    long lengthIfCutAt(long at) {
        return batch != null && !hasRecords ? lineAt : at;
    }

    static Visitor visitorFor(CommandSink sink) {
        return new Visitor() {
            @Override
            public void command(int db, Slice[] arguments, int count) {
                sink.command(db, arguments, count);
            }

            @Override
            public int argumentsNeeded(int count) {
                return sink.argumentsNeeded(count);
            }

            @Override
            public long snapshot(Path path, long address, long size) throws IOException {
                return sink.snapshot(path, address, size);
            }

            @Override
            public void fileEnds() {
                sink.fileEnds();
            }

            @Override
            public void transactionBegins(int db) {
                sink.transactionBegins(db);
            }

            @Override
            public void transactionEnds() {
                sink.transactionEnds();
            }
        };
    }
}
