package io.redpoll.node.conversion;

import com.google.common.collect.Maps;
import io.grpc.stub.StreamObserver;
import io.redpoll.node.cluster.ClusterMeetService;
import io.redpoll.node.cluster.ControlLink;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.cluster.SlotState;
import io.redpoll.node.store.Keyspace;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.cluster.MapCheck;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ConversionGrpc;
import io.redpoll.proto.rpc.ConversionRequest;
import io.redpoll.proto.rpc.ConversionStatus;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Brings a node that has started on the directory of a Redis Cluster node into the same cluster.
///
/// Each node asks all others repeatedly ([NodeSurvey]). They [choose a founder][FounderVote], which builds the
/// [map][ConvertedMap] and gives it to the sentinels. The others, also those that start much later, find that map in a
/// reply and join. Until then a node serves no slots, and its data does not change.
public final class Conversion extends ConversionGrpc.ConversionImplBase implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Conversion.class.getName());

    /// How long a majority waits for the other nodes, whose files may be newer.
    private static final Duration MISSING_NODES_WAIT = Duration.ofSeconds(15);

    /// The pause between two rounds grows with the cluster, because each node asks all others.
    private static final int PAUSE_MS_PER_NODE = 40;

    private static final Duration CLOSE_WAIT_MAX = Duration.ofSeconds(2);
    private static final int NODES_IN_LOG_LINE_MAX = 10;
    private static final int DATABASE = 0;

    private final ConversionState conversionState;
    private final NodeSurvey survey;
    private final ServingState servingState;
    private final ControlLink controlLink;
    private final ClusterMeetService meetService;
    private final Keyspace keyspace;
    private final MonotonicClock clock;
    private final Thread conversionThread =
            Thread.ofVirtual().name("conversion").unstarted(this::run);

    // The following are used only by that thread.
    private @Nullable Long quorumSinceNs;
    private String lastWaitReason = "";

    /// Whether this node has been elected. It then keeps its vote, because a failed proposal may still take effect.
    private boolean isFounder;

    public Conversion(
            ConversionState conversionState,
            NodeSurvey survey,
            ServingState servingState,
            ControlLink controlLink,
            ClusterMeetService meetService,
            Keyspace keyspace,
            MonotonicClock clock) {
        this.conversionState = conversionState;
        this.survey = survey;
        this.servingState = servingState;
        this.controlLink = controlLink;
        this.meetService = meetService;
        this.keyspace = keyspace;
        this.clock = clock;
        servingState.setConverting(!conversionState.isDone());
    }

    /// Begins in the background, if there is something to convert. Called when the data is loaded.
    public void start() {
        if (!conversionState.isDone()) {
            var own = ownFile().myself();
            LOG.info("Taking the cluster over from nodes.conf: this is node " + own.id() + " of "
                    + ownFile().lines().size() + ", a " + (own.isMaster() ? "master" : "replica of " + own.masterId()));
            conversionThread.start();
        }
    }

    private NodesFile ownFile() {
        return conversionState.nodesFile().orElseThrow();
    }

    private void run() {
        try {
            while (!tryComplete()) {
                Thread.sleep((long) PAUSE_MS_PER_NODE * survey.files().nodeIds().size());
            }
        } catch (InterruptedException closing) {
            // The next start continues.
        }
    }

    private boolean tryComplete() throws InterruptedException {
        try {
            var waitReason = isInMap() ? null : runRound();
            if (isInMap()) {
                conversionState.saveDone();
                servingState.setConverting(false);
                logResult(servingState.slotMap());
                return true;
            }
            logIfNew(waitReason);
        } catch (IOException | RuntimeException e) {
            logIfNew(ErrorText.of(e));
        }
        return false;
    }

    private boolean isInMap() {
        return servingState.slotMap().node(ownId()) != null;
    }

    private String ownId() {
        return controlLink.ownNode().getId();
    }

    /// Returns what this node waits for, if an operator should know.
    private @Nullable String runRound() throws IOException, InterruptedException {
        var round = survey.askAll();
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (round.map.get().getVersion() > 0) {
            return join(round.map.get());
        }
        var running = new TreeMap<>(round.waiting);
        running.put(ownId(), ownStatus().build());
        var vote = new FounderVote(survey.files(), Maps.transformValues(running, ConversionStatus::getFounderId));
        var waitReason = reasonToWait(round, running.keySet(), vote);
        var nextVote = isFounder ? ownId() : vote.nextVoteOf(ownId(), waitReason == null);
        if (!nextVote.equals(conversionState.founderId())) {
            conversionState.saveVote(nextVote);
            return null;
        }
        if (waitReason == null && vote.isElected(ownId())) {
            isFounder = true;
            return found(running);
        }
        boolean isCandidateMissing = !nextVote.isEmpty() && !running.containsKey(nextVote);
        return isCandidateMissing
                ? "waiting for " + describeNode(nextVote) + ", which was chosen to start the cluster"
                : waitReason;
    }

    private @Nullable String reasonToWait(NodeSurvey.Round round, Collection<String> runningIds, FounderVote vote) {
        if (!round.obstacles.isEmpty()) {
            var first = round.obstacles.firstEntry();
            return "waiting for " + describeNode(first.getKey()) + ": " + first.getValue();
        }
        var missing = survey.files().nodeIds().stream()
                .filter(id -> !runningIds.contains(id))
                .toList();
        if (!vote.hasQuorum()) {
            quorumSinceNs = null;
            return "too few nodes answer. Start these, or send CLUSTER MEET with their new addresses: "
                    + describeNodes(missing);
        }
        long sinceNs = quorumSinceNs == null ? clock.nowNs() : quorumSinceNs;
        quorumSinceNs = sinceNs;
        var expected =
                missing.stream().filter(id -> !survey.files().isFailed(id)).toList();
        return expected.isEmpty() || clock.nowNs() - sinceNs >= MISSING_NODES_WAIT.toNanos()
                ? null
                : "waiting up to " + MISSING_NODES_WAIT.toSeconds() + " s for " + describeNodes(expected);
    }

    private String describeNodes(List<String> ids) {
        return ids.stream().limit(NODES_IN_LOG_LINE_MAX).map(this::describeNode).collect(Collectors.joining(", "));
    }

    private String describeNode(String id) {
        var addresses = survey.addressesOf(id);
        return "node " + id + (addresses.isEmpty() ? "" : " at " + addresses.getFirst());
    }

    private @Nullable String found(Map<String, ConversionStatus> running) throws IOException, InterruptedException {
        var converted = new ConvertedMap(survey.files(), running, survey.usesTls());
        MapCheck.validateAndEstimateHeapBytes(converted.map());
        var refusal = meetService.foundCluster(converted.map());
        if (isInMap()) {
            converted.warnings().forEach(LOG::warning);
        }
        return refusal;
    }

    /// Joins, unless the cluster was founded without knowing that this node had replaced the master in its map.
    private @Nullable String join(ClusterMap map) {
        MapCheck.validateAndEstimateHeapBytes(map);
        var shard = new SlotMap(map, ownId()).shardOfNode(ownId());
        var own = ownFile().myself();
        if (shard == null || shard.getMaster().equals(ownId()) || !own.isMaster() || keyspace.keyCount(DATABASE) == 0) {
            return meetService.enterCluster(map);
        }
        var keptData = ". The data here is kept. To discard it and join, start this node without its RDB and"
                + " append-only files";
        if (!survey.files().hasFileOf(shard.getMaster())) {
            return "waiting for the nodes.conf of " + describeNode(shard.getMaster())
                    + ", the master of this shard, to know whose data is newer" + keptData;
        }
        if (own.supersedes(survey.files().lineOf(shard.getMaster()))) {
            return "this node had replaced " + describeNode(shard.getMaster())
                    + " as master, but the cluster has started with the older data of that node" + keptData;
        }
        return meetService.enterCluster(map);
    }

    private void logIfNew(@Nullable String waitReason) {
        if (waitReason != null && !waitReason.equals(lastWaitReason)) {
            lastWaitReason = waitReason;
            LOG.log(Level.WARNING, "Cannot take the cluster over from nodes.conf yet: {0}", waitReason);
        }
    }

    private void logResult(SlotMap slots) {
        LOG.info("Took the cluster over from nodes.conf: " + slots.nodes().size() + " nodes in "
                + slots.shards().size()
                + " shards, and this node is a " + (slots.isMaster() ? "master" : "replica")
                + ". The file stays as it is, and is not used any more");
        var foreign = new BitSet();
        IntStream.range(0, HashSlot.COUNT)
                .filter(slot -> slots.stateOf(slot) == SlotState.FOREIGN && keyspace.keyCount(DATABASE, slot) > 0)
                .forEach(foreign::set);
        if (slots.isMaster() && !foreign.isEmpty()) {
            LOG.warning("This node has keys in slots that it does not own. They are kept, but not served: "
                    + SlotRanges.format(SlotRanges.fromBitSet(foreign)));
        }
    }

    @Override
    public void describe(ConversionRequest request, StreamObserver<ConversionStatus> replies) {
        survey.onCalledBy(request.getSender());
        var status = ownStatus();
        if (controlLink.isInCluster()) {
            status.setMap(servingState.slotMap().clusterMap());
        }
        if (request.getWithNodesFile()) {
            conversionState.nodesFile().map(NodesFile::text).ifPresent(status::setNodesFile);
        }
        if (request.getWithFoundNodes()) {
            status.addAllFoundNodes(survey.foundNodes());
        }
        replies.onNext(status.build());
        replies.onCompleted();
    }

    private ConversionStatus.Builder ownStatus() {
        var status = ConversionStatus.newBuilder().setNode(controlLink.ownNode());
        return conversionState.isDone()
                ? status
                : status.setWaiting(true)
                        .setFounderId(conversionState.founderId())
                        .setKeys(keyCountOfShard());
    }

    /// A replica that has changed its master may still have the file of its former shard. Those keys do not count.
    private long keyCountOfShard() {
        var own = ownFile().myself();
        if (own.isMaster()) {
            return keyspace.keyCount(DATABASE);
        }
        var slots = ownFile().lineOf(own.masterId()).map(NodeLine::slots).orElse(List.of());
        return SlotRanges.of(slots).stream()
                .mapToLong(slot -> keyspace.keyCount(DATABASE, slot))
                .sum();
    }

    @Override
    public void close() {
        conversionThread.interrupt();
        try {
            if (conversionThread.isAlive()) {
                conversionThread.join(CLOSE_WAIT_MAX);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
