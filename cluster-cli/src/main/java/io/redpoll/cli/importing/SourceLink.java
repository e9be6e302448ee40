package io.redpoll.cli.importing;

import io.redpoll.cli.connection.Credentials;
import io.redpoll.cli.connection.ServerConnection;
import io.redpoll.cli.terminal.OperatorException;
import io.redpoll.cli.terminal.Pause;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.RespClient;
import io.redpoll.proto.resp.SnapshotTransfer;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// A connection to a master of the source, on which this tool acts as a replica: it receives an RDB file, then all
/// later commands.
///
/// After [#startReceivingCommands()], a separate thread receives the commands and stores them in [#commandSpool()]. If
/// the connection fails, it is opened again, and the commands continue at the same offset.
final class SourceLink implements AutoCloseable {
    /// Longer than the 10 seconds after which masters send a PING (`repl-ping-replica-period`).
    private static final int READ_TIMEOUT_MS = 60_000;

    private static final Duration ACKNOWLEDGE_PERIOD = Duration.ofSeconds(1);
    private static final Duration RECONNECT_PERIOD = Duration.ofSeconds(1);
    private static final int RECONNECT_ATTEMPTS_MAX = 30;
    private static final int BUFFER_BYTES = 64 << 10;

    /// The version that this tool announces. Valkey sends hash fields with an expiry time only to replicas that are new
    /// enough.
    private static final String ANNOUNCED_VALKEY_VERSION = "9.0.0";

    private final HostAndPort masterAddress;
    private final Credentials credentials;
    private final Path snapshotFile;
    private final StreamSpool commandSpool;
    private final Thread receiveThread;
    private final Thread acknowledgeThread;

    private volatile @Nullable ServerConnection masterConnection;

    /// The connection once the master has accepted PSYNC.
    private volatile @Nullable RespClient replicationStream;

    private volatile @Nullable OperatorException receiveFailure;
    private volatile boolean isClosed;
    private volatile long appliedOffset;

    // Used only by the thread that receives.
    private InputStream replicationInput = InputStream.nullInputStream();
    private String replicationId = "?";
    private boolean isBacklogLost;
    private boolean wantsEarlyPsyncReply;
    private long snapshotOffset;

    /// @param directory the directory for the received data; may be removed after [#close()]
    SourceLink(HostAndPort masterAddress, Credentials credentials, Path directory) {
        this.masterAddress = masterAddress;
        this.credentials = credentials;
        this.snapshotFile = directory.resolve("snapshot.rdb");
        this.commandSpool = new StreamSpool(directory);
        this.receiveThread = Thread.ofPlatform()
                .daemon()
                .name("commands of " + masterAddress.displayText())
                .unstarted(this::receiveCommands);
        this.acknowledgeThread = Thread.ofPlatform()
                .daemon()
                .name("replica of " + masterAddress.displayText())
                .unstarted(this::acknowledgeLoop);
    }

    HostAndPort masterAddress() {
        return masterAddress;
    }

    /// The commands after the snapshot.
    StreamSpool commandSpool() {
        return commandSpool;
    }

    /// The master's offset at the moment of the snapshot, at which [#commandSpool()] begin.
    long snapshotOffset() {
        return snapshotOffset;
    }

    /// Asks the master for its current replication offset, over a separate connection.
    long readMasterOffset() {
        try (var connection = new ServerConnection(masterAddress, credentials)) {
            var offset = Sources.readInfoField(connection, "replication", "master_repl_offset");
            if (offset == null || !offset.matches("[0-9]{1,18}")) {
                throw new OperatorException(masterAddress.displayText() + " does not tell its replication offset");
            }
            return Long.parseLong(offset);
        }
    }

    /// Asks for an RDB file. It contains at least the data of the moment at which this method returns.
    void requestSnapshot() {
        try {
            connectAndPsync(-1);
        } catch (IOException e) {
            throw toOperatorException(e);
        }
    }

    /// Like [#requestSnapshot()], but returns before a Redpoll node has written the file. In exchange, the transfer
    /// fails if a database is emptied meanwhile.
    void requestSnapshotWithEarlyReply() {
        wantsEarlyPsyncReply = true;
        requestSnapshot();
    }

    /// Receives the requested RDB file.
    ///
    /// @return the file
    Path receiveSnapshot() {
        try {
            try (var out = new BufferedOutputStream(Files.newOutputStream(snapshotFile), BUFFER_BYTES)) {
                SnapshotTransfer.copySnapshot(replicationInput, out);
            }
            return snapshotFile;
        } catch (IOException e) {
            throw toOperatorException(e);
        }
    }

