package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.config.EncodingConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.node.store.stream.StreamTrim;
import io.redpoll.node.store.stream.StreamTrim.References;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/// The options of XADD and XTRIM, up to XADD's id.
final class StreamTrimOptions {
    /// The default LIMIT of an approximate trim is the number of entries in this many full chunks, but at most
    /// `LIMIT_MAX`. If the number of entries in a chunk is unlimited, the default is `LIMIT_UNBOUND` (t_stream.c).
    private static final long CHUNKS_MAX = 100;

    private static final long LIMIT_MAX = 1_000_000;
    private static final long LIMIT_UNBOUND = 10_000;

    private static final int ENTRIES_COUNTED = 1_000;
    private static final int ENTRIES_TRIMMED_PER_STEP = 10;

    /// The cost of looking up one entry in the consumer groups, in the steps of `Call.expect`, besides one step
    /// for each group.
    private static final int STEPS_TO_FORGET = 5;

    private boolean isTrimmed;
    private boolean byId;
    private long maxLength;
    private StreamId minId = StreamId.MIN;
    private boolean isApproximate;
    private long limit;
    private boolean isLimited;
    private References references = References.KEEP;
    private boolean makesNoStream;
    private int producerAt;
    private boolean makesId;
    private int end;

    /// @param isAdd whether an id follows the options, as in XADD
    static StreamTrimOptions read(Call call, boolean isAdd) {
        var read = new StreamTrimOptions();
        read.end = 2;
        while (read.end < call.count() && read.take(call, isAdd)) {
            read.end++;
        }
        if (read.isLimited && read.limit != 0 && !read.isTrimmed) {
            throw CommandException.LIMIT_WITHOUT_TRIMMING;
        }
        if (!isAdd && !read.isTrimmed) {
            throw CommandException.MISSING_TRIM_STRATEGY;
        }
        if (read.isLimited && !read.isApproximate) {
            if (!call.cannotBeRefused()) {
                throw CommandException.LIMIT_NOT_APPROXIMATE;
            }
            read.limit = 0; // Redis makes the threshold exact for its replicas and files, but keeps the LIMIT
        }
        return read;
    }

    /// Reads the next option; returns false if it is XADD's id.
    private boolean take(Call call, boolean isAdd) {
        var word = call.at(end);
        var given = referencesOf(word);
        boolean hasMore = end + 1 < call.count();
        if (isAdd && word.is("*")) {
            return false;
        }
        if (word.is("MAXLEN") && hasMore) {
            takeThreshold(call);
            maxLength = call.longAt(end);
            if (maxLength < 0) {
                throw CommandException.NEGATIVE_MAXLEN;
            }
        } else if (word.is("MINID") && hasMore) {
            takeThreshold(call);
            byId = true;
            minId = StreamIds.parse(call.at(end), 0);
        } else if (word.is("LIMIT") && hasMore) {
            limit = call.longAt(++end);
            if (limit < 0) {
                throw CommandException.NEGATIVE_TRIM_LIMIT;
            }
            isLimited = true;
        } else if (isAdd && word.is("NOMKSTREAM")) {
            makesNoStream = true;
        } else if (given != null) {
            references = given;
        } else if (isAdd && end + 2 < call.count() && word.is("IDMP")) {
            takeProducer(call, "IDMP");
            end++;
            if (call.at(end).isEmpty()) {
                throw CommandException.error("syntax error, IDMP requires a non-empty idempotent ID");
            }
        } else if (isAdd && hasMore && word.is("IDMPAUTO")) {
            takeProducer(call, "IDMPAUTO");
            makesId = true;
        } else if (isAdd) {
            return false;
        } else {
            throw SYNTAX;
        }
        return true;
    }

    private void takeProducer(Call call, String option) {
        if (hasProducer()) {
            throw CommandException.error("syntax error, IDMP/IDMPAUTO specified multiple times");
        }
        producerAt = ++end;
        if (call.at(end).isEmpty()) {
            throw CommandException.error("syntax error, " + option + " requires a non-empty producer ID");
        }
    }

    private void takeThreshold(Call call) {
        if (isTrimmed) {
            throw CommandException.MAXLEN_AND_MINID;
        }
        isTrimmed = true;
        end++;
        if (end + 1 < call.count()) {
            if (call.at(end).is("~")) {
                isApproximate = true;
                end++;
            } else if (call.at(end).is("=")) {
                end++;
            }
        }
    }

