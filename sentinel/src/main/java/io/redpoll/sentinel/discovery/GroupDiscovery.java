package io.redpoll.sentinel.discovery;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Status;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerErrors;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.failover.Authority;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/// Finds the other sentinels of the monitored masters, and moves this sentinel to their group if [GroupChoice] says so.
///
/// Addresses come from hello messages and `known-sentinel` lines. A sentinel counts only after it has accepted our
/// login, and only if it monitors one of our masters or has removed us from its group. Safe for use by any thread.
public final class GroupDiscovery implements AutoCloseable {
    /// How long a group of one listens for others before it changes a master or its replicas.
    private static final long DISCOVERY_WAIT_NS =
            TimeUnit.MILLISECONDS.toNanos(HelloChannels.PUBLISH_PERIOD_MS * 3 / 2);

    /// How often sentinels are asked that send no hello messages.
    private static final long SURVEY_PERIOD_NS = TimeUnit.SECONDS.toNanos(1);

    /// After this many election timeouts without a leader, the group has probably lost its majority.
    private static final int LEADERLESS_ELECTION_TIMEOUTS_MAX = 3;

    /// The pause between two attempts to recover from a failed move. Each uses up one of the limited changes.
    private static final long RECOVERY_RETRY_DELAY_NS = TimeUnit.SECONDS.toNanos(10);

    private static final int DISTINCT_WARNINGS_MAX = 64;
    private static final int WARNING_LENGTH_MAX = 1 << 10;

    private final String sentinelId;
    private final boolean isFormedByDiscovery;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final Events events;
    private final List<HostAndPort> configuredPeers;
    private final HelloChannels helloChannels;
    private final GroupChanges groupChanges;

    /// The last answers of sentinels in other groups that monitor a common master.
    private volatile List<GroupView> otherGroupViews = List.of();

    /// The masters whose other sentinels have had time to announce themselves.
    private volatile Set<String> mastersPastDiscoveryWait = Set.of();

    private volatile String lastWarning = "";

    @GuardedBy("this")
    private final Map<String, Long> listeningSinceNsByMaster = new HashMap<>();

    @GuardedBy("this")
    private final Set<String> loggedWarnings = new HashSet<>();

    @GuardedBy("this")
    private long leaderSeenAtNs = System.nanoTime();

    @GuardedBy("this")
    private long lastSurveyAtNs = System.nanoTime() - SURVEY_PERIOD_NS;

    @GuardedBy("this")
    private long lastRecoveryAttemptAtNs = System.nanoTime() - RECOVERY_RETRY_DELAY_NS;

    /// Used only during a survey, which holds the lock.
    private final SurveyOrder surveyOrder = new SurveyOrder();

    /// @param ownSentinelEntry returns the entry of this sentinel
    /// @param isFormedByDiscovery whether the group has no configured members, and so is not meant for a cluster
    /// @param configuredPeers the addresses of `known-sentinel` lines
    /// @param tls the TLS context for connections to nodes
    public GroupDiscovery(
            Supplier<SentinelEntry> ownSentinelEntry,
            boolean isFormedByDiscovery,
            List<HostAndPort> configuredPeers,
            ControlGroup group,
            RpcChannels channels,
            TlsContext tls,
            Events events) {
        this.sentinelId = ownSentinelEntry.get().getId();
        this.isFormedByDiscovery = isFormedByDiscovery;
        this.configuredPeers = List.copyOf(configuredPeers);
        this.group = group;
        this.channels = channels;
        this.events = events;
        helloChannels = new HelloChannels(sentinelId, group, channels, tls, events);
        groupChanges = new GroupChanges(ownSentinelEntry, group, channels, events);
    }

    /// Asks the sentinels that were heard of since the last call, and moves to a better group. May take seconds.
    public synchronized void surveyAndMoveToBetterGroup() throws InterruptedException {
        recoverFromFailedGroupSwitch();
        long startedAtNs = System.nanoTime();
        var standaloneShards =
                group.state().shards().stream().filter(Shard::isStandalone).toList();
        helloChannels.updateConnections(standaloneShards);
        if (standaloneShards.isEmpty() || group.leaderAddress().isPresent()) {
            leaderSeenAtNs = startedAtNs;
        }
        var members = group.establishedPeers();
        var helloSenders = helloChannels.drainHelloSenders().stream()
                .filter(sender -> !members.contains(sender) && !sender.equals(group.selfAsPeer()))
                .map(Peer::address)
                .toList();
        boolean mayHaveBeenRemoved =
                isFormedByDiscovery && group.leaderAddress().isEmpty();
        if (standaloneShards.isEmpty() && !mayHaveBeenRemoved) {
            otherGroupViews = List.of();
        } else if (!helloSenders.isEmpty() || startedAtNs - lastSurveyAtNs >= SURVEY_PERIOD_NS) {
            lastSurveyAtNs = startedAtNs;
            moveToBetterGroupIfAny(surveySentinels(helloSenders), startedAtNs - leaderSeenAtNs);
        }
        updateMastersPastDiscoveryWait(standaloneShards, startedAtNs);
    }

