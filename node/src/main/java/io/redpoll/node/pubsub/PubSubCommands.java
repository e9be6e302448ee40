package io.redpoll.node.pubsub;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.MAY_REPLICATE;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.PUBSUB;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Declaration;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.LoadLimit;
import io.redpoll.platform.process.HeapBudget;

/// The commands of pub/sub: SUBSCRIBE, PUBLISH and similar ones.
public final class PubSubCommands implements Family {
    private final Channels channels;
    private final Broadcast otherNodeRelay;

    public PubSubCommands(Channels channels, Broadcast otherNodeRelay) {
        this.channels = channels;
        this.otherNodeRelay = otherNodeRelay;
    }

    @Override
    public Group group() {
        return Group.PUBSUB;
    }

    private static Declaration declareSubscriptionCommand(String syntax) {
        return runs(syntax, PUBSUB, NOSCRIPT, LOADING, STALE);
    }

    final Command subscribe = declareSubscriptionCommand("subscribe channel [channel ...]")
            .does("Subscribes to channels.")
            .since("2.0.0", "O(N) where N is the number of channels")
            .by(call -> subscribe(call, Kind.CHANNEL));

    final Command psubscribe = declareSubscriptionCommand("psubscribe pattern [pattern ...]")
            .does("Subscribes to all channels that match patterns.")
            .since("2.0.0", "O(N) where N is the number of patterns")
            .by(call -> subscribe(call, Kind.PATTERN));

    final Command ssubscribe = declareSubscriptionCommand("ssubscribe shardchannel:key [shardchannel:key ...]")
            .does("Subscribes to sharded channels.")
            .since("7.0.0", "O(N) where N is the number of channels")
            .keyAccess(KeyAccess.NAMES)
            .by(call -> subscribe(call, Kind.SHARD_CHANNEL));

    /// Replies, for each channel or pattern, with its name and the session's number of subscriptions. Shard channels
    /// are counted separately.
    private void subscribe(Call call, Kind kind) {
        // As in Redis, SSUBSCRIBE is refused in a transaction. SUBSCRIBE and PSUBSCRIBE are allowed for compatibility
        // with old clients (pubsub.c, ssubscribeCommand).
        if (kind == Kind.SHARD_CHANNEL && call.session().isInMulti()) {
            throw CommandException.error("SSUBSCRIBE isn't allowed for a DENY BLOCKING client");
        }
        for (int i = 1; i < call.count(); i++) {
            var name = Name.of(call.at(i));
            channels.subscribe(call.session(), kind, name);
            replyWithConfirmation(call, kind, kind.subscribeReplyType, name);
        }
    }

    private static void replyWithConfirmation(Call call, Kind kind, String replyType, Name name) {
        var reply = call.reply();
        reply.push(3);
        reply.bulk(replyType);
        reply.bulk(name.bytes());
        reply.integer(subscriptionCount(call.session(), kind));
    }

    private static int subscriptionCount(Session session, Kind kind) {
        return kind == Kind.SHARD_CHANNEL
                ? session.subscriptions().shardChannelCount()
                : session.subscriptions().channelCount()
                        + session.subscriptions().patternCount();
    }

    final Command unsubscribe = declareSubscriptionCommand("unsubscribe [channel [channel ...]]")
            .does("Unsubscribes from channels; without arguments, from all.")
            .since("2.0.0", "O(N) where N is the number of channels")
            .by(call -> unsubscribe(call, Kind.CHANNEL));

    final Command punsubscribe = declareSubscriptionCommand("punsubscribe [pattern [pattern ...]]")
            .does("Unsubscribes from patterns; without arguments, from all.")
            .since("2.0.0", "O(N) where N is the number of patterns")
            .by(call -> unsubscribe(call, Kind.PATTERN));

    final Command sunsubscribe = declareSubscriptionCommand("sunsubscribe [shardchannel:key [shardchannel:key ...]]")
            .does("Unsubscribes from sharded channels; without arguments, from all.")
            .since("7.0.0", "O(N) where N is the number of channels")
            .keyAccess(KeyAccess.NAMES)
            .by(call -> unsubscribe(call, Kind.SHARD_CHANNEL));

    /// Replies, for each channel or pattern, with its name and a count as for [#subscribe(Call, Kind)]. The name is nil
    /// if there was no subscription.
    private void unsubscribe(Call call, Kind kind) {
        if (call.count() > 1) {
            for (int i = 1; i < call.count(); i++) {
                unsubscribe(call, kind, Name.of(call.at(i)));
            }
            return;
        }
        var subscribedNames = channels.subscriptions(call.session(), kind);
        for (var name : subscribedNames) {
            unsubscribe(call, kind, name);
        }
        if (subscribedNames.isEmpty()) {
            call.reply().push(3);
            call.reply().bulk(kind.unsubscribeReplyType);
            call.reply().nil();
            call.reply().integer(subscriptionCount(call.session(), kind));
        }
    }

