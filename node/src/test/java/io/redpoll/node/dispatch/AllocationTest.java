package io.redpoll.node.dispatch;

import static io.redpoll.testing.Need.TIME;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.ThreadMXBean;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.family.BitFieldCommands;
import io.redpoll.node.family.BitmapCommands;
import io.redpoll.node.family.KeyCommands;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespCommands;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

/// After a warm-up, GET and SET allocate nothing on the heap. The test measures the whole processing of a request
/// except for the socket.
@Needs(TIME)
class AllocationTest {
    private static final int BATCH = 64;
    private static final int WARM_ROUNDS = 2_000;
    private static final int ROUNDS = 1_000;

    private final Slab slab = new Slab(1L << 34);
    private final Keyspace keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
    private final Dispatcher dispatcher = dispatcher();
    private final RespWriter reply = new RespWriter(UnpooledByteBufAllocator.DEFAULT);
    private final Session session = new Session(1, DiscardingConnection.INSTANCE, reply, 0);
    private final RespReader reader = new RespReader(RespLimits.DEFAULT);
    private final Requests requests = new Requests();

    AllocationTest() {
        session.setAuthenticated(true);
    }

    private Dispatcher dispatcher() {
        var state = new ServingState(false, "0".repeat(40));
        var journal = new Journal(JournalConfig.defaults(Path.of(".")));
        var dispatch = new TestDispatch(state, keyspace, journal, slab, Clock.SYSTEM);
        dispatch.commands(CommandTable.of(
                new StringCommands(() -> 512L << 20),
                new BitmapCommands(() -> 512L << 20),
                new BitFieldCommands(() -> 512L << 20),
                new KeyCommands(() -> 16, () -> false)));
        return dispatch.dispatcher();
    }

    @Test
    void warmCommandsAllocateNothing() {
        assertEquals(0, bytesFor("SET", " some-value-of-32-bytes-0123456789"), "SET");
        assertEquals(0, bytesFor("GET", ""), "GET");
        assertEquals(0, bytesFor("EXISTS", ""), "EXISTS");
        assertEquals(0, bytesFor("DEL", ""), "DEL");
    }

    @Test
    void warmCounterCommandsAllocateNothing() {
        assertEquals(0, bytesFor("INCR", ""), "INCR");
        assertEquals(0, bytesFor("MGET", ""), "MGET");
    }

    @Test
    void warmBitCommandsAllocateNothing() {
        assertEquals(0, bytesFor("SETBIT", " 100 1"), "SETBIT");
        assertEquals(0, bytesFor("GETBIT", " 100"), "GETBIT");
        assertEquals(0, bytesFor("BITCOUNT", " 1 -1"), "BITCOUNT");
        assertEquals(0, bytesFor("BITFIELD", " INCRBY u5 100 1 GET u4 0"), "BITFIELD");
    }

    /// Heap bytes that this thread allocates for many batches of the command, after a warm-up.
    private long bytesFor(String command, String arguments) {
        var commands = new String[BATCH];
        Arrays.setAll(commands, i -> command + " key:" + i + arguments);
        var bytes = Slice.of(new String(RespCommands.encode(commands), StandardCharsets.ISO_8859_1));
        run(bytes, WARM_ROUNDS);
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long least = Long.MAX_VALUE;
        // The JVM may discard compiled code and interpret the method for a while, so the best of several attempts
        // counts.
        for (int attempt = 0; attempt < 5; attempt++) {
            long before = threads.getCurrentThreadAllocatedBytes();
            run(bytes, ROUNDS);
            least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
        }
        return least;
    }

    private void run(Slice bytes, int rounds) {
        long end = bytes.address() + bytes.length();
        for (int round = 0; round < rounds; round++) {
            for (long from = bytes.address(); from < end; ) { // a batch that takes long ends early
                requests.clear();
                reader.forgetIncompleteRequest();
                reader.read(from, end, requests, BATCH);
                from = requests.endAddress(dispatcher.run(session, requests) - 1);
            }
            reply.truncate(0);
        }
    }
}
