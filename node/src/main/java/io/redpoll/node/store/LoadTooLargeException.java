package io.redpoll.node.store;

/// The data of the files does not fit into the memory limit of this process. It ends the load: see [LoadLimit].
public final class LoadTooLargeException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    LoadTooLargeException(long loadedBytes) {
        super("no memory is left after " + loadedBytes + " bytes of data");
    }
}
