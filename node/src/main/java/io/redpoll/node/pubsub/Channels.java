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
    private static final long UNSENT_BYTES_MAX = 32L << 20;

    /// The longest message. Most subscribers would be disconnected by a longer one, because it exceeds their output
    /// limit.
    public static final int MESSAGE_BYTES_MAX = 32 << 20;

    private static final int CHANNEL_LOCK_COUNT = 64;

    /// The approximate heap memory of one subscription, without the bytes of the name.
    private static final int SUBSCRIPTION_HEAP_BYTES = 800;

    /// The same for a [Subscriber], which stays after its last subscription.
    private static final int SUBSCRIBER_HEAP_BYTES = 700;

    /// The budget for matching one message against all patterns, in compared bytes. Once it is used up, each
    /// further pattern may [backtrack][Glob] over only [#BACKTRACK_BYTES_OVER_BUDGET] bytes. That is enough for
    /// any pattern that was not designed to be slow.
    private static final long MATCHING_BUDGET_BYTES = 1 << 20;

    private static final int BACKTRACK_BYTES_OVER_BUDGET = 1_000;
    /// A virtual thread, such as that of a peer's message, leaves its carrier after this many compared bytes.
    /// Otherwise a few of them would delay health checks and elections.
    private static final long COMPARED_BYTES_PER_YIELD = 1 << 20;

    private static final int COMPARED_BYTES_PER_STEP = 50;

    /// The most work for one message of [#publishWithoutWaiting(Slice, Slice)] on the caller's thread. It is low,
    /// because one command can cause many events.
    private static final int INLINE_EVENT_STEPS_MAX = 200;

    /// The most work for a master's message before its next write. It is high, because queued messages can be dropped.
    private static final long MASTER_MESSAGE_STEPS_MAX = 10 * Call.EVENT_LOOP_WORK_STEPS_MAX;

    /// A faster message of a master is not counted, because even a socket full of them takes only seconds.
    private static final long SLOW_MESSAGE_THRESHOLD_NS = TimeUnit.MICROSECONDS.toNanos(20);

    /// How long a series of slow messages may delay a master's writes. After that, they get half of the time.
    private static final long MASTER_WRITE_DELAY_NS_MAX = TimeUnit.MILLISECONDS.toNanos(200);

    private final DeliveryQueue deliveryQueue = new DeliveryQueue();
    private final LongSupplier unsentBytesMax;
    private final long patternBytesMax;
    private final Map<Kind, Map<Name, Set<Subscriber>>> subscribersByKind = new EnumMap<>(Kind.class);
    private final Map<Session, Subscriber> subscriberOfSession = new ConcurrentHashMap<>();

    /// When a master's writes will have had as much time as its slow messages. Used by the thread that applies them.
    private long masterWritePriorityUntilNs = System.nanoTime();

    /// The patterns of `subscribersByKind` again, for publishers. Walking a hash table takes as long as at its
    /// largest size.
    private final Set<Name> patterns = new ConcurrentSkipListSet<>();

    /// The length of all patterns together.
    private final AtomicLong totalPatternBytes = new AtomicLong();

    /// The long parts of them after a `*`, which may be compared again for each byte of a channel's name.
    private final AtomicLong patternBytesAfterWildcards = new AtomicLong();

    /// How many subscriptions may get keyspace events.
    private final AtomicInteger keyspaceEventSubscriptions = new AtomicInteger();

    /// Striped locks, selected by the hash of the channel's name. A lock is held while a message is delivered, so that
    /// all subscribers get the messages in the same order.
    private final Object[] channelLocks = new Object[CHANNEL_LOCK_COUNT];

    /// The last argument of [#endSubscriptionsOfLostSlots(IntPredicate)].
    private volatile IntPredicate isSlotServed = _ -> true;

    /// Uses Redis's default for the output limit of subscribers.
    public Channels() {
        this(() -> UNSENT_BYTES_MAX);
    }

    /// @param unsentBytesMax a subscriber with more unread output is disconnected; 0 for no limit
    public Channels(LongSupplier unsentBytesMax) {
        this(unsentBytesMax, Long.MAX_VALUE);
    }

    /// @param patternBytesMax the limit for all different patterns together, if publishers must never be slow
    public Channels(LongSupplier unsentBytesMax, long patternBytesMax) {
        this.patternBytesMax = patternBytesMax;
        this.unsentBytesMax = unsentBytesMax;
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
        if (patternMatchingCost(channel) + keyspaceEventSubscriptions() <= INLINE_EVENT_STEPS_MAX) {
            publish(channel, message);
            return;
        }
        var name = Name.of(channel);
        var payload = message.toBytes(MESSAGE_BYTES_MAX);
        deliveryQueue.add(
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
                && masterWritePriorityUntilNs - beganNs < MASTER_WRITE_DELAY_NS_MAX
                && (isSharded || patternMatchingCost(channel.length) <= MASTER_MESSAGE_STEPS_MAX)) {
            delivery.run();
            long tookNs = System.nanoTime() - beganNs;
            if (tookNs > SLOW_MESSAGE_THRESHOLD_NS) {
                masterWritePriorityUntilNs = beganNs + Math.max(0, masterWritePriorityUntilNs - beganNs) + 2 * tookNs;
            }
        } else {
            deliveryQueue.addOrDrop((long) channel.length + message.length, delivery);
        }
    }

    /// Delivers a message at once, unless it would overtake queued ones.
    private int deliverOrEnqueue(Kind kind, Name name, byte[] payload, List<Name> matches) {
        if (deliveryQueue.isEmpty()) {
            return deliver(kind, name, payload, matches);
        }
        int count = subscriberCount(kind, name);
        long bytes = (long) name.bytes().length + payload.length;
        for (var match : matches) {
            count += subscriberCount(Kind.PATTERN, match);
            bytes += subscriptionHeapBytes(match); // the subscription may end meanwhile
        }
        if (count > 0) {
            deliveryQueue.add(bytes, () -> deliver(kind, name, payload, matches));
        }
        return count;
    }

    private int deliver(Kind kind, Name name, byte[] payload, List<Name> matches) {
        synchronized (channelLockOf(name)) {
            int count = deliverToChannel(kind, name, payload);
            if (!matches.isEmpty()) {
                var message = new Message(name, payload);
                for (var match : matches) {
                    count += deliverToSubscribers(
                            message,
                            Kind.PATTERN,
                            match,
                            subscribersByName(Kind.PATTERN).getOrDefault(match, Set.of()));
                }
            }
            return count;
        }
    }

    /// An estimate of the work to compare a channel's name with all patterns, in units of 100 ns.
    long patternMatchingCost(Slice channel) {
        return patternMatchingCost(channel.length());
    }

    private long patternMatchingCost(int channelBytes) {
        long count = patternCount();
        long repeatedMax = MATCHING_BUDGET_BYTES + Glob.REPEATED_COMPARISONS_MAX + count * BACKTRACK_BYTES_OVER_BUDGET;
        long repeated = Math.min(patternBytesAfterWildcards.get() * channelBytes, repeatedMax);
        long ofLongPatterns = Math.max(0, totalPatternBytes.get() - count * COMPARED_BYTES_PER_STEP) + repeated;
        return count * (1L + channelBytes / COMPARED_BYTES_PER_STEP) + ofLongPatterns / COMPARED_BYTES_PER_STEP;
    }

    /// An upper limit for the receivers of a keyspace event.
    int keyspaceEventSubscriptions() {
        return keyspaceEventSubscriptions.get();
    }

    /// The work of waiting for room for a message: too much for an event loop if the queue is nearly full.
    long queueWaitCost(long bytes) {
        return deliveryQueue.wouldBeOverHalfFull(bytes) ? Call.EVENT_LOOP_WORK_STEPS_MAX + 1 : 0;
    }

    /// See [DeliveryQueue#isBehind()].
    boolean isDeliveryBehind() {
        return deliveryQueue.isBehind();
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
        var found = subscribersByName(kind).get(channel);
        return found == null ? 0 : deliverToSubscribers(new Message(channel, payload), kind, channel, found);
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
        long compared = 0;
        long pauseAt = Thread.currentThread().isVirtual() ? COMPARED_BYTES_PER_YIELD : Long.MAX_VALUE;
        try (var buffer = new NameBuffer()) {
            for (var pattern : patterns) {
                int repeatedMax =
                        compared < MATCHING_BUDGET_BYTES ? Glob.REPEATED_COMPARISONS_MAX : BACKTRACK_BYTES_OVER_BUDGET;
                int result = Glob.matchAndCountBytes(buffer.copyOf(pattern), channel, false, repeatedMax);
                compared += Math.abs(result);
                if (result > 0) {
                    matches.add(pattern);
                }
                if (compared > pauseAt) {
                    LockSupport.parkNanos(1);
                    pauseAt = compared + COMPARED_BYTES_PER_YIELD;
                }
            }
        }
        return Collections.unmodifiableList(matches);
    }

    private static int deliverToSubscribers(Message message, Kind kind, Name subscribed, Set<Subscriber> to) {
        int count = 0;
        for (var subscriber : to) {
            subscriber.deliver(message, kind, subscribed);
            count++;
        }
        return count;
    }

    /// Adds a subscription, unless it exists. Called on the session's event loop.
    ///
    /// @throws CommandException if the clients use too much memory and this client uses the most, or if the
    ///     patterns would be too long
    void subscribe(Session session, Kind kind, Name name) {
        if (kind == Kind.PATTERN
                && totalPatternBytes.get() + name.bytes().length > patternBytesMax
                && !subscribersByName(kind).containsKey(name)) {
            throw CommandException.error("all patterns together may have only " + patternBytesMax + " bytes");
        }
        var subscriber = Objects.requireNonNullElseGet(subscriberOfSession.get(session), () -> addSubscriber(session));
        if (!subscriber.subscriptionsOf(kind).contains(name)) {
            session.chargeHeap(subscriptionHeapBytes(name));
            subscriber.subscriptionsOf(kind).add(name);
            keyspaceEventSubscriptions.addAndGet(mayMatchKeyspaceEvents(kind, name) ? 1 : 0);
            subscribersByName(kind).compute(name, (same, before) -> {
                var set = before;
                if (set == null) {
                    set = new ShrinkingSet<Subscriber>(ConcurrentHashMap::newKeySet);
                    if (kind == Kind.PATTERN) {
                        patterns.add(name);
                        updatePatternBytes(name, 1);
                    }
                }
                set.add(subscriber);
                return set;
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
        var subscriber = new Subscriber(session, unsentBytesMax);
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
        var beginnings = kind == Kind.PATTERN ? "_*?[\\" : "_";
        return name.bytes().length > 0 && beginnings.indexOf(name.bytes()[0]) >= 0;
    }

    private void removeSubscription(Subscriber subscriber, Kind kind, Name name) {
        keyspaceEventSubscriptions.addAndGet(mayMatchKeyspaceEvents(kind, name) ? -1 : 0);
        subscribersByName(kind).computeIfPresent(name, (same, set) -> {
            set.remove(subscriber);
            if (!set.isEmpty()) {
                return set;
            }
            if (kind == Kind.PATTERN) {
                patterns.remove(name);
                updatePatternBytes(name, -1);
            }
            return null;
        });
    }

    /// @param sign 1 if the pattern got its first subscriber; -1 if it lost its last
    private void updatePatternBytes(Name pattern, long sign) {
        var bytes = pattern.bytes();
        int star = Bytes.indexOf(bytes, (byte) '*');
        totalPatternBytes.addAndGet(sign * bytes.length);
        patternBytesAfterWildcards.addAndGet(
                star < 0 ? 0 : sign * Math.max(0, bytes.length - star - COMPARED_BYTES_PER_STEP));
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
        var found = new HashSet<Session>();
        for (var kind : Kind.values()) {
            subscribersByName(kind).forEach((name, subscribers) -> {
                try (var buffer = new NameBuffer()) {
                    var bytes = buffer.copyOf(name);
                    for (var subscriber : subscribers) {
                        if (!permission.allows(subscriber.session(), bytes, kind == Kind.PATTERN)) {
                            found.add(subscriber.session());
                        }
                    }
                }
            });
        }
        return found;
    }

    /// The channels that have subscribers, not counting pattern subscriptions.
    List<Name> activeChannels(Kind kind, @Nullable NamePattern pattern) {
        var found = new ArrayList<Name>();
        try (var buffer = new NameBuffer()) {
            for (var name : subscribersByName(kind).keySet()) {
                if (pattern == null || pattern.matches(buffer.copyOf(name))) {
                    found.add(name);
                }
            }
        }
        return found;
    }

    /// The number of subscribers of the channel, not counting pattern subscriptions.
    int subscriberCount(Kind kind, Name name) {
        var found = subscribersByName(kind).get(name);
        return found == null ? 0 : found.size();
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
