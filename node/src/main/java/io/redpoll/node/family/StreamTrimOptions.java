package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamTrim;
import io.redpoll.node.store.stream.StreamTrim.References;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// The options of XADD and XTRIM, up to XADD's id.
final class StreamTrimOptions {
    /// The default LIMIT of an approximate trim is the number of entries in this many full chunks, but at most
    /// `DEFAULT_LIMIT_MAX`. If the number of entries in a chunk is unlimited, the default is
    /// `DEFAULT_LIMIT_IF_CHUNKS_UNBOUNDED` (t_stream.c).
    private static final long DEFAULT_LIMIT_CHUNKS = 100;

    private static final long DEFAULT_LIMIT_MAX = 1_000_000;
    private static final long DEFAULT_LIMIT_IF_CHUNKS_UNBOUNDED = 10_000;

    private static final int COUNTED_ENTRIES_MAX = 1_000;
    private static final int ENTRIES_TRIMMED_PER_STEP = 10;

    /// The cost of looking up one entry in the consumer groups, in the steps of `Call.expectWork`, besides one
    /// step for each group.
    private static final int STEPS_PER_GROUP_LOOKUP = 5;

    private boolean hasTrimStrategy;
    private boolean trimsByMinId;
    private long maxLength;
    private StreamId minId = StreamId.MIN;
    private boolean isApproximate;
    private long trimmedEntriesMax;
    private boolean hasLimit;
    private References referencePolicy = References.KEEP;
    private boolean hasReferencePolicy;
    private boolean hasNoMkStream;
    private int producerArgumentIndex;
    private boolean isIdmpAuto;
    private int indexAfterOptions;

    /// @param isXadd whether an id follows the options, as in XADD
    static StreamTrimOptions parse(Call call, boolean isXadd) {
        var options = new StreamTrimOptions();
        options.indexAfterOptions = 2;
        while (options.indexAfterOptions < call.count() && options.parseNextOption(call, isXadd)) {
            options.indexAfterOptions++;
        }
        if (options.hasLimit && options.trimmedEntriesMax != 0 && !options.hasTrimStrategy) {
            throw CommandException.LIMIT_WITHOUT_TRIMMING;
        }
        if (!isXadd && !options.hasTrimStrategy) {
            throw CommandException.MISSING_TRIM_STRATEGY;
        }
        if (options.hasLimit && !options.isApproximate) {
            if (!call.cannotBeRefused()) {
                throw CommandException.LIMIT_NEEDS_APPROXIMATE_TRIM;
            }
            options.trimmedEntriesMax =
                    0; // Redis makes the threshold exact for its replicas and files, but keeps the LIMIT
        }
        return options;
    }

    /// Reads the next option; returns false if it is XADD's id.
    private boolean parseNextOption(Call call, boolean isXadd) {
        var word = call.at(indexAfterOptions);
        var givenPolicy = parseReferencePolicy(word);
        boolean hasMore = indexAfterOptions + 1 < call.count();
        if (isXadd && word.is("*")) {
            return false;
        }
        if (word.is("MAXLEN") && hasMore) {
            parseTrimStrategyPrefix(call);
            maxLength = call.longAt(indexAfterOptions);
            if (maxLength < 0) {
                throw CommandException.NEGATIVE_MAXLEN;
            }
        } else if (word.is("MINID") && hasMore) {
            parseTrimStrategyPrefix(call);
            trimsByMinId = true;
            minId = StreamIds.parse(call.at(indexAfterOptions), 0);
        } else if (word.is("LIMIT") && hasMore) {
            trimmedEntriesMax = call.longAt(++indexAfterOptions);
            if (trimmedEntriesMax < 0) {
                throw CommandException.NEGATIVE_TRIM_LIMIT;
            }
            hasLimit = true;
        } else if (isXadd && word.is("NOMKSTREAM")) {
            hasNoMkStream = true;
        } else if (givenPolicy != null && (!hasReferencePolicy || call.isFromJournal())) { // former versions took two
            referencePolicy = givenPolicy;
            hasReferencePolicy = true;
        } else if (isXadd && indexAfterOptions + 2 < call.count() && word.is("IDMP")) {
            parseProducer(call, "IDMP");
            indexAfterOptions++;
            if (call.at(indexAfterOptions).isEmpty()) {
                throw CommandException.error("syntax error, IDMP requires a non-empty idempotent ID");
            }
        } else if (isXadd && hasMore && word.is("IDMPAUTO")) {
            parseProducer(call, "IDMPAUTO");
            isIdmpAuto = true;
        } else if (isXadd) {
            checkExplicitId(call, word);
            return false;
        } else {
            throw SYNTAX;
        }
        return true;
    }

    /// IDMP is refused with an explicit id, because such an entry cannot be added twice anyway. Commands from
    /// other servers are exempt, because servers always send explicit ids.
    private void checkExplicitId(Call call, Slice id) {
        if (!StreamIds.hasAutoSequence(id) && StreamIds.parseOrNull(id, 0, 0) == null) {
            throw CommandException.INVALID_STREAM_ID;
        }
        if (hasProducer() && !call.isReplicatedOrReplayed()) {
            throw CommandException.error("syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs");
        }
    }

    private void parseProducer(Call call, String option) {
        if (hasProducer()) {
            throw CommandException.error("syntax error, IDMP/IDMPAUTO specified multiple times");
        }
        producerArgumentIndex = ++indexAfterOptions;
        if (call.at(indexAfterOptions).isEmpty()) {
            throw CommandException.error("syntax error, " + option + " requires a non-empty producer ID");
        }
    }

