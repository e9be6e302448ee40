package io.redpoll.node.cluster;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import java.util.function.LongSupplier;

/// INFO cluster: whether cluster mode is on.
public final class ClusterSection implements InfoSection {
    private final ServingState servingState;
    private final LongSupplier busLinkCount;
    private final LongSupplier droppedPubSubMessageCount;

    /// @param busLinkCount number of nodes to which messages can be sent at the moment
    /// @param droppedPubSubMessageCount messages that were not delivered to another node
    public ClusterSection(
            ServingState servingState, LongSupplier busLinkCount, LongSupplier droppedPubSubMessageCount) {
        this.servingState = servingState;
        this.busLinkCount = busLinkCount;
        this.droppedPubSubMessageCount = droppedPubSubMessageCount;
    }

    @Override
    public String title() {
        return "Cluster";
    }

    @Override
    public void writeFields(InfoLines infoLines) {
        infoLines.addField("cluster_enabled", servingState.isClusterEnabled());
        if (servingState.isClusterEnabled()) {
            infoLines.addField("cluster_bus_links", busLinkCount.getAsLong());
            infoLines.addField("cluster_bus_messages_dropped", droppedPubSubMessageCount.getAsLong());
        }
    }
}
