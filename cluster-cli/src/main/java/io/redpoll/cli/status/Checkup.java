package io.redpoll.cli.status;

import io.redpoll.cli.activity.Counters;
import io.redpoll.cli.cluster.ClusterView;
import io.redpoll.cli.cluster.EmbeddedGroupCheck;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.Json;
import io.redpoll.cli.terminal.NoAnswerException;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Parallel;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.cluster.SlotRanges;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.Role;
import io.redpoll.proto.rpc.ShardEntry;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Collectors;
import tools.jackson.databind.node.ArrayNode;

/// Finds problems of a cluster, by comparing the replies of the sentinels, the nodes' gRPC services and CLUSTER SLOTS.
public final class Checkup {
    public enum Kind {
        WELL,
        /// Worth reporting, but not an error in the cluster's current state.
        WARNING,
        PROBLEM
    }

    /// The result of one check.
    ///
    /// @param remedy what to do about it, with the command if there is one; empty if there is nothing to do
    public record Finding(Kind severity, String text, String remedy) {
        public boolean isProblem() {
            return severity == Kind.PROBLEM;
        }
    }

    /// @param mapBySentinel the cluster map of each sentinel; if a sentinel does not answer,
    ///     `unreachableSentinelErrors` has the reason
    /// @param sentinelAccessErrors why each sentinel that answers does not accept the login of this tool
    /// @param failoverProblems what the sentinels say prevents a failover
    /// @param slotOwnersByNode by node id: for each slot, the id of the master to which the node redirects
    ///     clients. Nodes that do not answer are missing
    /// @param infoByNode by node id: the fields of INFO that [NodeAlerts] needs
    /// @param clientPortErrorByNode by node id: why a node that answers the sentinels does not answer clients
    /// @param accessErrorByNode by node id: why a node refuses these requests
    private record Evidence(
            ClusterView view,
            Map<HostAndPort, ClusterMap> mapBySentinel,
            List<String> unreachableSentinelErrors,
            Set<String> sentinelAccessErrors,
            Set<String> failoverProblems,
            Map<String, List<String>> slotOwnersByNode,
            Map<String, Map<String, String>> infoByNode,
            Map<String, String> clientPortErrorByNode,
            Map<String, String> accessErrorByNode) {
        private static final int CLIENT_TIMEOUT_SECONDS_MAX = 5;

        /// Asks every sentinel for its cluster map, and every node for its state and its CLUSTER SLOTS.
        static Evidence collect(Sentinels sentinels, Credentials credentials, RpcChannels channels) {
            var newestMap = sentinels.readLatestMap();
            var mapByRespondingSentinel = new ConcurrentHashMap<HostAndPort, ClusterMap>();
            var errorByUnreachableSentinel = new ConcurrentHashMap<HostAndPort, String>();
            var sentinelAccessErrors = new ConcurrentSkipListSet<String>();
            var failoverProblems = new ConcurrentSkipListSet<String>();
            Parallel.mapInParallel(sentinels.addresses(), sentinel -> {
                try {
                    mapByRespondingSentinel.put(sentinel, sentinels.readMapOfSentinel(sentinel));
                    failoverProblems.addAll(
                            sentinels.askForRebalanceAdvice(sentinel).getFailoverProblemsList());
                } catch (NoAnswerException e) {
                    errorByUnreachableSentinel.put(sentinel, String.valueOf(e.getMessage()));
                } catch (OperatorException e) {
                    sentinelAccessErrors.add(String.valueOf(e.getMessage()));
                }
                return true;
            });
            var mapBySentinel = new LinkedHashMap<HostAndPort, ClusterMap>();
            var unreachableSentinelErrors = new ArrayList<String>();
            for (var sentinel : sentinels.addresses()) {
                var map = mapByRespondingSentinel.get(sentinel);
                if (errorByUnreachableSentinel.containsKey(sentinel)) {
                    unreachableSentinelErrors.add(errorByUnreachableSentinel.get(sentinel));
                } else if (map != null) {
                    mapBySentinel.put(sentinel, map);
                    newestMap = map.getVersion() > newestMap.getVersion() ? map : newestMap;
                }
            }
            var view = ClusterView.fetch(newestMap, channels, sentinels.readTimeoutSeconds());
            var slotOwnersByNode = new ConcurrentHashMap<String, List<String>>();
            var infoByNode = new ConcurrentHashMap<String, Map<String, String>>();
            var clientPortErrorByNode = new ConcurrentHashMap<String, String>();
            var accessErrorByNode = new ConcurrentHashMap<String, String>();
            int timeoutMs = 1000 * (int) Math.min(CLIENT_TIMEOUT_SECONDS_MAX, sentinels.readTimeoutSeconds());
            var reachableNodes = newestMap.getNodesList().stream()
                    .filter(node -> view.status(node.getId()) != null)
                    .toList();
            Parallel.mapInParallel(reachableNodes, node -> {
                try (var connection = new ServerConnection(HostAndPort.of(node), credentials, timeoutMs)) {
                    slotOwnersByNode.put(node.getId(), readSlotOwners(connection));
                    infoByNode.put(node.getId(), Counters.readInfo(connection, NodeAlerts.INFO_SECTIONS));
                } catch (NoAnswerException e) {
                    clientPortErrorByNode.put(
                            node.getId(), String.valueOf(e.getMessage()).replaceFirst(".* does not answer: ", ""));
                } catch (OperatorException e) {
                    accessErrorByNode.put(node.getId(), String.valueOf(e.getMessage()));
                }
                return true;
            });
            return new Evidence(
                    view,
                    mapBySentinel,
                    unreachableSentinelErrors,
                    sentinelAccessErrors,
                    failoverProblems,
                    slotOwnersByNode,
                    infoByNode,
                    clientPortErrorByNode,
                    accessErrorByNode);
        }

        /// For each slot, the id of the master to which the node redirects clients; an empty text if there is none.
        private static List<String> readSlotOwners(ServerConnection connection) {
            var ownerIdBySlot = new ArrayList<>(Collections.nCopies(HashSlot.COUNT, ""));
            var reply = connection.call(List.of("CLUSTER", "SLOTS"));
            if (reply instanceof String error) {
                throw new OperatorException(connection.address().displayText() + ": " + error.replace("(error) ", ""));
            }
            if (reply instanceof List<?> ranges) {
                for (Object range : ranges) {
                    if (range instanceof List<?> fields
                            && fields.size() > 2
                            && fields.get(0) instanceof Long firstSlot
                            && fields.get(1) instanceof Long lastSlot
                            && fields.get(2) instanceof List<?> masterFields
                            && masterFields.size() > 2) {
                        Collections.fill(
                                ownerIdBySlot.subList(firstSlot.intValue(), lastSlot.intValue() + 1),
                                String.valueOf(masterFields.get(2)));
                    }
                }
            }
            return ownerIdBySlot;
        }
    }

