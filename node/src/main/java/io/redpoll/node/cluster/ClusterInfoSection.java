package io.redpoll.node.cluster;

import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;

/// INFO cluster_info: the fields of CLUSTER INFO; empty without cluster mode.
public final class ClusterInfoSection implements InfoSection {
    private final ServingState state;

    public ClusterInfoSection(ServingState state) {
        this.state = state;
    }

    @Override
    public String title() {
        return "Cluster Info";
    }

    @Override
    public String name() {
        return "cluster_info";
    }

    @Override
    public boolean isShownByDefault() {
        return false;
    }

    @Override
    public void writeFields(InfoLines to) {
        if (state.isClusterEnabled()) {
            ClusterText.formatClusterInfo(state)
                    .lines()
                    .map(line -> line.split(":", 2))
                    .forEach(field -> to.addField(field[0], field[1]));
        }
    }
}
