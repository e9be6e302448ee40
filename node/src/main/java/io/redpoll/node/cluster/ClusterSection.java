package io.redpoll.node.cluster;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import java.util.function.LongSupplier;

/// INFO cluster: whether cluster mode is on.
public final class ClusterSection implements InfoSection {
    private final ServingState state;
    private final LongSupplier busLinkCount;
    private final LongSupplier droppedMessages;

    /// @param busLinkCount number of nodes to which messages can be sent at the moment
    /// @param droppedMessages messages that were not delivered to another node
    public ClusterSection(ServingState state, LongSupplier busLinkCount, LongSupplier droppedMessages) {
        this.state = state;
        this.busLinkCount = busLinkCount;
        this.droppedMessages = droppedMessages;
    }

    @Override
    public String title() {
        return "Cluster";
    }

    @Override
    public void write(InfoLines to) {
        to.addField("cluster_enabled", state.isClusterEnabled());
        if (state.isClusterEnabled()) {
            to.addField("cluster_bus_links", busLinkCount.getAsLong());
            to.addField("cluster_bus_messages_dropped", droppedMessages.getAsLong());
        }
    }
}
