package io.redpoll.node.cluster;

import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.ServerConfig;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.rpc.NodeEntry;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/// The [entry that this node announces][NodeAnnouncement], which follows CONFIG SET. Safe for any thread.
public final class OwnNodeEntry implements Supplier<NodeEntry> {
    private record Directives(NodeEntry entry, List<String> bindAddresses) {
        boolean hasSameHost(Directives other) {
            return entry.getHost().equals(other.entry.getHost()) && bindAddresses.equals(other.bindAddresses);
        }
    }

    private final Config config;
    private final String nodeId;
    private final Path directory;
    private volatile NodeEntry entry;

    /// Guarded by the lock of the configuration.
    private Directives directives;

    /// See [NodeAnnouncement#createNodeEntry].
    public OwnNodeEntry(Config config, String nodeId, Path directory) throws IOException {
        this.config = config;
        this.nodeId = nodeId;
        this.directory = directory;
        directives = readDirectives(config);
        entry = NodeAnnouncement.createNodeEntry(config, nodeId, directory);
    }

    private Directives readDirectives(Config now) {
        return new Directives(
                NodeAnnouncement.configuredEntry(now, nodeId),
                ServerConfig.of(now).bindAddresses());
    }

    @Override
    public NodeEntry get() {
        return entry;
    }

    /// Begins to follow CONFIG SET. Call it after subscribing whatever may refuse a new port, so that such a port is
    /// never announced.
    ///
    /// @param listener gets the former entry and the new one
    public void followDirectives(BiConsumer<NodeEntry, NodeEntry> listener) throws ConfigException {
        synchronized (config) {
            update(config.subscribe(this::readDirectives, next -> update(next, listener)), listener);
        }
    }

    private void update(Directives next, BiConsumer<NodeEntry, NodeEntry> listener) throws ConfigException {
        var former = entry;
        try {
            entry = next.hasSameHost(directives)
                    ? next.entry().toBuilder().setHost(former.getHost()).build()
                    : NodeAnnouncement.createNodeEntry(config, nodeId, directory);
        } catch (IOException e) {
            throw new ConfigException("cannot find the address to announce: " + ErrorText.of(e));
        }
        directives = next;
        if (!entry.equals(former)) {
            listener.accept(former, entry);
        }
    }
}
