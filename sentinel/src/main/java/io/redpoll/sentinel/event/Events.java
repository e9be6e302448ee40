package io.redpoll.sentinel.event;

import io.redpoll.proto.rpc.NodeEntry;
import io.redpoll.sentinel.state.Shard;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BiConsumer;

/// Reports events to the log and to subscribers, in the format that Sentinel-aware clients expect: the event's name is
/// the channel, the rest of the line the message.
public final class Events {
    private final EventLogger log;
    private final List<BiConsumer<String, String>> subscribers = new CopyOnWriteArrayList<>();

    public Events(EventLogger log) {
        this.log = log;
    }

    /// Adds a subscriber, which gets the channel and the message of each event, from any thread. It must not block.
    public void subscribe(BiConsumer<String, String> subscriber) {
        subscribers.add(subscriber);
    }

    public void publish(String eventName, String message) {
        log.warning(eventName + " " + message);
        subscribers.forEach(subscriber -> subscriber.accept(eventName, message));
    }

    /// Reports an event of one node of a shard.
    public void publish(String eventName, Shard shard, NodeEntry node) {
        publish(eventName, describeNode(shard, node));
    }

    public void publish(String eventName, Shard shard, NodeEntry node, String details) {
        publish(eventName, describeNode(shard, node) + " " + details);
    }

    /// Writes a line to the log only.
    public void logNotice(String text) {
        log.notice(text);
    }

    /// Writes a warning to the log only.
    public void logWarning(String text) {
        log.warning(text);
    }

    private static String describeNode(Shard shard, NodeEntry node) {
        var master = shard.master();
        String masterDescription = shard.name() + " " + master.getHost() + " " + master.getPort();
        if (node.getId().equals(master.getId())) {
            return "master " + masterDescription;
        }
        String address = node.getHost() + " " + node.getPort();
        return "slave " + node.getHost() + ":" + node.getPort() + " " + address + " @ " + masterDescription;
    }
}
