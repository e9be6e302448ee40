package io.redpoll.node.pubsub;

import com.google.common.primitives.Bytes;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.command.ShrinkingSet;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Glob;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The pub/sub channels of a process: keeps the subscriptions and delivers messages.
///
/// Safe for any thread. All subscribers of a channel, by its name or by a pattern, get its messages in the same order.
public final class Channels {
    /// The default of `client-output-buffer-limit pubsub`: its hard limit.
    private static final long SUBSCRIBER_BACKLOG_BYTES_MAX = 32L << 20;

    /// The longest message. Most subscribers would be disconnected by a longer one, because it exceeds their output
    /// limit.
    public static final int MESSAGE_BYTES_MAX = 32 << 20;

    private static final int CHANNEL_LOCK_COUNT = 64;

    /// The approximate heap memory of one subscription, without the bytes of the name.
    private static final int SUBSCRIPTION_HEAP_BYTES = 800;

    /// The same for a [Subscriber], which stays after its last subscription.
    private static final int SUBSCRIBER_HEAP_BYTES = 700;

    /// The budget for matching one message against all patterns, in compared bytes. Once it is used up, each
    /// further pattern may [backtrack][Glob] over only [#REDUCED_BACKTRACKING_BYTES_MAX] bytes. That is enough for
    /// any pattern that was not designed to be slow.
    private static final long COMPARED_BYTES_PER_MESSAGE_MAX = 1 << 20;

    private static final int REDUCED_BACKTRACKING_BYTES_MAX = 1_000;
    /// A virtual thread, such as that of a peer's message, leaves its carrier after this many compared bytes.
    /// Otherwise a few of them would delay health checks and elections.
    private static final long COMPARED_BYTES_PER_YIELD = 1 << 20;

    private static final int COMPARED_BYTES_PER_WORK_UNIT = 50;

    /// The most work for one message of [#publishWithoutWaiting(Slice, Slice)] on the caller's thread. It is low,
    /// because one command can cause many events.
    private static final int INLINE_EVENT_MATCHING_COST_MAX = 200;

    /// The most work for a master's message before its next write. It is high, because queued messages can be dropped.
    private static final long INLINE_MASTER_MESSAGE_COST_MAX = 10 * Call.EVENT_LOOP_WORK_STEPS_MAX;

    /// A faster message of a master is not counted, because even a socket full of them takes only seconds.
    private static final long SLOW_MESSAGE_THRESHOLD_NS = TimeUnit.MICROSECONDS.toNanos(20);

    /// How long a series of slow messages may delay a master's writes. After that, they get half of the time.
    private static final long REPLICATION_DELAY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private final DeliveryQueue deliveryQueue = new DeliveryQueue();
    private final LongSupplier subscriberBacklogBytesMax;
    private final long totalPatternBytesMax;
    private final Map<Kind, Map<Name, Set<Subscriber>>> subscribersByKind = new EnumMap<>(Kind.class);
    private final Map<Session, Subscriber> subscriberOfSession = new ConcurrentHashMap<>();

    /// When a master's writes will have had as much time as its slow messages. Used by the thread that applies them.
    private long replicationPriorityUntilNs = System.nanoTime();

    /// The patterns of `subscribersByKind` again, for publishers. Walking a hash table takes as long as at its
    /// largest size.
    private final Set<Name> subscribedPatterns = new ConcurrentSkipListSet<>();

    /// The length of all patterns together.
    private final AtomicLong totalPatternBytes = new AtomicLong();

    /// The long parts of them after a `*`, which may be compared again for each byte of a channel's name.
    private final AtomicLong patternBytesAfterWildcards = new AtomicLong();

    /// How many subscriptions may get keyspace events.
    private final AtomicInteger keyspaceEventSubscriptionCount = new AtomicInteger();

    /// Striped locks, selected by the hash of the channel's name. A lock is held while a message is delivered, so that
    /// all subscribers get the messages in the same order.
    private final Object[] channelLocks = new Object[CHANNEL_LOCK_COUNT];

    /// The last argument of [#endSubscriptionsOfLostSlots(IntPredicate)].
    private volatile IntPredicate isSlotServed = _ -> true;

    /// Uses Redis's default for the output limit of subscribers.
    public Channels() {
        this(() -> SUBSCRIBER_BACKLOG_BYTES_MAX);
    }

    /// @param subscriberBacklogBytesMax a subscriber with more unread output is disconnected; 0 for no limit
    public Channels(LongSupplier subscriberBacklogBytesMax) {
        this(subscriberBacklogBytesMax, Long.MAX_VALUE);
    }