    private void parseTrimStrategyPrefix(Call call) {
        if (hasTrimStrategy) {
            throw CommandException.MAXLEN_MINID_CONFLICT;
        }
        hasTrimStrategy = true;
        indexAfterOptions++;
        if (indexAfterOptions + 1 < call.count()) {
            if (call.at(indexAfterOptions).is("~")) {
                isApproximate = true;
                indexAfterOptions++;
            } else if (call.at(indexAfterOptions).is("=")) {
                indexAfterOptions++;
            }
        }
    }

    static @Nullable References parseReferencePolicy(Slice word) {
        if (word.is("KEEPREF")) {
            return References.KEEP;
        }
        if (word.is("DELREF")) {
            return References.DELETE;
        }
        return word.is("ACKED") ? References.ACKNOWLEDGED : null;
    }

    /// The index of the argument after the options.
    int indexAfterOptions() {
        return indexAfterOptions;
    }

    boolean hasTrimStrategy() {
        return hasTrimStrategy;
    }

    boolean hasNoMkStream() {
        return hasNoMkStream;
    }

    /// Reports the estimated work of trimming the opened stream. With MINID, the number of entries to remove is not
    /// known in advance, so it is estimated by scanning the first entries.
    void expectTrimWork(Call call) {
        if (!hasTrimStrategy) {
            return;
        }
        var stream = call.streams();
        long length = stream.content().length();
        long trimmedCount = trimsByMinId ? 0 : Math.max(0, length - maxLength);
        if (trimsByMinId && (length > COUNTED_ENTRIES_MAX || referencePolicy != References.KEEP)) {
            var entries = stream.entries(StreamId.MIN, minId);
            while (trimmedCount < COUNTED_ENTRIES_MAX && entries.next()) {
                call.expectWork(++trimmedCount * stream.workStepsPerLookup());
            }
            trimmedCount = trimmedCount == COUNTED_ENTRIES_MAX ? length : trimmedCount;
        }
        switch (referencePolicy) {
            case KEEP -> call.expectWork(trimmedCount / ENTRIES_TRIMMED_PER_STEP);
            case DELETE -> expectLookupWork(call, trimmedCount);
            case ACKNOWLEDGED ->
                expectLookupWork(
                        call,
                        trimsByMinId ? trimmedCount : Long.signum(trimmedCount) * length); // it skips what must stay
        }
    }

    /// Reports the work of looking up this many entries in the opened stream and each of its groups.
    static void expectLookupWork(Call call, long entryCount) {
        var stream = call.streams();
        call.expectWork(entryCount
                * (STEPS_PER_GROUP_LOOKUP
                        + stream.workStepsPerLookup()
                        + stream.content().groupCount()));
    }

    /// @param encodingConfig the settings from which the default LIMIT of an approximate trim is computed
    StreamTrim toStreamTrim(EncodingConfig encodingConfig) {
        if (isApproximate && !hasLimit) {
            long defaultLimit = DEFAULT_LIMIT_CHUNKS * encodingConfig.streamNodeEntriesMax();
            trimmedEntriesMax =
                    defaultLimit <= 0 ? DEFAULT_LIMIT_IF_CHUNKS_UNBOUNDED : Math.min(defaultLimit, DEFAULT_LIMIT_MAX);
        }
        return new StreamTrim(trimsByMinId, maxLength, minId, isApproximate, trimmedEntriesMax, referencePolicy);
    }

    /// Whether the entry comes from an idempotent producer: IDMP or IDMPAUTO was given.
    boolean hasProducer() {
        return producerArgumentIndex > 0;
    }

    Slice producer(Call call) {
        return call.at(producerArgumentIndex);
    }

    /// The id that the producer gives to the entry. IDMPAUTO derives it from the fields and values.
    Slice idempotentId(Call call) {
        int firstFieldIndex = indexAfterOptions + 1;
        return isIdmpAuto
                ? StreamProducerCommands.idFromContentHash(call, firstFieldIndex, (call.count() - firstFieldIndex) / 2)
                : call.at(producerArgumentIndex + 1);
    }

    /// Whether the result of the trim depends on the stream's chunks, which a replay may not have.
    boolean dependsOnChunks() {
        return isApproximate || (hasTrimStrategy && referencePolicy == References.ACKNOWLEDGED);
    }

    /// How many words [#writeToJournalRecord(RespWriter, Streams)] writes.
    int journalArgumentCount() {
        if (!hasTrimStrategy) {
            return 0;
        }
        return referencePolicy == References.KEEP ? 3 : 4;
    }

    /// Writes the options to the journal record, after the trim has run. The trim is written as an exact MAXLEN with
    /// the remaining length. With ACKED, which may keep some entries, it is an exact MINID after the last removed
    /// one.
    void writeToJournalRecord(RespWriter journalRecord, Streams stream) {
        if (!hasTrimStrategy) {
            return;
        }
        boolean isByMinId = referencePolicy == References.ACKNOWLEDGED
                && !stream.lastTrimmedId().equals(StreamId.MAX);
        if (isByMinId) {
            journalRecord.bulk("MINID");
            journalRecord.bulk("=");
            journalRecord.bulk(stream.idText(stream.lastTrimmedId().next()));
        } else {
            journalRecord.bulk(JournalKeywords.MAXLEN);
            journalRecord.bulk("=");
            journalRecord.bulk(stream.content().length());
        }
        if (referencePolicy != References.KEEP) {
            journalRecord.bulk(referencePolicy == References.DELETE ? "DELREF" : "ACKED");
        }
    }
}
