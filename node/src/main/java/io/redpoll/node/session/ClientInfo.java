package io.redpoll.node.session;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// The names and the activity of a client, as CLIENT LIST shows them.
///
/// Owned by the event loop of its session. Other threads may read values that are slightly out of date. The names are
/// set through the session, which charges their memory.
public final class ClientInfo {
    private static final byte[] NO_NAME = {};

    private final long createdAtNs;
    private long lastActiveNs;
    private @Nullable String lastCommandName;
    private long commandCount;
    private long socketReadCount;
    private byte[] name = NO_NAME;
    private byte[] libraryName = NO_NAME;
    private byte[] libraryVersion = NO_NAME;

    ClientInfo(long nowNs) {
        createdAtNs = nowNs;
        lastActiveNs = nowNs;
    }

    /// For how long the client has been connected.
    public long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - createdAtNs);
    }

    /// When the client last sent something or its blocked command ended, by the monotonic clock.
    public long lastActiveNs() {
        return lastActiveNs;
    }

    /// For how long the client has been idle.
    public long idleSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - lastActiveNs);
    }

    public void markActive(long nowNs) {
        lastActiveNs = nowNs;
    }

    /// The full name of the last command; null before the first one.
    public @Nullable String lastCommandName() {
        return lastCommandName;
    }

    /// How often bytes were read from the client's socket.
    public long socketReadCount() {
        return socketReadCount;
    }

    public void countSocketRead() {
        socketReadCount++;
    }

    /// Number of commands that the client has called.
    public long commandCount() {
        return commandCount;
    }

    /// Counts a command, and notes it as the last one.
    public void recordCommand(String commandName) {
        commandCount++;
        lastCommandName = commandName;
    }

    /// The name from CLIENT SETNAME; empty if none was set.
    public byte[] name() {
        return name;
    }

    void setName(byte[] newName) {
        name = newName;
    }

    public byte[] libraryName() {
        return libraryName;
    }

    void setLibraryName(byte[] newName) {
        libraryName = newName;
    }

    public byte[] libraryVersion() {
        return libraryVersion;
    }

    void setLibraryVersion(byte[] version) {
        libraryVersion = version;
    }

    void clearName() {
        name = NO_NAME;
    }

    void clearNameAndLibraryInfo() {
        name = NO_NAME;
        libraryName = NO_NAME;
        libraryVersion = NO_NAME;
    }
}
