package io.redpoll.chaos.simulation;

import com.google.protobuf.ByteString;
import io.redpoll.node.consensus.EpochTables;
import io.redpoll.node.consensus.FollowerProgress;
import io.redpoll.node.consensus.PartialSync;
import io.redpoll.node.consensus.Quorum;
import io.redpoll.node.journal.Reader;
import io.redpoll.proto.bytes.Memory;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Welcome;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The leader's side of the replication streams.
final class SimulatedFeeds {
    private static final int BATCH_BYTES = 128 << 10;

    /// How long a follower may be silent. Its direction of the connection can break while the other one works.
    private static final long ACK_NS_MAX = 2 * Cluster.SILENCE_NS_MAX;

    private final Machine machine;
    private final SimulatedNode node;
    private final Quorum quorum;
    private final List<Feed> feeds = new ArrayList<>();
    private boolean isWoken;

    SimulatedFeeds(Machine machine, SimulatedNode node, Quorum quorum) {
        this.machine = machine;
        this.node = node;
        this.quorum = quorum;
    }

    /// Accepts a follower's stream. If this node does not lead, the follower tries again.
    void welcome(Hello hello, FollowerLink.Connection connection) {
        node.role().heard(hello);
        if (node.role().isLeading()) {
            var feed = new Feed(hello, connection);
            connection.feed(feed);
            quorum.add(feed);
            feeds.add(feed);
            feed.begin();
        } else {
            connection.endByLeader();
        }
    }

    /// Called when there is something to send.
    void wake() {
        if (!isWoken) {
            isWoken = true;
            machine.after(node, machine.world.microseconds(5, 100), () -> {
                isWoken = false;
                List.copyOf(feeds).forEach(Feed::send);
            });
        }
    }

    void tick() {
        List.copyOf(feeds).forEach(Feed::send);
    }

    void endAll() {
        List.copyOf(feeds).forEach(feed -> feed.end("the leader stepped down"));
    }

    void close() {
        endAll();
    }

    final class Feed implements Quorum.Member {
        private final Hello hello;
        private final FollowerLink.Connection connection;
        private final FollowerProgress progress = new FollowerProgress(machine.nowNs());
        private final long epoch = node.role().ledEpoch();
        private @Nullable Reader reader;
        private boolean isOnline;
        private long sentAtNs = machine.nowNs();

        Feed(Hello hello, FollowerLink.Connection connection) {
            this.hello = hello;
            this.connection = connection;
        }

        void begin() {
            var journal = node.journal();
            var welcome = Welcome.newBuilder()
                    .setLeaderId(node.identity().nodeId())
                    .setShardId(node.identity().shardId())
                    .setEpoch(epoch)
                    .setKeys(node.keys())
                    .addAllHistory(EpochTables.toWire(journal.epochs()));
            var found = PartialSync.find(journal, hello);
            isOnline = true;
            if (found == null) {
                long start = journal.end();
                journal.activate();
                reader = journal.reader(start);
                long common = EpochTables.commonOffset(journal.epochs(), start, hello);
                welcome.setFull(true).setStartOffset(start).setCommonOffset(Math.max(0, common));
                connection.welcome(welcome.build(), node.data().snapshot());
                return;
            }
            reader = found.reader();
            progress.goesOnFrom(found.common());
            welcome.setStartOffset(found.common()).setCommonOffset(found.common());
            connection.welcome(welcome.build(), "");
            if (found.common() < hello.getOffset()) {
                end("the follower is to put aside what it has behind");
            }
        }

        /// Sends new records to the follower. If there are none, sends a heartbeat when it is due, which asks whether
        /// the node still follows.
        void send() {
            var place = reader;
            if (place == null) {
                return;
            }
            while (place.poll(BATCH_BYTES)) {
                var bytes = new byte[place.length()];
                Memory.copy(place.address(), bytes, 0, bytes.length);
                send(Frames.newBuilder().setOffset(place.position()).setBytes(ByteString.copyFrom(bytes)));
            }
            if (place.isLost()) {
                end("the journal was reset");
            } else if (machine.nowNs() - progress.heardAtNs() > ACK_NS_MAX) {
                end("the follower does not answer");
            } else if (progress.isConfirmationDue() || machine.nowNs() - sentAtNs >= Cluster.HEARTBEAT_NS) {
                send(Frames.newBuilder().setOffset(place.end()));
            }
        }

        private void send(Frames.Builder frames) {
            sentAtNs = machine.nowNs();
            progress.asked(sentAtNs);
            connection.frames(frames.setEpoch(epoch)
                    .setSentAtNs(sentAtNs)
                    .setLeaseMs(quorum.leaseMs())
                    .build());
        }

        void acknowledged(Ack ack) {
            progress.acknowledged(ack, machine.nowNs());
            if (progress.isConfirmationDue()) {
                wake();
            }
            node.gate().release();
        }

        @Override
        public String nodeId() {
            return hello.getNodeId();
        }

        @Override
        public boolean isOnline() {
            return isOnline;
        }

        @Override
        public FollowerProgress progress() {
            return progress;
        }

        @Override
        public void confirm(long atNs) {
            progress.confirm(atNs);
            if (progress.isConfirmationDue()) {
                wake();
            }
        }

        @Override
        public void end(String reason) {
            if (!feeds.contains(this)) {
                return;
            }
            isOnline = false;
            quorum.remove(this);
            feeds.remove(this);
            var place = reader;
            reader = null;
            if (place != null) {
                place.close();
            }
            connection.endByLeader();
        }
    }
}
