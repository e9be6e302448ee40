package io.redpoll.chaos.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.fail;

import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.shard.EpochTables;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.rpc.Ack;
import io.redpoll.proto.rpc.AgreeReply;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Hello;
import io.redpoll.proto.rpc.Position;
import io.redpoll.proto.rpc.PromiseReply;
import io.redpoll.proto.rpc.Welcome;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/// The simulation notices if a rule of strict replication is broken. Each test breaks one, and some seed has to lose
/// data or give a wrong reply. `-Dsimulation.first=N` searches from that seed, instead of from one that is known to
/// fail.
class BrokenRulesTest {
    private static final int SEEDS = Integer.getInteger("simulation.seeds", 2_000);

    /// Kept in a field, because a logger without references loses its level.
    private static final Logger LOG = Logger.getLogger("io.redpoll");

    private String name = "";

    @BeforeAll
    static void logNothing() {
        LOG.setLevel(Level.OFF);
    }

    @BeforeEach
    void rememberTestName(TestInfo test) {
        name = test.getDisplayName();
    }

    /// @param known the first seed to try; choose a seed that is known to fail, so that the test is quick
    private void assertFound(long known, Interference interference) {
        long first = Long.getLong("simulation.first", known);
        long beganNs = System.nanoTime();
        for (long seed = first; seed < first + SEEDS; seed++) {
            if (Simulation.run(seed, interference).isUnsafe()) {
                System.out.printf("%s: seed %d, after %d ms%n", name, seed, (System.nanoTime() - beganNs) / 1_000_000);
                assertEquals(List.of(), Simulation.run(seed, new Interference()).violations(), "with all rules");
                return;
            }
        }
        fail("none of " + SEEDS + " seeds fails");
    }

    /// The position after the record that begins an epoch.
    private static long endOfNoOp(EpochTable.Start start) {
        return start.offset()
                + Frame.frameBytesForPayload(Long.BYTES + start.coordinator().length());
    }

    @Test
    void detectsAcknowledgingWritesBeforeFsync() {
        assertFound(1, new Interference() {
            @Override
            boolean isDeceptive(Path file) {
                return file.toString().endsWith(".incr.aof");
            }
        });
    }

    @Test
    void detectsPromisesWithoutFsync() {
        assertFound(896, new Interference() {
            @Override
            boolean isDeceptive(Path file) {
                return file.endsWith("node.state");
            }
        });
    }

    @Test
    void detectsElectingLongestJournalOfOlderEpoch() {
        assertFound(45, new Interference() {
            @Override
            PromiseReply promise(PromiseReply sent, EpochTable history) {
                return sent.toBuilder()
                        .setPosition(sent.getPosition().toBuilder().setEpoch(1))
                        .build();
            }
        });
    }

    /// A node with an empty directory has a new id and no vote anyway. So this one loses only its journal.
    @Test
    void detectsVotingAndPromotionWithoutAllData() {
        assertFound(491, new Interference() {
            @Override
            void beforeStart(SimulatedDisk disk) {
                disk.emptyDamagedFile();
            }

            @Override
            PromiseReply promise(PromiseReply sent, EpochTable history) {
                return sent.toBuilder().setCaughtUp(true).build();
            }
        });
    }

    @Test
    void detectsElectionWithTooFewNodes() {
        assertFound(37, new Interference() {
            @Override
            Shard electing(Shard stored) {
                var entry = stored.entry().toBuilder().setStrictReplicas(stored.strictReplicaCount() + 1);
                return new Shard(stored.isStandalone(), entry.build(), stored.nodes(), stored.directives());
            }
        });
    }

    @Test
    void detectsVoterRemovalWithoutAskingMaster() {
        assertFound(216, new Interference() {
            @Override
            @Nullable
            AgreeReply assumedReply(Shard shard) {
                return shard.entry().getLeavingCount() == 0
                        ? null
                        : AgreeReply.newBuilder()
                                .setEpoch(shard.epoch())
                                .setStrictReplicas(shard.strictReplicaCount())
                                .addAllHolders(shard.voterIds())
                                .build();
            }
        });
    }