    private final Evidence evidence;
    private final ClusterView view;
    private final List<Finding> findings = new ArrayList<>();

    private Checkup(Evidence evidence) {
        this.evidence = evidence;
        this.view = evidence.view();
    }

    /// Examines a cluster.
    ///
    /// @throws OperatorException if there is no cluster, or if it does not answer
    public static List<Finding> examineCluster(Sentinels sentinels, Credentials credentials, RpcChannels channels) {
        var checkup = new Checkup(Evidence.collect(sentinels, credentials, channels));
        checkup.checkMasters();
        checkup.checkSentinels(EmbeddedGroupCheck.findProblems(checkup.view, channels, sentinels.readTimeoutSeconds()));
        checkup.checkNodesAnswer();
        checkup.checkClientPorts();
        checkup.checkResourceLimits();
        checkup.checkReplicaLinks();
        checkup.checkSlotCoverage();
        checkup.checkSlotRouting();
        checkup.checkRolledBackWrites();
        return List.copyOf(checkup.findings);
    }

    private void checkSentinels(List<String> embeddedGroupProblems) {
        int findingCountBefore = findings.size();
        embeddedGroupProblems.forEach(text -> addProblem(
                text + ": a failover may be impossible",
                "This takes some seconds in a new cluster. If it lasts, read the logs of the nodes."));
        int unreachableCount = evidence.unreachableSentinelErrors().size();
        int sentinelCount = evidence.mapBySentinel().size()
                + evidence.sentinelAccessErrors().size()
                + unreachableCount;
        if (2 * unreachableCount >= sentinelCount) {
            addProblem(
                    "%d of %d sentinels do not answer: reads and writes go on, but a master that fails is not replaced"
                            .formatted(unreachableCount, sentinelCount),
                    "Start the sentinels again: more than half of them must run.");
        }
        evidence.unreachableSentinelErrors().forEach(text -> addProblem(text, "Start this sentinel again."));
        evidence.sentinelAccessErrors()
                .forEach(text -> findings.add(new Finding(
                        Kind.WARNING, text, "Without it, this check cannot tell whether a failover is possible.")));
        evidence.failoverProblems().forEach(text -> addProblem("a failover may be impossible: " + text));
        evidence.mapBySentinel().forEach((sentinel, map) -> {
            if (map.getVersion() != view.map().getVersion()) {
                addProblem(
                        "sentinel %s has map version %d, another has %d"
                                .formatted(
                                        sentinel.displayText(),
                                        map.getVersion(),
                                        view.map().getVersion()),
                        "If this lasts, it does not reach the other sentinels.");
            }
        });
        reportOkIfNoFindingsSince(
                findingCountBefore,
                "the sentinels agree on cluster map version " + view.map().getVersion());
    }

