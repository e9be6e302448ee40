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
    private static final Pattern RDB_HEADER_PATTERN = Pattern.compile(
            "^REDIS[0-9]{4}\\xfa." + Rewrite.AUX_FIELD_NAME + ".offset=([0-9]{1,18}) epoch=([0-9]{1,18})",
            Pattern.DOTALL);

    private static final int RDB_HEADER_BYTES_MAX = 128;
    private static final String CUT_LINE_PREFIX = Annotation.LINE_PREFIX + Annotation.KIND_CUT + " ";

    /// Receives what the files contain.
    interface Visitor extends CommandSink {
        /// Called when a record begins at byte `at` of an increment.
        default void onRecordStart(AofWalk walk, Manifest.Entry file, long at) {}

        /// Called with the time of the following commands, in seconds since 1970.
        default void onTimestamp(long second) {}

        /// Whether to stop reading. Called between records.
        default boolean isDone(AofWalk walk) {
            return false;
        }
    }

    /// The end of a file that was not written completely.
    ///
    /// @param validBytes number of valid bytes
    /// @param tornBytes number of bytes after them
    /// @param cutLine to be appended after the valid bytes; empty if none is needed
    /// @param crc checksum that the next annotation continues
    record Torn(Path path, long validBytes, long tornBytes, String cutLine, int crc) {}

    private final Disk disk;
    private final JournalConfig config;
    private final Manifest manifest;
    private final Visitor visitor;
    private final AnnotationChecksum checksum = new AnnotationChecksum();

    private long position;
    private EpochTable epochs = EpochTable.EMPTY;
    private long lastEpoch;
    private boolean isEdited;
    private @Nullable String firstExternalEdit;
    private boolean acceptsEditedFiles;
    private final Set<Path> editedFiles = new LinkedHashSet<>();
    private long commandCount;
    private final List<String> warnings = new ArrayList<>();
    private @Nullable Torn tornTail;
    private int selectedDb;

    // The state of the file that is being read.
    private Manifest.Entry fileEntry = new Manifest.Entry("", 0);
    private Path filePath = Path.of("");
    private long fileAddress;
    private long fileBytes;
    private boolean isInBase;
    private boolean hasOurAnnotations;
    private boolean isBaseComplete;
    private boolean hasUnannotatedRecords;

    /// Whether it is an RDB file that [AofUpgrade] has made the base. A node without `appendonly` loads it as well.
    private boolean isCopiedRdb;

    // The state of the batch that is being read; `batchAnnotation` is null outside a batch.
    private @Nullable Annotation batchAnnotation;

    private boolean batchHasRecords;
    private int verifiedBatchCount;
    private long verifiedEndPosition;
    private int previousCrc;
    private int lastCrc;
    private long batchLineOffset;
    private long batchContentOffset;

    AofWalk(Disk disk, JournalConfig config, Manifest manifest, Visitor visitor) {
        this.disk = disk;
        this.config = config;
        this.manifest = manifest;
        this.visitor = visitor;
    }

    /// Makes the walk treat every file as if the operator had accepted it.
    AofWalk acceptingEditedFiles() {
        acceptsEditedFiles = true;
        return this;
    }

    void readAllFiles() throws IOException {
        if (manifest.base() != null) {
            isInBase = true;
            readFile(manifest.base());
            isInBase = false;
            verifiedEndPosition = position;
        }
        for (var increment : manifest.increments()) {
            if (tornTail != null) {
                throw corruptionError(
                        tornTail.validBytes(), "begins an incomplete record, but this is not the last file of the log");
            }
            if (visitor.isDone(this)) {
                return;
            }
            readFile(increment);
        }
    }

    private void readFile(Manifest.Entry entry) throws IOException {
        fileEntry = entry;
        filePath = config.appendDirectoryPath().resolve(entry.name());
        if (!disk.exists(filePath)) {
            throw new JournalException(
                    "%s is named in the manifest, but missing. Restore it from a copy or from another node."
                            .formatted(filePath));
        }
        hasOurAnnotations = false;
        isBaseComplete = false;
        hasUnannotatedRecords = false;
        isCopiedRdb = false;
        batchAnnotation = null;
        lastCrc = 0;
        selectedDb = 0;
        try (var arena = Arena.ofConfined()) {
            var mapped = disk.map(filePath, arena);
            fileAddress = mapped.address();
            fileBytes = mapped.byteSize();
            try {
                readRecords(isRdb() ? readRdbPreamble() : 0);
            } finally {
                visitor.onFileEnd();
            }
        }
    }

    private boolean isRdb() {
        return (fileBytes >= 5 && Memory.getInt(fileAddress) == 0x49444552 && Memory.getByte(fileAddress + 4) == 'S')
                || (fileBytes >= 6
                        && Memory.getInt(fileAddress) == 0x4b4c4156
                        && Memory.getShort(fileAddress + 4) == 0x5945);
    }

    /// Reads a snapshot at the start of the file. Returns where the commands after it begin.
    private long readRdbPreamble() throws IOException {
        if (!isInBase) {
            throw corruptionError(0, "begins an RDB file, which only a base may be");
        }
        long end = readSnapshot();
        isCopiedRdb = end == fileBytes && !fileEntry.name().startsWith(config.appendFileName());
        var mark = RDB_HEADER_PATTERN.matcher(textAt(0, Math.min(fileBytes, RDB_HEADER_BYTES_MAX)));
        if (mark.find()) {
            hasOurAnnotations = true;
            isBaseComplete = true; // the end of the snapshot was found
            position = Long.parseLong(mark.group(1));
            lastEpoch = Math.max(lastEpoch, Long.parseLong(mark.group(2)));
            if (end < fileBytes) {
                refuseUnlessEditAccepted(end, "comes after the end of the RDB file");
            }
        }
        return end;
    }

    private long readSnapshot() throws IOException {
        try {
            return visitor.loadSnapshot(filePath, fileAddress, fileBytes);
        } catch (IOException e) {
            if (manifest.increments().isEmpty()) {
                throw e; // an RDB file that has only just become the base
            }
            throw new IOException(
                    "%s (`%s` accepts only edited commands. To load an RDB file that you edited on purpose, start once with rdbchecksum no.)"
                            .formatted(
                                    e.getMessage(),
                                    AofEdits.acceptCommandLine(config.appendDirectoryPath(), config.appendFileName())),
                    e);
        }
    }

    private String textAt(long at, long length) {
        return new String(new Slice().point(fileAddress + at, (int) length).toBytes(), StandardCharsets.ISO_8859_1);
    }

    private void readRecords(long from) throws IOException {
        var cursor = new RespCursor(fileAddress, fileBytes, visitor::argumentCountToKeep);
        long at = from;
        while (at < fileBytes && tornTail == null && !visitor.isDone(this)) {
            at = Memory.getByte(fileAddress + at) == '#' ? readComment(at) : readRecord(cursor, at);
        }
        if (tornTail == null && at == fileBytes) {
            handleEndOfFile();
        }
    }

    private long readRecord(RespCursor cursor, long at) throws IOException {
        long end = cursor.readCommand(at);
        if (end < 0) {
            return handleBrokenRecord(cursor, at, at, end);
        }
        if (cursor.isCommand("SELECT", 2)) {
            applySelect(cursor, at);
        } else if (cursor.isCommand("MULTI", 1)) {
            return readTransaction(cursor, at, end);
        } else {
            beginRecord(at);
            deliverCommand(cursor, at);
            advancePosition(end - at);
        }
        return end;
    }

    private void deliverCommand(RespCursor cursor, long at) throws IOException {
        try {
            visitor.onCommand(selectedDb, cursor.arguments(), cursor.argumentCount());
        } catch (IllegalArgumentException e) {
            throw new JournalException(
                    "Cannot run a command of the append-only file %s, at byte %d: %s. The node does not start with a part of its data. If a module or a newer version wrote the command, start that version with the same modules. %s"
                            .formatted(filePath, at, e.getMessage(), repairAdvice()));
        }
        commandCount++;
    }

    private void beginRecord(long at) {
        if (!isInBase) {
            if (batchAnnotation == null && !hasUnannotatedRecords) {
                hasUnannotatedRecords = true;
                markEdited(at, "begins records that no annotation announced");
            }
            visitor.onRecordStart(this, fileEntry, at);
            batchHasRecords = true;
        }
    }

    private void advancePosition(long payloadBytes) {
        if (!isInBase) {
            position += Frame.sizeForPayload((int) payloadBytes);
        }
    }

    private void applySelect(RespCursor cursor, long at) throws IOException {
        var number = cursor.arguments()[1];
        if (!number.isLong() || number.toLong() < 0 || number.toLong() >= KeyspaceConfig.DATABASES_MAX) {
            throw corruptionError(at, "selects no database");
        }
        selectedDb = (int) number.toLong();
    }

    /// Finds the end of a transaction first, so that the visitor receives either all of it or nothing.
    private long readTransaction(RespCursor cursor, long at, long bodyStart) throws IOException {
        long last = bodyStart;
        while (true) {
            if (last < fileBytes && Memory.getByte(fileAddress + last) == '#') {
                long line = lineEnd(last);
                if (line < 0) {
                    return handleIncompleteTail(at);
                }
                last = line;
                continue;
            }
            long next = cursor.readCommand(last);
            if (next < 0) {
                return handleBrokenRecord(cursor, at, last, next);
            }
            if (cursor.isCommand("EXEC", 1)) {
                deliverTransaction(cursor, at, bodyStart, last);
                return next;
            }
            last = next;
        }
    }

    private void deliverTransaction(RespCursor cursor, long at, long bodyStart, long bodyEnd) throws IOException {
        beginRecord(at);
        visitor.onTransactionStart(selectedDb);
        for (long next = bodyStart; next < bodyEnd; ) {
            if (Memory.getByte(fileAddress + next) == '#') {
                next = lineEnd(next);
                continue;
            }
            long command = next;
            next = cursor.readCommand(next);
            if (cursor.isCommand("SELECT", 2)) {
                applySelect(cursor, command);
            } else {
                deliverCommand(cursor, command);
            }
        }
        visitor.onTransactionEnd();
        if (bodyEnd > bodyStart) {
            advancePosition(bodyEnd - bodyStart);
        }
    }

    /// Handles a command that cannot be read: treats the file as torn, or throws if it is corrupt.
    ///
    /// @param at where the record begins
    /// @param command where the unreadable command of that record begins
    private long handleBrokenRecord(RespCursor cursor, long at, long command, long result) throws IOException {
        if (result == RespCursor.INCOMPLETE) {
            return handleIncompleteTail(at);
        }
        if (!isInBase && endsInZeros(command)) {
            return handleZeroFilledTail(at);
        }
        throw corruptionError(cursor.errorOffset(), "is not valid at this point of a command");
    }

    /// Whether the command is valid up to some byte, and the rest of the file is zeros. This happens if the file's new
    /// length reached the disk, but its last bytes did not.
    private boolean endsInZeros(long command) {
        long end = trailingZerosOffset();
        return end < fileBytes
                && new RespCursor(fileAddress, end, _ -> 0).readCommand(command) == RespCursor.INCOMPLETE;
    }

    private long handleZeroFilledTail(long at) throws IOException {
        if (batchAnnotation != null && at >= batchContentOffset + batchAnnotation.numberValue("bytes")) {
            finishBatch(at);
        }
        return markTornAt(at);
    }

    private long trailingZerosOffset() {
        long end = fileBytes;
        while (end > 0 && Memory.getByte(fileAddress + end - 1) == 0) {
            end--;
        }
        return end;
    }

    /// Treats the file as truncated, because the bytes from `at` on are not complete.
    private long handleIncompleteTail(long at) throws IOException {
        if (batchAnnotation != null) {
            long announcedEnd = batchContentOffset + batchAnnotation.numberValue("bytes");
            if (at < announcedEnd && announcedEnd <= fileBytes && !endsInPartialCutLine(at)) {
                throw corruptionError(at, "begins a record that is longer than the bytes announced before it");
            }
            if (at >= announcedEnd) {
                finishBatch(at);
            }
        }
        if (isInBase && !hasOurAnnotations && manifest.increments().isEmpty()) {
            markEdited(
                    0,
                    "begins a file without annotations"); // by Redis 6: such a file stays in use until it is converted
        } else if (isInBase) {
            throw corruptionError(at, "begins an incomplete record, but a base file is never truncated");
        }
        return markTornAt(at);
    }

    /// Whether the file ends in the middle of a cut line: the power failed again while a torn end was being repaired.
    private boolean endsInPartialCutLine(long at) {
        for (int i = 0; i < CUT_LINE_PREFIX.length() && at + i < fileBytes; i++) {
            if (Memory.getByte(fileAddress + at + i) != CUT_LINE_PREFIX.charAt(i)) {
                return i > 0 && trailingZerosOffset() <= at + i;
            }
        }
        return true;
    }

    private long markTornAt(long at) throws IOException {
        if (batchAnnotation != null && hasCutLineInsideRecord(at)) {
            refuseUnlessEditAccepted(
                    batchLineOffset,
                    "begins a batch that was cut off earlier, and whose records no longer end at the cut");
        }
        tornTail = describeTornTail(at);
        return fileBytes;
    }

    /// Whether the batch has a cut line that was read as part of a record. A batch that was cut off announces bytes
    /// that are missing, so a damaged length in it would otherwise make all later batches look like one torn
    /// record.
    private boolean hasCutLineInsideRecord(long tornAt) {
        var prefix = Annotation.cutLinePrefix(lastCrc);
        for (long at = batchContentOffset; at + prefix.length() <= fileBytes; at++) {
            if (at != tornAt
                    && Memory.getByte(fileAddress + at) == '#'
                    && textAt(at, prefix.length()).equals(prefix)) {
                return true;
            }
        }
        return false;
    }

    private Torn describeTornTail(long at) {
        if (batchAnnotation == null) {
            return new Torn(filePath, at, fileBytes - at, "", lastCrc);
        }
        if (at == batchContentOffset) {
            return new Torn(filePath, batchLineOffset, fileBytes - batchLineOffset, "", previousCrc);
        }
        return new Torn(filePath, at, fileBytes - at, cutLine(at), cutCrc(at));
    }

    private void handleEndOfFile() throws IOException {
        var last = batchAnnotation;
        if (last != null && isLastBatchTorn(last)) {
            markTornAt(fileBytes);
            return;
        }
        finishBatch(fileBytes);
        if (isInBase && hasOurAnnotations && !isBaseComplete) {
            refuseUnlessEditAccepted(fileBytes, "is the end of the base, which has no last line");
        }
        if (!hasOurAnnotations && isCopiedRdb) {
            markPositionsUnreliable(filePath + " is the copy of an RDB file, without annotations");
        } else if (!hasOurAnnotations && !hasUnannotatedRecords && fileBytes > 0) {
            markEdited(0, "begins a file without annotations");
        }
    }

    /// Whether the last batch of the log lacks bytes. It does not if its checksum shows that only the announced number
    /// is wrong.
    private boolean isLastBatchTorn(Annotation last) {
        long present = fileBytes - batchContentOffset;
        if (present >= last.numberValue("bytes")
                || !fileEntry.equals(manifest.increments().getLast())) {
            return false;
        }
        var line = Annotation.batchLineWithoutCrc(last.numberValue("offset"), last.numberValue("epoch"), present);
        return checksum.startAfter(previousCrc)
                        .add(line)
                        .add(fileAddress + batchContentOffset, present)
                        .value()
                != lastCrc;
    }

    private long lineEnd(long at) {
        long bound = Math.min(fileBytes, at + Annotation.LINE_BYTES_MAX);
        for (long next = at; next < bound; next++) {
            if (Memory.getByte(fileAddress + next) == '\n') {
                return next + 1;
            }
        }
        return bound == fileBytes ? RespCursor.INCOMPLETE : bound;
    }

    private long readComment(long at) throws IOException {
        long end = lineEnd(at);
        if (end == RespCursor.INCOMPLETE) {
            return handleIncompleteTail(at);
        }
        if (Memory.getByte(fileAddress + end - 1) != '\n') {
            if (!isInBase && trailingZerosOffset() < end) {
                return handleZeroFilledTail(at);
            }
            throw corruptionError(at, "begins a line of more than " + Annotation.LINE_BYTES_MAX + " bytes");
        }
        var line = Annotation.parse(fileAddress + at, (int) (end - at));
        if (line == null) {
            long second = Annotation.parseTimestampSeconds(fileAddress + at, (int) (end - at));
            if (second >= 0) {
                visitor.onTimestamp(second);
            } else if (hasOurAnnotations || Annotation.looksLikeAnnotation(textAt(at, end - at))) {
                refuseUnlessEditAccepted(at, "begins an annotation that cannot be read");
            }
            // A file of another server may have any other comment.
            return end;
        }
        switch (line.kind()) {
            case Annotation.KIND_BATCH -> beginBatch(line, at, end);
            case Annotation.KIND_CUT -> handleCutLine(line, at, end);
            case Annotation.KIND_HISTORY -> handleHistoryLine(line, at);
            case Annotation.KIND_EPOCH -> handleEpochLine(line, at);
            case Annotation.KIND_NOOP -> handleNoopLine(line, at);
            case Annotation.KIND_BASE -> handleBaseLine(line, at);
            case Annotation.KIND_END -> handleEndLine(line, at, end);
            default -> refuseUnlessEditAccepted(at, "has an annotation of an unknown kind");
        }
        return end;
    }

    private void beginBatch(Annotation line, long at, long end) throws IOException {
        finishBatch(at);
        if (visitor.isDone(this)) {
            return;
        }
        long offset = line.numberValue("offset");
        if (isInBase
                || line.crc() < 0
                || offset < 0
                || line.numberValue("bytes") < 0
                || line.numberValue("epoch") < 0) {
            throw corruptionError(at, "begins an annotation that cannot be read");
        }
        if (hasUnannotatedRecords) {
            refuseUnlessEditAccepted(at, "begins a batch after bytes that no annotation announced");
            hasUnannotatedRecords = false;
        }
        if (offset != position) {
            refuseUnlessEditAccepted(at, "goes on at position " + offset + " where " + position + " was expected");
            position = offset;
        }
        hasOurAnnotations = true;
        batchAnnotation = line;
        batchHasRecords = false;
        previousCrc = lastCrc;
        lastCrc = (int) line.crc();
        batchLineOffset = at;
        batchContentOffset = end;
        lastEpoch = Math.max(lastEpoch, line.numberValue("epoch"));
    }

    /// Checks the batch in progress, which ends here.
    private void finishBatch(long end) throws IOException {
        var line = batchAnnotation;
        if (line == null) {
            return;
        }
        batchAnnotation = null;
        long announced = line.numberValue("bytes");
        if (end - batchContentOffset < announced) {
            refuseUnlessEditAccepted(
                    batchLineOffset,
                    "announces " + announced + " bytes, but " + (end - batchContentOffset) + " follow");
        } else if (checksumUpTo(batchContentOffset + announced).value() != lastCrc) {
            refuseUnlessEditAccepted(
                    batchLineOffset, "begins a batch of " + announced + " bytes that do not match its checksum");
        } else if (end - batchContentOffset > announced) {
            hasUnannotatedRecords = true;
            markEdited(batchContentOffset + announced, "begins records that no annotation announced");
        } else {
            verifiedBatchCount++;
            verifiedEndPosition = position;
        }
    }

    /// The checksum that the current batch would have if it ended at `end`.
    private AnnotationChecksum checksumUpTo(long end) {
        long prefix = batchContentOffset - batchLineOffset - Annotation.CRC_SUFFIX_BYTES;
        return checksum.startAfter(previousCrc)
                .add(fileAddress + batchLineOffset, prefix)
                .add(fileAddress + batchContentOffset, end - batchContentOffset);
    }

    /// The annotation that marks the current batch as deliberately cut at `end`; empty outside a batch.
    String cutLine(long end) {
        if (batchAnnotation == null) {
            return "";
        }
        return Annotation.cutLineWithoutCrc(lastCrc, position) + "crc=" + AnnotationChecksum.toHex(cutCrc(end))
                + "\r\n";
    }

    private int cutCrc(long end) {
        return checksumUpTo(end)
                .add(Annotation.cutLineWithoutCrc(lastCrc, position))
                .value();
    }

    private void handleCutLine(Annotation line, long at, long end) throws IOException {
        if (batchAnnotation == null || line.numberValue("offset") != position) {
            refuseUnlessEditAccepted(at, "has a cut line, although no batch was cut off here");
        } else if (line.crc()
                != (checksumUpTo(at)
                                .add(fileAddress + at, end - at - Annotation.CRC_SUFFIX_BYTES)
                                .value()
                        & 0xffffffffL)) {
            refuseUnlessEditAccepted(at, "has a cut line whose checksum does not match the bytes before it");
        }
        batchAnnotation = null;
        lastCrc = (int) line.crc();
    }

    private void handleHistoryLine(Annotation line, long at) {
        addEpoch(line, at, line.numberValue("offset") <= position);
    }

    private void handleEpochLine(Annotation line, long at) {
        beginRecord(at);
        addEpoch(line, at, line.numberValue("offset") == position);
        advancePosition(Long.BYTES + line.coordinator().getBytes(StandardCharsets.UTF_8).length);
    }

    private void addEpoch(Annotation line, long at, boolean isOffsetValid) {
        var start = new EpochTable.Start(line.numberValue("epoch"), line.numberValue("offset"), line.coordinator());
        lastEpoch = Math.max(lastEpoch, start.epoch());
        if (epochs.starts().contains(start)) {
            return;
        }
        var last = epochs.last();
        if (!isOffsetValid
                || start.epoch() <= 0
                || !epochs.canAppendEpoch(start.epoch(), start.coordinator())
                || start.offset() < 0
                || (last != null && start.offset() < last.offset())) {
            markPositionsUnreliable(
                    "%s: byte %d names an epoch that does not follow the earlier ones".formatted(filePath, at));
            return;
        }
        epochs = epochs.withEpoch(start.epoch(), start.offset(), start.coordinator());
    }

    private void handleNoopLine(Annotation line, long at) throws IOException {
        beginRecord(at);
        long length = line.numberValue("length");
        if (line.numberValue("offset") != position || length < 1 || length > Frame.PAYLOAD_BYTES_MAX) {
            refuseUnlessEditAccepted(at, "has a noop line with a wrong position or length");
        } else {
            advancePosition(length);
        }
    }

    private void handleBaseLine(Annotation line, long at) throws IOException {
        if (!isInBase || at > 0 || line.numberValue("offset") < 0) {
            throw corruptionError(at, "has a base's first line in the wrong place");
        }
        hasOurAnnotations = true;
        position = line.numberValue("offset");
        lastEpoch = Math.max(lastEpoch, line.numberValue("epoch"));
    }

    private void handleEndLine(Annotation line, long at, long end) throws IOException {
        if (!isInBase || line.crc() < 0) {
            throw corruptionError(at, "has a base's last line in the wrong place");
        }
        isBaseComplete = true;
        int stated = (int) line.crc();
        int found = checksum.startAfter(0)
                .add(fileAddress, end - Annotation.CRC_SUFFIX_BYTES)
                .value();
        if (end != fileBytes) {
            refuseUnlessEditAccepted(end, "comes after the last line");
        } else if (line.numberValue("bytes") != at) {
            refuseUnlessEditAccepted(at, "announces " + line.numberValue("bytes") + " bytes, but " + at + " are there");
        } else if (stated != found) {
            refuseUnlessEditAccepted(at, "has a checksum that does not match the bytes before it");
        }
    }

    /// Handles bytes that differ from what the annotations say: refuses the file, unless the operator has accepted it.
    private void refuseUnlessEditAccepted(long at, String problem) throws IOException {
        if (!acceptsEditedFiles && !editedFiles.contains(filePath) && !AofEdits.isAccepted(disk, filePath)) {
            throw corruptionError(at, problem);
        }
        editedFiles.add(filePath);
        markEdited(at, problem);
    }

    private void markEdited(long at, String problem) {
        var warning = "%s: byte %d %s; it was edited, or written by another server".formatted(filePath, at, problem);
        if (firstExternalEdit == null) {
            firstExternalEdit = warning;
        }
        markPositionsUnreliable(warning);
    }

    private void markPositionsUnreliable(String warning) {
        isEdited = true;
        if (warnings.size() < WARNINGS_MAX) {
            warnings.add(warning);
        }
    }

    private JournalException corruptionError(long at, String problem) {
        return new JournalException("%s: byte %d %s. The file is damaged or was edited, so it is not loaded. %s"
                .formatted(filePath, at, problem, repairAdvice()));
    }

    private String repairAdvice() {
        return AofEdits.repairAdvice(config.appendDirectoryPath(), config.appendFileName());
    }

    /// The files that have changed since they were written, and are accepted.
    Set<Path> editedFiles() {
        return editedFiles;
    }

    long position() {
        return position;
    }

    /// The number of batches that were read completely.
    int verifiedBatchCount() {
        return verifiedBatchCount;
    }

    /// The position up to which every byte is known to be unchanged.
    long verifiedEndPosition() {
        return verifiedEndPosition;
    }

    int selectedDb() {
        return selectedDb;
    }

    EpochTable epochs() {
        return epochs;
    }

    long lastEpoch() {
        return lastEpoch;
    }

    boolean isEdited() {
        return isEdited;
    }

    /// Describes the first bytes that a person or another server has written; null if there are none.
    @Nullable
    String firstExternalEdit() {
        return firstExternalEdit;
    }

    long commandCount() {
        return commandCount;
    }

    List<String> warnings() {
        return warnings;
    }

    @Nullable
    Torn tornTail() {
        return tornTail;
    }

    /// Whether the last file has annotations of ours, so that it can be continued.
    boolean hasOurAnnotations() {
        return hasOurAnnotations && !isInBase;
    }

    /// The checksum that the next annotation of the last file continues.
    int lastCrc() {
        return lastCrc;
    }

    /// The length that the file has if it is cut before the record at `at`. If the record is the first of its batch,
    /// the batch's annotation is removed, too.
    long lengthIfCutAt(long at) {
        return batchAnnotation != null && !batchHasRecords ? batchLineOffset : at;
    }

    static Visitor visitorFor(CommandSink sink) {
        return new Visitor() {
            @Override
            public void onCommand(int db, Slice[] arguments, int count) {
                sink.onCommand(db, arguments, count);
            }

            @Override
            public int argumentCountToKeep(int count) {
                return sink.argumentCountToKeep(count);
            }

            @Override
            public long loadSnapshot(Path path, long address, long size) throws IOException {
                return sink.loadSnapshot(path, address, size);
            }

            @Override
            public void onFileEnd() {
                sink.onFileEnd();
            }

            @Override
            public void onTransactionStart(int db) {
                sink.onTransactionStart(db);
            }

            @Override
            public void onTransactionEnd() {
                sink.onTransactionEnd();
            }
        };
    }
}
