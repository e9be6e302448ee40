package io.redpoll.node.pubsub;

import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.EventClass;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;

/// Publishes the events of keys that one thread changes, in order: a message to `__keyspace@0__:key` names the event,
/// one to `__keyevent@0__:event` the key.
///
/// For a hash, the subkey channels also tell the fields. A list of fields is written as `1:a,2:bc`.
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

    /// A list of fields that has reached this length continues in another message, because messages are in the heap.
    private static final int FIELD_LIST_BYTES_MAX = 1 << 20;

    private final Notifications notifications;
    private final RespWriter messageBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final Slice fieldsMessage = new Slice();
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
            beginChannelName("__keyspace@", database, key);
            publish(eventName, isMatchingCostDeclared);
        }
        if (notifications.isClassEnabled(EventClass.KEYEVENT)) {
            beginChannelName("__keyevent@", database, eventName);
            publish(key, isMatchingCostDeclared);
        }
    }

    /// Publishes the fields of a hash to which an event applies, on the subkey channels that are enabled. Like keys,
    /// fields that are longer than the name of a channel are left out.
    ///
    /// @param isMatchingCostDeclared see [#publishEvent]
    public void publishFields(int database, Slice key, Event event, FieldNames fields, boolean isMatchingCostDeclared) {
        if (!notifications.shouldPublishFields(event) || key.length() > KEY_BYTES_MAX) {
            return;
        }
        var eventName = Objects.requireNonNull(EVENT_NAMES.get(event));
        if (notifications.isClassEnabled(EventClass.SUBKEYSPACE)) {
            beginChannelName("__subkeyspace@", database, key);
            appendText(messageBuffer, event.wireName + "|");
            publishFieldLists(fields, isMatchingCostDeclared);
        }
        if (notifications.isClassEnabled(EventClass.SUBKEYEVENT)) {
            beginChannelName("__subkeyevent@", database, eventName);
            appendWithLength(key);
            appendText(messageBuffer, "|");
            publishFieldLists(fields, isMatchingCostDeclared);
        }
        if (notifications.isClassEnabled(EventClass.SUBKEYSPACE_ITEM) && !hasLineFeed(key)) {
            beginChannelName("__subkeyspaceitem@", database, key);
            appendText(channelNameBuffer, "\n");
            int prefixBytes = channelNameBuffer.size();
            for (int i = 0; i < fields.count(); i++) {
                var field = fields.name(i);
                if (field.length() <= KEY_BYTES_MAX - key.length()) {
                    channelNameBuffer.truncate(prefixBytes);
                    channelNameBuffer.raw(field.address(), field.length());
                    publish(eventName, isMatchingCostDeclared);
                }
            }
        }
        if (notifications.isClassEnabled(EventClass.SUBKEYSPACE_EVENT)) {
            beginChannelName("__subkeyspaceevent@", database, eventName);
            appendText(channelNameBuffer, "|");
            channelNameBuffer.raw(key.address(), key.length());
            publishFieldLists(fields, isMatchingCostDeclared);
        }
    }

    /// A subscriber could not tell where such a key ends and its field begins.
    private static boolean hasLineFeed(Slice key) {
        return IntStream.range(0, key.length()).anyMatch(i -> key.at(i) == '\n');
    }

    /// Publishes the fields after the text that the message buffer has already, and releases that buffer.
    private void publishFieldLists(FieldNames fields, boolean isMatchingCostDeclared) {
        int prefixBytes = messageBuffer.size();
        try {
            for (int i = 0; i < fields.count(); i++) {
                var field = fields.name(i);
                if (field.length() <= KEY_BYTES_MAX) {
                    appendText(messageBuffer, messageBuffer.size() > prefixBytes ? "," : "");
                    appendWithLength(field);
                }
                int listBytes = messageBuffer.size() - prefixBytes;
                if (listBytes >= FIELD_LIST_BYTES_MAX || (listBytes > 0 && i == fields.count() - 1)) {
                    publish(fieldsMessage.point(messageBuffer.address(), messageBuffer.size()), isMatchingCostDeclared);
                    messageBuffer.truncate(prefixBytes);
                }
            }
        } finally {
            messageBuffer.release();
        }
    }

    private void appendWithLength(Slice name) {
        appendText(messageBuffer, name.length() + ":");
        messageBuffer.raw(name.address(), name.length());
    }

    private static void appendText(RespWriter buffer, String ascii) {
        buffer.rawBytes(ascii.getBytes(StandardCharsets.US_ASCII));
    }

    private void beginChannelName(String prefix, int database, Slice name) {
        channelNameBuffer.truncate(0);
        appendText(channelNameBuffer, prefix + database + "__:");
        channelNameBuffer.raw(name.address(), name.length());
    }

    /// Publishes a message to the channel whose name is in the buffer.
    private void publish(Slice message, boolean isMatchingCostDeclared) {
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