    private void checkNodesAnswer() {
        int findingCountBefore = findings.size();
        view.errorByUnresponsiveNodeId()
                .forEach((id, reason) -> addProblem(
                        "node %s does not answer: %s".formatted(view.address(id).displayText(), reason),
                        "Read the end of its log (often, the disk is full), and start it again. If it is lost for good:"
                                + " cluster-cli forget --down"));
        for (var node : view.map().getNodesList()) {
            var status = view.status(node.getId());
            if (status != null && !status.getSentinelError().isEmpty()) {
                addProblem("node %s gets no cluster map from sentinel %s"
                        .formatted(HostAndPort.of(node).displayText(), status.getSentinelError()));
            }
            if (node.getFailing() && !view.errorByUnresponsiveNodeId().containsKey(node.getId())) {
                addProblem(
                        "node %s answers, but the sentinels consider it down"
                                .formatted(HostAndPort.of(node).displayText()),
                        "If this lasts, repair the network between it and the sentinels.");
            }
        }
        reportOkIfNoFindingsSince(
                findingCountBefore, "all %d nodes answer".formatted(view.map().getNodesCount()));
    }

    public static ArrayNode toJson(List<Finding> findings) {
        var list = Json.newObject().putArray("findings");
        for (var finding : findings) {
            list.addObject()
                    .put("kind", finding.severity().name())
                    .put("text", finding.text())
                    .put("remedy", finding.remedy());
        }
        return list;
    }

    private void checkMasters() {
        int findingCountBefore = findings.size();
        for (var shard : view.map().getShardsList()) {
            var masterStatus = view.status(shard.getMaster());
            boolean hasReplicaActingAsMaster = false;
            for (var id : shard.getReplicasList()) {
                var replicaStatus = view.status(id);
                if (replicaStatus != null && replicaStatus.getRole() == Role.MASTER) {
                    hasReplicaActingAsMaster = true;
                    addProblem(
                            "%s: %s leads, but the map says replica"
                                    .formatted(shard.getName(), view.address(id).displayText()),
                            "If this lasts, it does not reach the sentinels, and what clients write there will be undone:"
                                    + " repair its network, or stop it.");
                }
            }
            if (!hasReplicaActingAsMaster && (masterStatus == null || masterStatus.getRole() != Role.MASTER)) {
                reportMissingMaster(shard);
            } else if (masterStatus != null && masterStatus.getCutOff()) {
                addProblem(
                        "%s: its master %s accepts no writes, because it hears neither sentinels nor all replicas"
                                .formatted(
                                        shard.getName(),
                                        view.address(shard.getMaster()).displayText()),
                        "Start the sentinels again, or repair the network between them and this node.");
            } else if (shard.getJoiningCount() > 0 && shard.getJoiningCount() == shard.getReplicasCount()) {
                addProblem(
                        shard.getName() + ": a failover is impossible, because no replica has caught up yet",
                        "In strict mode, a new replica votes once it has all data. If this lasts, read its log.");
            }
        }
        reportOkIfNoFindingsSince(findingCountBefore, "every shard has exactly one master");
    }

    private void reportMissingMaster(ShardEntry shard) {
        var slotsText = shard.getSlotsCount() == 0
                ? ""
                : ": the keys of slots %s cannot be written".formatted(SlotRanges.format(shard.getSlotsList()));
        var memberIds = ClusterView.memberIds(shard);
        boolean hasCaughtUpMember =
                memberIds.stream().map(view::status).anyMatch(node -> node != null && node.getCaughtUp());
        var unreachableNodesText = memberIds.stream()
                .filter(view.errorByUnresponsiveNodeId()::containsKey)
                .map(id -> view.address(id).displayText())
                .collect(Collectors.joining(", "));
        addProblem(
                "%s has no master%s".formatted(shard.getName(), slotsText),
                hasCaughtUpMember || unreachableNodesText.isEmpty()
                        ? "The sentinels choose one within seconds, if a majority of them runs."
                        : "No node that answers has all data. Start the others again: " + unreachableNodesText);
    }

    private void checkClientPorts() {
        int findingCountBefore = findings.size();
        evidence.clientPortErrorByNode()
                .forEach((id, reason) -> addProblem(
                        "node %s answers the sentinels, but not clients: %s"
                                .formatted(view.address(id).displayText(), reason),
                        "A long command or script may block it: see SLOWLOG, and end a script with SCRIPT KILL."));
        evidence.accessErrorByNode()
                .values()
                .forEach(reason -> addProblem("a check was refused by " + reason, "Check --user and --pass."));
        reportOkIfNoFindingsSince(findingCountBefore, "all running nodes answer clients");
    }

