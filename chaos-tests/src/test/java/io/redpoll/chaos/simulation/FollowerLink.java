package io.redpoll.chaos.simulation;

import io.redpoll.node.consensus.EpochTables;
import io.redpoll.node.consensus.Leader;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Welcome;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// The follower's side of the replication stream.
final class FollowerLink {
    private final SimulatedNode node;
    private final Machine machine;
    private final Leader leader;
    private @Nullable Connection connection;
    private boolean isConnected;
    private boolean caughtUp;
    private boolean wantsEverything;
    private long heardAtNs;
    private long leaderSentAtNs;

    /// @param caughtUp whether the data here is complete, even if it is old
    FollowerLink(SimulatedNode node, Leader leader, boolean caughtUp) {
        this.node = node;
        this.machine = node.machine();
        this.leader = leader;
        this.caughtUp = caughtUp;
    }

    Leader leader() {
        return leader;
    }

    /// Whether the follower has received everything that the leader had when the stream began.
    boolean isConnected() {
        return isConnected;
    }

    /// Always false: in the simulation, a full resynchronization is a single message.
    boolean isInFullSync() {
        return false;
    }

    boolean isCaughtUp() {
        return caughtUp;
    }

    void connect() {
        isConnected = false;
        leaderSentAtNs = 0;
        heardAtNs = machine.nowNs();
        var begun = new Connection();
        connection = begun;
        begun.hello();
    }

    void tick() {
        if (machine.nowNs() - heardAtNs > Cluster.SILENCE_NS_MAX) {
            connect();
        }
    }

    void acknowledge() {
        var open = connection;
        if (isConnected && open != null) {
            open.acknowledge(Ack.newBuilder()
                    .setReceived(node.journal().end())
                    .setDurable(node.journal().file().durable())
                    .setSentAtNs(leaderSentAtNs)
                    .build());
        }
    }

    private void welcomed(Welcome welcome, String snapshot) throws IOException {
        var history = EpochTables.fromWire(welcome.getHistoryList());
        if (node.check().accept(welcome, history, leader, false) != null) {
            if (needsOperator(welcome)) {
                machine.after(node, machine.world.milliseconds(1, 600), machine::restartEmpty);
            }
            connection = null;
            return;
        }
        if (welcome.getFull()) {
            node.replace(snapshot, welcome.getStartOffset(), history);
            wantsEverything = false;
            linked();
        } else if (welcome.getCommonOffset() < node.journal().end()) {
            wantsEverything = !node.cutTo(welcome.getCommonOffset());
            connection = null;
            reconnectLater();
        } else {
            linked();
        }
    }

    /// Whether the node has keys from a damaged file and the leader has none. The node then keeps its keys, and its log
    /// asks the operator to decide.
    private boolean needsOperator(Welcome welcome) {
        return welcome.getKeys() == 0
                && welcome.getEpoch() >= node.identity().promisedEpoch()
                && machine.disk().isDamaged()
                && node.journal().epochs().starts().isEmpty();
    }

    private void linked() {
        isConnected = true;
        caughtUp = true;
        node.journal().activate();
        acknowledge();
    }

    private void take(Frames frames) {
        leaderSentAtNs = frames.getSentAtNs();
        if (frames.getLeaseMs() > 0) {
            node.lease().renew(heardAtNs, frames.getLeaseMs());
        }
        if (!frames.getBytes().isEmpty()) {
            node.take(frames.getOffset(), frames.getBytes().toByteArray());
        }
        acknowledge();
    }

    /// A connection to the leader's machine. It breaks if either process ends.
    final class Connection {
        private final Machine other = machine.cluster().machine(leader);
        private final Network.Stream up = machine.network.new Stream(machine.place, other.place);
        private final Network.Stream down = machine.network.new Stream(other.place, machine.place);
        private final Interference interference = machine.interference();
        private Hello hello = Hello.getDefaultInstance();
        private @Nullable SimulatedNode server;
        private SimulatedFeeds.@Nullable Feed feed;

        private Hello newHello() {
            var hello = Hello.newBuilder()
                    .setNodeId(node.identity().nodeId())
                    .setShardId(node.identity().shardId())
                    .setPromisedEpoch(node.identity().promisedEpoch());
            if (!wantsEverything) {
                hello.addAllHistory(EpochTables.toWire(node.journal().epochs()))
                        .setOffset(node.journal().end());
            }
            return hello.build();
        }

        void hello() {
            hello = newHello();
            machine.send(
                    up,
                    () -> other.arrive(() -> {
                        var process = other.process();
                        if (process != null) {
                            server = process;
                            process.feeds().welcome(interference.hello(hello), this);
                        }
                    }));
        }

        void feed(SimulatedFeeds.Feed serving) {
            feed = serving;
        }

        void acknowledge(Ack sent) {
            var ack = interference.ack(sent);
            machine.send(up, () -> {
                var process = server;
                if (process != null) {
                    other.arrive(process, () -> {
                        var serving = feed;
                        if (serving != null) {
                            serving.acknowledged(ack);
                        }
                    });
                }
            });
        }

        void welcome(Welcome sent, String snapshot) {
            var welcome = interference.welcome(sent, hello);
            other.send(down, () -> arrive(() -> welcomed(welcome, snapshot)));
        }

        void frames(Frames sent) {
            var frames = interference.frames(sent);
            other.send(down, () -> arrive(() -> take(frames)));
        }

        void endByLeader() {
            other.send(
                    down,
                    () -> arrive(() -> {
                        if (!isReconnecting()) {
                            reconnectLater();
                        }
                    }));
        }

        private boolean isReconnecting() {
            return connection != this;
        }

        /// Ignores messages of an earlier connection.
        private void arrive(Machine.Task task) {
            machine.arrive(node, () -> {
                if (node.isCurrent(FollowerLink.this) && connection == this) {
                    heardAtNs = machine.nowNs();
                    task.run();
                }
            });
        }
    }

    private void reconnectLater() {
        machine.after(node, machine.world.milliseconds(5, 30), this::reconnect);
    }

    private void reconnect() {
        if (node.isCurrent(this)) {
            connect();
        }
    }
}
