package io.redpoll.node.replay;

import io.redpoll.node.error.CommandException;
import java.util.List;

/// The libraries of functions, as snapshots save and load them: by their source texts.
public interface StoredLibraries {
    /// For a node without scripting.
    StoredLibraries NONE = new StoredLibraries() {
        @Override
        public List<byte[]> sources() {
            return List.of();
        }

        @Override
        public void clear() {}

        @Override
        public void restore(byte[] librarySource) {}

        @Override
        public boolean hasUncompiledLibrary() {
            return false;
        }

        @Override
        public Runnable prepareReplacement(List<byte[]> texts) {
            return () -> {};
        }
    };

    /// The texts of all libraries. They must not be changed.
    List<byte[]> sources();

    void clear();

    /// Adds a library of the node's own files, and replaces one with the same name. If the heap has no room to run it,
    /// its text is kept without functions, so that the next snapshot has it.
    ///
    /// @throws CommandException if the text is not a library, or not even the text fits
    void restore(byte[] librarySource);

    /// Whether a library is kept without its functions.
    boolean hasUncompiledLibrary();

    /// Compiles the libraries of a master. Nothing changes until the result is run, which is fast and replaces all
    /// other libraries.
    ///
    /// @throws CommandException if a text is not a library, or they are too large
    Runnable prepareReplacement(List<byte[]> texts);
}
