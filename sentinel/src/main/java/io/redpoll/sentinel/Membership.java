package io.redpoll.sentinel;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.proto.rpc.SentinelEntry;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.control.CoalescedTask;
import io.redpoll.sentinel.discovery.GroupDiscovery;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import io.redpoll.sentinel.raft.DamagedLogException;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.raft.StateListener;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.sentinel.state.Shard;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/// Makes this sentinel a member of a group, and keeps its address known to the others.
///
/// A sentinel that is given a list of members founds that group or enters it. Any other sentinel begins as a group of
/// one. After that, [GroupDiscovery] takes over as long as there are monitored masters.
final class Membership implements StateListener, AutoCloseable {
    private static final long RETRY_DELAY_MS = 200;
    private static final long ADDRESS_CHECK_PERIOD_NS = TimeUnit.SECONDS.toNanos(5);

    /// How long a node waits for the group of its new sentinel. Its other changes of that sentinel wait meanwhile.
    private static final Duration EMBEDDED_JOIN_TIMEOUT = Duration.ofSeconds(20);

    /// A node has no id until it has answered.
    private static final Comparator<NodeEntry> NODES_WITH_ID_FIRST =
            Comparator.comparing((NodeEntry node) -> node.getId().isEmpty()).thenComparing(NodeEntry::getHost);

    private final Supplier<SentinelEntry> ownSentinelEntry;
    private final InitialGroup initialGroup;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final GroupDiscovery discovery;
    private final Events events;
    private final Runnable onRaftStarted;
    private final ControlPlane.Greeting onJoined;
    private final Thread membershipThread =
            Thread.ofVirtual().name("membership").unstarted(this::runMembershipLoop);
    private final CoalescedTask rejoinTask = new CoalescedTask("introduction", this::rejoinClusterMap);

    /// Released by each change of the state.
    private final Semaphore stateChangeSignal = new Semaphore(0);

    /// Whether [#exchangeAddresses()] is running.
    private final AtomicBoolean isExchangingAddresses = new AtomicBoolean();

    private volatile GroupSearch groupSearch;
    private volatile boolean isClosed;

    /// Whether this sentinel has been a Raft member since it started, even if the map has never listed it.
    private volatile boolean wasAcceptedIntoGroup;

    // These are used by the thread that calls start(), and after that only by the thread of this object.
    private boolean isRaftStarted;
    private boolean isNewToGroup;
    private boolean hasJoined;
    private boolean hasRunJoinCallback;
    private String lastWarning = "";
    private List<List<String>> hostsAtLastAddressCheck = List.of();
    private long addressCheckedAtNs = System.nanoTime();

    /// @param ownSentinelEntry returns the entry of this sentinel
    /// @param onRaftStarted called when the Raft member has started
    Membership(
            Supplier<SentinelEntry> ownSentinelEntry,
            InitialGroup initialGroup,
            ControlGroup group,
            RpcChannels channels,
            GroupDiscovery discovery,
            Events events,
            Runnable onRaftStarted,
            ControlPlane.Greeting onJoined) {
        this.ownSentinelEntry = ownSentinelEntry;
        this.initialGroup = initialGroup;
        this.group = group;
        this.channels = channels;
        this.discovery = discovery;
        this.events = events;
        this.onRaftStarted = onRaftStarted;
        this.onJoined = onJoined;
        this.groupSearch = new GroupSearch(List.of(), List.of(), channels);
    }

    /// Does all that needs no other sentinel.
    void loadOrCreateGroup() throws IOException, InterruptedException {
        group.directory().quarantineIfDamaged().ifPresent(events::logNotice);
        if (group.directory().hasData()) {
            try {
                startRaft();
                return;
            } catch (DamagedLogException damaged) {
                events.logNotice(group.directory().quarantine(String.valueOf(damaged.getMessage())));
            }
        }
        if (initialGroup.usesDiscovery()) {
            startRaft();
            try {
                joinAndProposeConfiguration();
            } catch (IOException joinFailure) {
                // The thread of this object tries again.
            }
        }
    }

