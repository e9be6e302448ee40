package io.redpoll.node.family;

import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.stream.StreamId;
import io.redpoll.platform.bytes.Slice;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Objects;

/// Idempotent producers of streams, as in Redis 8.6: an entry that a producer sends twice is added once. XADD with
/// IDMP or IDMPAUTO, in [StreamCommands], notes the id that the producer gives to the entry.
public final class StreamProducerCommands implements Family {
    private static final int IDMP_DURATION_SECONDS_MAX = 86_400;
    private static final int IDMP_IDS_MAX = 10_000;
    private static final int HASH_CHUNK_BYTES = 64 * 1024;

    @Override
    public Group group() {
        return Group.STREAM;
    }

    final Command xcfgset = writes("xcfgset key [IDMP-DURATION duration:integer] [IDMP-MAXSIZE maxsize:integer]", FAST)
            .does("Sets for how long and how many ids of producers a stream keeps.")
            .since("8.6.0", "O(1), or O(N) if N ids are forgotten")
            .by(this::xcfgset);

    /// Replies with OK. If a limit changes, all ids are forgotten.
    void xcfgset(Call call) {
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1))) {
            throw CommandException.NO_SUCH_KEY;
        }
        int retentionSeconds = 0;
        int idsMax = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("IDMP-DURATION") && options.hasArgumentsLeft(1)) {
                retentionSeconds =
                        parseLimit(options, "IDMP-DURATION", retentionSeconds, IDMP_DURATION_SECONDS_MAX, "seconds");
            } else if (options.is("IDMP-MAXSIZE") && options.hasArgumentsLeft(1)) {
                idsMax = parseLimit(options, "IDMP-MAXSIZE", idsMax, IDMP_IDS_MAX, "entries");
            } else {
                throw SYNTAX;
            }
        }
        if (retentionSeconds == 0 && idsMax == 0) {
            throw CommandException.error("At least one parameter must be specified");
        }
        var producers = stream.content().producers();
        if (producers != null) {
            call.expectWork(producers.producerCount());
            call.expectWork(producers.idCount());
        }
        boolean mustJournalLimits = usesConfiguredIdmpLimits(stream);
        stream.producerIds().setRetention(retentionSeconds, idsMax);
        if (mustJournalLimits) {
            journalIdmpLimits(call);
        }
        stream.finishChangesSilently();
        call.reply().ok();
    }

    private static int parseLimit(Options options, String optionName, int previousValue, int max, String unit) {
        if (previousValue != 0) {
            throw CommandException.error(optionName + " specified multiple times");
        }
        long limit = options.nextLong();
        if (limit < 1 || limit > max) {
            throw CommandException.error(optionName + " must be between 1 and " + max + " " + unit);
        }
        return (int) limit;
    }

    final Command xidmprecord = writes("xidmprecord key pid iid stream-id", GROWS, FAST)
            .does("Notes the id that a producer has given to an entry. Servers send it to each other.")
            .since("8.6.2", "O(1)")
            .by(this::xidmprecord);

    /// Replies with OK. In the journal it follows XADD.
    void xidmprecord(Call call) {
        var entryId = StreamIds.parse(call.at(4), 0);
        var producer = call.at(2);
        var idempotentId = call.at(3);
        if (producer.isEmpty()) {
            throw CommandException.error("producer ID must be non-empty");
        }
        if (idempotentId.isEmpty()) {
            throw CommandException.error("idempotent ID must be non-empty");
        }
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1))) {
            throw CommandException.NO_SUCH_KEY;
        }
        if (!call.isReplicatedOrReplayed()) {
            if (!stream.hasEntry(entryId)) {
                throw CommandException.error("No such message in stream");
            }
            var existingEntryId = stream.producerIds().findEntryId(producer, idempotentId);
            if (existingEntryId != null && !existingEntryId.equals(entryId)) {
                throw CommandException.error("IID already exists for this producer with a different stream ID");
            }
            if (existingEntryId != null) {
                call.reply().ok();
                return;
            }
        }
        recordIdempotentId(call, producer, idempotentId, entryId);
        stream.finishChangesSilently();
        call.reply().ok();
    }

    /// Adds a producer's id to the claimed stream, and journals that.
    static void recordIdempotentId(Call call, Slice producer, Slice idempotentId, StreamId entryId) {
        var stream = call.streams();
        boolean mustJournalLimits = usesConfiguredIdmpLimits(stream);
        stream.producerIds().add(producer, idempotentId, entryId);
        if (mustJournalLimits) {
            journalIdmpLimits(call);
        }
        var journalRecord = call.journalAs(5);
        journalRecord.bulk("XIDMPRECORD");
        journalRecord.bulk(call.at(1));
        journalRecord.bulk(producer);
        journalRecord.bulk(idempotentId);
        journalRecord.bulk(stream.idText(entryId));
    }

    /// Whether the stream will take its limits from the settings. A replay with other settings could keep many times
    /// as many ids.
    private static boolean usesConfiguredIdmpLimits(Streams stream) {
        return stream.content().producers() == null;
    }

    private static void journalIdmpLimits(Call call) {
        var producers = Objects.requireNonNull(call.streams().content().producers());
        var journalRecord = call.journalAs(6);
        journalRecord.bulk("XCFGSET");
        journalRecord.bulk(call.at(1));
        journalRecord.bulk("IDMP-DURATION");
        journalRecord.bulk(producers.retentionSeconds());
        journalRecord.bulk("IDMP-MAXSIZE");
        journalRecord.bulk(producers.idsPerProducerMax());
    }

    /// The id that IDMPAUTO gives to an entry: a 16-byte hash of its field-value pairs that does not depend on their
    /// order.
    ///
    /// Each pair is hashed separately, and the hashes are summed. The hash is cryptographic, because an entry whose
    /// id collided with another's would be dropped as a duplicate.
    static Slice idFromContentHash(Call call, int firstFieldIndex, int pairCount) {
        long highBits = 0;
        long lowBits = 0;
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            for (int i = 0; i < pairCount; i++) {
                updateDigest(call.at(firstFieldIndex + 2 * i), digest);
                updateDigest(call.at(firstFieldIndex + 2 * i + 1), digest);
                var pairHash = ByteBuffer.wrap(digest.digest());
                highBits += pairHash.getLong();
                lowBits += pairHash.getLong();
            }
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
        return call.toScratchSlice(ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(highBits)
                .putLong(lowBits)
                .array());
    }

    private static void updateDigest(Slice argument, MessageDigest digest) {
        digest.update(
                ByteBuffer.allocate(Integer.BYTES).putInt(argument.length()).flip());
        var chunk = new Slice();
        for (int offset = 0; offset < argument.length(); offset += HASH_CHUNK_BYTES) {
            digest.update(
                    chunk.point(argument.address() + offset, Math.min(HASH_CHUNK_BYTES, argument.length() - offset))
                            .toBytes());
        }
    }
}