    /// Begins to receive commands.
    void startReceivingCommands() {
        receiveThread.start();
        acknowledgeThread.start();
    }

    /// @throws OperatorException if no more commands can be received
    void requireStillReceiving() {
        var exception = receiveFailure;
        if (exception != null) {
            throw exception;
        }
    }

    private void receiveCommands() {
        var chunk = new byte[BUFFER_BYTES];
        try {
            while (!isClosed) {
                int bytesRead = readFromMaster(chunk);
                if (bytesRead < 0) {
                    reconnect();
                } else {
                    commandSpool.write(chunk, bytesRead);
                }
            }
        } catch (IOException | RuntimeException e) {
            receiveFailure = toOperatorException(e);
        }
    }

    /// Returns the number of bytes; −1 if the connection has failed.
    private int readFromMaster(byte[] chunk) {
        try {
            return replicationInput.read(chunk);
        } catch (IOException e) {
            return -1;
        }
    }

    /// Reconnects, and asks the master to continue with the first byte that was not received yet.
    private void reconnect() throws IOException {
        for (int attempt = 1; !isClosed; attempt++) {
            try {
                connectAndPsync(snapshotOffset + commandSpool.writtenBytes() + 1);
                return;
            } catch (IOException | OperatorException e) {
                if (isBacklogLost || attempt == RECONNECT_ATTEMPTS_MAX) {
                    throw e;
                }
                Pause.sleep(RECONNECT_PERIOD);
            }
        }
    }

    /// @param fromOffset position of the first missing byte; −1 to get an RDB file first
    private void connectAndPsync(long fromOffset) throws IOException {
        closeMasterConnection();
        var connection = new ServerConnection(masterAddress, credentials);
        masterConnection = connection;
        var replconfReply = connection.call(List.of("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "redpoll"));
        if (!"OK".equals(replconfReply)) {
            throw new IOException("REPLCONF was refused: " + replconfReply);
        }
        if (wantsEarlyPsyncReply) {
            connection.call(List.of("REPLCONF", "capa", "early-offset"));
        }
        connection.call(List.of("REPLCONF", "version", ANNOUNCED_VALKEY_VERSION)); // Redis refuses this option
        var streamClient = connection.sendForStreaming(List.of("PSYNC", replicationId, Long.toString(fromOffset)));
        streamClient.setTimeoutMs(READ_TIMEOUT_MS);
        replicationInput = streamClient.in();
        var reply = SnapshotTransfer.readNonEmptyLine(replicationInput);
        var words = reply.split(" ", -1);
        if (words[0].equals("+FULLRESYNC")) {
            isBacklogLost = fromOffset >= 0;
            if (isBacklogLost) {
                throw new IOException("it no longer has the commands that were missed");
            }
            if (words.length < 3 || !words[2].matches("[0-9]{1,18}")) {
                throw new IOException("it does not speak the replication protocol: " + reply);
            }
            replicationId = words[1];
            snapshotOffset = Long.parseLong(words[2]);
            appliedOffset = snapshotOffset;
        } else if (words[0].equals("+CONTINUE") && fromOffset >= 0) {
            replicationId = words.length > 1 ? words[1] : replicationId;
        } else {
            throw new IOException("PSYNC was refused: " + reply);
        }
        replicationStream = streamClient;
    }

    /// Acknowledges commands up to an offset. The source shows it in INFO, and uses it for WAIT.
    void setAppliedOffset(long offset) {
        appliedOffset = offset;
    }

    /// Sends acknowledgements, because a master disconnects replicas that send none.
    private void acknowledgeLoop() {
        while (!isClosed) {
            acknowledgeNow();
            try {
                Thread.sleep(ACKNOWLEDGE_PERIOD);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    synchronized void acknowledgeNow() {
        var streamClient = replicationStream;
        try {
            if (streamClient != null) {
                streamClient.send("REPLCONF", "ACK", Long.toString(appliedOffset));
            }
        } catch (IOException e) {
            // Ignored: the thread that receives commands gets the same error and reconnects.
        }
    }

    private OperatorException toOperatorException(Exception e) {
        return e instanceof OperatorException operatorException
                ? operatorException
                : new OperatorException("cannot replicate from " + masterAddress.displayText() + ": " + e.getMessage());
    }

    private void closeMasterConnection() {
        var connection = masterConnection;
        if (connection != null) {
            connection.close();
        }
    }

    @Override
    public void close() {
        isClosed = true;
        acknowledgeThread.interrupt();
        receiveThread.interrupt();
        closeMasterConnection();
        try {
            receiveThread.join(); // this thread writes files
            commandSpool.close();
        } catch (IOException e) {
            throw toOperatorException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