    /// Starts the Raft member, unless it runs. Without data, a sentinel with a list of members first asks them for
    /// their group.
    void startRaft() throws IOException, InterruptedException {
        if (isRaftStarted) {
            return;
        }
        var members = initialGroup.memberSupplier().await();
        groupSearch = new GroupSearch(
                members.stream()
                        .filter(member -> !member.equals(group.selfAddress()))
                        .toList(),
                initialGroup.leavingMembers(),
                channels);
        if (group.directory().hasData()) {
            group.start(members, List.of());
        } else if (initialGroup.usesDiscovery()) {
            group.startAlone(ownSentinelEntry.get().getId());
        } else {
            group.start(members, awaitGroupToEnter());
        }
        if (initialGroup.usesDiscovery()) {
            discovery.recoverInterruptedGroupSwitch();
            updateOwnAddressIfDue();
        }
        isNewToGroup = !initialGroup.usesDiscovery() && group.isSelfMissingFromRaftConfig();
        isRaftStarted = true;
        onRaftStarted.run();
        startAddressExchange();
    }

    /// Continues in the background.
    void start() {
        membershipThread.start();
    }

    private void runMembershipLoop() {
        try {
            while (!isClosed) {
                stateChangeSignal.drainPermits();
                advanceMembership();
                // A member that is removed gets no more changes, so one that may join again must keep looking.
                if (hasRunJoinCallback
                        && !initialGroup.usesDiscovery()
                        && group.state().shards().stream().noneMatch(Shard::isStandalone)) {
                    stateChangeSignal.acquire();
                } else {
                    Thread.sleep(RETRY_DELAY_MS);
                }
            }
        } catch (InterruptedException interrupted) {
            // The sentinel is shutting down.
        }
    }

    private void advanceMembership() throws InterruptedException {
        try {
            startRaft();
            if (initialGroup.usesDiscovery()) {
                updateOwnAddressIfDue();
            }
            if (hasJoined || !isNewToGroup) {
                discovery.surveyAndMoveToBetterGroup();
            }
            if (initialGroup.usesDiscovery() ? group.leaderAddress().isPresent() : !hasRunJoinCallback) {
                joinAndProposeConfiguration();
            }
        } catch (IOException | RuntimeException failed) {
            var reason = String.valueOf(failed.getMessage());
            boolean shouldLog = group.isSelfMissingFromRaftConfig() || failed instanceof RuntimeException;
            if (!isClosed && shouldLog && !lastWarning.equals(reason)) {
                lastWarning = reason;
                events.logNotice("not in the group yet: " + reason);
            }
        }
    }

    /// The address of this sentinel is that of its connections to the other members. Without any, it is that of its
    /// connections to the nodes, as in Redis. It changes if a placeholder is replaced by the real master.
    private void updateOwnAddressIfDue() {
        var nodeHosts = group.state().shards().stream()
                .filter(Shard::isStandalone)
                .flatMap(shard -> shard.nodes().stream())
                .sorted(NODES_WITH_ID_FIRST)
                .map(NodeEntry::getHost)
                .distinct()
                .toList();
        var memberHosts =
                otherMembers().stream().map(HostAndPort::host).distinct().toList();
        var memberAndNodeHosts = List.of(memberHosts, nodeHosts);
        if (memberAndNodeHosts.equals(hostsAtLastAddressCheck)
                && System.nanoTime() - addressCheckedAtNs < ADDRESS_CHECK_PERIOD_NS) {
            return;
        }
        hostsAtLastAddressCheck = memberAndNodeHosts;
        addressCheckedAtNs = System.nanoTime();
        initialGroup
                .ownAddressSearch()
                .find(group.selfAddress(), memberHosts, nodeHosts)
                .filter(address -> !address.equals(group.selfAddress()))
                .ifPresent(address -> {
                    events.logNotice("This sentinel announces itself as " + address);
                    group.setSelfAddress(address);
                    startAddressExchange();
                });
    }

    private List<HostAndPort> otherMembers() {
        return group.memberAddresses().stream()
                .filter(member -> !member.equals(group.selfAddress()))
                .toList();
    }

