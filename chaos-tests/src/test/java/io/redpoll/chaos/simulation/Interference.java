package io.redpoll.chaos.simulation;

import io.redpoll.node.journal.EpochTable;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Frames;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.Welcome;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// Breaks rules of replication, so that tests can check whether the simulation notices: it changes messages in
/// transit, and what the production code sees of its disk, its clock and its connections. This class changes nothing;
/// subclasses each break one rule.
class Interference {
    /// Whether an fsync of this file reports success but does nothing.
    boolean isDeceptive(Path file) {
        return false;
    }

    /// Whether an fsync is repeated after an I/O error, instead of reporting the error.
    boolean retriesFsync() {
        return false;
    }

    /// Called before a node starts from this disk.
    void beforeStart(SimulatedDisk disk) {}

    /// The clock by which a master checks its lease.
    MonotonicClock gateClock(Machine machine) {
        return machine;
    }

    /// Whether a replica continues to accept records of its master after it has promised a newer epoch.
    boolean keepsStreamAfterPromise() {
        return false;
    }

    /// The largest clock drift of a machine, fast or slow. Leases tolerate a difference of 1 % between two machines.
    double driftMax() {
        return 0.004;
    }

    Hello hello(Hello sent) {
        return sent;
    }

    /// @param hello the message to which this is the reply
    Welcome welcome(Welcome sent, Hello hello) {
        return sent;
    }

    Frames frames(Frames sent) {
        return sent;
    }

    Ack ack(Ack sent) {
        return sent;
    }

    /// A node's reply to the request for a promise, as the sentinel counts it in the election. The winner's
    /// `LeadRequest` is made from the unchanged reply.
    ///
    /// @param history the epoch table of that node
    PromiseReply promise(PromiseReply sent, EpochTable history) {
        return sent;
    }

    /// The shard by which a sentinel counts the votes of an election.
    Shard electing(Shard stored) {
        return stored;
    }

    /// A master's reply as the sentinels receive it, with the nodes that have all acknowledged writes.
    AgreeReply agree(AgreeReply sent, Shard shard) {
        return sent;
    }

    /// A reply that the sentinels commit without asking the master; null if they ask.
    @Nullable
    AgreeReply assumedReply(Shard shard) {
        return null;
    }

    /// A sentinel's entry as it is applied to a state.
    ControlEntry entry(ControlEntry sent, ControlState state) {
        return sent;
    }
}