    @Test
    void detectsVoterChangeBeforeReplicasCatchUp() {
        assertFound(207, new Interference() {
            @Override
            AgreeReply agree(AgreeReply sent, Shard shard) {
                return sent.toBuilder().addAllHolders(shard.nodeIds()).build();
            }
        });
    }

    @Test
    void detectsVoterChangeOnOutdatedMasterReply() {
        assertFound(57, new Interference() {
            @Override
            ControlEntry entry(ControlEntry sent, ControlState state) {
                if (!sent.hasStrict()) {
                    return sent;
                }
                long version = state.shards().getFirst().entry().getVotersVersion();
                return sent.toBuilder()
                        .setStrict(sent.getStrict().toBuilder().setVotersVersion(version))
                        .build();
            }
        });
    }

    @Test
    void detectsReadsWithoutAskingReplicas() {
        assertFound(15, new Interference() {
            @Override
            Ack ack(Ack sent) {
                return sent.toBuilder()
                        .setSentAtNs(sent.getSentAtNs() + TimeUnit.SECONDS.toNanos(1))
                        .build();
            }
        });
    }

    @Test
    void detectsRepliesThatDoNotWaitForReplicas() {
        assertFound(22, new Interference() {
            @Override
            Ack ack(Ack sent) {
                return sent.toBuilder()
                        .setReceived(Long.MAX_VALUE)
                        .setDurable(Long.MAX_VALUE)
                        .build();
            }
        });
    }

    /// The record that begins an epoch is the no-op. Elections see the journals as they would be without such records.
    @Test
    void detectsNewMasterSkippingNoOp() {
        assertFound(209, new Interference() {
            @Override
            PromiseReply promise(PromiseReply sent, EpochTable history) {
                long end = sent.getPosition().getOffset();
                for (var start : history.epochStarts().reversed()) {
                    if (endOfNoOp(start) == end) {
                        end = start.offset();
                    }
                }
                return sent.toBuilder()
                        .setPosition(Position.newBuilder()
                                .setEpoch(history.truncatedAt(end).epoch())
                                .setOffset(end))
                        .build();
            }
        });
    }

    /// The master checks its lease at the beginning of an iteration of the event loop, and not after each read.
    @Test
    void detectsLeaseCheckedBeforeRead() {
        assertFound(26, new Interference() {
            @Override
            MonotonicClock gateClock(Machine machine) {
                return machine::iterationBeganAtNs;
            }
        });
    }

    /// A replica of a new master removes all writes of earlier epochs, and not only those that the master lacks.
    @Test
    void detectsReplicasTruncatingTooFar() {
        assertFound(178, new Interference() {
            @Override
            Welcome welcome(Welcome sent, Hello hello) {
                var history = hello.getHistoryList();
                if (sent.getFull() || history.getLast().getEpoch() == sent.getEpoch()) {
                    return sent;
                }
                var first = EpochTables.fromWire(history).epochStarts().getFirst();
                return sent.toBuilder().setCommonOffset(endOfNoOp(first)).build();
            }
        });
    }

    @Test
    void detectsReplicasIgnoringPromisedEpoch() {
        assertFound(494, new Interference() {
            @Override
            boolean keepsStreamAfterPromise() {
                return true;
            }
        });
    }

    @Test
    void detectsRetryOfFailedFsync() {
        assertFound(745, new Interference() {
            @Override
            boolean retriesFsync() {
                return true;
            }
        });
    }

    @Test
    void detectsTruncationOfDamagedJournal() {
        assertFound(1340, new Interference() {
            @Override
            void beforeStart(SimulatedDisk disk) {
                disk.cutAtDamage();
            }
        });
    }
}