    /// Makes this sentinel a member, adds it to the state, and proposes its configuration, as far as that is not done.
    private void joinAndProposeConfiguration() throws IOException {
        if (!initialGroup.usesDiscovery() && group.isSelfMissingFromRaftConfig()) {
            addSelfToRaftGroup();
        }
        if (!group.isSelfMissingFromRaftConfig()) {
            wasAcceptedIntoGroup = true;
        }
        if (!group.state().sentinels().contains(ownSentinelEntry.get())) {
            if (!isNewToGroup && !initialGroup.usesDiscovery() && isSelfReplaced()) {
                throw new IOException("the group has removed this sentinel while it was down");
            }
            // Tools take the entry in the map as proof that the group no longer depends on its former members.
            if (group.isChangingMembers()) {
                throw new IOException("the group is still changing its members");
            }
            var outcome = group.commitAndAwaitApplied(ControlEntry.newBuilder().setJoin(ownSentinelEntry.get()));
            if (!outcome.getAccepted() && ownSentinelEntry.get().getInNode()) {
                startAddressExchange(); // the leader may know only a former address
                throw new IOException(outcome.getReason());
            }
        }
        if (hasRunJoinCallback) {
            return;
        }
        if (isNewToGroup) {
            removeReplacedSentinels();
        }
        if (!hasJoined) {
            hasJoined = true;
            wasAcceptedIntoGroup = true;
            events.logNotice("Joined the group of " + group.memberAddresses().size() + " sentinels");
        }
        onJoined.onJoined(group);
        hasRunJoinCallback = true;
    }

    /// Joins the group and replaces the members that are down and not in this sentinel's list.
    ///
    /// If the list is longer, a group of one accepts two new members at once, because a group of two is less
    /// available. Both may send the request; the group accepts only one.
    private void addSelfToRaftGroup() throws IOException {
        var currentMembers = GroupSearch.firstReportedGroup(groupSearch.askAllForMembers());
        if (currentMembers.isEmpty()) {
            throw new IOException("no other sentinel answers");
        }
        var ownPeer = group.selfAsPeer();
        if (currentMembers.stream().anyMatch(peer -> peer.id().equals(ownPeer.id()))) {
            throw new IOException("accepted, waiting for the group's leader");
        }
        var newMembers = new ArrayList<>(currentMembers);
        newMembers.removeIf(peer -> groupSearch.mayReplaceMember(peer.address()));
        newMembers.add(ownPeer);
        boolean isConfiguredAsPair = initialGroup.memberSource() == InitialGroup.Origin.CONFIGURATION
                && groupSearch.otherSentinels().size() == 1;
        if (newMembers.size() == 2 && !isConfiguredAsPair) {
            newMembers.add(groupSearch.findSentinelsWithoutGroup().stream()
                    .findFirst()
                    .orElseThrow(() -> new IOException("waiting for a third sentinel")));
        }
        group.changeMembers(currentMembers, newMembers);
        events.logNotice("joined the group with a new data directory");
    }

