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
        int seconds = 0;
        int idsMax = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("IDMP-DURATION") && options.hasArgumentsLeft(1)) {
                seconds = parseLimit(options, "IDMP-DURATION", seconds, IDMP_DURATION_SECONDS_MAX, "seconds");
            } else if (options.is("IDMP-MAXSIZE") && options.hasArgumentsLeft(1)) {
                idsMax = parseLimit(options, "IDMP-MAXSIZE", idsMax, IDMP_IDS_MAX, "entries");
            } else {
                throw SYNTAX;
            }
        }
        if (seconds == 0 && idsMax == 0) {
            throw CommandException.error("At least one parameter must be specified");
        }
        var producers = stream.content().producers();
        if (producers != null) {
            call.expectWork(producers.producerCount());
            call.expectWork(producers.idCount());
        }
        boolean needsLimits = usesConfiguredIdmpLimits(stream);
        stream.producerIds().setRetention(seconds, idsMax);
        if (needsLimits) {
            journalIdmpLimits(call);
        }
        stream.finishChangesSilently();
        call.reply().ok();
    }

    private static int parseLimit(Options options, String name, int previousValue, int max, String unit) {
        if (previousValue != 0) {
            throw CommandException.error(name + " specified multiple times");
        }
        long limit = options.nextLong();
        if (limit < 1 || limit > max) {
            throw CommandException.error(name + " must be between 1 and " + max + " " + unit);
        }
        return (int) limit;
    }

    final Command xidmprecord = writes("xidmprecord key pid iid stream-id", GROWS, FAST)
            .does("Notes the id that a producer has given to an entry. Servers send it to each other.")
            .since("8.6.2", "O(1)")
            .by(this::xidmprecord);

    /// Replies with OK. In the journal it follows XADD.
    void xidmprecord(Call call) {
        var producer = call.at(2);
        var id = call.at(3);
        if (producer.isEmpty()) {
            throw CommandException.error("producer ID must be non-empty");
        }
        if (id.isEmpty()) {
            throw CommandException.error("idempotent ID must be non-empty");
        }
        var entry = StreamIds.parse(call.at(4), 0);
        var stream = call.streams();
        if (!stream.openForWrite(call.at(1))) {
            throw CommandException.NO_SUCH_KEY;
        }
        if (!call.isReplicatedOrReplayed()) {
            if (!stream.hasEntry(entry)) {
                throw CommandException.error("No such message in stream");
            }
            var known = stream.producerIds().findEntryId(producer, id);
            if (known != null && !known.equals(entry)) {
                throw CommandException.error("IID already exists for this producer with a different stream ID");
            }
            if (known != null) {
                call.reply().ok();
                return;
            }
        }
        recordIdempotentId(call, producer, id, entry);
        stream.finishChangesSilently();
        call.reply().ok();
    }

    /// Adds a producer's id to the claimed stream, and journals that.
    static void recordIdempotentId(Call call, Slice producer, Slice id, StreamId entry) {
        var stream = call.streams();
        boolean needsLimits = usesConfiguredIdmpLimits(stream);
        stream.producerIds().add(producer, id, entry);
        if (needsLimits) {
            journalIdmpLimits(call);
        }
        var record = call.journalAs(5);
        record.bulk("XIDMPRECORD");
        record.bulk(call.at(1));
        record.bulk(producer);
        record.bulk(id);
        record.bulk(stream.idText(entry));
    }

    /// Whether the stream will take its limits from the settings. A replay with other settings could keep many times
    /// as many ids.
    private static boolean usesConfiguredIdmpLimits(Streams stream) {
        return stream.content().producers() == null;
    }

    private static void journalIdmpLimits(Call call) {
        var producers = Objects.requireNonNull(call.streams().content().producers());
        var record = call.journalAs(6);
        record.bulk("XCFGSET");
        record.bulk(call.at(1));
        record.bulk("IDMP-DURATION");
        record.bulk(producers.retentionSeconds());
        record.bulk("IDMP-MAXSIZE");
        record.bulk(producers.idsPerProducerMax());
    }

    /// The id that IDMPAUTO gives to an entry: a 16-byte hash of its field-value pairs that does not depend on their
    /// order.
    ///
    /// Each pair is hashed separately, and the hashes are summed. The hash is cryptographic, because an entry whose
    /// id collided with another's would be dropped as a duplicate.
    static Slice idFromContentHash(Call call, int firstFieldIndex, int pairCount) {
        long high = 0;
        long low = 0;
        try {
            var digest = MessageDigest.getInstance("SHA-256");
            for (int i = 0; i < pairCount; i++) {
                updateDigest(call.at(firstFieldIndex + 2 * i), digest);
                updateDigest(call.at(firstFieldIndex + 2 * i + 1), digest);
                var sum = ByteBuffer.wrap(digest.digest());
                high += sum.getLong();
                low += sum.getLong();
            }
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
        return call.toScratchSlice(
                ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(low).array());
    }

    private static void updateDigest(Slice word, MessageDigest into) {
        into.update(ByteBuffer.allocate(Integer.BYTES).putInt(word.length()).flip());
        var part = new Slice();
        for (int at = 0; at < word.length(); at += HASH_CHUNK_BYTES) {
            into.update(part.point(word.address() + at, Math.min(HASH_CHUNK_BYTES, word.length() - at))
                    .toBytes());
        }
    }
}
