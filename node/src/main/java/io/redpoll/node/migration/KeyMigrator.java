package io.redpoll.node.migration;

import com.google.common.collect.Lists;
import io.netty.buffer.ByteBuf;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.dispatch.InternalClient;
import io.redpoll.node.dispatch.InternalClients;
import io.redpoll.node.dispatch.KeysInTransit;
import io.redpoll.node.dispatch.TooManyClientsException;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.tls.TlsContext;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.error.ErrorText;
import io.redpoll.proto.peer.PeerChannels;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Moves keys to other servers, for MIGRATE.
///
/// A key is watched, then its value is read and sent. When the other server has it, the key is deleted here in a
/// transaction, which fails if the key was changed meanwhile; then it is sent again, and writes to it wait. So no
/// lock is held during network I/O, clients can continue, and the deleted value is always the one that the other
/// server has. Redis blocks all clients during a MIGRATE.
///
/// Values are passed from the reply of DUMP to the socket, outside the heap. Many keys move in groups, so that memory
/// is needed for one group only.
///
/// Connections are kept for ten seconds after their last use, as in Redis. Safe for any thread; blocks.
public final class KeyMigrator implements AutoCloseable {
    private static final long CONNECTION_IDLE_NS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long IDLE_CONNECTIONS_MAX = 64;
    private static final long BUSY_KEY_POLL_INTERVAL_MS = 5;
    private static final int KEYS_PER_BATCH_MAX = 1000;
    private static final int BYTES_PER_BATCH_MAX = 16 << 20;

    /// How often a group is sent. Writes wait from the second time on, but a script's undeclared keys can still
    /// change.
    private static final int ATTEMPTS_MAX = 5;

    /// The longest timeout while writes wait, besides twice the time of the first attempt. The target may itself be
    /// waiting for these keys: it can be this node.
    private static final long WRITES_BLOCKED_TIMEOUT_MS = 10_000;

    /// Such a value can always move, so that stalled migrations do not stop all others.
    private static final int SMALL_PAYLOAD_BYTES_MAX = 64 << 10;

    private static final String MASTER_CHANGED_ERROR = "TRYAGAIN The master may have changed during the migration";

    /// The memory of the values that all migrations are sending.
    private static final AtomicLong PAYLOAD_BYTES_IN_FLIGHT = new AtomicLong();
    private static final byte[] UNWATCH = bytes("UNWATCH");
    private static final byte[] WATCH = bytes("WATCH");
    private static final byte[] PTTL = bytes("PTTL");
    private static final byte[] DUMP = bytes("DUMP");
    private static final byte[] MULTI = bytes("MULTI");
    private static final byte[] EXEC = bytes("EXEC");
    private static final byte[] DEL = bytes("DEL");
    private static final byte[] RESTORE = bytes("RESTORE");
    private static final byte[] RESTORE_ASKING = bytes("RESTORE-ASKING");
    private static final byte[] REPLACE = bytes("REPLACE");
    private static final byte[] ASKING = bytes("ASKING");
    private static final byte[] AUTH = bytes("AUTH");
    private static final byte[] SELECT = bytes("SELECT");

    /// The arguments of MIGRATE.
    ///
    /// @param sourceDatabase the database on this server
    /// @param targetDatabase the database on the other server
    /// @param credentials the arguments of AUTH; empty for none
    record MigrateOptions(
            HostAndPort target,
            int sourceDatabase,
            int targetDatabase,
            long timeoutMs,
            boolean keepsSourceKeys,
            boolean replacesTargetKeys,
            List<byte[]> credentials,
            List<byte[]> keys) {}

    /// The result of a migration.
    ///
    /// @param error the error reply for the client; null for none
    /// @param anyKeyExisted whether any of the keys existed
    /// @param lastWriteJournalPosition the journal position after the migration's last change on this node; 0 for
    ///     none
    record Outcome(@Nullable String error, boolean anyKeyExisted, long lastWriteJournalPosition) {}

    /// A key that is to be sent.
    private static final class Item {
        final byte[] key;

        /// The value as a bulk string; null if there is no such key.
        @Nullable
        ByteBuf dumpPayload;

        long ttlMs;

        /// Whether the other server has a copy, and the key has not finished moving.
        boolean isAcceptedByTarget;

        /// Whether the other server may have a copy although it has not said so: its reply is missing, or the
        /// copy could not be deleted.
        boolean mayExistAtTarget;