    /// @param totalPatternBytesMax the limit for all different patterns together, if publishers must never be slow
    public Channels(LongSupplier subscriberBacklogBytesMax, long totalPatternBytesMax) {
        this.totalPatternBytesMax = totalPatternBytesMax;
        this.subscriberBacklogBytesMax = subscriberBacklogBytesMax;
        for (var kind : Kind.values()) {
            subscribersByKind.put(kind, new ConcurrentHashMap<>());
        }
        for (int i = 0; i < CHANNEL_LOCK_COUNT; i++) {
            channelLocks[i] = new Object();
        }
    }

    private Map<Name, Set<Subscriber>> subscribersByName(Kind kind) {
        return subscribersByKind.getOrDefault(kind, Map.of());
    }

    /// Delivers a message to all subscribers on this node. The bytes are copied.
    ///
    /// @return the number of receivers; a session with two matching subscriptions counts twice
    public int publish(Slice channel, Slice message) {
        return deliverOrEnqueue(
                Kind.CHANNEL, Name.of(channel), message.toBytes(MESSAGE_BYTES_MAX), matchingPatterns(channel));
    }

    /// Like [#publish(Slice, Slice)], but does not copy the bytes, which must not be changed any more: for messages
    /// from another node.
    public int publish(byte[] channel, byte[] message) {
        var name = Name.of(channel);
        return deliverOrEnqueue(Kind.CHANNEL, name, message, matchingPatterns(name));
    }

    /// Like [#publish(Slice, Slice)], for a caller that can neither wait nor move to a worker thread. If there are
    /// many patterns or subscribers, a background thread delivers the message.
    void publishWithoutWaiting(Slice channel, Slice message) {
        if (patternMatchingCost(channel) + keyspaceEventSubscriptionCount() <= INLINE_EVENT_MATCHING_COST_MAX) {
            publish(channel, message);
            return;
        }
        var name = Name.of(channel);
        var payload = message.toBytes(MESSAGE_BYTES_MAX);
        deliveryQueue.enqueueOrRunNow(
                (long) channel.length() + payload.length,
                () -> deliver(Kind.CHANNEL, name, payload, matchingPatterns(name)));
    }

    /// Like [#publish(byte[], byte[])] or [#publishInShard(byte[], byte[])], for the thread that applies a master's
    /// writes. If deliveries take long, a background thread delivers the message, or it is dropped if many wait.
    public void publishFromMaster(byte[] channel, byte[] message, boolean isSharded) {
        var name = Name.of(channel);
        Runnable delivery = isSharded
                ? () -> deliver(Kind.SHARD_CHANNEL, name, message, List.of())
                : () -> deliver(Kind.CHANNEL, name, message, matchingPatterns(name));
        long beganNs = System.nanoTime();
        if (deliveryQueue.isEmpty()
                && replicationPriorityUntilNs - beganNs < REPLICATION_DELAY_NS_MAX
                && (isSharded || patternMatchingCost(channel.length) <= INLINE_MASTER_MESSAGE_COST_MAX)) {
            delivery.run();
            long tookNs = System.nanoTime() - beganNs;
            if (tookNs > SLOW_MESSAGE_THRESHOLD_NS) {
                replicationPriorityUntilNs = beganNs + Math.max(0, replicationPriorityUntilNs - beganNs) + 2 * tookNs;
            }
        } else {
            deliveryQueue.enqueueOrDropIfHalfFull((long) channel.length + message.length, delivery);
        }
    }

    /// Delivers a message at once, unless it would overtake queued ones.
    private int deliverOrEnqueue(Kind kind, Name name, byte[] payload, List<Name> matchingPatterns) {
        if (deliveryQueue.isEmpty()) {
            return deliver(kind, name, payload, matchingPatterns);
        }
        int receiverCount = subscriberCount(kind, name);
        long bytes = (long) name.bytes().length + payload.length;
        for (var match : matchingPatterns) {
            receiverCount += subscriberCount(Kind.PATTERN, match);
            bytes += subscriptionHeapBytes(match); // the subscription may end meanwhile
        }
        if (receiverCount > 0) {
            deliveryQueue.enqueueOrRunNow(bytes, () -> deliver(kind, name, payload, matchingPatterns));
        }
        return receiverCount;
    }

