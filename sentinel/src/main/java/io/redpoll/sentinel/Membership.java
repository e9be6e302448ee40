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
    private static final long RETRY_MS = 200;
    private static final long ADDRESS_CHECK_NS = TimeUnit.SECONDS.toNanos(5);

    /// How long a node waits for the group of its new sentinel. Its other changes of that sentinel wait meanwhile.
    private static final Duration NODE_WAIT_MAX = Duration.ofSeconds(20);

    /// A node has no id until it has answered.
    private static final Comparator<NodeEntry> ANSWERED_FIRST =
            Comparator.comparing((NodeEntry node) -> node.getId().isEmpty()).thenComparing(NodeEntry::getHost);

    private final Supplier<SentinelEntry> self;
    private final InitialGroup initial;
    private final ControlGroup group;
    private final RpcChannels channels;
    private final GroupDiscovery discovery;
    private final Events events;
    private final Runnable onStart;
    private final ControlPlane.Greeting onJoined;
    private final Thread thread = Thread.ofVirtual().name("membership").unstarted(this::run);
    private final CoalescedTask introduction = new CoalescedTask("introduction", this::joinAgain);

    /// Released by each change of the state.
    private final Semaphore changes = new Semaphore(0);

    /// Whether [#locate()] is running.
    private final AtomicBoolean isLocating = new AtomicBoolean();

    private volatile GroupSearch search;
    private volatile boolean isClosed;

    /// Whether this sentinel has been a Raft member since it started, even if the map has never listed it.
    private volatile boolean wasAccepted;

    // These are used by the thread that calls start(), and after that only by the thread of this object.
    private boolean isStarted;
    private boolean isNew;
    private boolean hasJoined;
    private boolean hasIntroducedItself;
    private String lastWarning = "";
    private List<List<String>> checkedHosts = List.of();
    private long checkedAtNs = System.nanoTime();

    /// @param self returns the entry of this sentinel
    /// @param onStart called when the Raft member has started
    Membership(
            Supplier<SentinelEntry> self,
            InitialGroup initial,
            ControlGroup group,
            RpcChannels channels,
            GroupDiscovery discovery,
            Events events,
            Runnable onStart,
            ControlPlane.Greeting onJoined) {
        this.self = self;
        this.initial = initial;
        this.group = group;
        this.channels = channels;
        this.discovery = discovery;
        this.events = events;
        this.onStart = onStart;
        this.onJoined = onJoined;
        this.search = new GroupSearch(List.of(), List.of(), channels);
    }

    /// Does all that needs no other sentinel.
    void prepare() throws IOException, InterruptedException {
        group.directory().setAsideIfDamaged().ifPresent(events::notice);
        if (group.directory().hasData()) {
            try {
                startRaft();
                return;
            } catch (DamagedLogException damaged) {
                events.notice(group.directory().setAside(String.valueOf(damaged.getMessage())));
            }
        }
        if (initial.isDiscovered()) {
            startRaft();
            try {
                introduce();
            } catch (IOException slow) {
                // The thread of this object tries again.
            }
        }
    }

    /// Starts the Raft member, unless it runs. Without data, a sentinel with a list of members first asks them for
    /// their group.
    void startRaft() throws IOException, InterruptedException {
        if (isStarted) {
            return;
        }
        var members = initial.members().await();
        search = new GroupSearch(
                members.stream().filter(member -> !member.equals(group.self())).toList(), initial.leaving(), channels);
        if (group.directory().hasData()) {
            group.start(members, List.of());
        } else if (initial.isDiscovered()) {
            group.startAlone(self.get().getId());
        } else {
            group.start(members, groupToEnter());
        }
        if (initial.isDiscovered()) {
            discovery.recover();
            checkOwnAddress();
        }
        isNew = !initial.isDiscovered() && group.isUnknownToLeader();
        isStarted = true;
        onStart.run();
        locateSoon();
    }

    /// Continues in the background.
    void start() {
        thread.start();
    }

    private void run() {
        try {
            while (!isClosed) {
                changes.drainPermits();
                step();
                // A member that is removed gets no more changes, so one that may join again must keep looking.
                if (hasIntroducedItself
                        && !initial.isDiscovered()
                        && group.state().shards().stream().noneMatch(Shard::plain)) {
                    changes.acquire();
                } else {
                    Thread.sleep(RETRY_MS);
                }
            }
        } catch (InterruptedException end) {
            // The sentinel is shutting down.
        }
    }

    private void step() throws InterruptedException {
        try {
            startRaft();
            if (initial.isDiscovered()) {
                checkOwnAddress();
            }
            if (hasJoined || !isNew) {
                discovery.run();
            }
            if (initial.isDiscovered() ? group.leader().isPresent() : !hasIntroducedItself) {
                introduce();
            }
        } catch (IOException | RuntimeException failed) {
            var reason = String.valueOf(failed.getMessage());
            boolean shouldLog = group.isUnknownToLeader() || failed instanceof RuntimeException;
            if (!isClosed && shouldLog && !lastWarning.equals(reason)) {
                lastWarning = reason;
                events.notice("not in the group yet: " + reason);
            }
        }
    }

    /// The address of this sentinel is that of its connections to the other members. Without any, it is that of its
    /// connections to the nodes, as in Redis. It changes if a placeholder is replaced by the real master.
    private void checkOwnAddress() {
        var nodes = group.state().shards().stream()
                .filter(Shard::plain)
                .flatMap(shard -> shard.nodes().stream())
                .sorted(ANSWERED_FIRST)
                .map(NodeEntry::getHost)
                .distinct()
                .toList();
        var members = otherMembers().stream().map(HostAndPort::host).distinct().toList();
        var hosts = List.of(members, nodes);
        if (hosts.equals(checkedHosts) && System.nanoTime() - checkedAtNs < ADDRESS_CHECK_NS) {
            return;
        }
        checkedHosts = hosts;
        checkedAtNs = System.nanoTime();
        initial.ownAddress()
                .find(group.self(), members, nodes)
                .filter(address -> !address.equals(group.self()))
                .ifPresent(address -> {
                    events.notice("This sentinel announces itself as " + address);
                    group.announce(address);
                    locateSoon();
                });
    }

    private List<HostAndPort> otherMembers() {
        return group.members().stream()
                .filter(member -> !member.equals(group.self()))
                .toList();
    }

    /// Makes this sentinel a member, adds it to the state, and proposes its configuration, as far as that is not done.
    private void introduce() throws IOException {
        if (!initial.isDiscovered() && group.isUnknownToLeader()) {
            enterGroup();
        }
        if (!group.isUnknownToLeader()) {
            wasAccepted = true;
        }
        if (!group.state().sentinels().contains(self.get())) {
            if (!isNew && !initial.isDiscovered() && isReplaced()) {
                throw new IOException("the group has removed this sentinel while it was down");
            }
            // Tools take the entry in the map as proof that the group no longer depends on its former members.
            if (group.isChangingMembers()) {
                throw new IOException("the group is still changing its members");
            }
            var outcome = group.propose(ControlEntry.newBuilder().setJoin(self.get()));
            if (!outcome.getAccepted() && self.get().getInNode()) {
                locateSoon(); // the leader may know only a former address
                throw new IOException(outcome.getReason());
            }
        }
        if (hasIntroducedItself) {
            return;
        }
        if (isNew) {
            removeReplaced();
        }
        if (!hasJoined) {
            hasJoined = true;
            wasAccepted = true;
            events.notice("Joined the group of " + group.members().size() + " sentinels");
        }
        onJoined.joined(group);
        hasIntroducedItself = true;
    }

    /// Joins the group and replaces the members that are down and not in this sentinel's list.
    ///
    /// If the list is longer, a group of one accepts two new members at once, because a group of two is less
    /// available. Both may send the request; the group accepts only one.
    private void enterGroup() throws IOException {
        var existing = GroupSearch.group(search.ask());
        if (existing.isEmpty()) {
            throw new IOException("no other sentinel answers");
        }
        var own = group.selfAsPeer();
        if (existing.stream().anyMatch(peer -> peer.id().equals(own.id()))) {
            throw new IOException("accepted, waiting for the group's leader");
        }
        var next = new ArrayList<>(existing);
        next.removeIf(peer -> search.isGone(peer.member()));
        next.add(own);
        boolean isPair = initial.origin() == InitialGroup.Origin.CONFIGURATION
                && search.others().size() == 1;
        if (next.size() == 2 && !isPair) {
            next.add(search.outsiders().stream()
                    .findFirst()
                    .orElseThrow(() -> new IOException("waiting for a third sentinel")));
        }
        group.changeMembers(existing, next);
        events.notice("joined the group with a new data directory");
    }

    /// Returns the members of the existing group. If the group still lists a former sentinel at this address, which has
    /// lost its disk, that member is removed first. The removal waits until the other members have a majority.
    ///
    /// @return empty if the sentinels are all new
    private List<Peer> groupToEnter() throws IOException, InterruptedException {
        var self = group.self();
        var limit = initial.origin() == InitialGroup.Origin.NODE ? WaitLimit.of(NODE_WAIT_MAX) : WaitLimit.NONE;
        // A node names other sentinels only if they have a group, so its sentinel must not create a second one.
        var existing = initial.origin() == InitialGroup.Origin.OPERATOR
                ? search.awaitGroup(events)
                : search.await(events, initial.origin() != InitialGroup.Origin.NODE, limit);
        var lastWarning = "";
        while (existing.stream().anyMatch(peer -> peer.member().equals(self))) {
            limit.check();
            try {
                ControlGroup.retire(
                        existing,
                        peer -> peer.member().equals(self),
                        other -> channels.sentinel(other.host(), other.port()));
            } catch (IOException noMajority) {
                if (lastWarning.isEmpty()) {
                    lastWarning = String.valueOf(noMajority.getMessage());
                    events.notice(
                            "this sentinel has lost its data and waits until the others can accept it: " + lastWarning);
                }
                Thread.sleep(RETRY_MS);
            }
            var now = GroupSearch.group(search.ask());
            existing = now.isEmpty() ? existing : now;
        }
        return existing;
    }

    /// Whether all members that answer say that this sentinel is not in the group. Compares ids, because the members
    /// may know this sentinel by a former address.
    private boolean isReplaced() {
        var groups = new GroupSearch(otherMembers(), List.of(), channels)
                .ask().values().stream().filter(peers -> !peers.isEmpty()).toList();
        return !groups.isEmpty()
                && groups.stream()
                        .flatMap(List::stream)
                        .noneMatch(peer -> peer.id().equals(group.selfAsPeer().id()));
    }

    /// Removes the entries of replaced sentinels from the state, no matter which sentinel has replaced them. A
    /// sentinel that joined at the same time may not be in the local list of members yet, but it answers, so its
    /// entry stays.
    private void removeReplaced() throws IOException {
        for (var former : group.state().sentinels()) {
            var member = new HostAndPort(former.getHost(), former.getPort());
            if (!group.members().contains(member) && search.isGone(member)) {
                group.propose(ControlEntry.newBuilder().setPart(former.getId()));
            }
        }
    }

    /// Starts to exchange addresses with the other members, unless that is running. Does not block.
    void locateSoon() {
        if (group.isStarted() && isLocating.compareAndSet(false, true)) {
            Thread.ofVirtual().name("sentinel addresses").start(this::locate);
        }
    }

    /// Exchanges current addresses with the other members until the leader has answered. If the machines' addresses
    /// have changed, the members cannot reach each other before this exchange.
    private void locate() {
        try {
            while (!isClosed && !group.isRemoved()) {
                var others = new GroupSearch(presentAddresses(), List.of(), channels).locations(group.selfAsPeer());
                others.forEach(group::moved);
                var answered = others.stream().map(Peer::member).toList();
                if (group.leads() || group.leader().map(answered::contains).orElse(false)) {
                    return;
                }
                Thread.sleep(RETRY_MS);
            }
        } catch (InterruptedException end) {
            Thread.currentThread().interrupt();
        } finally {
            isLocating.set(false);
        }
    }

    private List<HostAndPort> presentAddresses() {
        return switch (initial.origin()) {
            case DISCOVERY -> otherMembers();
            case CONFIGURATION, OPERATOR -> search.others();
            case NODE -> initial.present().get();
        };
    }

    @Override
    public void applied(ControlState before, ControlState after, ControlEntry entry) {
        changes.release();
        if (entry.getPart().equals(self.get().getId())) {
            introduction.request();
        }
    }

    /// Adds this sentinel to the cluster map again. Another sentinel may have removed it because it did not answer in
    /// time.
    private void joinAgain() {
        try {
            if (!isClosed && !group.isRemoved() && !isReplaced()) {
                group.propose(ControlEntry.newBuilder().setJoin(self.get()));
            }
        } catch (IOException noMajority) {
            events.notice(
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
            thread.interrupt();
        }
    }
}
