package io.redpoll.node;

import io.redpoll.node.config.ClusterConfig;
import io.redpoll.node.config.Config;
import io.redpoll.node.config.JournalDirectives;
import io.redpoll.node.config.ServerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The directory for files that belong to one node alone: its identity, its last role, the cluster's map. No other
/// process can use it meanwhile.
///
/// Usually this is `dir`. But several servers can share `dir`, as with Redis. In a cluster, each node then has its own
/// `cluster-config-file`, and a subdirectory named after it. Without a cluster, the first server uses `dir` itself, and
/// every other server a subdirectory named after its port.
final class StateDirectory implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(StateDirectory.class.getName());

    /// Locked by the node that uses the directory. It contains the node's port.
    private static final String LOCK_FILE_NAME = "node.lock";

    private static final long LOCK_WAIT_NS_MAX = TimeUnit.SECONDS.toNanos(5);
    private static final long LOCK_RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(20);

    private final Path path;

    /// Null if the file system has no locks.
    private final @Nullable FileChannel lockFile;

    private StateDirectory(Path path, @Nullable FileChannel lockFile) {
        this.path = path;
        this.lockFile = lockFile;
    }

    /// Locks the node's directory. Waits a few seconds if a process with the same port is still shutting down.
    ///
    /// @throws IOException if another node uses the directory; in cluster mode, with the same message as Redis
    static StateDirectory open(Config config) throws IOException {
        var directory = JournalDirectives.of(config).dataDirectory();
        int port = ServerConfig.of(config).port();
        if (ClusterConfig.of(config).isEnabled()) {
            var lockedDirectory =
                    lockWaitingForPredecessor(directory.resolve(ClusterConfig.stateSubdirectory(config)), port);
            if (lockedDirectory == null) {
                throw new IOException(
                        "Sorry, the cluster configuration file %s is already used by a different Redis Cluster node. Please make sure that different nodes use different cluster configuration files, or another dir."
                                .formatted(ClusterConfig.clusterConfigFileName(config)));
            }
            return lockedDirectory;
        }
        var portSubdirectory = directory.resolve("node-" + port);
        var lockedDirectory = Files.exists(portSubdirectory) ? null : lockWaitingForPredecessor(directory, port);
        if (lockedDirectory == null && !wasLastLockedByPort(port, directory)) {
            lockedDirectory = lockWaitingForPredecessor(portSubdirectory, port);
        }
        if (lockedDirectory == null) {
            throw new IOException(directory + " is in use by another running node with port " + port);
        }
        return lockedDirectory;
    }

    /// Returns null if another process keeps the lock.
    private static @Nullable StateDirectory lockWaitingForPredecessor(Path path, int port) throws IOException {
        Files.createDirectories(path);
        long beganNs = System.nanoTime();
        var lockedDirectory = tryLock(path, port);
        while (lockedDirectory == null
                && wasLastLockedByPort(port, path)
                && System.nanoTime() - beganNs < LOCK_WAIT_NS_MAX) {
            LockSupport.parkNanos(LOCK_RETRY_DELAY_NS);
            lockedDirectory = tryLock(path, port);
        }
        return lockedDirectory;
    }

    private static @Nullable StateDirectory tryLock(Path path, int port) throws IOException {
        var file = FileChannel.open(path.resolve(LOCK_FILE_NAME), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock fileLock;
        try {
            fileLock = file.tryLock();
        } catch (OverlappingFileLockException ofThisProcess) {
            fileLock = null;
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot lock {0}: {1}. Make sure that no other node uses it", new Object[] {
                path, e.getMessage()
            });
            file.close();
            return new StateDirectory(path, null);
        }
        if (fileLock == null) {
            file.close();
            return null;
        }
        file.truncate(0);
        file.write(ByteBuffer.wrap(Integer.toString(port).getBytes(StandardCharsets.US_ASCII)));
        return new StateDirectory(path, file);
    }

    /// Whether the last node that locked the directory has this port.
    private static boolean wasLastLockedByPort(int port, Path path) throws IOException {
        var lockFilePath = path.resolve(LOCK_FILE_NAME);
        return Files.exists(lockFilePath) && Files.readString(lockFilePath).equals(Integer.toString(port));
    }

    Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        if (lockFile != null) {
            lockFile.close();
        }
    }
}
