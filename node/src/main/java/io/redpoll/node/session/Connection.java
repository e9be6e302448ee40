package io.redpoll.node.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/// The network connection of a session. Every method may be called from any thread, unless its comment says otherwise.
public interface Connection {
    /// `host:port` of the client, or the path of a Unix socket.
    String remoteAddress();

    String localAddress();

    /// The socket's file descriptor, or −1.
    int descriptor();

    /// Sends a message that is not a reply, after everything that was written before. Takes over the buffer.
    void push(ByteBuf message);

    /// Like [#push(ByteBuf)], but does not wait for replies that are held back. Runs `onAccepted` once the socket has
    /// accepted the message or has failed, so that a sender of large data can apply back-pressure. Messages from
    /// one thread arrive in order.
    void push(ByteBuf message, Runnable onAccepted);

    /// Runs a task on the session's event loop, which is the only thread that may change the session.
    void execute(Runnable task);

    /// Runs a task on the session's event loop after a delay, unless it is cancelled before.
    Future<?> schedule(Runnable task, long delayMs);

    /// Continues with requests that were not run because the session waited.
    void resumeRequests();

    /// Sends all replies, then closes.
    void closeAfterReply();

    /// Lets the command in progress end, sends all replies, then closes. Runs no further commands. A command that waits
    /// for a key or for replicas ends with the error `UNBLOCKED`.
    default void closeAfterCommand() {
        closeAfterReply();
    }

    /// False from before the moment at which the client can see the end of the connection.
    default boolean isOpen() {
        return true;
    }

    /// Closes at once.
    void close();

    /// Bytes of output that the client has not read yet.
    long outputBytes();

    /// The memory of the buffers with that output, including their unused and their sent parts. From any thread.
    default long outputCapacity() {
        return outputBytes();
    }

    /// Whether a reply may have this many bytes. If not, the connection is closed. From any thread.
    default boolean acceptReplyOrClose(long replyBytes) {
        return true;
    }

    /// Whether other connections use the same thread, and so wait while one of its commands runs.
    default boolean sharesThread() {
        return false;
    }

    /// Called on the event loop before a command that may need [#handOffLoop()].
    ///
    /// @return false if the command must not run yet; the connection passes it again in the same turn of the loop
    default boolean prepareHandoff() {
        return true;
    }

    /// Whether the command in progress may call [#handOffLoop()].
    default boolean mayHandOffLoop() {
        return false;
    }

    /// Lets another thread run the event loop until [#takeLoopBack()]. The calling thread keeps the session: the
    /// events and tasks of this connection wait.
    default void handOffLoop() {}

    /// Returns when the calling thread runs the event loop again. It must hold no lock.
    default void takeLoopBack() {}

    /// The number of buffers with output that the client has not read.
    default int outputBufferCount() {
        return 0;
    }

    /// Bytes that were received and not processed yet.
    long inputBytes();

    /// Keeps the bytes of the current request, so that another thread can read them. Called only on the session's event
    /// loop.
    ///
    /// @param startAddress address of its first byte
    /// @param endAddress address after its last byte
    /// @return a buffer that the caller must release, or null if the request must be copied
    default @Nullable ByteBuf retainRequest(long startAddress, long endAddress) {
        return null;
    }

    /// Bytes that the client has sent since it connected.
    default long bytesReceived() {
        return 0;
    }

    /// Bytes that were sent to the client since it connected.
    default long bytesSent() {
        return 0;
    }

    /// Free bytes in the input buffer.
    default long inputBytesFree() {
        return 0;
    }

    /// Whether the client uses TLS.
    default boolean isEncrypted() {
        return false;
    }

    /// Whether the client connected to the external port, which is for clients that cannot reach the nodes' internal
    /// addresses.
    default boolean isExternal() {
        return false;
    }

    /// Whether the client came over a Unix socket.
    default boolean isUnixSocket() {
        return false;
    }
}