    /// The state from before the move is still shown, so the new group gets all its masters.
    private synchronized void recoverFromFailedGroupSwitch() throws InterruptedException {
        if (group.isBetweenGroups() && System.nanoTime() - lastRecoveryAttemptAtNs >= RECOVERY_RETRY_DELAY_NS) {
            try {
                groupChanges.startGroupOfOne();
            } catch (IOException failed) {
                warnOnce("Cannot start a group of one: " + failed.getMessage());
            }
            lastRecoveryAttemptAtNs = System.nanoTime();
        }
    }

    private synchronized void moveToBetterGroupIfAny(List<GroupView> reportedViews, long timeWithoutLeaderNs)
            throws InterruptedException {
        var state = group.state();
        var ownView = GroupView.ofThisSentinel(sentinelId, group);
        var sentinelWithSameId = reportedViews.stream()
                .filter(answer -> answer.reportingSentinelId().equals(sentinelId)
                        && !answer.isReportedBy(ownView.reportingPeer()))
                .findAny();
        sentinelWithSameId.ifPresent(
                answer -> warnOnce("The sentinel at " + answer.reportingPeer().address()
                        + " has the same id as this one. Remove sentinel myid and the data directory of one of them"));
        otherGroupViews = reportedViews.stream()
                .filter(answer -> !answer.reportingSentinelId().equals(sentinelId)
                        && answer.memberCount() > 0
                        && !answer.hasMember(ownView.reportingPeer()))
                .filter(answer -> state.monitorsAnyOf(answer.reply().getMonitoredList())
                        || (isFormedByDiscovery && sharesMemberWithOwnGroup(answer)))
                .filter(answer -> !(state.hasCluster() && answer.reply().getHasCluster()))
                .sorted(Comparator.comparing(GroupView::isReportedByLeader)
                        .thenComparingInt(GroupView::memberCount)
                        .reversed())
                .limit(SenderSample.SENDERS_MAX)
                .toList();
        long electionWaitNs = TimeUnit.MILLISECONDS.toNanos(
                (long) LEADERLESS_ELECTION_TIMEOUTS_MAX * group.timing().electionTimeoutMsMax());
        var betterGroup = new GroupChoice(ownView, reportedViews)
                .groupToJoin(otherGroupViews, timeWithoutLeaderNs > electionWaitNs);
        if (betterGroup.isPresent() && sentinelWithSameId.isEmpty()) {
            moveToGroupOf(betterGroup.get());
        }
    }

    private boolean sharesMemberWithOwnGroup(GroupView reportedView) {
        return group.lastKnownPeers().stream().anyMatch(reportedView::hasMember);
    }

    /// Returns the answers of the sentinels that are outside the group or have moved, and of their leaders. If there is
    /// no leader here, the members are asked, too.
    private synchronized List<GroupView> surveySentinels(List<HostAndPort> helloSenders) throws InterruptedException {
        var members = group.establishedPeers();
        var requiredAddresses = new HashSet<HostAndPort>();
        var configuredCandidates = new ArrayList<>(configuredPeers);
        if (group.leaderAddress().isPresent()) {
            configuredCandidates.removeAll(group.memberAddresses());
        } else {
            requiredAddresses.addAll(group.memberAddresses());
        }
        otherGroupViews.forEach(
                other -> requiredAddresses.add(other.reportingPeer().address()));
        requiredAddresses.remove(group.selfAddress());
        var candidates = surveyOrder.prioritize(helloSenders, configuredCandidates).stream()
                .filter(address -> !requiredAddresses.contains(address) && !address.equals(group.selfAddress()))
                .toList();
        var askedAddresses = new HashSet<>(requiredAddresses);
        var survey = Survey.askSentinels(requiredAddresses, candidates, group.state(), channels, address -> {
            askedAddresses.add(address);
            surveyOrder.recordRequest(address);
        });
        survey.failuresByAddress().forEach((address, failure) -> {
            // A sentinel that is starting replies with UNAVAILABLE itself, without a cause.
            boolean isUnreachable =
                    failure.getCause() != null || failure.getStatus().getCode() != Status.Code.UNAVAILABLE;
            if (PeerErrors.isMisconfigured(failure) || (isUnreachable && helloSenders.contains(address))) {
                warnOnce("Cannot connect to the sentinel at " + address + ": " + PeerErrors.describe(failure));
            }
        });
        var unaskedLeaderAddresses = survey.answers().stream()
                .filter(answer -> answer.reply().hasLeader() && !answer.hasMember(group.selfAsPeer()))
                .map(answer -> Peer.of(answer.reply().getLeader()).address())
                .filter(leader -> !askedAddresses.contains(leader) && !leader.equals(group.selfAddress()))
                .toList();
        var reportedViews = new ArrayList<>(survey.answers());
        reportedViews.addAll(Survey.askSentinels(
                        List.of(),
                        surveyOrder.prioritize(unaskedLeaderAddresses, List.of()),
                        group.state(),
                        channels,
                        surveyOrder::recordRequest)
                .answers());
        reportedViews.stream()
                .filter(answer -> members.stream().anyMatch(answer::isReportedBy))
                .forEach(answer -> group.updatePeerAddress(answer.reportingPeer()));
        return reportedViews;
    }

