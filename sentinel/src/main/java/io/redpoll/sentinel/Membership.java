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

    private final Supplier<SentinelEntry> ownEntry;
    private final InitialGroup initialGroup;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final GroupDiscovery discovery;
    private final Events events;
    private final Runnable onRaftStarted;
    private final ControlPlane.Greeting onJoined;
    private final Thread joinThread = Thread.ofVirtual().name("membership").unstarted(this::runMembershipLoop);
    private final CoalescedTask rejoinTask = new CoalescedTask("introduction", this::rejoinClusterMap);

    /// Released by each change of the state.
    private final Semaphore stateChangeSignal = new Semaphore(0);

    /// Whether [#exchangeAddresses()] is running.
    private final AtomicBoolean isExchangingAddresses = new AtomicBoolean();

    private volatile GroupSearch groupSearch;
    private volatile boolean isClosed;

    /// Whether this sentinel has been a Raft member since it started, even if the map has never listed it.
    private volatile boolean wasAccepted;

    // These are used by the thread that calls start(), and after that only by the thread of this object.
    private boolean isRaftStarted;
    private boolean isNewToGroup;
    private boolean hasJoined;
    private boolean hasProposedConfiguration;
    private String lastWarning = "";
    private List<List<String>> lastAddressCheckHosts = List.of();
    private long addressCheckedAtNs = System.nanoTime();

    /// @param ownEntry returns the entry of this sentinel
    /// @param onRaftStarted called when the Raft member has started
    Membership(
            Supplier<SentinelEntry> ownEntry,
            InitialGroup initialGroup,
            ControlGroup group,
            RpcChannels channels,
            GroupDiscovery discovery,
            Events events,
            Runnable onRaftStarted,
            ControlPlane.Greeting onJoined) {
        this.ownEntry = ownEntry;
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
        group.directory().setAsideIfDamaged().ifPresent(events::logNotice);
        if (group.directory().hasData()) {
            try {
                startRaft();
                return;
            } catch (DamagedLogException damaged) {
                events.logNotice(group.directory().setAside(String.valueOf(damaged.getMessage())));
            }
        }
        if (initialGroup.usesDiscovery()) {
            startRaft();
            try {
                joinAndProposeConfiguration();
            } catch (IOException slow) {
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
        var members = initialGroup.members().await();
        groupSearch = new GroupSearch(
                members.stream()
                        .filter(member -> !member.equals(group.selfAddress()))
                        .toList(),
                initialGroup.leavingMembers(),
                channels);
        if (group.directory().hasData()) {
            group.start(members, List.of());
        } else if (initialGroup.usesDiscovery()) {
            group.startAlone(ownEntry.get().getId());
        } else {
            group.start(members, awaitGroupToEnter());
        }
        if (initialGroup.usesDiscovery()) {
            discovery.recoverInterruptedMove();
            updateOwnAddressIfDue();
        }
        isNewToGroup = !initialGroup.usesDiscovery() && group.isUnknownToLeader();
        isRaftStarted = true;
        onRaftStarted.run();
        startAddressExchange();
    }

    /// Continues in the background.
    void start() {
        joinThread.start();
    }

    private void runMembershipLoop() {
        try {
            while (!isClosed) {
                stateChangeSignal.drainPermits();
                advanceMembership();
                // A member that is removed gets no more changes, so one that may join again must keep looking.
                if (hasProposedConfiguration
                        && !initialGroup.usesDiscovery()
                        && group.state().shards().stream().noneMatch(Shard::isStandalone)) {
                    stateChangeSignal.acquire();
                } else {
                    Thread.sleep(RETRY_DELAY_MS);
                }
            }
        } catch (InterruptedException end) {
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
            if (initialGroup.usesDiscovery() ? group.leaderAddress().isPresent() : !hasProposedConfiguration) {
                joinAndProposeConfiguration();
            }
        } catch (IOException | RuntimeException failed) {
            var reason = String.valueOf(failed.getMessage());
            boolean shouldLog = group.isUnknownToLeader() || failed instanceof RuntimeException;
            if (!isClosed && shouldLog && !lastWarning.equals(reason)) {
                lastWarning = reason;
                events.logNotice("not in the group yet: " + reason);
            }
        }
    }

    /// The address of this sentinel is that of its connections to the other members. Without any, it is that of its
    /// connections to the nodes, as in Redis. It changes if a placeholder is replaced by the real master.
    private void updateOwnAddressIfDue() {
        var nodes = group.state().shards().stream()
                .filter(Shard::isStandalone)
                .flatMap(shard -> shard.nodes().stream())
                .sorted(NODES_WITH_ID_FIRST)
                .map(NodeEntry::getHost)
                .distinct()
                .toList();
        var members = otherMembers().stream().map(HostAndPort::host).distinct().toList();
        var hosts = List.of(members, nodes);
        if (hosts.equals(lastAddressCheckHosts) && System.nanoTime() - addressCheckedAtNs < ADDRESS_CHECK_PERIOD_NS) {
            return;
        }
        lastAddressCheckHosts = hosts;
        addressCheckedAtNs = System.nanoTime();
        initialGroup
                .ownAddressSearch()
                .find(group.selfAddress(), members, nodes)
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
        if (!initialGroup.usesDiscovery() && group.isUnknownToLeader()) {
            enterGroup();
        }
        if (!group.isUnknownToLeader()) {
            wasAccepted = true;
        }
        if (!group.state().sentinels().contains(ownEntry.get())) {
            if (!isNewToGroup && !initialGroup.usesDiscovery() && isSelfReplaced()) {
                throw new IOException("the group has removed this sentinel while it was down");
            }
            // Tools take the entry in the map as proof that the group no longer depends on its former members.
            if (group.isChangingMembers()) {
                throw new IOException("the group is still changing its members");
            }
            var outcome = group.commitAndAwaitApplied(ControlEntry.newBuilder().setJoin(ownEntry.get()));
            if (!outcome.getAccepted() && ownEntry.get().getInNode()) {
                startAddressExchange(); // the leader may know only a former address
                throw new IOException(outcome.getReason());
            }
        }
        if (hasProposedConfiguration) {
            return;
        }
        if (isNewToGroup) {
            removeReplacedSentinels();
        }
        if (!hasJoined) {
            hasJoined = true;
            wasAccepted = true;
            events.logNotice("Joined the group of " + group.memberAddresses().size() + " sentinels");
        }
        onJoined.onJoined(group);
        hasProposedConfiguration = true;
    }

    /// Joins the group and replaces the members that are down and not in this sentinel's list.
    ///
    /// If the list is longer, a group of one accepts two new members at once, because a group of two is less
    /// available. Both may send the request; the group accepts only one.
    private void enterGroup() throws IOException {
        var existing = GroupSearch.firstReportedGroup(groupSearch.askAllForMembers());
        if (existing.isEmpty()) {
            throw new IOException("no other sentinel answers");
        }
        var own = group.selfAsPeer();
        if (existing.stream().anyMatch(peer -> peer.id().equals(own.id()))) {
            throw new IOException("accepted, waiting for the group's leader");
        }
        var next = new ArrayList<>(existing);
        next.removeIf(peer -> groupSearch.mayReplaceMember(peer.address()));
        next.add(own);
        boolean isPair = initialGroup.memberSource() == InitialGroup.Origin.CONFIGURATION
                && groupSearch.otherSentinels().size() == 1;
        if (next.size() == 2 && !isPair) {
            next.add(groupSearch.findSentinelsWithoutGroup().stream()
                    .findFirst()
                    .orElseThrow(() -> new IOException("waiting for a third sentinel")));
        }
        group.changeMembers(existing, next);
        events.logNotice("joined the group with a new data directory");
    }

    /// Returns the members of the existing group. If the group still lists a former sentinel at this address, which has
    /// lost its disk, that member is removed first. The removal waits until the other members have a majority.
    ///
    /// @return empty if the sentinels are all new
    private List<Peer> awaitGroupToEnter() throws IOException, InterruptedException {
        var self = group.selfAddress();
        var limit = initialGroup.memberSource() == InitialGroup.Origin.NODE
                ? WaitLimit.startingNow(EMBEDDED_JOIN_TIMEOUT)
                : WaitLimit.NONE;
        // A node names other sentinels only if they have a group, so its sentinel must not create a second one.
        var existing = initialGroup.memberSource() == InitialGroup.Origin.OPERATOR
                ? groupSearch.awaitGroup(events)
                : groupSearch.awaitGroupOrAllPeersNew(
                        events, initialGroup.memberSource() != InitialGroup.Origin.NODE, limit);
        var lastWarning = "";
        while (existing.stream().anyMatch(peer -> peer.address().equals(self))) {
            limit.throwIfExceeded();
            try {
                ControlGroup.removeFormerPeer(
                        existing,
                        peer -> peer.address().equals(self),
                        other -> channels.channelToSentinel(other.host(), other.port()));
            } catch (IOException noMajority) {
                if (lastWarning.isEmpty()) {
                    lastWarning = String.valueOf(noMajority.getMessage());
                    events.logNotice(
                            "this sentinel has lost its data and waits until the others can accept it: " + lastWarning);
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
            var now = GroupSearch.firstReportedGroup(groupSearch.askAllForMembers());
            existing = now.isEmpty() ? existing : now;
        }
        return existing;
    }

    /// Whether all members that answer say that this sentinel is not in the group. Compares ids, because the members
    /// may know this sentinel by a former address.
    private boolean isSelfReplaced() {
        var groups = new GroupSearch(otherMembers(), List.of(), channels)
                .askAllForMembers().values().stream()
                        .filter(peers -> !peers.isEmpty())
                        .toList();
        return !groups.isEmpty()
                && groups.stream()
                        .flatMap(List::stream)
                        .noneMatch(peer -> peer.id().equals(group.selfAsPeer().id()));
    }

    /// Removes the entries of replaced sentinels from the state, no matter which sentinel has replaced them. A
    /// sentinel that joined at the same time may not be in the local list of members yet, but it answers, so its
    /// entry stays.
    private void removeReplacedSentinels() throws IOException {
        for (var former : group.state().sentinels()) {
            var member = new HostAndPort(former.getHost(), former.getPort());
            if (!group.memberAddresses().contains(member) && groupSearch.mayReplaceMember(member)) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setPart(former.getId()));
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
            while (!isClosed && !group.isRemoved()) {
                var others = new GroupSearch(currentMemberAddresses(), List.of(), channels)
                        .askAllForAddresses(group.selfAsPeer());
                others.forEach(group::updatePeerAddress);
                var answered = others.stream().map(Peer::address).toList();
                if (group.isLeader()
                        || group.leaderAddress().map(answered::contains).orElse(false)) {
                    return;
                }
                Thread.sleep(RETRY_DELAY_MS);
            }
        } catch (InterruptedException end) {
            Thread.currentThread().interrupt();
        } finally {
            isExchangingAddresses.set(false);
        }
    }

    private List<HostAndPort> currentMemberAddresses() {
        return switch (initialGroup.memberSource()) {
            case DISCOVERY -> otherMembers();
            case CONFIGURATION, OPERATOR -> groupSearch.otherSentinels();
            case NODE -> initialGroup.currentAddresses().get();
        };
    }

    @Override
    public void onApplied(ControlState before, ControlState after, ControlEntry entry) {
        stateChangeSignal.release();
        if (entry.getPart().equals(ownEntry.get().getId())) {
            rejoinTask.requestRun();
        }
    }

    /// Adds this sentinel to the cluster map again. Another sentinel may have removed it because it did not answer in
    /// time.
    private void rejoinClusterMap() {
        try {
            if (!isClosed && !group.isRemoved() && !isSelfReplaced()) {
                group.commitAndAwaitApplied(ControlEntry.newBuilder().setJoin(ownEntry.get()));
            }
        } catch (IOException noMajority) {
            events.logNotice(
                    "this sentinel is missing in the cluster map until it is restarted: " + noMajority.getMessage());
        }
    }

    /// Whether the group has accepted this sentinel since it started, and has removed it again.
    boolean wasRemoved() {
        return wasAccepted && group.isRemoved();
    }

    /// Closes the group first, because an interrupt must not hit Ratis while it starts.
    @Override
    public void close() throws IOException {
        isClosed = true;
        discovery.close();
        try {
            group.close();
        } finally {
            joinThread.interrupt();
        }
    }
}
