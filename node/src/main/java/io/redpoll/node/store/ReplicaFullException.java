package io.redpoll.node.store;

/// The data of a master does not fit into the memory limit of this process. See [LoadLimit].
public final class ReplicaFullException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    public ReplicaFullException() {
        super("the master's data does not fit into the memory limit of this replica: raise the limit"
                + " (unless one transaction has over 512 MB)");
    }
}
