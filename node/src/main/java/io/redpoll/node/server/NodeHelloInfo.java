package io.redpoll.node.server;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.Dialect;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// The facts about a data node that HELLO returns.
public final class NodeHelloInfo implements HelloInfo {
    private final Dialect dialect;
    private final ServingState servingState;
    private final BooleanSupplier isMaster;
    private final Supplier<String> availabilityZone;

    public NodeHelloInfo(
            Dialect dialect, ServingState servingState, BooleanSupplier isMaster, Supplier<String> availabilityZone) {
        this.dialect = dialect;
        this.servingState = servingState;
        this.isMaster = isMaster;
        this.availabilityZone = availabilityZone;
    }

    @Override
    public Dialect dialect() {
        return dialect;
    }

    @Override
    public String serverMode() {
        return servingState.isClusterEnabled() ? "cluster" : "standalone";
    }

    @Override
    public String role() {
        return isMaster.getAsBoolean() ? "master" : "replica";
    }

    @Override
    public String availabilityZone() {
        return availabilityZone.get();
    }
}