        /// Whether this migration has the key in transit, and must end that.
        boolean isInTransit;

        Item(byte[] key) {
            this.key = key;
        }

        /// Gives up the copy on the other server, if there is one. In a moving slot, [KeysInDoubt] deletes it.
        void leaveCopyAtTarget() {
            mayExistAtTarget |= isAcceptedByTarget;
            isAcceptedByTarget = false;
        }

        void releasePayload() {
            if (dumpPayload != null) {
                PAYLOAD_BYTES_IN_FLIGHT.addAndGet(-dumpPayload.capacity());
                dumpPayload.release();
                dumpPayload = null;
            }
        }
    }

    /// The progress of a migration.
    private static final class Progress {
        final List<Item> keysToMigrate;
        /// The keys that stay in transit after their group has ended.
        final List<byte[]> keysPossiblyCopied = new ArrayList<>();

        /// See [ServingState#masterGeneration()]; as it was when the migration began.
        final long masterGenerationAtStart;

        /// In a cluster, the slot of all keys.
        final int slot;

        /// Whether this node's shard owned the slot when the migration began.
        final boolean wasSlotOwnedAtStart;

        int processedKeyCount;
        boolean anyKeyExisted;

        @Nullable
        String firstError;

        Progress(List<byte[]> keys, ServingState state) {
            masterGenerationAtStart = state.masterGeneration();
            slot = HashSlot.of(keys.getFirst());
            wasSlotOwnedAtStart = state.slotMap().belongsToOwnShard(slot);
            keysToMigrate = keys.stream().map(Item::new).toList();
        }
    }

    /// Thrown if this node refuses a command, for instance because it is not the master any more.
    private static final class Refused extends Exception {
        private static final long serialVersionUID = 1;

        final String errorReply;

        Refused(String errorReply) {
            super(errorReply);
            this.errorReply = errorReply;
        }
    }

    private final ServingState servingState;
    private final KeysInTransit keysInTransit;
    private final InternalClients internalClients;
    private final KeysInDoubt uncertainCopyCleaner;
    private final TlsContext tls;
    private final ScheduledExecutorService timer;
    private final Map<HostAndPort, MigrationTarget> idleConnections = new ConcurrentHashMap<>();
    private final HeapAccount idleConnectionHeapAccount = HeapBudget.MIGRATIONS.openAccount(Math.min(
            IDLE_CONNECTIONS_MAX * MigrationTarget.HEAP_BYTES_PER_CONNECTION, HeapBudget.MIGRATIONS.bytesMax() / 4));

    /// @param tls for connections to other servers
    public KeyMigrator(
            ServingState servingState,
            KeysInTransit keysInTransit,
            InternalClients internalClients,
            PeerChannels peers,
            TlsContext tls,
            ScheduledExecutorService timer) {
        this.servingState = servingState;
        this.keysInTransit = keysInTransit;
        this.internalClients = internalClients;
        this.uncertainCopyCleaner = new KeysInDoubt(servingState, keysInTransit, peers);
        this.tls = tls;
        this.timer = timer;
    }

    Outcome migrate(MigrateOptions options) {
        InternalClient client;
        try {
            client = internalClients.open();
        } catch (TooManyClientsException e) {
            return new Outcome("ERR " + ErrorText.of(e), false, 0);
        }
        try (client) {
            return migrate(options, client);
        } catch (Refused e) {
            return failedOutcome(client, e.errorReply);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return failedOutcome(client, "IOERR error or timeout writing to target instance");
        }
    }

    private Outcome migrate(MigrateOptions options, InternalClient client) throws Refused, InterruptedException {
        var progress = new Progress(options.keys(), servingState);
        var idleConnection = idleConnections.remove(options.target());
        if (idleConnection != null) {
            idleConnectionHeapAccount.release(MigrationTarget.HEAP_BYTES_PER_CONNECTION);
            try {
                return migrateOverConnection(options, client, idleConnection, progress);
            } catch (SocketTimeoutException e) {
                return failedOutcome(client, ioErrorReply(idleConnection));
            } catch (IOException e) {
                // The other server had closed the connection: tries again with a new one, as Redis does.
            }
        }
        MigrationTarget target;
        try {
            target = MigrationTarget.connect(options.target(), tls, options.timeoutMs(), timer);
        } catch (SocketTimeoutException e) {
            return failedOutcome(client, "IOERR error or timeout connecting to the client");
        } catch (IOException e) {
            return failedOutcome(client, "IOERR error or timeout writing to target instance");
        }
        try {
            return migrateOverConnection(options, client, target, progress);
        } catch (IOException e) {
            return failedOutcome(client, ioErrorReply(target));
        }
    }

