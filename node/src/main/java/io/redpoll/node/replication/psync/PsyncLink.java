package io.redpoll.node.replication.psync;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.config.ReplicationConfig;
import io.redpoll.node.journal.EpochTable;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.rdb.RdbFile;
import io.redpoll.node.replay.MasterStreamApplier;
import io.redpoll.node.replication.stream.DataLossPolicy;
import io.redpoll.node.replication.stream.DataReplacement;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.replication.stream.MasterLink;
import io.redpoll.node.replication.stream.MemoryThrottle;
import io.redpoll.node.replication.stream.ReassemblyBuffer;
import io.redpoll.node.shard.FeedReceiver;
import io.redpoll.node.shard.Master;
import io.redpoll.node.shard.ReplicationChain;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.LoadLimit;
import io.redpoll.node.store.ReplicaFullException;
import io.redpoll.platform.net.HostLookups;
import io.redpoll.platform.net.OutgoingSocket;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.resp.CommandEncoder;
import io.redpoll.proto.resp.RespClient;
import io.redpoll.proto.resp.SnapshotTransfer;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Replicates as a Redis server does: PSYNC, an RDB file, then the master's stream of commands. The master is a Redis
/// server.
///
/// The master's commands run as if clients had sent them, so this node has its own journal and epoch, which its own
/// replicas follow. Each full resynchronization begins an epoch, because it begins a new history. Clients can only read
/// from this node.
///
/// One thread does all this; a second one acknowledges the offset once a second. The link never takes a lock that
/// its caller holds while it waits in [#stop()].
final class PsyncLink implements MasterLink {
    private static final Logger LOG = Logger.getLogger(PsyncLink.class.getName());
    private static final int READ_BUFFER_BYTES = 64 << 10;
    private static final int CONNECT_TIMEOUT_MS_MAX = 5_000;
    private static final RespClient.Buffers CLIENT_BUFFERS = new RespClient.Buffers(64 << 10, 0);
    private static final long RETRY_DELAY_MS_MIN = 100;
    private static final long RETRY_DELAY_MS_MAX = 1_000;

    /// The longest pause after a failed full resynchronization, because each attempt makes the master save all its
    /// data.
    private static final long FULL_SYNC_RETRY_MS_MAX = 60_000;

    private static final long ACK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    /// The version that this node announces. Valkey sends hash fields with an expiry time only to replicas that are new
    /// enough.
    private static final String ANNOUNCED_VALKEY_VERSION = "9.0.0";

    private final RedisMasters redisMasters;
    private final DataReplacement dataReplacement;
    private final LocalData localDataset;
    private final DataLossPolicy dataLossPolicy;
    private final Thread linkThread;

    private volatile Master master;
    private volatile FeedReceiver.Link linkState = FeedReceiver.Link.CONNECT;
    private volatile boolean isStopped;
    private volatile boolean hasCompleteCopy;
    private volatile boolean hasMasterData;

    /// Whether REPLICAOF has named this master and no connection to it has succeeded since.
    private volatile boolean isNewlyConfigured;

    private volatile long localEpoch;
    private volatile long lastHeardAtNs;
    private volatile long downSinceNs;
    private volatile String lastWarning = "";
    private volatile long syncReceivedBytes;
    private volatile RedisPosition masterStreamPosition;

    /// The replication id of the data here. Unlike the position, it stays known if the stream cannot be continued.
    private String replicationId;

    /// The socket of the connection, even before it is open: closing it ends every wait for the master.
    private volatile Socket socket = new Socket();

    // Used only by the link's thread.
    private final MasterStreamApplier applier;
    private final ReassemblyBuffer receivedCommandsBuffer = new ReassemblyBuffer();
    private final MemoryThrottle memoryThrottle;
    private long retryDelayMs = RETRY_DELAY_MS_MIN;

    /// The pause before the next attempt if the last full resynchronization failed; otherwise 0.
    private long fullSyncRetryDelayMs;

    // Used only by the thread that acknowledges.
    private long streamOffsetAwaitingFsync;
    private long journalEndAwaitingFsync;
    private long durableOffset;

