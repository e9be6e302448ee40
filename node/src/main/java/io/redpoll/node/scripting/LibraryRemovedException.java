package io.redpoll.node.scripting;

/// Thrown if a library was deleted, replaced or unloaded while a call waited for it. The call starts again,
/// because nothing limits the variables of such a library.
final class LibraryRemovedException extends RuntimeException {
    LibraryRemovedException() {
        super("library removed", null, false, false);
    }
}