    private static String ioErrorReply(MigrationTarget target) {
        return "IOERR error or timeout " + (target.wasLastOperationRead() ? "reading to" : "writing to")
                + " target instance";
    }

    private static Outcome failedOutcome(InternalClient client, String error) {
        return new Outcome(error, false, client.lastWriteJournalPosition());
    }

    /// Moves the keys over this connection. Afterwards the connection is kept for reuse, or closed if there was an
    /// exception. If keys are in doubt, [KeysInDoubt] takes it over.
    private Outcome migrateOverConnection(
            MigrateOptions options, InternalClient client, MigrationTarget target, Progress progress)
            throws IOException, Refused, InterruptedException {
        String targetError;
        boolean isConnectionReusable = false;
        try {
            target.setTimeoutMs(options.timeoutMs());
            targetError = sendHandshake(options, target);
            while (targetError == null
                    && progress.keysPossiblyCopied.isEmpty()
                    && progress.processedKeyCount < progress.keysToMigrate.size()) {
                migrateBatch(options, client, target, progress);
            }
            if (targetError == null
                    && progress.firstError == null
                    && progress.processedKeyCount < progress.keysToMigrate.size()) {
                targetError = MASTER_CHANGED_ERROR; // a key in doubt has ended the migration
            }
            isConnectionReusable = true;
        } finally {
            if (!progress.keysPossiblyCopied.isEmpty()) {
                uncertainCopyCleaner.deleteCopiesInBackground(List.copyOf(progress.keysPossiblyCopied), target);
                progress.keysPossiblyCopied.clear();
            } else if (isConnectionReusable) {
                keepConnectionForReuse(options.target(), target);
            } else {
                target.close();
            }
        }
        return new Outcome(
                targetError == null ? progress.firstError : targetError,
                progress.anyKeyExisted,
                client.lastWriteJournalPosition());
    }

    private void keepConnectionForReuse(HostAndPort address, MigrationTarget target) {
        if (!idleConnectionHeapAccount.tryCharge(MigrationTarget.HEAP_BYTES_PER_CONNECTION)) {
            target.close();
            return;
        }
        target.markUsed();
        idleConnections.merge(address, target, (previousConnection, newConnection) -> {
            previousConnection.close();
            idleConnectionHeapAccount.release(MigrationTarget.HEAP_BYTES_PER_CONNECTION);
            return newConnection;
        });
    }

