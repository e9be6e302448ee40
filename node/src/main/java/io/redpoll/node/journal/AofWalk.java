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
            "^REDIS[0-9]{4}\\xfa." + Rewrite.RDB_AUX_FIELD_NAME + ".offset=([0-9]{1,18}) epoch=([0-9]{1,18})",
            Pattern.DOTALL);

    private static final int RDB_HEADER_BYTES_MAX = 128;
    private static final String TRUNCATION_LINE_PREFIX = Annotation.LINE_PREFIX + Annotation.KIND_TRUNCATION + " ";

    /// Receives what the files contain.
    interface Visitor extends CommandSink {
        /// Called when a record begins at byte `fileOffset` of an increment.
        default void onRecordStart(AofWalk walk, Manifest.Entry file, long fileOffset) {}

        /// Called with the time of the following commands, in seconds since 1970.
        default void onTimestamp(long unixSeconds) {}

        /// Whether to stop reading. Called between records.
        default boolean isDone(AofWalk walk) {
            return false;
        }
    }

    /// The end of a file that was not written completely.
    ///
    /// @param validBytes number of valid bytes
    /// @param tornBytes number of bytes after them
    /// @param truncationLine to be appended after the valid bytes; empty if none is needed
    /// @param lastValidCrc checksum that the next annotation continues
    record Torn(Path path, long validBytes, long tornBytes, String truncationLine, int lastValidCrc) {}

    private final Disk disk;
    private final JournalConfig config;
    private final Manifest manifest;
    private final Visitor visitor;
    private final AnnotationChecksum checksum = new AnnotationChecksum();

    private long journalPosition;
    private EpochTable epochHistory = EpochTable.EMPTY;
    private long lastEpoch;
    private boolean wasExternallyEdited;
    private @Nullable String firstExternalEdit;
    private boolean acceptsEditedFiles;
    private final Set<Path> externallyEditedFiles = new LinkedHashSet<>();
    private long commandCount;
    private final List<String> warnings = new ArrayList<>();
    private @Nullable Torn tornTail;
    private int selectedDb;

    // The state of the file that is being read.
    private Manifest.Entry fileEntry = new Manifest.Entry("", 0);
    private Path filePath = Path.of("");
    private long fileAddress;
    private long fileBytes;
    private boolean isReadingBaseFile;
    private boolean hasRedpollAnnotations;
    private boolean isBaseComplete;
    private boolean hasUnannotatedRecords;

    /// Whether it is an RDB file that [AofUpgrade] has made the base. A node without `appendonly` loads it as well.
    private boolean isBaseCopiedFromRdb;

    // The state of the batch that is being read; `batchAnnotation` is null outside a batch.
    private @Nullable Annotation batchAnnotation;

    private boolean batchHasRecords;
    private int verifiedBatchCount;
    private long verifiedEndPosition;
    private int previousBatchCrc;
    private int lastBatchCrc;
    private long batchHeaderOffset;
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
        if (manifest.baseFile() != null) {
            isReadingBaseFile = true;
            readFile(manifest.baseFile());
            isReadingBaseFile = false;
            verifiedEndPosition = journalPosition;
        }
        for (var increment : manifest.incrementalFiles()) {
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
        filePath = config.aofDirectoryPath().resolve(entry.name());
        if (!disk.exists(filePath)) {
            throw new JournalException(
                    "%s is named in the manifest, but missing. Restore it from a copy or from another node."
                            .formatted(filePath));
        }
        hasRedpollAnnotations = false;
        isBaseComplete = false;
        hasUnannotatedRecords = false;
        isBaseCopiedFromRdb = false;
        batchAnnotation = null;
        lastBatchCrc = 0;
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
        if (!isReadingBaseFile) {
            throw corruptionError(0, "begins an RDB file, which only a base may be");
        }
        long endOffset = readSnapshot();
        isBaseCopiedFromRdb = endOffset == fileBytes && !fileEntry.name().startsWith(config.aofFileName());
        var headerMatcher = RDB_HEADER_PATTERN.matcher(textAt(0, Math.min(fileBytes, RDB_HEADER_BYTES_MAX)));
        if (headerMatcher.find()) {
            hasRedpollAnnotations = true;
            isBaseComplete = true; // the end of the snapshot was found
            journalPosition = Long.parseLong(headerMatcher.group(1));
            lastEpoch = Math.max(lastEpoch, Long.parseLong(headerMatcher.group(2)));
            if (endOffset < fileBytes) {
                refuseUnlessEditAccepted(endOffset, "comes after the end of the RDB file");
            }
        }
        return endOffset;
    }

    private long readSnapshot() throws IOException {
        try {
            return visitor.loadSnapshot(filePath, fileAddress, fileBytes);
        } catch (IOException e) {
            if (manifest.incrementalFiles().isEmpty()) {
                throw e; // an RDB file that has only just become the base
            }
            throw new IOException(
                    "%s (`%s` accepts only edited commands. To load an RDB file that you edited on purpose, start once with rdbchecksum no.)"
                            .formatted(
                                    e.getMessage(),
                                    AofEdits.acceptCommandLine(config.aofDirectoryPath(), config.aofFileName())),
                    e);
        }
    }

    private String textAt(long fileOffset, long length) {
        return new String(
                new Slice().point(fileAddress + fileOffset, (int) length).toBytes(), StandardCharsets.ISO_8859_1);
    }

    private void readRecords(long startOffset) throws IOException {
        var cursor = new RespCursor(fileAddress, fileBytes, visitor::argumentCountToKeep);
        long fileOffset = startOffset;
        while (fileOffset < fileBytes && tornTail == null && !visitor.isDone(this)) {
            fileOffset = Memory.getByte(fileAddress + fileOffset) == '#'
                    ? readComment(fileOffset)
                    : readRecord(cursor, fileOffset);
        }
        if (tornTail == null && fileOffset == fileBytes) {
            handleEndOfFile();
        }
    }

    private long readRecord(RespCursor cursor, long fileOffset) throws IOException {
        long endOffset = cursor.readCommand(fileOffset);
        if (endOffset < 0) {
            return handleBrokenRecord(cursor, fileOffset, fileOffset, endOffset);
        }
        if (cursor.isCommand("SELECT", 2)) {
            applySelect(cursor, fileOffset);
        } else if (cursor.isCommand("MULTI", 1)) {
            return readTransaction(cursor, fileOffset, endOffset);
        } else {
            beginRecord(fileOffset);
            deliverCommand(cursor, fileOffset);
            advancePosition(endOffset - fileOffset);
        }
        return endOffset;
    }

    private void deliverCommand(RespCursor cursor, long fileOffset) throws IOException {
        try {
            visitor.onCommand(selectedDb, cursor.arguments(), cursor.argumentCount());
        } catch (IllegalArgumentException e) {
            throw new JournalException(
                    "Cannot run a command of the append-only file %s, at byte %d: %s. The node does not start with a part of its data. If a module or a newer version wrote the command, start that version with the same modules. %s"
                            .formatted(filePath, fileOffset, e.getMessage(), repairAdvice()));
        }
        commandCount++;
    }

    private void beginRecord(long fileOffset) {
        if (!isReadingBaseFile) {
            if (batchAnnotation == null && !hasUnannotatedRecords) {
                hasUnannotatedRecords = true;
                noteExternalEdit(fileOffset, "begins records that no annotation announced");
            }
            visitor.onRecordStart(this, fileEntry, fileOffset);
            batchHasRecords = true;
        }
    }

    private void advancePosition(long payloadBytes) {
        if (!isReadingBaseFile) {
            journalPosition += Frame.frameBytesForPayload((int) payloadBytes);
        }
    }

    private void applySelect(RespCursor cursor, long fileOffset) throws IOException {
        var dbArgument = cursor.arguments()[1];
        if (!dbArgument.isLong() || dbArgument.toLong() < 0 || dbArgument.toLong() >= KeyspaceConfig.DATABASES_MAX) {
            throw corruptionError(fileOffset, "selects no database");
        }
        selectedDb = (int) dbArgument.toLong();
    }

    /// Finds the end of a transaction first, so that the visitor receives either all of it or nothing.
    private long readTransaction(RespCursor cursor, long fileOffset, long bodyStart) throws IOException {
        long commandOffset = bodyStart;
        while (true) {
            if (commandOffset < fileBytes && Memory.getByte(fileAddress + commandOffset) == '#') {
                long lineEndOffset = findLineEndOffset(commandOffset);
                if (lineEndOffset < 0) {
                    return handleIncompleteTail(fileOffset);
                }
                commandOffset = lineEndOffset;
                continue;
            }
            long nextOffset = cursor.readCommand(commandOffset);
            if (nextOffset < 0) {
                return handleBrokenRecord(cursor, fileOffset, commandOffset, nextOffset);
            }
            if (cursor.isCommand("EXEC", 1)) {
                deliverTransaction(cursor, fileOffset, bodyStart, commandOffset);
                return nextOffset;
            }
            commandOffset = nextOffset;
        }
    }

    private void deliverTransaction(RespCursor cursor, long fileOffset, long bodyStart, long bodyEnd)
            throws IOException {
        beginRecord(fileOffset);
        visitor.onTransactionStart(selectedDb);
        for (long nextOffset = bodyStart; nextOffset < bodyEnd; ) {
            if (Memory.getByte(fileAddress + nextOffset) == '#') {
                nextOffset = findLineEndOffset(nextOffset);
                continue;
            }
            long commandOffset = nextOffset;
            nextOffset = cursor.readCommand(nextOffset);
            if (cursor.isCommand("SELECT", 2)) {
                applySelect(cursor, commandOffset);
            } else {
                deliverCommand(cursor, commandOffset);
            }
        }
        visitor.onTransactionEnd();
        if (bodyEnd > bodyStart) {
            advancePosition(bodyEnd - bodyStart);
        }
    }

    /// Handles a command that cannot be read: treats the file as torn, or throws if it is corrupt.
    ///
    /// @param fileOffset where the record begins
    /// @param commandOffset where the unreadable command of that record begins
    private long handleBrokenRecord(RespCursor cursor, long fileOffset, long commandOffset, long parseErrorCode)
            throws IOException {
        if (parseErrorCode == RespCursor.RESULT_INCOMPLETE) {
            return handleIncompleteTail(fileOffset);
        }
        if (!isReadingBaseFile && endsInZeros(commandOffset)) {
            return handleZeroFilledTail(fileOffset);
        }
        throw corruptionError(cursor.errorOffset(), "is not valid at this point of a command");
    }

    /// Whether the command is valid up to some byte, and the rest of the file is zeros. This happens if the file's new
    /// length reached the disk, but its last bytes did not.
    private boolean endsInZeros(long commandOffset) {
        long endOffset = trailingZerosOffset();
        return endOffset < fileBytes
                && new RespCursor(fileAddress, endOffset, _ -> 0).readCommand(commandOffset)
                        == RespCursor.RESULT_INCOMPLETE;
    }

    private long handleZeroFilledTail(long fileOffset) throws IOException {
        if (batchAnnotation != null && fileOffset >= batchContentOffset + batchAnnotation.numericAttribute("bytes")) {
            finishBatch(fileOffset);
        }
        return recordTornTailAt(fileOffset);
    }

    private long trailingZerosOffset() {
        long endOffset = fileBytes;
        while (endOffset > 0 && Memory.getByte(fileAddress + endOffset - 1) == 0) {
            endOffset--;
        }
        return endOffset;
    }

    /// Treats the file as truncated, because the bytes from `fileOffset` on are not complete.
    private long handleIncompleteTail(long fileOffset) throws IOException {
        if (batchAnnotation != null) {
            long announcedEnd = batchContentOffset + batchAnnotation.numericAttribute("bytes");
            if (fileOffset < announcedEnd && announcedEnd <= fileBytes && !endsInPartialTruncationLine(fileOffset)) {
                throw corruptionError(fileOffset, "begins a record that is longer than the bytes announced before it");
            }
            if (fileOffset >= announcedEnd) {
                finishBatch(fileOffset);
            }
        }
        if (isReadingBaseFile
                && !hasRedpollAnnotations
                && manifest.incrementalFiles().isEmpty()) {
            noteExternalEdit(
                    0,
                    "begins a file without annotations"); // by Redis 6: such a file stays in use until it is converted
        } else if (isReadingBaseFile) {
            throw corruptionError(fileOffset, "begins an incomplete record, but a base file is never truncated");
        }
        return recordTornTailAt(fileOffset);
    }

    /// Whether the file ends in the middle of a cut line: the power failed again while a torn end was being repaired.
    private boolean endsInPartialTruncationLine(long fileOffset) {
        for (int i = 0; i < TRUNCATION_LINE_PREFIX.length() && fileOffset + i < fileBytes; i++) {
            if (Memory.getByte(fileAddress + fileOffset + i) != TRUNCATION_LINE_PREFIX.charAt(i)) {
                return i > 0 && trailingZerosOffset() <= fileOffset + i;
            }
        }
        return true;
    }

    private long recordTornTailAt(long fileOffset) throws IOException {
        if (batchAnnotation != null && hasTruncationLineInsideRecord(fileOffset)) {
            refuseUnlessEditAccepted(
                    batchHeaderOffset,
                    "begins a batch that was cut off earlier, and whose records no longer end at the cut");
        }
        tornTail = describeTornTail(fileOffset);
        return fileBytes;
    }

    /// Whether the batch has a cut line that was read as part of a record. A batch that was cut off announces bytes
    /// that are missing, so a damaged length in it would otherwise make all later batches look like one torn
    /// record.
    private boolean hasTruncationLineInsideRecord(long tornTailOffset) {
        var prefix = Annotation.truncationLinePrefix(lastBatchCrc);
        for (long fileOffset = batchContentOffset; fileOffset + prefix.length() <= fileBytes; fileOffset++) {
            if (fileOffset != tornTailOffset
                    && Memory.getByte(fileAddress + fileOffset) == '#'
                    && textAt(fileOffset, prefix.length()).equals(prefix)) {
                return true;
            }
        }
        return false;
    }

    private Torn describeTornTail(long fileOffset) {
        if (batchAnnotation == null) {
            return new Torn(filePath, fileOffset, fileBytes - fileOffset, "", lastBatchCrc);
        }
        if (fileOffset == batchContentOffset) {
            return new Torn(filePath, batchHeaderOffset, fileBytes - batchHeaderOffset, "", previousBatchCrc);
        }
        return new Torn(
                filePath,
                fileOffset,
                fileBytes - fileOffset,
                truncationLineAt(fileOffset),
                truncationCrcAt(fileOffset));
    }

    private void handleEndOfFile() throws IOException {
        var lastBatchHeader = batchAnnotation;
        if (lastBatchHeader != null && isLastBatchTorn(lastBatchHeader)) {
            recordTornTailAt(fileBytes);
            return;
        }
        finishBatch(fileBytes);
        if (isReadingBaseFile && hasRedpollAnnotations && !isBaseComplete) {
            refuseUnlessEditAccepted(fileBytes, "is the end of the base, which has no last line");
        }
        if (!hasRedpollAnnotations && isBaseCopiedFromRdb) {
            markPositionsUnreliable(filePath + " is the copy of an RDB file, without annotations");
        } else if (!hasRedpollAnnotations && !hasUnannotatedRecords && fileBytes > 0) {
            noteExternalEdit(0, "begins a file without annotations");
        }
    }

    /// Whether the last batch of the log lacks bytes. It does not if its checksum shows that only the announced number
    /// is wrong.
    private boolean isLastBatchTorn(Annotation lastBatchHeader) {
        long presentBytes = fileBytes - batchContentOffset;
        if (presentBytes >= lastBatchHeader.numericAttribute("bytes")
                || !fileEntry.equals(manifest.incrementalFiles().getLast())) {
            return false;
        }
        var line = Annotation.batchLineWithoutCrc(
                lastBatchHeader.numericAttribute("offset"), lastBatchHeader.numericAttribute("epoch"), presentBytes);
        return checksum.resetChainedTo(previousBatchCrc)
                        .add(line)
                        .add(fileAddress + batchContentOffset, presentBytes)
                        .value()
                != lastBatchCrc;
    }

    private long findLineEndOffset(long fileOffset) {
        long searchLimitOffset = Math.min(fileBytes, fileOffset + Annotation.LINE_BYTES_MAX);
        for (long nextOffset = fileOffset; nextOffset < searchLimitOffset; nextOffset++) {
            if (Memory.getByte(fileAddress + nextOffset) == '\n') {
                return nextOffset + 1;
            }
        }
        return searchLimitOffset == fileBytes ? RespCursor.RESULT_INCOMPLETE : searchLimitOffset;
    }

    private long readComment(long fileOffset) throws IOException {
        long endOffset = findLineEndOffset(fileOffset);
        if (endOffset == RespCursor.RESULT_INCOMPLETE) {
            return handleIncompleteTail(fileOffset);
        }
        if (Memory.getByte(fileAddress + endOffset - 1) != '\n') {
            if (!isReadingBaseFile && trailingZerosOffset() < endOffset) {
                return handleZeroFilledTail(fileOffset);
            }
            throw corruptionError(fileOffset, "begins a line of more than " + Annotation.LINE_BYTES_MAX + " bytes");
        }
        var line = Annotation.parse(fileAddress + fileOffset, (int) (endOffset - fileOffset));
        if (line == null) {
            long unixSeconds =
                    Annotation.parseTimestampSeconds(fileAddress + fileOffset, (int) (endOffset - fileOffset));
            if (unixSeconds >= 0) {
                visitor.onTimestamp(unixSeconds);
            } else if (hasRedpollAnnotations
                    || Annotation.looksLikeAnnotation(textAt(fileOffset, endOffset - fileOffset))) {
                refuseUnlessEditAccepted(fileOffset, "begins an annotation that cannot be read");
            }
            // A file of another server may have any other comment.
            return endOffset;
        }
        switch (line.kind()) {
            case Annotation.KIND_BATCH_HEADER -> beginBatch(line, fileOffset, endOffset);
            case Annotation.KIND_TRUNCATION -> handleTruncationAnnotation(line, fileOffset, endOffset);
            case Annotation.KIND_PAST_EPOCH -> handlePastEpochAnnotation(line, fileOffset);
            case Annotation.KIND_EPOCH_START -> handleEpochStartAnnotation(line, fileOffset);
            case Annotation.KIND_NOOP -> handleNoopLine(line, fileOffset);
            case Annotation.KIND_BASE_FILE_START -> handleBaseStartAnnotation(line, fileOffset);
            case Annotation.KIND_BASE_FILE_END -> handleBaseEndAnnotation(line, fileOffset, endOffset);
            default -> refuseUnlessEditAccepted(fileOffset, "has an annotation of an unknown kind");
        }
        return endOffset;
    }

    private void beginBatch(Annotation line, long fileOffset, long endOffset) throws IOException {
        finishBatch(fileOffset);
        if (visitor.isDone(this)) {
            return;
        }
        long batchPosition = line.numericAttribute("offset");
        if (isReadingBaseFile
                || line.crc() < 0
                || batchPosition < 0
                || line.numericAttribute("bytes") < 0
                || line.numericAttribute("epoch") < 0) {
            throw corruptionError(fileOffset, "begins an annotation that cannot be read");
        }
        if (hasUnannotatedRecords) {
            refuseUnlessEditAccepted(fileOffset, "begins a batch after bytes that no annotation announced");
            hasUnannotatedRecords = false;
        }
        if (batchPosition != journalPosition) {
            refuseUnlessEditAccepted(
                    fileOffset, "goes on at position " + batchPosition + " where " + journalPosition + " was expected");
            journalPosition = batchPosition;
        }
        hasRedpollAnnotations = true;
        batchAnnotation = line;
        batchHasRecords = false;
        previousBatchCrc = lastBatchCrc;
        lastBatchCrc = (int) line.crc();
        batchHeaderOffset = fileOffset;
        batchContentOffset = endOffset;
        lastEpoch = Math.max(lastEpoch, line.numericAttribute("epoch"));
    }

    /// Checks the batch in progress, which ends here.
    private void finishBatch(long endOffset) throws IOException {
        var line = batchAnnotation;
        if (line == null) {
            return;
        }
        batchAnnotation = null;
        long announcedBytes = line.numericAttribute("bytes");
        if (endOffset - batchContentOffset < announcedBytes) {
            refuseUnlessEditAccepted(
                    batchHeaderOffset,
                    "announces " + announcedBytes + " bytes, but " + (endOffset - batchContentOffset) + " follow");
        } else if (checksumUpTo(batchContentOffset + announcedBytes).value() != lastBatchCrc) {
            refuseUnlessEditAccepted(
                    batchHeaderOffset, "begins a batch of " + announcedBytes + " bytes that do not match its checksum");
        } else if (endOffset - batchContentOffset > announcedBytes) {
            hasUnannotatedRecords = true;
            noteExternalEdit(batchContentOffset + announcedBytes, "begins records that no annotation announced");
        } else {
            verifiedBatchCount++;
            verifiedEndPosition = journalPosition;
        }
    }

    /// The checksum that the current batch would have if it ended at `endOffset`.
    private AnnotationChecksum checksumUpTo(long endOffset) {
        long headerBytesWithoutCrc = batchContentOffset - batchHeaderOffset - Annotation.CRC_SUFFIX_BYTES;
        return checksum.resetChainedTo(previousBatchCrc)
                .add(fileAddress + batchHeaderOffset, headerBytesWithoutCrc)
                .add(fileAddress + batchContentOffset, endOffset - batchContentOffset);
    }

    /// The annotation that marks the current batch as deliberately cut at `endOffset`; empty outside a batch.
    String truncationLineAt(long endOffset) {
        if (batchAnnotation == null) {
            return "";
        }
        return Annotation.truncationLineWithoutCrc(lastBatchCrc, journalPosition) + "crc="
                + AnnotationChecksum.toHex(truncationCrcAt(endOffset)) + "\r\n";
    }

    private int truncationCrcAt(long endOffset) {
        return checksumUpTo(endOffset)
                .add(Annotation.truncationLineWithoutCrc(lastBatchCrc, journalPosition))
                .value();
    }

    private void handleTruncationAnnotation(Annotation line, long fileOffset, long endOffset) throws IOException {
        if (batchAnnotation == null || line.numericAttribute("offset") != journalPosition) {
            refuseUnlessEditAccepted(fileOffset, "has a cut line, although no batch was cut off here");
        } else if (line.crc()
                != (checksumUpTo(fileOffset)
                                .add(fileAddress + fileOffset, endOffset - fileOffset - Annotation.CRC_SUFFIX_BYTES)
                                .value()
                        & 0xffffffffL)) {
            refuseUnlessEditAccepted(fileOffset, "has a cut line whose checksum does not match the bytes before it");
        }
        batchAnnotation = null;
        lastBatchCrc = (int) line.crc();
    }

    private void handlePastEpochAnnotation(Annotation line, long fileOffset) {
        addEpoch(line, fileOffset, line.numericAttribute("offset") <= journalPosition);
    }

    private void handleEpochStartAnnotation(Annotation line, long fileOffset) {
        beginRecord(fileOffset);
        addEpoch(line, fileOffset, line.numericAttribute("offset") == journalPosition);
        advancePosition(Long.BYTES + line.epochCoordinator().getBytes(StandardCharsets.UTF_8).length);
    }

    private void addEpoch(Annotation line, long fileOffset, boolean isOffsetValid) {
        var start = new EpochTable.Start(
                line.numericAttribute("epoch"), line.numericAttribute("offset"), line.epochCoordinator());
        lastEpoch = Math.max(lastEpoch, start.epoch());
        if (epochHistory.epochStarts().contains(start)) {
            return;
        }
        var last = epochHistory.last();
        if (!isOffsetValid
                || start.epoch() <= 0
                || !epochHistory.canAppendEpoch(start.epoch(), start.coordinator())
                || start.offset() < 0
                || (last != null && start.offset() < last.offset())) {
            markPositionsUnreliable(
                    "%s: byte %d names an epoch that does not follow the earlier ones".formatted(filePath, fileOffset));
            return;
        }
        epochHistory = epochHistory.withEpoch(start.epoch(), start.offset(), start.coordinator());
    }

    private void handleNoopLine(Annotation line, long fileOffset) throws IOException {
        beginRecord(fileOffset);
        long length = line.numericAttribute("length");
        if (line.numericAttribute("offset") != journalPosition || length < 1 || length > Frame.PAYLOAD_BYTES_MAX) {
            refuseUnlessEditAccepted(fileOffset, "has a noop line with a wrong position or length");
        } else {
            advancePosition(length);
        }
    }

    private void handleBaseStartAnnotation(Annotation line, long fileOffset) throws IOException {
        if (!isReadingBaseFile || fileOffset > 0 || line.numericAttribute("offset") < 0) {
            throw corruptionError(fileOffset, "has a base's first line in the wrong place");
        }
        hasRedpollAnnotations = true;
        journalPosition = line.numericAttribute("offset");
        lastEpoch = Math.max(lastEpoch, line.numericAttribute("epoch"));
    }

    private void handleBaseEndAnnotation(Annotation line, long fileOffset, long endOffset) throws IOException {
        if (!isReadingBaseFile || line.crc() < 0) {
            throw corruptionError(fileOffset, "has a base's last line in the wrong place");
        }
        isBaseComplete = true;
        int storedCrc = (int) line.crc();
        int computedCrc = checksum.resetChainedTo(0)
                .add(fileAddress, endOffset - Annotation.CRC_SUFFIX_BYTES)
                .value();
        if (endOffset != fileBytes) {
            refuseUnlessEditAccepted(endOffset, "comes after the last line");
        } else if (line.numericAttribute("bytes") != fileOffset) {
            refuseUnlessEditAccepted(
                    fileOffset,
                    "announces " + line.numericAttribute("bytes") + " bytes, but " + fileOffset + " are there");
        } else if (storedCrc != computedCrc) {
            refuseUnlessEditAccepted(fileOffset, "has a checksum that does not match the bytes before it");
        }
    }

    /// Handles bytes that differ from what the annotations say: refuses the file, unless the operator has accepted it.
    private void refuseUnlessEditAccepted(long fileOffset, String problem) throws IOException {
        if (!acceptsEditedFiles
                && !externallyEditedFiles.contains(filePath)
                && !AofEdits.isEditAccepted(disk, filePath)) {
            throw corruptionError(fileOffset, problem);
        }
        externallyEditedFiles.add(filePath);
        noteExternalEdit(fileOffset, problem);
    }

    private void noteExternalEdit(long fileOffset, String problem) {
        var warning =
                "%s: byte %d %s; it was edited, or written by another server".formatted(filePath, fileOffset, problem);
        if (firstExternalEdit == null) {
            firstExternalEdit = warning;
        }
        markPositionsUnreliable(warning);
    }

    private void markPositionsUnreliable(String warning) {
        wasExternallyEdited = true;
        if (warnings.size() < WARNINGS_MAX) {
            warnings.add(warning);
        }
    }

    private JournalException corruptionError(long fileOffset, String problem) {
        return new JournalException("%s: byte %d %s. The file is damaged or was edited, so it is not loaded. %s"
                .formatted(filePath, fileOffset, problem, repairAdvice()));
    }

    private String repairAdvice() {
        return AofEdits.repairAdvice(config.aofDirectoryPath(), config.aofFileName());
    }

    /// The files that have changed since they were written, and are accepted.
    Set<Path> externallyEditedFiles() {
        return externallyEditedFiles;
    }

    long journalPosition() {
        return journalPosition;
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

    EpochTable epochHistory() {
        return epochHistory;
    }

    long lastEpoch() {
        return lastEpoch;
    }

    boolean wasExternallyEdited() {
        return wasExternallyEdited;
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
    boolean hasRedpollAnnotations() {
        return hasRedpollAnnotations && !isReadingBaseFile;
    }

    /// The checksum that the next annotation of the last file continues.
    int lastBatchCrc() {
        return lastBatchCrc;
    }

    /// The length that the file has if it is cut before the record at `fileOffset`. If the record is the first of
    /// its batch, the batch's annotation is removed, too.
    long fileBytesIfTruncatedAt(long fileOffset) {
        return batchAnnotation != null && !batchHasRecords ? batchHeaderOffset : fileOffset;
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
