package io.redpoll.sentinel.health;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.sentinel.channel.Probe;
import java.util.ArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class HeartbeatTest {
    private static final long SECOND_NS = TimeUnit.SECONDS.toNanos(1);

    private boolean isTickWanted = true;
    private long nowNs;
    private int reconnections;

    /// A node that has reached `maxclients`: it replies with an error and disconnects.
    private record HangingUp(Probe.Listener<String> listener) implements Probe {
        @Override
        public void sendRequest() {
            listener.onReply("-ERR max number of clients reached");
            listener.onDisconnect(false);
        }

        @Override
        public void resetConnection() {}

        @Override
        public void close() {}
    }

    @Test
    void aPeerThatHangsUpIsNotAskedAgainAtOnce() {
        MonotonicClock clock = () -> 123_456_789;
        var heartbeat = new Heartbeat<String>(
                clock, new SuspendAwareClock(clock), HangingUp::new, reply -> true, () -> isTickWanted = true);
        int ticks = 0;
        while (isTickWanted && ticks < 100) {
            isTickWanted = false;
            heartbeat.tick(SECOND_NS);
            ticks++;
        }
        assertTrue(ticks < 5, ticks + " questions without a pause");
    }

    /// A peer that needs two and a half timeouts for each reply. A reply is lost if its connection is closed.
    private final class SlowPeer implements Probe {
        private final Listener<String> listener;
        private long answerAtNs = Long.MAX_VALUE;

        SlowPeer(Listener<String> listener) {
            this.listener = listener;
        }

        void answerIfDue() {
            if (nowNs >= answerAtNs) {
                answerAtNs = Long.MAX_VALUE;
                listener.onReply("+PONG");
            }
        }

        @Override
        public void sendRequest() {
            answerAtNs = nowNs + 5 * SECOND_NS / 2;
        }

        @Override
        public void resetConnection() {
            reconnections++;
        }

        @Override
        public void close() {}
    }

    @Test
    void slowPeerGetsMoreTimeInsteadOfNewConnections() {
        MonotonicClock clock = () -> nowNs;
        var peers = new ArrayList<SlowPeer>();
        var replies = new ArrayList<String>();
        var heartbeat = new Heartbeat<String>(
                clock,
                new SuspendAwareClock(clock),
                listener -> {
                    peers.add(new SlowPeer(listener));
                    return peers.getFirst();
                },
                replies::add,
                () -> {});
        for (; nowNs < 60 * SECOND_NS; nowNs += SECOND_NS / 10) {
            peers.getFirst().answerIfDue();
            heartbeat.tick(SECOND_NS);
        }
        assertEquals(0, reconnections);
        assertTrue(replies.size() > 20, replies.size() + " replies");
    }

    @Test
    void firstReplyMayTakeLongerThanLaterOnes() {
        MonotonicClock clock = () -> nowNs;
        var time = new SuspendAwareClock(clock);
        var heartbeat = new Heartbeat<String>(clock, time, SlowPeer::new, reply -> true, () -> {});
        time.planNextTick(60 * SECOND_NS);
        for (; nowNs < 5 * SECOND_NS; nowNs += SECOND_NS / 10) {
            heartbeat.tick(SECOND_NS);
        }
        assertEquals(0, reconnections);
        assertEquals(0, heartbeat.silenceNs(0));

        nowNs = 10 * SECOND_NS;
        heartbeat.tick(SECOND_NS);
        assertEquals(10 * SECOND_NS, heartbeat.silenceNs(0));
    }
}