    /// @param hasCompleteCopy whether the data here is complete, though possibly old
    /// @param masterStreamPosition the position up to which this node has the data of a Redis server
    PsyncLink(
            RedisMasters redisMasters,
            DataReplacement dataReplacement,
            Master master,
            boolean hasCompleteCopy,
            RedisPosition masterStreamPosition,
            DataLossPolicy dataLossPolicy) {
        this.dataLossPolicy = dataLossPolicy;
        this.redisMasters = redisMasters;
        this.dataReplacement = dataReplacement;
        this.localDataset = redisMasters.localDataset();
        this.master = master;
        this.isNewlyConfigured = master.mayReplaceReplicaData();
        this.hasCompleteCopy = hasCompleteCopy;
        this.masterStreamPosition = masterStreamPosition;
        this.replicationId = masterStreamPosition.replicationId();
        this.hasMasterData = masterStreamPosition.isKnown();
        this.localEpoch = localDataset.journal().epochHistory().epoch();
        this.applier = redisMasters.applier();
        this.memoryThrottle = new MemoryThrottle(MemoryCeiling.PROCESS, localDataset.monotonicClock());
        this.lastHeardAtNs = localDataset.monotonicClock().nowNs();
        this.downSinceNs = lastHeardAtNs;
        this.linkThread = Thread.ofPlatform().daemon().name("master-link").unstarted(this::run);
    }

    @Override
    public void start() {
        linkThread.start();
    }

    @Override
    public void stop() {
        isStopped = true;
        closeConnection();
        LockSupport.unpark(linkThread);
        boolean isInterrupted = false;
        while (linkThread.isAlive()) {
            try {
                linkThread.join();
            } catch (InterruptedException e) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        redisMasters.onLinkStopped(masterStreamPosition);
    }

    private void closeConnection() {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.log(Level.FINE, "Closing the connection to {0} failed", master);
        }
    }

