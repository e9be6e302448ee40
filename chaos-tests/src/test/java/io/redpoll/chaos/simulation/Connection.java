package io.redpoll.chaos.simulation;

import io.redpoll.node.shard.Feed;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.MasterMessage;
import io.redpoll.proto.rpc.Refusal;
import io.redpoll.proto.rpc.ReplicaMessage;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A connection from a [FeedReceiver] to the [Feed] of its master. It breaks if either process ends.
final class Connection implements Feed.Transport {
    /// As with TCP, a connection ends after this time if only one of its directions works.
    private static final long ONE_WAY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(2 * Cluster.SILENCE_MS_MAX);

    private final Dialer dialer;
    private final Machine client;
    private final Machine server;
    private final Network.Stream up;
    private final Network.Stream down;
    private final Interference interference;

    private Hello hello = Hello.getDefaultInstance();
    private @Nullable SimulatedNode master;
    private @Nullable Feed feed;
    private boolean isWoken;

    /// The replica's end of its connections.
    static final class Dialer implements FeedReceiver.Transport {
        private final SimulatedNode node;
        private @Nullable FeedReceiver receiver;
        private @Nullable Connection current;

        Dialer(SimulatedNode node) {
            this.node = node;
        }

        void receiver(FeedReceiver created) {
            receiver = created;
        }

        @Override
        public void connect(Master master) {
            current = new Connection(this, node.machine().cluster().machine(master));
        }

        @Override
        public void send(ReplicaMessage message) {
            Objects.requireNonNull(current).sendUp(message);
        }

        @Override
        public void disconnect() {
            current = null;
        }

        @Override
        public void schedule(Runnable task, long delayMs) {
            node.machine().after(node, TimeUnit.MILLISECONDS.toNanos(delayMs), task::run);
        }
    }

    private Connection(Dialer dialer, Machine server) {
        this.dialer = dialer;
        this.client = dialer.node.machine();
        this.server = server;
        this.up = client.network.new Stream(client.place, server.place);
        this.down = client.network.new Stream(server.place, client.place);
        this.interference = client.interference();
    }

    private void sendUp(ReplicaMessage message) {
        if (message.hasHello()) {
            hello = message.getHello();
            client.send(up, () -> server.arrive(this::accept));
            return;
        }
        var ack = interference.ack(message.getAck());
        client.send(up, () -> {
            var process = master;
            if (process != null) {
                server.arrive(process, () -> {
                    if (feed != null) {
                        feed.onAck(ack);
                        process.gate().releaseSafeReplies();
                    }
                });
            }
        });
    }

    private void accept() {
        var process = Objects.requireNonNull(server.process());
        var accepted = process.feed(interference.hello(hello), this);
        if (accepted == null) {
            send(MasterMessage.newBuilder()
                    .setRefusal(Refusal.newBuilder().setReason("not the master"))
                    .build());
            return;
        }
        master = process;
        feed = accepted;
        if (accepted.tryPartialSync() < 0) {
            process.sendSnapshot(accepted);
        }
        wake();
    }

    @Override
    public boolean isReady() {
        return true;
    }

    @Override
    public void send(MasterMessage message) {
        var copy = copy(message).toBuilder();
        if (copy.hasWelcome()) {
            copy.setWelcome(interference.welcome(copy.getWelcome(), hello));
        } else if (copy.hasFrames()) {
            copy.setFrames(interference.frames(copy.getFrames()));
        }
        server.send(down, () -> client.arrive(dialer.node, () -> receive(copy.build())));
    }

    private static MasterMessage copy(MasterMessage message) {
        try {
            return MasterMessage.parseFrom(message.toByteArray());
        } catch (IOException impossible) {
            throw new AssertionError(impossible);
        }
    }

    /// In production, a replica tries again after an error. Here, it would hide a fault of the master.
    private void receive(MasterMessage message) {
        var receiver = Objects.requireNonNull(dialer.receiver);
        if (dialer.current == this) {
            receiver.onMessage(message);
            if (receiver.linkError().contains("does not continue")) {
                throw new AssertionError(receiver.linkError());
            }
        }
    }

    @Override
    public void wake() {
        var process = master;
        if (process != null && !isWoken) {
            isWoken = true;
            server.after(process, server.world.microseconds(5, 100), () -> sendDue(process));
        }
    }

    private void sendDue(SimulatedNode process) {
        isWoken = false;
        var open = feed;
        if (open == null) {
            return;
        }
        if (open.checkHasEnded()) {
            feed = null;
            process.closed(open, this);
            send(open.closeAndBuildRefusal());
            return;
        }
        open.sendRecordsOrHeartbeat();
        if (!open.trySleepUntilAppend()) {
            wake();
        }
    }

    /// Called regularly by the master.
    void tick() {
        var open = Objects.requireNonNull(feed);
        if (server.nowNs() - open.progress().lastHeardAtNs() > ONE_WAY_NS_MAX) {
            open.disconnect("the connection was lost");
        } else if (open.timeUntilHeartbeatNs() <= 0) {
            wake();
        }
    }

    void end(String reason) {
        Objects.requireNonNull(feed).disconnect(reason);
    }

    /// Releases the master's journal after its process has ended.
    void free() {
        var ignored = Objects.requireNonNull(feed).closeAndBuildRefusal();
    }
}
