package io.redpoll.node.introspection;

import static io.redpoll.node.error.CommandException.OUT_OF_RANGE;

import io.redpoll.node.command.Call;
import io.redpoll.node.dispatch.InternalClient;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.TooManyClientsException;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.memory.SwappablePages;
import io.redpoll.platform.bytes.Memory;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.resp.ReplyReader;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;

/// Creates many keys (DEBUG POPULATE). They are set by an internal client, so they are journalled and replicated,
/// unlike in Redis.
final class Populate {
    private static final byte[] SET_COMMAND_NAME = {'S', 'E', 'T'};
    private static final byte[] NX_OPTION = {'N', 'X'};
    private static final int BATCH_FLUSH_THRESHOLD_BYTES = 64 << 10;
    private static final int VALUE_BYTES_MAX = 512 << 20;

    private final InternalClients internalClients;

    Populate(InternalClients internalClients) {
        this.internalClients = internalClients;
    }

    /// Creates the keys `prefix:0`, `prefix:1`… with the values `value:0`, `value:1`…, then replies with OK. Existing
    /// keys are not changed. If a size is given, values are truncated or padded with zero bytes.
    void createKeysAndReply(Call call) {
        long keyCount = parseNonNegativeAt(call, 2);
        var keyPrefix = call.count() > 3 ? call.at(3).toString() : "key";
        long valueBytes = call.count() > 4 ? parseNonNegativeAt(call, 4) : 0;
        if (valueBytes > VALUE_BYTES_MAX) {
            throw OUT_OF_RANGE;
        }
        long bufferBytes = 2 * valueBytes; // the value, and the request that contains it
        call.session().requireOffHeapRoom(bufferBytes);
        call.memory().reserveOffHeap(bufferBytes);
        try (var client = internalClients.open();
                var arena = Arena.ofConfined()) {
            var paddedValue = new Slice().point(SwappablePages.allocate(valueBytes, arena), (int) valueBytes);
            createKeys(client, call.session().db(), keyCount, keyPrefix, paddedValue);
        } catch (TooManyClientsException e) {
            throw CommandException.error(ErrorText.of(e));
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
        call.reply().ok();
    }

    /// @param paddedValue zeroed memory of the size of a value; empty if no size is given
    private static void createKeys(
            InternalClient client, int database, long keyCount, String keyPrefix, Slice paddedValue)
            throws InterruptedException {
        var commandBuffer = client.commandBuffer();
        for (long i = 0; i < keyCount; i++) {
            var value = ("value:" + i).getBytes(StandardCharsets.US_ASCII);
            commandBuffer.array(4);
            commandBuffer.bulk(SET_COMMAND_NAME);
            commandBuffer.bulk((keyPrefix + ":" + i).getBytes(StandardCharsets.UTF_8));
            if (paddedValue.isEmpty()) {
                commandBuffer.bulk(value);
            } else {
                Memory.copy(value, 0, paddedValue.address(), Math.min(value.length, paddedValue.length()));
                commandBuffer.bulk(paddedValue);
            }
            commandBuffer.bulk(NX_OPTION);
            if (commandBuffer.size() > BATCH_FLUSH_THRESHOLD_BYTES) {
                runBatch(client, database);
            }
        }
        runBatch(client, database);
    }

    /// Stops at the first error, except for keys that belong to another node.
    private static void runBatch(InternalClient client, int database) throws InterruptedException {
        var error = ReplyReader.firstError(
                client.runAndCollectReplies(database), text -> text.startsWith("MOVED ") || text.startsWith("ASK "));
        if (!error.isEmpty()) {
            throw new CommandException(error);
        }
    }

    private static long parseNonNegativeAt(Call call, int index) {
        long number = call.longAt(index);
        if (number < 0) {
            throw OUT_OF_RANGE;
        }
        return number;
    }
}
