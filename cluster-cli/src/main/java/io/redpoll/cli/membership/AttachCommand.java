package io.redpoll.cli.membership;

import io.redpoll.cli.cluster.ClusterOptions;
import io.redpoll.cli.cluster.ClusterReadyWaiter;
import io.redpoll.cli.cluster.Sentinels;
import io.redpoll.cli.connection.RpcChannels;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Terminal;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.GroupPeer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// Replaces the sentinels inside the nodes of a cluster by sentinel processes.
@Command(
        name = "attach",
        mixinStandardHelpOptions = true,
        description = {
            "Replaces the sentinels inside the nodes of a cluster by sentinel processes.",
            "Start the processes before, with the cluster's secret if there is one. They must not watch any master yet."
        })
public final class AttachCommand implements Callable<Integer> {
    private static final int SENTINELS_MIN = 3;

    private final Terminal terminal;

    @Parameters(
            arity = "1..*",
            split = ",",
            paramLabel = "HOST:PORT",
            description = "The sentinel processes, three or more.")
    private List<HostAndPort> sentinelAddresses = List.of();

    @Option(
            names = "--to",
            paramLabel = "HOST:PORT",
            description = "A node of the cluster (default: " + ClusterOptions.DEFAULT_NODE_HELP + ").")
    private @Nullable HostAndPort clusterSeed;

    @Mixin
    private ClusterReadyWaiter readyWaiter = new ClusterReadyWaiter();

    @Mixin
    private ClusterOptions options = new ClusterOptions();

    public AttachCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        var requestedSentinels = sentinelAddresses.stream().distinct().toList();
        if (requestedSentinels.size() < SENTINELS_MIN) {
            throw new OperatorException("name three sentinels or more: with fewer, none of them may fail");
        }
        try (var channels = new RpcChannels(options.credentials())) {
            var sentinels = options.findSentinels(clusterSeed, channels);
            var group = new SentinelGroup(channels, readyWaiter.startDeadline());
            var members = group.readMembers(SentinelGroup.requireCluster(sentinels.readMap()));
            var report = new AttachmentReport(terminal, options);

            var attachedSentinels =
                    List.copyOf(attachProcesses(requestedSentinels, members, group, sentinels::readMap, report)
                            .values());
            group.awaitMembers(attachedSentinels, sentinels::readMap);
            report.showProgress("the former sentinels leave the group");
            group.removeAllMembersExcept(attachedSentinels);
            group.awaitNodesHaveMap(new Sentinels(attachedSentinels, options.credentials(), channels).readMap());
            members.stream()
                    .map(SentinelGroup::address)
                    .filter(member -> !attachedSentinels.contains(member))
                    .forEach(member -> report.addResult(member, "has left"));
            report.print(attachedSentinels, "The nodes remember them.");
            return 0;
        }
    }

    /// Adds those sentinel processes that are not members yet to the group.
    ///
    /// @return for each process, the address at which the other sentinels reach it
    private static SequencedMap<HostAndPort, HostAndPort> attachProcesses(
            List<HostAndPort> requestedSentinels,
            List<GroupPeer> members,
            SentinelGroup group,
            Supplier<ClusterMap> mapReader,
            AttachmentReport report) {
        var memberAddressBySentinel = new LinkedHashMap<HostAndPort, HostAndPort>();
        var nonMemberSentinels = new ArrayList<HostAndPort>();
        for (var sentinel : requestedSentinels) {
            var reply = group.readGroupMembership(sentinel);
            if (reply != null && members.contains(reply.getSelf())) {
                memberAddressBySentinel.put(sentinel, SentinelGroup.address(reply.getSelf()));
                report.addResult(sentinel, "was in the group already");
            } else {
                nonMemberSentinels.add(sentinel);
            }
        }
        requireAllGroupMembersListed(nonMemberSentinels, group);
        // All processes must leave their former group before the first one joins the cluster's group. Otherwise,
        // their former leader would send its log to the same address.
        var membersAndNewcomers = new ArrayList<>(members);
        for (var sentinel : nonMemberSentinels) {
            report.showProgress("sentinel " + sentinel.displayText() + " leaves its former group");
            var reply = group.releaseFromGroup(sentinel, members);
            if (!reply.getRefusal().isEmpty()) {
                throw new OperatorException(
                        "sentinel " + sentinel.displayText() + " cannot be attached: " + reply.getRefusal());
            }
            var address = SentinelGroup.address(reply.getSelf());
            memberAddressBySentinel.put(sentinel, address);
            membersAndNewcomers.add(SentinelGroup.toPeer(address));
        }
        for (var sentinel : nonMemberSentinels) {
            report.showProgress("sentinel " + sentinel.displayText() + " enters the group of the cluster");
            group.enterGroup(sentinel, membersAndNewcomers);
            if (members.size() > 1) { // a group of one member must get two new members at once
                group.awaitMembers(List.of(Objects.requireNonNull(memberAddressBySentinel.get(sentinel))), mapReader);
            }
            report.addResult(sentinel, "has entered the group");
        }
        return memberAddressBySentinel;
    }

    private static void requireAllGroupMembersListed(List<HostAndPort> nonMemberSentinels, SentinelGroup group) {
        var listedSentinelIds = new ArrayList<String>();
        var peers = new ArrayList<GroupPeer>();
        for (var sentinel : nonMemberSentinels) {
            var reply = group.readGroupMembership(sentinel);
            if (reply != null) {
                listedSentinelIds.add(reply.getSelf().getId());
                peers.addAll(reply.getPeersList());
            }
        }
        for (var peer : peers) {
            if (!listedSentinelIds.contains(peer.getId())) {
                throw new OperatorException(
                        "sentinel " + SentinelGroup.address(peer).displayText()
                                + " is in a group with some of these: name it, too, or stop all and remove their directories");
            }
        }
    }
}
