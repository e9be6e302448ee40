package io.redpoll.node.session;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.Future;

/// A connection without a client, which runs tasks on the caller's thread: for journal records that are applied, for
/// commands that run on another thread, and for scripts. Tests override the methods that they check.
public class DiscardingConnection implements Connection {
    public static final DiscardingConnection INSTANCE = new DiscardingConnection("nowhere");

    /// The connection of commands in scripts. MONITOR shows its address as `lua`.
    public static final DiscardingConnection FOR_SCRIPTS = new DiscardingConnection("lua");

    private final String displayedAddress;

    /// @param displayedAddress the text to report as both the local and the remote address
    public DiscardingConnection(String displayedAddress) {
        this.displayedAddress = displayedAddress;
    }

    @Override
    public String remoteAddress() {
        return displayedAddress;
    }

    @Override
    public String localAddress() {
        return displayedAddress;
    }

    @Override
    public int descriptor() {
        return -1;
    }

    @Override
    public void push(ByteBuf message) {
        message.release();
    }

    @Override
    public void push(ByteBuf message, Runnable onAccepted) {
        push(message);
        onAccepted.run();
    }

    @Override
    public void execute(Runnable task) {
        task.run();
    }

    @Override
    public Future<?> schedule(Runnable task, long delayMs) {
        throw new UnsupportedOperationException("nobody waits here");
    }

    @Override
    public void resumeRequests() {}

    @Override
    public void closeAfterReply() {}

    @Override
    public void close() {}

    @Override
    public long outputBytes() {
        return 0;
    }

    @Override
    public long inputBytes() {
        return 0;
    }
}