    private int deliver(Kind kind, Name name, byte[] payload, List<Name> matchingPatterns) {
        synchronized (channelLockOf(name)) {
            int receiverCount = deliverToChannel(kind, name, payload);
            if (!matchingPatterns.isEmpty()) {
                var message = new Message(name, payload);
                for (var match : matchingPatterns) {
                    receiverCount += deliverToSubscribers(
                            message,
                            Kind.PATTERN,
                            match,
                            subscribersByName(Kind.PATTERN).getOrDefault(match, Set.of()));
                }
            }
            return receiverCount;
        }
    }

    /// An estimate of the work to compare a channel's name with all patterns, in units of 100 ns.
    long patternMatchingCost(Slice channel) {
        return patternMatchingCost(channel.length());
    }

    private long patternMatchingCost(int channelBytes) {
        long patternCount = patternCount();
        long backtrackingBytesMax = COMPARED_BYTES_PER_MESSAGE_MAX
                + Glob.REPEATED_COMPARISONS_MAX
                + patternCount * REDUCED_BACKTRACKING_BYTES_MAX;
        long backtrackingBytes = Math.min(patternBytesAfterWildcards.get() * channelBytes, backtrackingBytesMax);
        long longPatternBytes =
                Math.max(0, totalPatternBytes.get() - patternCount * COMPARED_BYTES_PER_WORK_UNIT) + backtrackingBytes;
        return patternCount * (1L + channelBytes / COMPARED_BYTES_PER_WORK_UNIT)
                + longPatternBytes / COMPARED_BYTES_PER_WORK_UNIT;
    }

    /// An upper limit for the receivers of a keyspace event.
    int keyspaceEventSubscriptionCount() {
        return keyspaceEventSubscriptionCount.get();
    }

    /// The work of waiting for room for a message: too much for an event loop if the queue is nearly full.
    long deliveryQueueWaitCost(long bytes) {
        return deliveryQueue.wouldBeOverHalfFull(bytes) ? Call.EVENT_LOOP_WORK_STEPS_MAX + 1 : 0;
    }

    /// See [DeliveryQueue#needsBackPressure()].
    boolean isDeliveryBehind() {
        return deliveryQueue.needsBackPressure();
    }

    /// Delivers a message to all subscribers of a shard channel on this node.
    public int publishInShard(Slice channel, Slice message) {
        return publishInShard(Name.of(channel), message.toBytes(MESSAGE_BYTES_MAX));
    }

    /// Like [#publishInShard(Slice, Slice)], but does not copy the bytes, which must not be changed any more.
    public int publishInShard(byte[] channel, byte[] message) {
        return publishInShard(Name.of(channel), message);
    }

    private int publishInShard(Name name, byte[] payload) {
        return deliverOrEnqueue(Kind.SHARD_CHANNEL, name, payload, List.of());
    }

    private Object channelLockOf(Name name) {
        return channelLocks[((name.hashCode() * 0x9e37_79b9) >>> 16) % CHANNEL_LOCK_COUNT];
    }

    private int deliverToChannel(Kind kind, Name channel, byte[] payload) {
        var subscribers = subscribersByName(kind).get(channel);
        return subscribers == null
                ? 0
                : deliverToSubscribers(new Message(channel, payload), kind, channel, subscribers);
    }

    private List<Name> matchingPatterns(Name channel) {
        if (patternCount() == 0) {
            return List.of();
        }
        try (var buffer = new NameBuffer()) {
            return matchingPatterns(buffer.copyOf(channel));
        }
    }

    /// The patterns that match a channel's name.
    private List<Name> matchingPatterns(Slice channel) {
        if (patternCount() == 0) {
            return List.of();
        }
        var matches = new ArrayList<Name>();
        long comparedBytes = 0;
        long nextYieldAtBytes = Thread.currentThread().isVirtual() ? COMPARED_BYTES_PER_YIELD : Long.MAX_VALUE;
        try (var buffer = new NameBuffer()) {
            for (var pattern : subscribedPatterns) {
                int backtrackingBytesMax = comparedBytes < COMPARED_BYTES_PER_MESSAGE_MAX
                        ? Glob.REPEATED_COMPARISONS_MAX
                        : REDUCED_BACKTRACKING_BYTES_MAX;
                int signedComparedBytes =
                        Glob.matchAndCountBytes(buffer.copyOf(pattern), channel, false, backtrackingBytesMax);
                comparedBytes += Math.abs(signedComparedBytes);
                if (signedComparedBytes > 0) {
                    matches.add(pattern);
                }
                if (comparedBytes > nextYieldAtBytes) {
                    LockSupport.parkNanos(1);
                    nextYieldAtBytes = comparedBytes + COMPARED_BYTES_PER_YIELD;
                }
            }
        }
        return Collections.unmodifiableList(matches);
    }