    /// Returns the members of the existing group. If the group still lists a former sentinel at this address, which has
    /// lost its disk, that member is removed first. The removal waits until the other members have a majority.
    ///
    /// @return empty if the sentinels are all new
    private List<Peer> awaitGroupToEnter() throws IOException, InterruptedException {
        var ownAddress = group.selfAddress();
        var waitLimit = initialGroup.memberSource() == InitialGroup.Origin.NODE
                ? WaitLimit.startingNow(EMBEDDED_JOIN_TIMEOUT)
                : WaitLimit.NONE;
        // A node names other sentinels only if they have a group, so its sentinel must not create a second one.
        var currentMembers = initialGroup.memberSource() == InitialGroup.Origin.OPERATOR
                ? groupSearch.awaitGroup(events)
                : groupSearch.awaitGroupOrAllPeersNew(
                        events, initialGroup.memberSource() != InitialGroup.Origin.NODE, waitLimit);
        var lastWarning = "";
        while (currentMembers.stream().anyMatch(peer -> peer.address().equals(ownAddress))) {
            waitLimit.throwIfExceeded();
            try {
                ControlGroup.removeFormerPeer(
                        currentMembers,
                        peer -> peer.address().equals(ownAddress),
                        other -> channels.channelToSentinel(other.host(), other.port()));
            } catch (IOException noMajority) {
                if (lastWarning.isEmpty()) {
                    lastWarning = String.valueOf(noMajority.getMessage());
                    events.logNotice(
                            "this sentinel has lost its data and waits until the others can accept it: " + lastWarning);
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
            var latestMembers = GroupSearch.firstReportedGroup(groupSearch.askAllForMembers());
            currentMembers = latestMembers.isEmpty() ? currentMembers : latestMembers;
        }
        return currentMembers;
    }

    /// Whether all members that answer say that this sentinel is not in the group. Compares ids, because the members
    /// may know this sentinel by a former address.
    private boolean isSelfReplaced() {
        var reportedMemberLists = new GroupSearch(otherMembers(), List.of(), channels)
                .askAllForMembers().values().stream()
                        .filter(peers -> !peers.isEmpty())
                        .toList();
        return !reportedMemberLists.isEmpty()
                && reportedMemberLists.stream()
                        .flatMap(List::stream)
                        .noneMatch(peer -> peer.id().equals(group.selfAsPeer().id()));
    }

    /// Removes the entries of replaced sentinels from the state, no matter which sentinel has replaced them. A
    /// sentinel that joined at the same time may not be in the local list of members yet, but it answers, so its
    /// entry stays.
    private void removeReplacedSentinels() throws IOException {
        for (var registeredSentinel : group.state().sentinels()) {
            var member = new HostAndPort(registeredSentinel.getHost(), registeredSentinel.getPort());
            if (!group.memberAddresses().contains(member) && groupSearch.mayReplaceMember(member)) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(registeredSentinel.getId()));
            }
        }
    }

    /// Starts to exchange addresses with the other members, unless that is running. Does not block.
    void startAddressExchange() {
        if (group.isStarted() && isExchangingAddresses.compareAndSet(false, true)) {
            Thread.ofVirtual().name("sentinel addresses").start(this::exchangeAddresses);
        }
    }

    /// Exchanges current addresses with the other members until the leader has answered. If the machines' addresses
    /// have changed, the members cannot reach each other before this exchange.
    private void exchangeAddresses() {
        try {
            while (!isClosed && !group.isSelfRemoved()) {
                var respondingPeers = new GroupSearch(currentMemberAddresses(), List.of(), channels)
                        .exchangeAddressesWithAll(group.selfAsPeer());
                respondingPeers.forEach(group::updatePeerAddress);
                var respondingAddresses =
                        respondingPeers.stream().map(Peer::address).toList();
                if (group.isLeader()
                        || group.leaderAddress()
                                .map(respondingAddresses::contains)
                                .orElse(false)) {
                    return;
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        } finally {
            isExchangingAddresses.set(false);
        }
    }

    private List<HostAndPort> currentMemberAddresses() {
        return switch (initialGroup.memberSource()) {
            case DISCOVERY -> otherMembers();
            case CONFIGURATION, OPERATOR -> groupSearch.otherSentinels();
            case NODE -> initialGroup.currentMemberAddresses().get();
        };
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        stateChangeSignal.release();
        if (entry.getPart().equals(ownSentinelEntry.get().getId())) {
            rejoinTask.requestRun();
        }
    }

    /// Adds this sentinel to the cluster map again. Another sentinel may have removed it because it did not answer in
    /// time.
    private void rejoinClusterMap() {
        try {
            if (!isClosed && !group.isSelfRemoved() && !isSelfReplaced()) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setJoin(ownSentinelEntry.get()));
            }
        } catch (IOException noMajority) {
            events.logNotice(
                    "this sentinel is missing in the cluster map until it is restarted: " + noMajority.getMessage());
        }
    }

    /// Whether the group has accepted this sentinel since it started, and has removed it again.
    boolean wasRemovedFromGroup() {
        return wasAcceptedIntoGroup && group.isSelfRemoved();
    }

    /// Closes the group first, because an interrupt must not hit Ratis while it starts.
    @Override
    public void close() throws IOException {
        isClosed = true;
        discovery.close();
        try {
            group.close();
        } finally {
            membershipThread.interrupt();
        }
    }
}