    private void run() {
        try {
            while (!isStopped) {
                linkState = FeedReceiver.Link.CONNECTING;
                try {
                    connectAndReplicate();
                } catch (SocketTimeoutException e) {
                    warnOnce("no data from it for " + redisMasters.config().replicationTimeoutSeconds() + " s");
                } catch (IOException e) {
                    warnOnce(ErrorText.of(e));
                } catch (RuntimeException e) {
                    if (!(e instanceof IllegalStateException) && !lastWarning.equals(ErrorText.of(e))) {
                        LOG.log(Level.SEVERE, "Replication from " + master + " has met a bug in Redpoll", e);
                    }
                    masterStreamPosition = RedisPosition.NONE; // the same bytes would fail again
                    if (localDataset.recovery().missingWrites().areWritesMissing()) {
                        hasCompleteCopy = false;
                    }
                    warnOnce(ErrorText.of(e));
                } finally {
                    onDisconnected();
                }
                waitBeforeRetry();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            receivedCommandsBuffer.close();
        }
    }

    private void onDisconnected() {
        closeConnection();
        receivedCommandsBuffer.clear();
        applier.reset(0); // frees an open transaction
        if (linkState == FeedReceiver.Link.CONNECTED) {
            downSinceNs = localDataset.monotonicClock().nowNs();
        }
        linkState = FeedReceiver.Link.CONNECT;
    }

    private void waitBeforeRetry() {
        long retryAtNs = localDataset.monotonicClock().nowNs()
                + TimeUnit.MILLISECONDS.toNanos(Math.max(retryDelayMs, fullSyncRetryDelayMs));
        while (!isStopped && localDataset.monotonicClock().nowNs() - retryAtNs < 0) {
            localDataset
                    .monotonicClock()
                    .parkNs(this, retryAtNs - localDataset.monotonicClock().nowNs());
        }
    }

    /// Logs why the link is down, but only once, however often the connection is retried.
    private void warnOnce(String reason) {
        if (!isStopped && !lastWarning.equals(reason)) {
            lastWarning = reason;
            LOG.log(Level.WARNING, "Not replicating from {0}, trying again: {1}", new Object[] {master, reason});
        }
    }

    /// Connects and replicates until the connection fails, so it always ends with an exception.
    private void connectAndReplicate() throws IOException, InterruptedException {
        var config = redisMasters.config();
        int timeoutMs =
                (int) Math.min(Integer.MAX_VALUE, TimeUnit.SECONDS.toMillis(config.replicationTimeoutSeconds()));
        retryDelayMs = Math.min(RETRY_DELAY_MS_MAX, retryDelayMs * 2);
        var plainSocket = new OutgoingSocket();
        socket = plainSocket;
        if (isStopped) {
            return;
        }
        var address = new HostAndPort(master.host(), master.port());
        int connectTimeoutMs = Math.min(CONNECT_TIMEOUT_MS_MAX, timeoutMs);
        try (var connection = RespClient.connect(
                plainSocket,
                HostLookups.FOR_KNOWN_HOSTS,
                address,
                connectTimeoutMs,
                redisMasters.tls()::encryptIfConfigured,
                CLIENT_BUFFERS)) {
            login(connection, config);
            var hasKeysReply = sendAndReadLine(connection, "REPLCONF", SyncCommands.HAS_KEYS_OPTION, "1");
            if (hasKeysReply.startsWith("+") || hasKeysReply.endsWith(SyncCommands.NO_KEYS_ERROR)) {
                redisMasters.switchToGrpc(this, hasKeysReply.startsWith("+"));
                throw new IOException("it is a Redpoll node now, switching to gRPC");
            }
            handshake(connection, config);
            connection.setTimeoutMs(timeoutMs);
            requestPsync(connection);
            var ackThread = Thread.ofVirtual().name("master-ack").start(() -> sendPeriodicAcks(connection));
            try {
                receiveCommands(connection);
            } finally {
                ackThread.interrupt(); // it would keep the connection's buffers for another second
            }
        }
    }

    private static void login(RespClient connection, ReplicationConfig config) throws IOException {
        if (config.masterPassword().isEmpty()) {
            return;
        }
        var reply =
                sendAndReadLine(connection, CommandEncoder.authCommand(config.masterUser(), config.masterPassword()));
        if (reply.startsWith("-")) {
            // Operators search the log for these words.
            throw new IOException("Unable to AUTH to MASTER: " + reply.substring(1));
        }
    }

    /// Sends a command and returns the reply, which is one line.
    private static String sendAndReadLine(RespClient connection, String... words) throws IOException {
        connection.send(words);
        return SnapshotTransfer.readNonEmptyLine(connection.in());
    }

    private void handshake(RespClient connection, ReplicationConfig config) throws IOException {
        sendAndReadLine(connection, "REPLCONF", "listening-port", Integer.toString(redisMasters.clientPort()));
        if (!config.announceHost().isEmpty()) {
            sendAndReadLine(connection, "REPLCONF", "ip-address", config.announceHost());
        }
        sendAndReadLine(connection, "REPLCONF", "capa", "eof", "capa", "psync2");
        sendAndReadLine(connection, "REPLCONF", "version", ANNOUNCED_VALKEY_VERSION); // Redis refuses this option
    }

    /// Asks for the commands that are missing here. If the master does not have them any more, asks for all data.
    private void requestPsync(RespClient connection) throws IOException, InterruptedException {
        var knownPosition = masterStreamPosition;
        var reply = knownPosition.isKnown()
                ? sendAndReadLine(
                        connection, "PSYNC", knownPosition.replicationId(), Long.toString(knownPosition.offset() + 1))
                : sendAndReadLine(connection, "PSYNC", "?", "-1");
        var words = reply.split(" ", -1);
        if (words[0].equals("+CONTINUE") && knownPosition.isKnown()) {
            masterStreamPosition = words.length > 1 ? knownPosition.withReplicationId(words[1]) : knownPosition;
            LOG.log(
                    Level.INFO,
                    "MASTER <-> REPLICA sync: {0} accepted a partial resynchronization from offset {1}",
                    new Object[] {master, Long.toString(knownPosition.offset())});
            onSynchronized();
        } else if (words[0].equals("+FULLRESYNC") && words.length >= 3 && words[2].matches("[0-9]{1,18}")) {
            linkState = FeedReceiver.Link.SYNC;
            syncReceivedBytes = 0;
            LOG.log(Level.INFO, "MASTER <-> REPLICA sync: full resynchronization from {0} with PSYNC", master);
            runFullSync(connection, new RedisPosition(words[1], Long.parseLong(words[2]), 0));
            onSynchronized();
        } else {
            throw new IOException(reply.startsWith("-") ? "PSYNC was refused: " + reply.substring(1) : reply);
        }
    }

    private void onSynchronized() {
        applier.reset(masterStreamPosition.selectedDatabase());
        replicationId = masterStreamPosition.replicationId();
        linkState = FeedReceiver.Link.CONNECTED;
        hasMasterData = true;
        isNewlyConfigured = false;
        hasCompleteCopy = true;
        lastWarning = "";
        retryDelayMs = RETRY_DELAY_MS_MIN;
        fullSyncRetryDelayMs = 0;
        dataLossPolicy.allowReadsAgain();
        localDataset.servingState().liftRestrictions(ServingState.STALE_REPLICA);
    }

    /// Receives an RDB file, loads it next to the current data, and then replaces the current data. If there is no
    /// memory for both, deletes the current data and loads the file again.
    private void runFullSync(RespClient connection, RedisPosition positionAfterSync)
            throws IOException, InterruptedException {
        fullSyncRetryDelayMs = Math.clamp(fullSyncRetryDelayMs * 2, RETRY_DELAY_MS_MAX, FULL_SYNC_RETRY_MS_MAX);
        var rdbPath = localDataset.recovery().receivedRdbPath();
        var database = new AtomicInteger();
        try {
            receiveRdbFile(connection, rdbPath);
            var heartbeatThread = Thread.ofVirtual().name("master-ack").start(() -> sendHeartbeats(connection));
            var newKeyspace = localDataset.recovery().newKeyspace();
            try {
                if (!loadAndReplaceData(rdbPath, newKeyspace, positionAfterSync, database::set)) {
                    throw new IOException("replication was ended");
                }
            } finally {
                newKeyspace.close();
                heartbeatThread.interrupt();
            }
        } finally {
            redisMasters.disk().delete(rdbPath);
        }
        masterStreamPosition = positionAfterSync.advancedBy(0, database.get());
        LOG.log(Level.INFO, "MASTER <-> REPLICA sync: {0} keys as of offset {1} of {2}", new Object[] {
            Long.toString(localDataset.keyCount()), Long.toString(positionAfterSync.offset()), master
        });
    }

    /// @return false if it was cancelled, so that nothing was changed
    private boolean loadAndReplaceData(
            Path rdbPath, Keyspace newKeyspace, RedisPosition positionAfterSync, IntConsumer onStreamDatabase)
            throws IOException, InterruptedException {
        boolean[] isOutOfMemory = {false};
        BooleanSupplier isCancelled = () -> {
            // An empty file must reach the check for a master that has lost its data.
            isOutOfMemory[0] = !localDataset.recovery().reloader().hasMemoryFor(0) && hasKeys(newKeyspace);
            return isStopped || isOutOfMemory[0];
        };
        List<byte[]> libraries;
        newKeyspace.loadLimit().beginReplication();
        try {
            libraries = localDataset
                    .recovery()
                    .loader()
                    .loadReceivedRdb(rdbPath, newKeyspace, isCancelled, onStreamDatabase);
        } catch (IOException | ReplicaFullException e) {
            if (!isOutOfMemory[0] && !newKeyspace.loadLimit().isExceeded()) {
                throw e;
            }
            newKeyspace.deleteAll();
            try (var file = new RdbFile(redisMasters.disk(), rdbPath)) {
                file.requireReadable(); // otherwise the current data must stay
            }
            newKeyspace.loadLimit().beginReplication();
            return dataReplacement.deleteOldDataThenLoad(
                    newKeyspace,
                    prepareNewEpoch(),
                    () -> localDataset
                            .recovery()
                            .loader()
                            .loadReceivedRdb(rdbPath, newKeyspace, () -> false, onStreamDatabase),
                    () -> isStopped);
        }
        guardAgainstEmptyMaster(newKeyspace, libraries, positionAfterSync);
        return dataReplacement.replaceWithLoadedKeyspace(newKeyspace, prepareNewEpoch(), libraries, () -> isStopped);
    }

    private void receiveRdbFile(RespClient connection, Path rdbPath) throws IOException {
        redisMasters.disk().delete(rdbPath);
        try (var file = redisMasters.disk().openForAppend(rdbPath);
                var out = new BufferedOutputStream(
                        withSyncByteCounting(Channels.newOutputStream(file)), READ_BUFFER_BYTES)) {
            SnapshotTransfer.copySnapshot(connection.in(), out);
        }
    }

    private OutputStream withSyncByteCounting(OutputStream out) {
        return new FilterOutputStream(out) {
            private long receivedBytes;

            @Override
            public void write(byte[] bytes, int from, int length) throws IOException {
                out.write(bytes, from, length);
                receivedBytes += length;
                syncReceivedBytes = receivedBytes;
                lastHeardAtNs = localDataset.monotonicClock().nowNs();
            }
        };
    }

    /// Protects this node's data from an empty master, which may have lost its data in a restart. The check does not
    /// apply if an operator has just named the master.
    private void guardAgainstEmptyMaster(Keyspace newKeyspace, List<byte[]> libraries, RedisPosition positionAfterSync)
            throws IOException, InterruptedException {
        boolean isMasterEmpty = libraries.isEmpty() && !hasKeys(newKeyspace);
        if (isMasterEmpty
                && !mayReplaceLocalData()
                && localDataset.keyCount() > 0
                && !positionAfterSync.replicationId().equals(replicationId)
                && !dataLossPolicy.tryAllowDataReplacement(master, "it is empty", () -> isStopped)) {
            throw new IOException(
                    "it has no data, perhaps because it lost it in a restart. The %d keys here are kept. REPLICAOF %s %d here replaces them; REPLICAOF NO ONE here makes this node the master"
                            .formatted(localDataset.keyCount(), master.host(), master.port()));
        }
    }

    private static boolean hasKeys(Keyspace keyspace) {
        for (int database = 0; database < keyspace.databaseCount(); database++) {
            if (keyspace.keyCount(database) > 0) {
                return true;
            }
        }
        return false;
    }

    /// Promises the epoch that begins with the new data.
    ///
    /// @return a task that begins this epoch in the journal
    private Runnable prepareNewEpoch() throws IOException {
        long newEpoch = redisMasters.nextEpoch();
        var coordinator = redisMasters.promiseEpoch(newEpoch);
        return () -> {
            var journal = localDataset.journal();
            journal.resetTo(journal.end(), EpochTable.EMPTY);
            journal.beginEpoch(newEpoch, coordinator);
            localEpoch = newEpoch;
        };
    }

    private void receiveCommands(RespClient connection) throws IOException, InterruptedException {
        var readBuffer = new byte[READ_BUFFER_BYTES];
        while (!isStopped) {
            int readBytes = connection.in().read(readBuffer);
            if (readBytes < 0) {
                throw new EOFException("the master closed the connection");
            }
            lastHeardAtNs = localDataset.monotonicClock().nowNs();
            memoryThrottle.awaitRoom(readBytes);
            receivedCommandsBuffer.add(readBuffer, readBytes);
            long openTransactionBytesBefore = applier.openTransactionBytes();
            long appliedBytes = applyBufferedCommands();
            receivedCommandsBuffer.discardLeadingBytes((int) appliedBytes);
            localDataset.keyspace().afterReplicatedWrite();
            masterStreamPosition = masterStreamPosition.advancedBy(
                    openTransactionBytesBefore + appliedBytes - applier.openTransactionBytes(), applier.database());
            if (applier.getAndClearAckRequested()) {
                sendAcknowledgement(connection);
            }
        }
    }

    /// Runs the complete commands, and returns their size.
    private long applyBufferedCommands() throws InterruptedException {
        LoadLimit.requireRoomForMasterData(
                2 * applier.openTransactionBytes()); // EXEC copies them to its record and to the journal
        var loadLimit = localDataset.keyspace().loadLimit();
        loadLimit.beginReplication();
        try {
            long appliedBytes = applier.applyCompleteCommands(
                    receivedCommandsBuffer.address(), receivedCommandsBuffer.size(), () -> isStopped);
            if (loadLimit.isExceeded()) {
                localDataset.recovery().missingWrites().onApplyFailed();
                throw new ReplicaFullException();
            }
            return appliedBytes;
        } finally {
            loadLimit.endReplication();
        }
    }

    /// Sends heartbeats while data is being loaded, because nothing else is sent then.
    private void sendHeartbeats(RespClient connection) {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                connection.sendRaw(new byte[] {'\n'}); // an empty line is not a command
                localDataset.monotonicClock().parkNs(this, ACK_INTERVAL_NS);
            }
        } catch (IOException e) {
            // The receiving thread gets the same error.
        }
    }

    private void sendPeriodicAcks(RespClient connection) {
        try {
            while (!Thread.currentThread().isInterrupted()) {
                sendAcknowledgement(connection);
                localDataset.monotonicClock().parkNs(this, ACK_INTERVAL_NS);
            }
        } catch (IOException e) {
            // The receiving thread gets the same error.
        }
    }

    private void sendAcknowledgement(RespClient connection) throws IOException {
        var offset = Long.toString(masterStreamPosition.offset());
        long durableStreamOffset = durableOffset();
        if (durableStreamOffset > 0) {
            connection.send("REPLCONF", "ACK", offset, "FACK", Long.toString(durableStreamOffset));
        } else {
            connection.send("REPLCONF", "ACK", offset);
        }
    }

    /// The master's offset up to which its writes are on disk here, for WAITAOF. This method remembers the current
    /// offset together with the end of the journal. A later call returns that offset once the journal is durable up
    /// to that end.
    private synchronized long durableOffset() {
        var journal = localDataset.journal();
        if (!journal.file().hasFile()) {
            return 0;
        }
        if (journalEndAwaitingFsync > 0 && journal.file().durable() >= journalEndAwaitingFsync) {
            durableOffset = streamOffsetAwaitingFsync;
            journalEndAwaitingFsync = 0;
        }
        if (journalEndAwaitingFsync == 0) {
            streamOffsetAwaitingFsync =
                    masterStreamPosition.offset(); // read first, so that all of its writes are already in the journal
            journalEndAwaitingFsync = journal.end();
        }
        return durableOffset;
    }

    /// This node is the source of its own journal, and begins a new epoch with each full resynchronization.
    @Override
    public @Nullable ReplicationChain upstreamChain() {
        return linkState == FeedReceiver.Link.CONNECTED ? new ReplicationChain(localEpoch, List.of()) : null;
    }

    @Override
    public Master master() {
        return master;
    }

    @Override
    public FeedReceiver.Link linkState() {
        return linkState;
    }

    /// As in Redis, nothing changes if the new master is the one to which this node is already connected.
    @Override
    public boolean isReusableFor(Master target) {
        return master.hasSameAddress(target)
                && (linkState == FeedReceiver.Link.CONNECTED
                        || !target.mayReplaceReplicaData()
                        || mayReplaceLocalData());
    }

    @Override
    public boolean hasCompleteCopy() {
        return hasCompleteCopy;
    }

    @Override
    public boolean hasMasterData() {
        return hasMasterData;
    }

    @Override
    public boolean mayReplaceLocalData() {
        return isNewlyConfigured;
    }

    @Override
    public boolean isReplacedDataDurable() {
        return master.mayReplaceReplicaData()
                && linkState == FeedReceiver.Link.CONNECTED
                && (localDataset.recovery().appendOnlyFile().writer() == null
                        || localDataset.journal().file().durable() > 0);
    }

    @Override
    public void onReplacedDataDurable() {
        master = master.forbiddingDataReplacement();
    }

    @Override
    public long lastHeardAtNs() {
        return lastHeardAtNs;
    }

    @Override
    public String linkError() {
        return lastWarning;
    }

    @Override
    public long downSinceNs() {
        return downSinceNs;
    }

    @Override
    public long fullSyncReceivedBytes() {
        return syncReceivedBytes;
    }

    @Override
    public long replicationOffset(Journal journal) {
        return masterStreamPosition.offset();
    }
}