    private static int deliverToSubscribers(
            Message message, Kind kind, Name subscribedName, Set<Subscriber> subscribers) {
        int receiverCount = 0;
        for (var subscriber : subscribers) {
            subscriber.deliver(message, kind, subscribedName);
            receiverCount++;
        }
        return receiverCount;
    }

    /// Adds a subscription, unless it exists. Called on the session's event loop.
    ///
    /// @throws CommandException if the clients use too much memory and this client uses the most, or if the
    ///     patterns would be too long
    void subscribe(Session session, Kind kind, Name name) {
        if (kind == Kind.PATTERN
                && totalPatternBytes.get() + name.bytes().length > totalPatternBytesMax
                && !subscribersByName(kind).containsKey(name)) {
            throw CommandException.error("all patterns together may have only " + totalPatternBytesMax + " bytes");
        }
        var subscriber = Objects.requireNonNullElseGet(subscriberOfSession.get(session), () -> addSubscriber(session));
        if (!subscriber.subscriptionsOf(kind).contains(name)) {
            session.chargeHeap(subscriptionHeapBytes(name));
            subscriber.subscriptionsOf(kind).add(name);
            keyspaceEventSubscriptionCount.addAndGet(mayMatchKeyspaceEvents(kind, name) ? 1 : 0);
            subscribersByName(kind).compute(name, (subscribedName, existingSubscribers) -> {
                var subscribers = existingSubscribers;
                if (subscribers == null) {
                    subscribers = new ShrinkingSet<Subscriber>(ConcurrentHashMap::newKeySet);
                    if (kind == Kind.PATTERN) {
                        subscribedPatterns.add(name);
                        updatePatternBytes(name, 1);
                    }
                }
                subscribers.add(subscriber);
                return subscribers;
            });
            subscriber.updateSubscriptionCounts();
        }
    }

    private static long subscriptionHeapBytes(Name name) {
        return SUBSCRIPTION_HEAP_BYTES + 2L * name.bytes().length;
    }

    private Subscriber addSubscriber(Session session) {
        session.chargeHeap(SUBSCRIBER_HEAP_BYTES);
        session.addDisconnectTask(this, () -> unsubscribeAll(session));
        var subscriber = new Subscriber(session, subscriberBacklogBytesMax);
        subscriberOfSession.put(session, subscriber);
        return subscriber;
    }

    /// Removes a subscription, if it exists. On the session's event loop.
    void unsubscribe(Session session, Kind kind, Name name) {
        var subscriber = subscriberOfSession.get(session);
        if (subscriber != null && subscriber.subscriptionsOf(kind).remove(name)) {
            removeSubscription(subscriber, kind, name);
            session.chargeHeap(-subscriptionHeapBytes(name));
            subscriber.updateSubscriptionCounts();
        }
    }

    /// The channels of keyspace events begin with an underscore.
    private static boolean mayMatchKeyspaceEvents(Kind kind, Name name) {
        var possibleFirstCharacters = kind == Kind.PATTERN ? "_*?[\\" : "_";
        return name.bytes().length > 0 && possibleFirstCharacters.indexOf(name.bytes()[0]) >= 0;
    }

    private void removeSubscription(Subscriber subscriber, Kind kind, Name name) {
        keyspaceEventSubscriptionCount.addAndGet(mayMatchKeyspaceEvents(kind, name) ? -1 : 0);
        subscribersByName(kind).computeIfPresent(name, (subscribedName, subscribers) -> {
            subscribers.remove(subscriber);
            if (!subscribers.isEmpty()) {
                return subscribers;
            }
            if (kind == Kind.PATTERN) {
                subscribedPatterns.remove(name);
                updatePatternBytes(name, -1);
            }
            return null;
        });
    }

    /// @param sign 1 if the pattern got its first subscriber; -1 if it lost its last
    private void updatePatternBytes(Name pattern, long sign) {
        var bytes = pattern.bytes();
        int firstStarIndex = Bytes.indexOf(bytes, (byte) '*');
        totalPatternBytes.addAndGet(sign * bytes.length);
        patternBytesAfterWildcards.addAndGet(
                firstStarIndex < 0
                        ? 0
                        : sign * Math.max(0, bytes.length - firstStarIndex - COMPARED_BYTES_PER_WORK_UNIT));
    }

    /// The session's subscriptions, in the order in which they were made. On the session's event loop.
    List<Name> subscriptions(Session session, Kind kind) {
        var subscriber = subscriberOfSession.get(session);
        return subscriber == null ? List.of() : List.copyOf(subscriber.subscriptionsOf(kind));
    }

