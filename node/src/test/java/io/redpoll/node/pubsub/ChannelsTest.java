package io.redpoll.node.pubsub;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.redpoll.node.command.Call;
import io.redpoll.node.session.DiscardingConnection;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import io.redpoll.testing.Rotates;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class ChannelsTest {
    private final Channels channels = new Channels();

    @Test
    void subscriptionsToChannelsOfLostSlotsEnd() {
        var kept = new Listener(2);
        var other = new Listener(3);
        var stays = Name.of(Slice.of("stays"));
        var goes = Name.of(Slice.of("goes"));
        kept.subscribe(stays, goes);
        other.subscribe(goes);
        channels.subscribe(other.session, Kind.CHANNEL, goes);

        channels.endSubscriptionsOfLostSlots(slot -> slot == Slice.of("stays").slot());

        assertEquals("*3\r\n$12\r\nsunsubscribe\r\n$4\r\ngoes\r\n:1\r\n", kept.heard.toString());
        assertEquals(">3\r\n$12\r\nsunsubscribe\r\n$4\r\ngoes\r\n:0\r\n", other.heard.toString());
        assertEquals(1, channels.shardChannelCount());
        assertEquals(1, kept.session.subscriptions().shardChannelCount());
        assertEquals(1, other.session.subscriptions().channelCount());
        assertEquals(1, channels.publishInShard(Slice.of("stays"), Slice.of("m")));
        assertEquals(0, channels.publishInShard(Slice.of("goes"), Slice.of("m")));
    }

    @Test
    void longPatternsRaiseTheMatchingCostUntilUnsubscribed() {
        var session = new Listener(2).session;
        var channel = Slice.of("c".repeat(50));
        for (int i = 0; i < 10; i++) {
            channels.subscribe(session, Kind.PATTERN, Name.of(Slice.of("*[" + "!".repeat(4_000) + "]" + i)));
        }
        assertTrue(channels.patternMatchingCost(channel) > Call.EVENT_LOOP_WORK_STEPS_MAX);

        channels.unsubscribeAll(session);
        assertEquals(0, channels.patternMatchingCost(channel));
    }

    @Test
    void subscriptionsThatMayGetEventsAreCounted() {
        var session = new Listener(2).session;
        for (var name : List.of("__keyevent@0__:set", "*", "news")) {
            channels.subscribe(session, Kind.CHANNEL, Name.of(Slice.of(name)));
            channels.subscribe(session, Kind.PATTERN, Name.of(Slice.of(name)));
        }
        assertEquals(3, channels.keyspaceEventSubscriptionCount());

        channels.unsubscribeAll(session);
        assertEquals(0, channels.keyspaceEventSubscriptionCount());
    }

    @Test
    void eventForManySubscribersIsDeliveredByAnotherThread() throws Exception {
        var delivering = new CompletableFuture<Thread>();
        var connection = new DiscardingConnection("here") {
            @Override
            public void execute(Runnable task) {
                delivering.complete(Thread.currentThread());
            }
        };
        var channel = Slice.of("__keyevent@0__:expired");
        for (int id = 0; id < 1_000; id++) {
            var session = new Session(id, connection, new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
            channels.subscribe(session, Kind.CHANNEL, Name.of(channel));
        }

        channels.publishWithoutWaiting(channel, Slice.of("key"));

        assertNotSame(Thread.currentThread(), delivering.get());
    }

    @Test
    void clusterMapChangesQueueOnlyOneTaskForABusySubscriber() {
        var tasks = new ArrayList<Runnable>();
        var busy = new DiscardingConnection("here") {
            @Override
            public void execute(Runnable task) {
                tasks.add(task);
            }
        };
        var session = new Session(1, busy, new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);
        channels.subscribe(session, Kind.SHARD_CHANNEL, Name.of(Slice.of("one")));
        channels.subscribe(session, Kind.SHARD_CHANNEL, Name.of(Slice.of("two")));

        channels.endSubscriptionsOfLostSlots(_ -> false);
        channels.endSubscriptionsOfLostSlots(_ -> false);

        assertEquals(1, tasks.size());
        tasks.getFirst().run();
        assertEquals(0, session.subscriptions().shardChannelCount());
    }

    /// A client whose event loop is the caller's thread.
    private final class Listener extends DiscardingConnection {
        private final StringBuilder heard = new StringBuilder();
        private final Session session = new Session(1, this, new RespWriter(UnpooledByteBufAllocator.DEFAULT), 0);

        Listener(int protocol) {
            super("here");
            session.reply().setProtocol(protocol);
        }

        void subscribe(Name... names) {
            for (var name : names) {
                channels.subscribe(session, Kind.SHARD_CHANNEL, name);
            }
        }

        @Override
        public void push(ByteBuf message) {
            heard.append(message.toString(StandardCharsets.US_ASCII));
            message.release();
        }
    }

    /// Without an order, a map would compare each name with all others that have the same hash code.
    @Test
    void namesWithEqualHashCodesAreOrdered() {
        var one = Name.of(Slice.of("Aa"));
        var other = Name.of(Slice.of("BB"));
        assertEquals(one.hashCode(), other.hashCode());
        assertTrue(one.compareTo(other) < 0);
    }

    /// A client can choose patterns and a channel that need many comparisons for each message.
    @Test
    @Timeout(20)
    @Rotates
    void slowPatternsDoNotDelayEveryMessage() {
        var listener = new Listener(2);
        channels.subscribe(listener.session, Kind.PATTERN, Name.of(Slice.of("a*")));
        for (int i = 0; i < 3_000; i++) {
            channels.subscribe(listener.session, Kind.PATTERN, Name.of(Slice.of("*" + "a".repeat(500) + "b" + i)));
        }
        for (int i = 0; i < 30; i++) {
            assertEquals(1, channels.publish(Slice.of("a".repeat(20_000)), Slice.of("m")));
        }
    }
}