    private void migrateBatch(MigrateOptions options, InternalClient client, MigrationTarget target, Progress progress)
            throws IOException, Refused, InterruptedException {
        awaitMarkInTransit(options, progress.keysToMigrate.get(progress.processedKeyCount));
        int batchEndIndex = progress.processedKeyCount + 1;
        try {
            long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.timeoutMs());
            runLocalCommand(client, options.sourceDatabase(), UNWATCH);
            long bytes = watchAndDumpKey(client, options, progress.keysToMigrate.get(progress.processedKeyCount), 0);
            while (bytes < BYTES_PER_BATCH_MAX
                    && isWithinPayloadLimit(PAYLOAD_BYTES_IN_FLIGHT.get())
                    && bytes <= MemoryCeiling.PROCESS.availableBytes()
                    && batchEndIndex < progress.keysToMigrate.size()
                    && batchEndIndex < progress.processedKeyCount + KEYS_PER_BATCH_MAX
                    && tryMarkInTransit(options, progress.keysToMigrate.get(batchEndIndex))) {
                bytes = watchAndDumpKey(client, options, progress.keysToMigrate.get(batchEndIndex++), bytes);
            }
            var batchItems = progress.keysToMigrate.subList(progress.processedKeyCount, batchEndIndex);
            long beganNs = System.nanoTime();
            var changedItems = sendAndDeleteUnchanged(options, client, target, batchItems, progress);
            long firstAttemptMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
            target.setTimeoutMs(Math.min(options.timeoutMs(), WRITES_BLOCKED_TIMEOUT_MS + 2 * firstAttemptMs));
            for (int attempt = 2; !changedItems.isEmpty(); attempt++) {
                batchItems.forEach(Item::releasePayload);
                if (attempt > ATTEMPTS_MAX || System.nanoTime() - deadlineNs > 0) {
                    rollBackCopies(options, target, changedItems, progress);
                    throw new SocketTimeoutException("the keys change faster than they can be sent");
                }
                // Frozen keys still expire, and one of them would fail each transaction that has all of them.
                var parts = Lists.partition(changedItems, attempt == 2 ? changedItems.size() : 1);
                changedItems = new ArrayList<>();
                for (var part : parts) {
                    blockWritesAndReread(client, options, part);
                    changedItems.addAll(sendAndDeleteUnchanged(options, client, target, part, progress));
                    part.forEach(item -> releaseAfterAttempt(options, item));
                }
            }
        } catch (Refused e) {
            progress.keysToMigrate
                    .subList(progress.processedKeyCount, batchEndIndex)
                    .forEach(Item::releasePayload); // the target may stall
            rollBackCopies(
                    options,
                    target,
                    progress.keysToMigrate.subList(progress.processedKeyCount, batchEndIndex),
                    progress);
            throw e;
        } finally {
            for (var item : progress.keysToMigrate.subList(progress.processedKeyCount, batchEndIndex)) {
                releaseAfterAttempt(options, item);
                if (item.isInTransit
                        && !options.keepsSourceKeys()
                        && uncertainCopyCleaner.markInDoubtIfSlotIsMigrating(item.key)) {
                    progress.keysPossiblyCopied.add(item.key);
                    item.isAcceptedByTarget = false;
                    item.mayExistAtTarget = false;
                    item.isInTransit = false;
                } else {
                    unmarkInTransit(options, item);
                }
            }
        }
        progress.processedKeyCount = batchEndIndex;
        target.setTimeoutMs(options.timeoutMs());
    }

    /// Sends watched keys, and deletes them here if none of them has changed.
    ///
    /// @return the keys that must be sent again
    private List<Item> sendAndDeleteUnchanged(
            MigrateOptions options, InternalClient client, MigrationTarget target, List<Item> items, Progress progress)
            throws IOException, Refused, InterruptedException {
        progress.anyKeyExisted |= items.stream().anyMatch(item -> item.dumpPayload != null);
        var targetError = sendRestores(options, target, items, progress);
        progress.firstError = progress.firstError == null ? targetError : progress.firstError;
        var acceptedItems =
                items.stream().filter(item -> item.isAcceptedByTarget).toList();
        if (options.keepsSourceKeys() || acceptedItems.isEmpty() || deleteIfUnchanged(client, options, acceptedItems)) {
            acceptedItems.forEach(
                    item -> item.isAcceptedByTarget = false); // these copies must stay, whatever fails later
            return List.of();
        }
        if (maySlotHaveNewOwner(progress)) { // another attempt could overwrite newer values
            throw new Refused(MASTER_CHANGED_ERROR);
        }
        return acceptedItems;
    }

    /// Holds back the writes to some keys, and then watches and reads only these keys.
    private void blockWritesAndReread(InternalClient client, MigrateOptions options, List<Item> items)
            throws Refused, InterruptedException {
        runLocalCommand(client, options.sourceDatabase(), UNWATCH);
        long bytes = 0;
        for (var item : items) {
            keysInTransit.freeze(options.sourceDatabase(), item.key);
            bytes = watchAndDumpKey(client, options, item, bytes);
        }
    }

    /// Waits while another MIGRATE is sending the first key of this group. This cannot deadlock, because no other key
    /// is held while waiting: a group ends before any further key that another MIGRATE is sending.
    private void awaitMarkInTransit(MigrateOptions options, Item first) throws IOException, InterruptedException {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.timeoutMs());
        while (!tryMarkInTransit(options, first)) {
            if (System.nanoTime() - deadlineNs > 0) {
                throw new SocketTimeoutException("another client is moving the key");
            }
            Thread.sleep(BUSY_KEY_POLL_INTERVAL_MS);
        }
    }

    private boolean tryMarkInTransit(MigrateOptions options, Item item) {
        item.isInTransit = keysInTransit.add(options.sourceDatabase(), item.key);
        return item.isInTransit;
    }

    /// Frees the value, and lets writes to the key continue. The key stays in transit only if the other server may have
    /// a copy that is not final.
    private void releaseAfterAttempt(MigrateOptions options, Item item) {
        item.releasePayload();
        if (item.isInTransit) {
            keysInTransit.unfreeze(options.sourceDatabase(), item.key);
        }
        if (!item.isAcceptedByTarget && !item.mayExistAtTarget) {
            unmarkInTransit(options, item);
        }
    }

    private void unmarkInTransit(MigrateOptions options, Item item) {
        if (item.isInTransit) {
            item.isInTransit = false;
            keysInTransit.remove(options.sourceDatabase(), item.key);
        }
    }

    private static @Nullable String sendHandshake(MigrateOptions options, MigrationTarget target) throws IOException {
        int expectedReplyCount = 0;
        if (!options.credentials().isEmpty()) {
            var words = new ArrayList<>(List.of(AUTH));
            words.addAll(options.credentials());
            target.sendCommand(words);
            expectedReplyCount++;
        }
        if (target.selectedDatabase() != options.targetDatabase()) {
            target.sendCommand(List.of(SELECT, bytes(Integer.toString(options.targetDatabase()))));
            expectedReplyCount++;
        }
        String error = null;
        for (int i = 0; i < expectedReplyCount; i++) {
            error = keepFirstError(error, target.readReply());
        }
        target.setSelectedDatabase(error == null ? options.targetDatabase() : MigrationTarget.UNKNOWN_DATABASE);
        return error;
    }

    /// Watches a key, then reads it, so that a later change is noticed when the key is deleted.
    ///
    /// @param batchBytesSoFar the memory of the values that this migration holds already
    /// @return that memory with the copy of this value
    private static long watchAndDumpKey(InternalClient client, MigrateOptions options, Item item, long batchBytesSoFar)
            throws Refused, InterruptedException {
        item.releasePayload();
        runLocalCommand(client, options.sourceDatabase(), WATCH, item.key);
        item.ttlMs = parseIntegerReply(runLocalCommand(client, options.sourceDatabase(), PTTL, item.key));
        var dumpReply = runLocalCommand(client, options.sourceDatabase(), DUMP, item.key);
        item.dumpPayload = isNil(dumpReply) ? null : dumpReply.takeBuffer();
        if (item.dumpPayload == null) {
            return batchBytesSoFar;
        }
        int bytes = item.dumpPayload.capacity();
        if (!isWithinPayloadLimit(PAYLOAD_BYTES_IN_FLIGHT.getAndAdd(bytes))
                && batchBytesSoFar + bytes > SMALL_PAYLOAD_BYTES_MAX) {
            throw new Refused("OOM migrations hold too much memory");
        }
        return batchBytesSoFar + bytes;
    }

    /// Whether another value may be added to those of all migrations. A target that does not read keeps them for long.
    private static boolean isWithinPayloadLimit(long payloadBytes) {
        long ceilingBytes = MemoryCeiling.PROCESS.bytes();
        return ceilingBytes == 0 || payloadBytes <= ceilingBytes / 8;
    }

    /// Sends the keys that exist. Copies that were sent before are deleted if the key does not exist any more.
    /// They are treated as in [#rollBackCopies] if the other server refuses the new value.
    private @Nullable String sendRestores(
            MigrateOptions options, MigrationTarget target, List<Item> items, Progress progress) throws IOException {
        for (var item : items) {
            if (item.dumpPayload != null) {
                item.mayExistAtTarget = true;
                sendRestore(options, item, item.dumpPayload, target);
            }
        }
        String error = null;
        var outdatedCopies = new ArrayList<Item>();
        for (var item : items) {
            var targetError = item.dumpPayload == null ? null : keepFirstError(null, target.readReply());
            item.mayExistAtTarget = false;
            error = error == null ? targetError : error;
            if (item.dumpPayload != null && targetError == null) {
                item.isAcceptedByTarget = true;
            } else if (item.dumpPayload != null && options.replacesTargetKeys()) {
                item.leaveCopyAtTarget();
            } else if (item.isAcceptedByTarget) {
                outdatedCopies.add(item);
            }
        }
        var targetError = deleteCopiesAtTarget(target, outdatedCopies, progress);
        return error == null ? targetError : error;
    }

    /// Deletes the copies of keys that stay here. With REPLACE, a copy may be the only one: the other server may
    /// be this node, or may send the same key here. So it is left, as in Redis.
    private void rollBackCopies(MigrateOptions options, MigrationTarget target, List<Item> items, Progress progress)
            throws IOException {
        if (options.replacesTargetKeys()) {
            items.forEach(Item::leaveCopyAtTarget);
        } else {
            deleteCopiesAtTarget(target, items, progress);
        }
    }

    /// Deletes the copies on the other server, because this node keeps the keys or because they no longer exist.
    private @Nullable String deleteCopiesAtTarget(MigrationTarget target, List<Item> items, Progress progress)
            throws IOException {
        var copies = items.stream().filter(item -> item.isAcceptedByTarget).toList();
        if (maySlotHaveNewOwner(progress)) {
            copies.forEach(Item::leaveCopyAtTarget);
            return null;
        }
        boolean isCluster = servingState.hasRestriction(ServingState.CLUSTER_MODE);
        for (var item : copies) {
            if (isCluster) {
                target.sendCommand(List.of(ASKING));
            }
            target.sendCommand(List.of(DEL, item.key));
        }
        String error = null;
        for (var item : copies) {
            if (isCluster) {
                target.readReply(); // an error if the other server is in no cluster, which does not matter
            }
            var reply = target.readReply();
            error = keepFirstError(error, reply);
            item.mayExistAtTarget = reply.startsWith("-");
            item.isAcceptedByTarget = false;
        }
        return error;
    }

    /// Whether another master or a migration of the whole slot may have moved the same keys since this migration
    /// began. The other server may then have the only copies.
    private boolean maySlotHaveNewOwner(Progress progress) {
        return servingState.masterGeneration() != progress.masterGenerationAtStart
                || (progress.wasSlotOwnedAtStart && !servingState.slotMap().isServed(progress.slot))
                || servingState.hasRestriction(
                        ServingState.REPLICA | ServingState.LEASE_EXPIRED | ServingState.NO_QUORUM);
    }

    private void sendRestore(MigrateOptions options, Item item, ByteBuf payload, MigrationTarget target)
            throws IOException {
        boolean isCluster = servingState.hasRestriction(ServingState.CLUSTER_MODE);
        var leadingArguments = List.of(
                isCluster ? RESTORE_ASKING : RESTORE,
                item.key,
                bytes(Long.toString(item.ttlMs < 0 ? 0 : Math.max(1, item.ttlMs))));
        target.sendCommand(
                leadingArguments,
                payload,
                options.replacesTargetKeys() || item.isAcceptedByTarget ? List.of(REPLACE) : List.of());
    }

    /// Deletes the keys that were sent; returns false if one of them has changed meanwhile.
    private static boolean deleteIfUnchanged(InternalClient client, MigrateOptions options, List<Item> items)
            throws Refused, InterruptedException {
        runLocalCommand(client, options.sourceDatabase(), MULTI);
        for (var item : items) {
            runLocalCommand(client, options.sourceDatabase(), DEL, item.key);
        }
        var reply = runLocalCommand(client, options.sourceDatabase(), EXEC);
        return !isNil(reply);
    }

    private static @Nullable String keepFirstError(@Nullable String error, String reply) {
        if (error != null || !reply.startsWith("-")) {
            return error;
        }
        return "ERR Target instance replied with error: " + reply.substring(1);
    }

    private static RespWriter runLocalCommand(InternalClient client, int database, byte[]... words)
            throws Refused, InterruptedException {
        client.commandBuffer().array(words.length);
        for (var word : words) {
            client.commandBuffer().bulk(word);
        }
        var reply = client.runAndCollectReplies(database);
        var text = new Slice().point(reply.address(), reply.size());
        if (text.at(0) == '-') {
            throw new Refused(
                    new Slice().point(text.address() + 1, text.length() - 3).toString());
        }
        return reply;
    }

    private static boolean isNil(RespWriter reply) {
        var text = new Slice().point(reply.address(), reply.size());
        return text.length() > 1 && text.at(1) == '-';
    }

    private static long parseIntegerReply(RespWriter reply) {
        return new Slice().point(reply.address() + 1, reply.size() - 3).toLong();
    }

    /// Closes connections that were not used for some time. Called periodically.
    public void closeIdleConnections() {
        long nowNs = System.nanoTime();
        idleConnections.forEach((address, target) -> {
            if (nowNs - target.lastUsedAtNs() > CONNECTION_IDLE_NS_MAX) {
                closeIfIdle(address, target);
            }
        });
    }

    private void closeIfIdle(HostAndPort address, MigrationTarget target) {
        if (idleConnections.remove(address, target)) {
            target.close();
            idleConnectionHeapAccount.release(MigrationTarget.HEAP_BYTES_PER_CONNECTION);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() {
        uncertainCopyCleaner.close();
        idleConnections.forEach(this::closeIfIdle);
    }
}