    /// Removes all subscriptions of the session without notifying it. On the session's event loop.
    public void unsubscribeAll(Session session) {
        var subscriber = subscriberOfSession.remove(session);
        if (subscriber == null) {
            return;
        }
        for (var kind : Kind.values()) {
            for (var name : subscriber.subscriptionsOf(kind)) {
                removeSubscription(subscriber, kind, name);
                session.chargeHeap(-subscriptionHeapBytes(name));
            }
            subscriber.subscriptionsOf(kind).clear();
        }
        session.chargeHeap(-SUBSCRIBER_HEAP_BYTES);
        subscriber.updateSubscriptionCounts();
    }

    /// Ends all subscriptions to channels of slots that this node does not serve any more, and notifies the clients,
    /// which then subscribe on the right node.
    ///
    /// @param isServed whether this node serves the channels of a slot
    public void endSubscriptionsOfLostSlots(IntPredicate isServed) {
        isSlotServed = isServed;
        subscribersByName(Kind.SHARD_CHANNEL).forEach((name, subscribers) -> {
            if (!isServed.test(name.slot())) {
                for (var subscriber : subscribers) {
                    subscriber.scheduleSubscriptionCheck(() -> unsubscribeFromLostSlots(subscriber));
                }
            }
        });
    }

    private void unsubscribeFromLostSlots(Subscriber subscriber) {
        for (var name : List.copyOf(subscriber.subscriptionsOf(Kind.SHARD_CHANNEL))) {
            if (!isSlotServed.test(name.slot())) {
                endShardSubscription(subscriber, name);
            }
        }
    }

    private void endShardSubscription(Subscriber subscriber, Name name) {
        var session = subscriber.session();
        unsubscribe(session, Kind.SHARD_CHANNEL, name);
        var message = new RespWriter(ByteBufAllocator.DEFAULT);
        message.setProtocol(session.reply().protocol());
        message.push(3);
        message.bulk(Kind.SHARD_CHANNEL.unsubscribeReplyType);
        message.bulk(name.bytes());
        message.integer(session.subscriptions().shardChannelCount());
        session.connection().push(Objects.requireNonNull(message.takeBuffer()));
    }

    /// Whether a client may subscribe to a channel or a pattern.
    @FunctionalInterface
    public interface Permission {
        boolean allows(Session session, Slice name, boolean isPattern);
    }

    /// The clients with subscriptions for which they have no permission, or have lost it.
    public Set<Session> unauthorizedSubscribers(Permission permission) {
        var unauthorizedSessions = new HashSet<Session>();
        for (var kind : Kind.values()) {
            subscribersByName(kind).forEach((name, subscribers) -> {
                try (var buffer = new NameBuffer()) {
                    var bytes = buffer.copyOf(name);
                    for (var subscriber : subscribers) {
                        if (!permission.allows(subscriber.session(), bytes, kind == Kind.PATTERN)) {
                            unauthorizedSessions.add(subscriber.session());
                        }
                    }
                }
            });
        }
        return unauthorizedSessions;
    }

    /// The channels that have subscribers, not counting pattern subscriptions.
    List<Name> activeChannels(Kind kind, @Nullable NamePattern pattern) {
        var channelNames = new ArrayList<Name>();
        try (var buffer = new NameBuffer()) {
            for (var name : subscribersByName(kind).keySet()) {
                if (pattern == null || pattern.matches(buffer.copyOf(name))) {
                    channelNames.add(name);
                }
            }
        }
        return channelNames;
    }

    /// The number of subscribers of the channel, not counting pattern subscriptions.
    int subscriberCount(Kind kind, Name name) {
        var subscribers = subscribersByName(kind).get(name);
        return subscribers == null ? 0 : subscribers.size();
    }

    /// Whether there are any subscriptions.
    boolean hasSubscribers() {
        return !subscribersByName(Kind.CHANNEL).isEmpty()
                || !subscribersByName(Kind.PATTERN).isEmpty();
    }

    /// The number of channels that have subscribers, not counting pattern subscriptions.
    public int channelCount() {
        return subscribersByName(Kind.CHANNEL).size();
    }

    /// The number of patterns that have subscribers.
    public int patternCount() {
        return subscribersByName(Kind.PATTERN).size();
    }

    /// The number of shard channels that have subscribers.
    public int shardChannelCount() {
        return subscribersByName(Kind.SHARD_CHANNEL).size();
    }
}