    private void checkResourceLimits() {
        int findingCountBefore = findings.size();
        evidence.infoByNode().forEach((id, info) -> findings.addAll(NodeAlerts.findAlerts(view.address(id), info)));
        reportOkIfNoFindingsSince(findingCountBefore, "no node is short of memory, connections or disk space");
    }

    private void checkReplicaLinks() {
        int findingCountBefore = findings.size();
        for (var shard : view.map().getShardsList()) {
            for (var id : shard.getReplicasList()) {
                var replicaStatus = view.status(id);
                if (replicaStatus != null && replicaStatus.getRole() == Role.REPLICA && !replicaStatus.getLinkUp()) {
                    addProblem(
                            "%s: replica %s is not linked to its master"
                                    .formatted(shard.getName(), view.address(id).displayText()),
                            replicaStatus.getLinkError().isEmpty()
                                    ? "It may still be copying the data. Otherwise, its log says why."
                                    : "Its last attempt failed: " + replicaStatus.getLinkError());
                }
            }
        }
        reportOkIfNoFindingsSince(findingCountBefore, "every replica that answers is linked to its master");
    }

    private void checkSlotCoverage() {
        int findingCountBefore = findings.size();
        var coveredSlots = new BitSet(HashSlot.COUNT);
        for (var shard : view.map().getShardsList()) {
            var doublyOwnedSlots = SlotRanges.of(shard.getSlotsList());
            doublyOwnedSlots.and(coveredSlots);
            if (!doublyOwnedSlots.isEmpty()) {
                addProblem("%s: slots %s belong to another shard, too"
                        .formatted(shard.getName(), SlotRanges.format(SlotRanges.fromBitSet(doublyOwnedSlots))));
            }
            coveredSlots.or(SlotRanges.of(shard.getSlotsList()));
        }
        if (coveredSlots.cardinality() < HashSlot.COUNT) {
            coveredSlots.flip(0, HashSlot.COUNT);
            var unownedRanges = SlotRanges.fromBitSet(coveredSlots);
            addProblem(
                    "slots %s belong to no shard".formatted(SlotRanges.format(unownedRanges)),
                    "CLUSTER ADDSLOTSRANGE %s gives them to the master that gets this command. If a master still has keys in"
                                    .formatted(unownedRanges.stream()
                                            .map(range -> range.getFirst() + " " + range.getLast())
                                            .collect(Collectors.joining(" ")))
                            + " them (CLUSTER COUNTKEYSINSLOT), choose that one.");
        }
        reportOkIfNoFindingsSince(findingCountBefore, "all %d slots belong to a shard".formatted(HashSlot.COUNT));
    }

    private void checkSlotRouting() {
        int findingCountBefore = findings.size();
        evidence.slotOwnersByNode().forEach((id, route) -> {
            var misroutedSlots = new BitSet(HashSlot.COUNT);
            for (var shard : view.map().getShardsList()) {
                misroutedSlots.or(misroutedSlots(shard, route));
            }
            if (!misroutedSlots.isEmpty()) {
                addProblem(
                        "node %s routes slots %s differently from the map"
                                .formatted(
                                        view.address(id).displayText(),
                                        SlotRanges.format(SlotRanges.fromBitSet(misroutedSlots))),
                        "If this lasts, it does not reach the sentinels.");
            }
        });
        reportOkIfNoFindingsSince(findingCountBefore, "all nodes route as in the map");
    }

    private static BitSet misroutedSlots(ShardEntry shard, List<String> ownerIdBySlot) {
        var misroutedSlots = new BitSet(HashSlot.COUNT);
        SlotRanges.of(shard.getSlotsList()).stream()
                .filter(slot -> !ownerIdBySlot.get(slot).equals(shard.getMaster()))
                .forEach(misroutedSlots::set);
        return misroutedSlots;
    }

    /// Reports undone writes, because an operator may want to restore them.
    private void checkRolledBackWrites() {
        view.statusByNodeId().forEach((id, status) -> {
            if (status.getUndoneBytes() > 0) {
                var rollbackFile = status.getUndoneFile();
                findings.add(new Finding(
                        Kind.WARNING,
                        "node %s has undone %,d bytes of writes since its start, which the next master never got; %s"
                                .formatted(
                                        view.address(id).displayText(),
                                        status.getUndoneBytes(),
                                        rollbackFile.isEmpty()
                                                ? "the last of them were not kept"
                                                : "the last of them are in its file " + rollbackFile),
                        ""));
            }
        });
    }

    private void addProblem(String text) {
        addProblem(text, "");
    }

    private void addProblem(String text, String remedy) {
        findings.add(new Finding(Kind.PROBLEM, text, remedy));
    }

    private void reportOkIfNoFindingsSince(int findingCountBefore, String text) {
        if (findings.size() == findingCountBefore) {
            findings.add(new Finding(Kind.WELL, text, ""));
        }
    }
}
