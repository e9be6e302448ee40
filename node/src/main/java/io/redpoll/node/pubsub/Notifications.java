package io.redpoll.node.pubsub;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Group;
import io.redpoll.node.config.EventClass;
import io.redpoll.node.config.EventClasses;
import io.redpoll.node.store.Event;

/// Keyspace notifications: which events are published, as `notify-keyspace-events` says. Safe for any thread.
public final class Notifications {
    private final Channels channels;
    private volatile EventClasses enabledClasses = EventClasses.NONE;
    private volatile boolean isEnabled;

    public Notifications(Channels channels) {
        this.channels = channels;
    }

    /// Sets the classes of events that are published.
    public void setEnabledClasses(EventClasses classes) {
        enabledClasses = classes;
        isEnabled = classes.hasChannels();
    }

    /// Whether any event may be published.
    public boolean isEnabled() {
        return isEnabled;
    }

    /// Estimates the work of comparing all patterns with the channels to which a command publishes, itself or by the
    /// events of its keys, in the steps of [Call#expectWork(long)]. Delivering the events counts from the second
    /// key on.
    public long patternMatchingCost(Call call) {
        var command = call.command();
        if (channels.patternCount() == 0 && channels.keyspaceEventSubscriptionCount() == 0) {
            return 0;
        }
        if (command.originalName().equals("publish")) {
            return channels.patternMatchingCost(call.at(1)) + channels.deliveryQueueWaitCost(call.argumentBytesFrom(1));
        }
        long cost = 0;
        if (isEnabled && command.hasKeys() && (command.isWrite || shouldPublish(Event.KEYMISS))) {
            cost = channels.deliveryQueueWaitCost(0);
            var keyPositions = call.keyPositions();
            command.findKeys(call, keyPositions);
            cost += Math.max(0, keyPositions.count() - 1L) * channels.keyspaceEventSubscriptionCount();
            for (int i = 0; i < keyPositions.count(); i++) {
                cost += channels.patternMatchingCost(call.at(keyPositions.positionOf(i)));
            }
            if (command.isWrite && command.group() == Group.HASH && enabledClasses.hasSubkeyChannels()) {
                cost += subkeyCost(call);
            }
        }
        return cost;
    }

    /// The work for the messages about the fields of a hash. Each argument counts as a field with a message of its own.
    private long subkeyCost(Call call) {
        long costPerMessage = channels.patternMatchingCost(call.at(1)) + channels.keyspaceEventSubscriptionCount();
        long cost = channels.deliveryQueueWaitCost(
                call.argumentBytesFrom(2) + (long) call.count() * call.at(1).length());
        for (int i = 2; i < call.count(); i++) {
            cost += costPerMessage + channels.patternMatchingCost(call.at(i));
        }
        return cost;
    }

    /// Whether so many events wait to be compared with patterns that expiry, eviction and blocking commands must
    /// pause.
    public boolean isDeliveryBehind() {
        return channels.isDeliveryBehind();
    }

    /// Whether the event must be published, and there may be subscribers.
    boolean shouldPublish(Event event) {
        return enabledClasses.publishes(event.eventClass) && event != Event.UNPUBLISHED && channels.hasSubscribers();
    }

    /// Like [#shouldPublish(Event)], for the messages about the fields of a hash.
    boolean shouldPublishFields(Event event) {
        return enabledClasses.hasSubkeyChannels() && shouldPublish(event);
    }

    /// Whether events are published on this kind of channel, such as keyspace or keyevent.
    boolean isClassEnabled(EventClass eventClass) {
        return enabledClasses.has(eventClass);
    }

    Channels channels() {
        return channels;
    }
}