    private void unsubscribe(Call call, Kind kind, Name name) {
        channels.unsubscribe(call.session(), kind, name);
        replyWithConfirmation(call, kind, kind.unsubscribeReplyType, name);
    }

    final Command publish = runs("publish channel message", PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
            .does("Publishes a message to a channel.")
            .since("2.0.0", "O(N+M) where N is the number of listeners and M that of all patterns")
            .by(this::publish);

    /// Replies with the number of clients of this node that got the message.
    void publish(Call call) {
        call.expectWork(
                channels.patternMatchingCost(call.at(1)) + channels.deliveryQueueWaitCost(call.argumentBytesFrom(1)));
        reserveHeapForMessageCopies(call);
        int receiverCount = channels.publish(call.at(1), call.at(2));
        otherNodeRelay.sendToCluster(call.at(1), call.at(2));
        call.reply().integer(receiverCount);
    }

    /// A message is copied to the heap for subscribers, for other nodes, and for replicas that speak RESP.
    private static void reserveHeapForMessageCopies(Call call) {
        long bytes = 3L * Math.min(call.at(2).length(), Channels.MESSAGE_BYTES_MAX);
        if (!call.cannotBeRefused()) {
            call.memory().reserveHeap(bytes);
        } else if (bytes > HeapBudget.COMMANDS.bytesMax() || !LoadLimit.heapHasRoom(bytes)) {
            throw CommandException
                    .NEEDS_TOO_MUCH_MEMORY; // a master's message is dropped, and the replication continues
        }
    }

    final Command spublish = runs("spublish shardchannel:key message", PUBSUB, LOADING, STALE, FAST, MAY_REPLICATE)
            .does("Publishes a message to a sharded channel.")
            .since("7.0.0", "O(N) where N is the number of listeners")
            .keyAccess(KeyAccess.NAMES)
            .by(this::spublish);

    /// Replies with the number of clients of this node that got the message.
    void spublish(Call call) {
        call.expectWork(channels.deliveryQueueWaitCost(call.argumentBytesFrom(1)));
        reserveHeapForMessageCopies(call);
        int receiverCount = channels.publishInShard(call.at(1), call.at(2));
        otherNodeRelay.sendToShard(call.at(1), call.at(2));
        call.reply().integer(receiverCount);
    }

    final Command pubsub = declareContainer("pubsub")
            .does("Commands that describe channels.")
            .since("2.8.0", "Depends on the subcommand")
            .asContainer();

    final Command pubsubChannels = runs("pubsub|channels [pattern]", PUBSUB, LOADING, STALE)
            .does("Lists the channels that have subscribers.")
            .since("2.8.0", "O(N) where N is the number of such channels")
            .by(call -> replyWithActiveChannels(call, Kind.CHANNEL));

    final Command pubsubShardchannels = runs("pubsub|shardchannels [pattern]", PUBSUB, LOADING, STALE)
            .does("Lists the sharded channels that have subscribers.")
            .since("7.0.0", "O(N) where N is the number of such channels")
            .by(call -> replyWithActiveChannels(call, Kind.SHARD_CHANNEL));

    /// Replies with an array of names, in no order.
    private void replyWithActiveChannels(Call call, Kind kind) {
        var names = channels.activeChannels(kind, call.count() > 2 ? new NamePattern(call, call.at(2), false) : null);
        call.reply().array(names.size());
        for (var name : names) {
            call.reply().bulk(name.bytes());
        }
    }

    final Command pubsubNumsub = runs("pubsub|numsub [channel [channel ...]]", PUBSUB, LOADING, STALE)
            .does("Counts the subscribers of channels, without those of patterns.")
            .since("2.8.0", "O(N) where N is the number of channels asked for")
            .by(call -> replyWithSubscriberCounts(call, Kind.CHANNEL));

    final Command pubsubShardnumsub = runs(
                    "pubsub|shardnumsub [shardchannel [shardchannel ...]]", PUBSUB, LOADING, STALE)
            .does("Counts the subscribers of sharded channels.")
            .since("7.0.0", "O(N) where N is the number of channels asked for")
            .by(call -> replyWithSubscriberCounts(call, Kind.SHARD_CHANNEL));

    /// Replies with an array with each name and its count.
    private void replyWithSubscriberCounts(Call call, Kind kind) {
        call.reply().array(2 * (call.count() - 2));
        for (int i = 2; i < call.count(); i++) {
            call.reply().bulk(call.at(i));
            call.reply().integer(channels.subscriberCount(kind, Name.of(call.at(i))));
        }
    }

    final Command pubsubNumpat = runs("pubsub|numpat", PUBSUB, LOADING, STALE)
            .does("Counts the patterns that have subscribers.")
            .since("2.8.0", "O(1)")
            .by(this::pubsubNumpat);

    /// Replies with the number of patterns, not of their subscribers.
    void pubsubNumpat(Call call) {
        call.reply().integer(channels.patternCount());
    }

    final Command pubsubHelp = runs("pubsub|help", LOADING, STALE)
            .does("Explains the subcommands.")
            .since("6.2.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