    static @Nullable References referencesOf(Slice word) {
        if (word.is("KEEPREF")) {
            return References.KEEP;
        }
        if (word.is("DELREF")) {
            return References.DELETE;
        }
        return word.is("ACKED") ? References.ACKNOWLEDGED : null;
    }

    /// The index of the argument after the options.
    int end() {
        return end;
    }

    boolean isTrimmed() {
        return isTrimmed;
    }

    boolean isApproximate() {
        return isApproximate;
    }

    boolean makesNoStream() {
        return makesNoStream;
    }

    /// Reports the estimated work of trimming the opened stream. With MINID, the number of entries to remove is not
    /// known in advance, so it is estimated by scanning the first entries.
    void expectTrim(Call call) {
        if (!isTrimmed) {
            return;
        }
        var stream = call.streams();
        long length = stream.content().length();
        long trimmedCount = byId ? 0 : Math.max(0, length - maxLength);
        if (byId && (length > ENTRIES_COUNTED || references != References.KEEP)) {
            var entries = stream.entries(StreamId.MIN, minId);
            while (trimmedCount < ENTRIES_COUNTED && entries.next()) {
                call.expectWork(++trimmedCount * stream.lookupSteps());
            }
            trimmedCount = trimmedCount == ENTRIES_COUNTED ? length : trimmedCount;
        }
        switch (references) {
            case KEEP -> call.expectWork(trimmedCount / ENTRIES_TRIMMED_PER_STEP);
            case DELETE -> expectLookups(call, trimmedCount);
            case ACKNOWLEDGED ->
                expectLookups(
                        call, byId ? trimmedCount : Long.signum(trimmedCount) * length); // it skips what must stay
        }
    }

    /// Reports the work of looking up this many entries in the opened stream and each of its groups.
    static void expectLookups(Call call, long entries) {
        var stream = call.streams();
        call.expectWork(entries
                * (STEPS_TO_FORGET + stream.lookupSteps() + stream.content().groupCount()));
    }

    /// @param limits the settings from which the default LIMIT of an approximate trim is computed
    StreamTrim trim(EncodingConfig limits) {
        if (isApproximate && !isLimited) {
            long defaultLimit = CHUNKS_MAX * limits.streamNodeEntriesMax();
            limit = defaultLimit <= 0 ? LIMIT_UNBOUND : Math.min(defaultLimit, LIMIT_MAX);
        }
        return new StreamTrim(byId, maxLength, minId, isApproximate, limit, references);
    }

    /// Whether the entry comes from an idempotent producer: IDMP or IDMPAUTO was given.
    boolean hasProducer() {
        return producerAt > 0;
    }

    Slice producer(Call call) {
        return call.at(producerAt);
    }

    /// The id that the producer gives to the entry. IDMPAUTO derives it from the fields and values.
    Slice producerId(Call call) {
        int fields = end + 1;
        return makesId
                ? StreamProducerCommands.idOf(call, fields, (call.count() - fields) / 2)
                : call.at(producerAt + 1);
    }

    /// How many words [#write(RespWriter, long)] writes.
    int words() {
        if (!isTrimmed) {
            return 0;
        }
        return switch (references) {
            case KEEP -> 3;
            case DELETE -> 4;
            case ACKNOWLEDGED -> isApproximate ? 6 : 4;
        };
    }

    /// Writes the options to the journal record, after the trim has run. The trim is written as an exact MAXLEN with
    /// the remaining length. With ACKED, which may keep some entries, the options are written unchanged.
    void write(RespWriter record, long length) {
        if (!isTrimmed) {
            return;
        }
        if (references != References.ACKNOWLEDGED) {
            record.bulk(JournalKeywords.MAXLEN);
            record.bulk("=");
            record.bulk(length);
            if (references == References.DELETE) {
                record.bulk("DELREF");
            }
            return;
        }
        record.bulk(byId ? "MINID" : "MAXLEN");
        record.bulk(isApproximate ? "~" : "=");
        record.bulk(byId ? minId.toString() : Long.toString(maxLength));
        if (isApproximate) {
            record.bulk("LIMIT");
            record.bulk(limit);
        }
        record.bulk("ACKED");
    }
}
