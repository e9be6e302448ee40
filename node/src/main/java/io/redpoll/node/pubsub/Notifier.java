package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.EventClass;
import io.redpoll.node.store.Event;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;

/// Publishes the events of keys that one thread changes, in order: a message to `__keyspace@0__:key` names the event,
/// one to `__keyevent@0__:event` the key.
///
/// Called under the key's slot lock, so that the events of a key are in order, whichever threads cause them. A client
/// that reads the key after a message finds the state after the command.
public final class Notifier {
    private static final Map<Event, Slice> EVENT_NAMES = new EnumMap<>(Event.class);

    static {
        for (var event : Event.values()) {
            EVENT_NAMES.put(event, Slice.of(event.wireName));
        }
    }

    /// The longest key whose events are published. The name of a key's channel is a few bytes longer than the key, and
    /// nobody can subscribe to a name longer than `Slice.TEXT_BYTES_MAX`.
    private static final int KEY_BYTES_MAX = Slice.TEXT_BYTES_MAX - 64;

    private final Notifications notifications;
    private final RespWriter channelNameBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final Slice channelName = new Slice();

    public Notifier(Notifications notifications) {
        this.notifications = notifications;
    }

    /// Publishes a keyspace event, if its kind is enabled.
    ///
    /// @param isMatchingCostDeclared whether the command has announced [the
    ///     work][Notifications#patternMatchingCost], and so has left the event loop if there are many patterns
    public void publishEvent(int database, Slice key, Event event, boolean isMatchingCostDeclared) {
        if (!notifications.shouldPublish(event) || key.length() > KEY_BYTES_MAX) {
            return;
        }
        var eventName = Objects.requireNonNull(EVENT_NAMES.get(event));
        if (notifications.isClassEnabled(EventClass.KEYSPACE)) {
            publish("__keyspace@", database, key, eventName, isMatchingCostDeclared);
        }
        if (notifications.isClassEnabled(EventClass.KEYEVENT)) {
            publish("__keyevent@", database, eventName, key, isMatchingCostDeclared);
        }
    }

    private void publish(
            String channelPrefix, int database, Slice channelSuffix, Slice message, boolean isMatchingCostDeclared) {
        channelNameBuffer.truncate(0);
        channelNameBuffer.rawBytes((channelPrefix + database + "__:").getBytes(StandardCharsets.US_ASCII));
        channelNameBuffer.raw(channelSuffix.address(), channelSuffix.length());
        channelName.point(channelNameBuffer.address(), channelNameBuffer.size());
        if (isMatchingCostDeclared) {
            notifications.channels().publish(channelName, message);
        } else {
            notifications.channels().publishWithoutWaiting(channelName, message);
        }
    }

    /// Frees the buffer for the names of channels.
    public void release() {
        channelNameBuffer.release();
    }
}