    private synchronized void updateMastersPastDiscoveryWait(List<Shard> standaloneShards, long surveyedAtNs) {
        var identifiedMasterNames = standaloneShards.stream()
                .filter(shard -> !shard.master().getId().isEmpty())
                .map(Shard::name)
                .collect(Collectors.toSet());
        listeningSinceNsByMaster.keySet().retainAll(identifiedMasterNames);
        var mastersPastWait = new HashSet<String>();
        for (var name : identifiedMasterNames) {
            if (surveyedAtNs - listeningSinceNsByMaster.computeIfAbsent(name, _ -> surveyedAtNs) >= DISCOVERY_WAIT_NS) {
                mastersPastWait.add(name);
            }
        }
        mastersPastDiscoveryWait = mastersPastWait;
    }

    private synchronized void moveToGroupOf(GroupView leaderView) throws InterruptedException {
        try {
            groupChanges.moveToGroupOf(leaderView, sharesMemberWithOwnGroup(leaderView));
            otherGroupViews = List.of();
            leaderSeenAtNs = System.nanoTime();
            groupChanges.removeNonMemberEntries();
            lastWarning = "";
        } catch (IOException failed) {
            warnOnce(
                    "Cannot join the sentinel at " + leaderView.reportingPeer().address() + ": " + failed.getMessage());
        }
    }

    /// Logs each text once. The number is limited, because anybody can forge hello messages.
    private synchronized void warnOnce(String reason) {
        var text = reason.substring(0, Math.min(reason.length(), WARNING_LENGTH_MAX));
        lastWarning = text;
        if (loggedWarnings.size() < DISTINCT_WARNINGS_MAX && loggedWarnings.add(text)) {
            events.logNotice(text);
        }
    }

    /// The last reason why another sentinel could not be reached or joined; empty if there was none.
    public String lastWarning() {
        return lastWarning;
    }

    /// What the group may do to a shard. Does not block.
    public Authority authorityOver(Shard shard) {
        if (!shard.isStandalone()) {
            return Authority.FULL;
        }
        int memberCount = group.memberAddresses().size();
        if ((memberCount == 1 && !mastersPastDiscoveryWait.contains(shard.name())) || hasEqualOrLargerRivalGroup()) {
            return Authority.NONE;
        }
        return memberCount < shard.directives().quorum() || helloChannels.hasRedisSentinels(shard.name())
                ? Authority.SHARED
                : Authority.FULL;
    }

    /// Whether another group that is at least as large monitors one of the masters. As in Redis, a failover needs a
    /// majority of the sentinels that are known.
    public boolean hasEqualOrLargerRivalGroup() {
        var otherGroups = otherGroupViews;
        if (otherGroups.isEmpty()) {
            return false;
        }
        var members = group.establishedPeers();
        return otherGroups.stream()
                .filter(other ->
                        members.stream().noneMatch(member -> other.hasMember(member) || other.isReplacementOf(member)))
                .anyMatch(other -> other.memberCount() >= members.size());
    }

    /// Forgets the sentinels that are down, even if they are the majority. Does nothing in a group with a cluster map,
    /// which must never exist twice, nor in a configured group without masters, which may get one.
    public synchronized void removeUnreachableMembers() throws IOException, InterruptedException {
        var state = group.state();
        if (!state.hasCluster() && (isFormedByDiscovery || !state.shards().isEmpty())) {
            lastWarning = "";
            groupChanges.removeUnreachableMembers();
        }
    }

    /// Founds a group of one if this sentinel was stopped on its way to another group.
    public synchronized void recoverInterruptedGroupSwitch() throws IOException, InterruptedException {
        if (group.isSelfMissingFromRaftConfig() && !group.state().hasCluster()) {
            groupChanges.startGroupOfOne();
        }
    }

    @Override
    public void close() {
        helloChannels.close();
    }
}
