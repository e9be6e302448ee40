package io.redpoll.node.persistence;

import java.io.IOException;

/// A snapshot is incomplete, because the former values of changed keys did not fit into its buffer.
final class SnapshotOverrunException extends IOException {
    private static final long serialVersionUID = 1;

    SnapshotOverrunException() {
        super("keys change faster than the disk can save their former values");
    }
}
