package io.redpoll.node.journal;

import io.redpoll.platform.bytes.Slice;
import java.io.IOException;
import java.nio.file.Path;

/// Receives the commands of a loaded file, in order.
public interface CommandSink {
    /// Receives one command. SELECT, MULTI and EXEC are never passed.
    ///
    /// @param arguments the command's name and arguments; the array may be longer than `argumentCount`. The slices
    ///     are reused after this returns, but their bytes stay valid until [#onFileEnd()]
    /// @param argumentCount the number of arguments, including the name
    /// @throws IllegalArgumentException if there is no such command
    void onCommand(int db, Slice[] arguments, int argumentCount);

    /// Called before a command is read, because each argument that is kept takes heap memory.
    /// May throw to end the load.
    ///
    /// @param argumentCount the number of its arguments, including the name
    /// @return how many of them [#onCommand] needs; SELECT needs 2
    default int argumentCountToKeep(int argumentCount) {
        return argumentCount;
    }

    /// Receives a snapshot in RDB format, which is the whole base file or its beginning.
    ///
    /// @param path the file, for error messages
    /// @param address the address of the snapshot; other data may follow it
    /// @return the size of the snapshot in bytes
    /// @throws IOException if it cannot be loaded
    default long loadSnapshot(Path path, long address, long fileBytes) throws IOException {
        throw new JournalException(path + " is an RDB file, which is not supported here");
    }

    /// Called before the bytes of the commands received so far become invalid, even if the file was not read to its
    /// end.
    default void onFileEnd() {}

    /// The commands up to [#onTransactionEnd()] are one transaction, which is complete in the file.
    default void onTransactionStart(int db) {}

    default void onTransactionEnd() {}
}
