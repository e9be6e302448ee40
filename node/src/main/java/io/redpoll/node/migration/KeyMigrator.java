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
    private static final long IDLE_NS_MAX = TimeUnit.SECONDS.toNanos(10);
    private static final long IDLE_CONNECTIONS_MAX = 64;
    private static final long TURN_MS = 5;
    private static final int GROUP_KEYS = 1000;
    private static final int GROUP_BYTES = 16 << 20;

    /// How often a group is sent. Writes wait from the second time on, but a script's undeclared keys can still
    /// change.
    private static final int ATTEMPTS_MAX = 5;

    /// The longest timeout while writes wait, besides twice the time of the first attempt. The target may itself be
    /// waiting for these keys: it can be this node.
    private static final long FROZEN_TIMEOUT_MS = 10_000;

    /// Such a value can always move, so that stalled migrations do not stop all others.
    private static final int SMALL_PAYLOAD_BYTES_MAX = 64 << 10;

    private static final String MASTER_MAY_HAVE_CHANGED = "TRYAGAIN The master may have changed during the migration";

    /// The memory of the values that all migrations are sending.
    private static final AtomicLong PAYLOAD_BYTES = new AtomicLong();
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
    /// @param database the database on this server
    /// @param targetDatabase the database on the other server
    /// @param credentials the arguments of AUTH; empty for none
    record MigrateOptions(
            HostAndPort target,
            int database,
            int targetDatabase,
            long timeoutMs,
            boolean copy,
            boolean replace,
            List<byte[]> credentials,
            List<byte[]> keys) {}

    /// The result of a migration.
    ///
    /// @param error the error reply for the client; null for none
    /// @param moved whether any of the keys existed
    /// @param writtenPosition the journal position after the migration's last change on this node; 0 for none
    record Outcome(@Nullable String error, boolean moved, long writtenPosition) {}

    /// A key that is to be sent.
    private static final class Item {
        final byte[] key;

        /// The value as a bulk string; null if there is no such key.
        @Nullable
        ByteBuf payload;

        long ttlMs;

        /// Whether the other server has a copy, and the key has not finished moving.
        boolean accepted;

        /// Whether the other server may have a copy although it has not said so: its reply is missing, or the
        /// copy could not be deleted.
        boolean isUnconfirmed;

        /// Whether this migration has the key in transit, and must end that.
        boolean isInTransit;

        Item(byte[] key) {
            this.key = key;
        }

        /// Gives up the copy on the other server, if there is one. In a moving slot, [KeysInDoubt] deletes it.
        void leaveCopy() {
            isUnconfirmed |= accepted;
            accepted = false;
        }

        void release() {
            if (payload != null) {
                PAYLOAD_BYTES.addAndGet(-payload.capacity());
                payload.release();
                payload = null;
            }
        }
    }

    /// The progress of a migration.
    private static final class Progress {
        final List<Item> items;
        /// The keys that stay in transit after their group has ended.
        final List<byte[]> inDoubt = new ArrayList<>();

        /// See [ServingState#masterPeriod()]; as it was when the migration began.
        final long masterPeriod;

        /// In a cluster, the slot of all keys.
        final int slot;

        /// Whether this node's shard owned the slot when the migration began.
        final boolean wasOwnSlot;

        int done;
        boolean moved;

        @Nullable
        String error;

        Progress(List<byte[]> keys, ServingState state) {
            masterPeriod = state.masterPeriod();
            slot = HashSlot.of(keys.getFirst());
            wasOwnSlot = state.slots().isOwnShard(slot);
            items = keys.stream().map(Item::new).toList();
        }
    }

    /// Thrown if this node refuses a command, for instance because it is not the master any more.
    private static final class Refused extends Exception {
        private static final long serialVersionUID = 1;

        final String text;

        Refused(String text) {
            super(text);
            this.text = text;
        }
    }

    private final ServingState state;
    private final KeysInTransit keysInTransit;
    private final InternalClients internalClients;
    private final KeysInDoubt keysInDoubt;
    private final TlsContext tls;
    private final ScheduledExecutorService timer;
    private final Map<HostAndPort, MigrationTarget> idle = new ConcurrentHashMap<>();
    private final HeapAccount idleHeap = HeapBudget.MIGRATIONS.openAccount(
            Math.min(IDLE_CONNECTIONS_MAX * MigrationTarget.HEAP_BYTES, HeapBudget.MIGRATIONS.bytesMax() / 4));

    /// @param tls for connections to other servers
    public KeyMigrator(
            ServingState state,
            KeysInTransit keysInTransit,
            InternalClients internalClients,
            PeerChannels peers,
            TlsContext tls,
            ScheduledExecutorService timer) {
        this.state = state;
        this.keysInTransit = keysInTransit;
        this.internalClients = internalClients;
        this.keysInDoubt = new KeysInDoubt(state, keysInTransit, peers);
        this.tls = tls;
        this.timer = timer;
    }

    Outcome run(MigrateOptions options) {
        InternalClient client;
        try {
            client = internalClients.open();
        } catch (TooManyClientsException e) {
            return new Outcome("ERR " + ErrorText.of(e), false, 0);
        }
        try (client) {
            return run(options, client);
        } catch (Refused e) {
            return failed(client, e.text);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return failed(client, "IOERR error or timeout writing to target instance");
        }
    }

    private Outcome run(MigrateOptions options, InternalClient client) throws Refused, InterruptedException {
        var progress = new Progress(options.keys(), state);
        var idleConnection = idle.remove(options.target());
        if (idleConnection != null) {
            idleHeap.release(MigrationTarget.HEAP_BYTES);
            try {
                return run(options, client, idleConnection, progress);
            } catch (SocketTimeoutException e) {
                return failed(client, words(idleConnection));
            } catch (IOException e) {
                // The other server had closed the connection: tries again with a new one, as Redis does.
            }
        }
        MigrationTarget target;
        try {
            target = MigrationTarget.connect(options.target(), tls, options.timeoutMs(), timer);
        } catch (SocketTimeoutException e) {
            return failed(client, "IOERR error or timeout connecting to the client");
        } catch (IOException e) {
            return failed(client, "IOERR error or timeout writing to target instance");
        }
        try {
            return run(options, client, target, progress);
        } catch (IOException e) {
            return failed(client, words(target));
        }
    }

    private static String words(MigrationTarget target) {
        return "IOERR error or timeout " + (target.isReading() ? "reading to" : "writing to") + " target instance";
    }

    private static Outcome failed(InternalClient client, String error) {
        return new Outcome(error, false, client.writtenPosition());
    }

    /// Moves the keys over this connection. Afterwards the connection is kept for reuse, or closed if there was an
    /// exception. If keys are in doubt, [KeysInDoubt] takes it over.
    private Outcome run(MigrateOptions options, InternalClient client, MigrationTarget target, Progress progress)
            throws IOException, Refused, InterruptedException {
        String refused;
        boolean isUsable = false;
        try {
            target.timeoutMs(options.timeoutMs());
            refused = sendHandshake(options, target);
            while (refused == null && progress.inDoubt.isEmpty() && progress.done < progress.items.size()) {
                moveGroup(options, client, target, progress);
            }
            if (refused == null && progress.error == null && progress.done < progress.items.size()) {
                refused = MASTER_MAY_HAVE_CHANGED; // a key in doubt has ended the migration
            }
            isUsable = true;
        } finally {
            if (!progress.inDoubt.isEmpty()) {
                keysInDoubt.resolve(List.copyOf(progress.inDoubt), target);
                progress.inDoubt.clear();
            } else if (isUsable) {
                keepIdle(options.target(), target);
            } else {
                target.close();
            }
        }
        return new Outcome(refused == null ? progress.error : refused, progress.moved, client.writtenPosition());
    }

    private void keepIdle(HostAndPort address, MigrationTarget target) {
        if (!idleHeap.tryCharge(MigrationTarget.HEAP_BYTES)) {
            target.close();
            return;
        }
        target.usedNow();
        idle.merge(address, target, (before, now) -> {
            before.close();
            idleHeap.release(MigrationTarget.HEAP_BYTES);
            return now;
        });
    }

    private void moveGroup(MigrateOptions options, InternalClient client, MigrationTarget target, Progress progress)
            throws IOException, Refused, InterruptedException {
        awaitTurn(options, progress.items.get(progress.done));
        int end = progress.done + 1;
        try {
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.timeoutMs());
            ask(client, options.database(), UNWATCH);
            long bytes = watchAndRead(client, options, progress.items.get(progress.done), 0);
            while (bytes < GROUP_BYTES
                    && isWithinLimit(PAYLOAD_BYTES.get())
                    && bytes <= MemoryCeiling.PROCESS.availableBytes()
                    && end < progress.items.size()
                    && end < progress.done + GROUP_KEYS
                    && begin(options, progress.items.get(end))) {
                bytes = watchAndRead(client, options, progress.items.get(end++), bytes);
            }
            var group = progress.items.subList(progress.done, end);
            long beganNs = System.nanoTime();
            var changed = trySend(options, client, target, group, progress);
            long firstAttemptMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs);
            target.timeoutMs(Math.min(options.timeoutMs(), FROZEN_TIMEOUT_MS + 2 * firstAttemptMs));
            for (int attempt = 2; !changed.isEmpty(); attempt++) {
                group.forEach(Item::release);
                if (attempt > ATTEMPTS_MAX || System.nanoTime() - deadline > 0) {
                    undo(options, target, changed, progress);
                    throw new SocketTimeoutException("the keys change faster than they can be sent");
                }
                // Frozen keys still expire, and one of them would fail each transaction that has all of them.
                var parts = Lists.partition(changed, attempt == 2 ? changed.size() : 1);
                changed = new ArrayList<>();
                for (var part : parts) {
                    blockWritesAndReread(client, options, part);
                    changed.addAll(trySend(options, client, target, part, progress));
                    part.forEach(item -> endAttempt(options, item));
                }
            }
        } catch (Refused e) {
            progress.items.subList(progress.done, end).forEach(Item::release); // the target may stall
            undo(options, target, progress.items.subList(progress.done, end), progress);
            throw e;
        } finally {
            for (var item : progress.items.subList(progress.done, end)) {
                endAttempt(options, item);
                if (item.isInTransit && !options.copy() && keysInDoubt.add(item.key)) {
                    progress.inDoubt.add(item.key);
                    item.accepted = false;
                    item.isUnconfirmed = false;
                    item.isInTransit = false;
                } else {
                    endTransit(options, item);
                }
            }
        }
        progress.done = end;
        target.timeoutMs(options.timeoutMs());
    }

    /// Sends watched keys, and deletes them here if none of them has changed.
    ///
    /// @return the keys that must be sent again
    private List<Item> trySend(
            MigrateOptions options, InternalClient client, MigrationTarget target, List<Item> items, Progress progress)
            throws IOException, Refused, InterruptedException {
        progress.moved |= items.stream().anyMatch(item -> item.payload != null);
        var refused = send(options, target, items, progress);
        progress.error = progress.error == null ? refused : progress.error;
        var sent = items.stream().filter(item -> item.accepted).toList();
        if (options.copy() || sent.isEmpty() || delete(client, options, sent)) {
            sent.forEach(item -> item.accepted = false); // these copies must stay, whatever fails later
            return List.of();
        }
        if (mayBeReplaced(progress)) { // another attempt could overwrite newer values
            throw new Refused(MASTER_MAY_HAVE_CHANGED);
        }
        return sent;
    }

    /// Holds back the writes to some keys, and then watches and reads only these keys.
    private void blockWritesAndReread(InternalClient client, MigrateOptions options, List<Item> items)
            throws Refused, InterruptedException {
        ask(client, options.database(), UNWATCH);
        long bytes = 0;
        for (var item : items) {
            keysInTransit.freeze(options.database(), item.key);
            bytes = watchAndRead(client, options, item, bytes);
        }
    }

    /// Waits while another MIGRATE is sending the first key of this group. This cannot deadlock, because no other key
    /// is held while waiting: a group ends before any further key that another MIGRATE is sending.
    private void awaitTurn(MigrateOptions options, Item first) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(options.timeoutMs());
        while (!begin(options, first)) {
            if (System.nanoTime() - deadline > 0) {
                throw new SocketTimeoutException("another client is moving the key");
            }
            Thread.sleep(TURN_MS);
        }
    }

    private boolean begin(MigrateOptions options, Item item) {
        item.isInTransit = keysInTransit.add(options.database(), item.key);
        return item.isInTransit;
    }

    /// Frees the value, and lets writes to the key continue. The key stays in transit only if the other server may have
    /// a copy that is not final.
    private void endAttempt(MigrateOptions options, Item item) {
        item.release();
        if (item.isInTransit) {
            keysInTransit.unfreeze(options.database(), item.key);
        }
        if (!item.accepted && !item.isUnconfirmed) {
            endTransit(options, item);
        }
    }

    private void endTransit(MigrateOptions options, Item item) {
        if (item.isInTransit) {
            item.isInTransit = false;
            keysInTransit.remove(options.database(), item.key);
        }
    }

    private static @Nullable String sendHandshake(MigrateOptions options, MigrationTarget target) throws IOException {
        int replies = 0;
        if (!options.credentials().isEmpty()) {
            var words = new ArrayList<>(List.of(AUTH));
            words.addAll(options.credentials());
            target.send(words);
            replies++;
        }
        if (target.database() != options.targetDatabase()) {
            target.send(List.of(SELECT, bytes(Integer.toString(options.targetDatabase()))));
            replies++;
        }
        String error = null;
        for (int i = 0; i < replies; i++) {
            error = first(error, target.read());
        }
        target.database(error == null ? options.targetDatabase() : MigrationTarget.NONE);
        return error;
    }

    /// Watches a key, then reads it, so that a later change is noticed when the key is deleted.
    ///
    /// @param groupBytes the memory of the values that this migration holds already
    /// @return that memory with the copy of this value
    private static long watchAndRead(InternalClient client, MigrateOptions options, Item item, long groupBytes)
            throws Refused, InterruptedException {
        item.release();
        ask(client, options.database(), WATCH, item.key);
        item.ttlMs = number(ask(client, options.database(), PTTL, item.key));
        var value = ask(client, options.database(), DUMP, item.key);
        item.payload = isNil(value) ? null : value.takeBuffer();
        if (item.payload == null) {
            return groupBytes;
        }
        int bytes = item.payload.capacity();
        if (!isWithinLimit(PAYLOAD_BYTES.getAndAdd(bytes)) && groupBytes + bytes > SMALL_PAYLOAD_BYTES_MAX) {
            throw new Refused("OOM migrations hold too much memory");
        }
        return groupBytes + bytes;
    }

    /// Whether another value may be added to those of all migrations. A target that does not read keeps them for long.
    private static boolean isWithinLimit(long payloadBytes) {
        long ceiling = MemoryCeiling.PROCESS.bytes();
        return ceiling == 0 || payloadBytes <= ceiling / 8;
    }

    /// Sends the keys that exist. Copies that were sent before are deleted if the key does not exist any more.
    /// They are treated as in [#undo] if the other server refuses the new value.
    private @Nullable String send(MigrateOptions options, MigrationTarget target, List<Item> items, Progress progress)
            throws IOException {
        for (var item : items) {
            if (item.payload != null) {
                item.isUnconfirmed = true;
                restore(options, item, item.payload, target);
            }
        }
        String error = null;
        var old = new ArrayList<Item>();
        for (var item : items) {
            var refused = item.payload == null ? null : first(null, target.read());
            item.isUnconfirmed = false;
            error = error == null ? refused : error;
            if (item.payload != null && refused == null) {
                item.accepted = true;
            } else if (item.payload != null && options.replace()) {
                item.leaveCopy();
            } else if (item.accepted) {
                old.add(item);
            }
        }
        var refused = deleteCopies(target, old, progress);
        return error == null ? refused : error;
    }

    /// Deletes the copies of keys that stay here. With REPLACE, a copy may be the only one: the other server may
    /// be this node, or may send the same key here. So it is left, as in Redis.
    private void undo(MigrateOptions options, MigrationTarget target, List<Item> items, Progress progress)
            throws IOException {
        if (options.replace()) {
            items.forEach(Item::leaveCopy);
        } else {
            deleteCopies(target, items, progress);
        }
    }

    /// Deletes the copies on the other server, because this node keeps the keys or because they no longer exist.
    private @Nullable String deleteCopies(MigrationTarget target, List<Item> items, Progress progress)
            throws IOException {
        var copies = items.stream().filter(item -> item.accepted).toList();
        if (mayBeReplaced(progress)) {
            copies.forEach(Item::leaveCopy);
            return null;
        }
        boolean isCluster = state.is(ServingState.CLUSTER);
        for (var item : copies) {
            if (isCluster) {
                target.send(List.of(ASKING));
            }
            target.send(List.of(DEL, item.key));
        }
        String error = null;
        for (var item : copies) {
            if (isCluster) {
                target.read(); // an error if the other server is in no cluster, which does not matter
            }
            var reply = target.read();
            error = first(error, reply);
            item.isUnconfirmed = reply.startsWith("-");
            item.accepted = false;
        }
        return error;
    }

    /// Whether another master or a migration of the whole slot may have moved the same keys since this migration
    /// began. The other server may then have the only copies.
    private boolean mayBeReplaced(Progress progress) {
        return state.masterPeriod() != progress.masterPeriod
                || (progress.wasOwnSlot && !state.slots().isServed(progress.slot))
                || state.is(ServingState.REPLICA | ServingState.CUT_OFF | ServingState.NO_QUORUM);
    }

    private void restore(MigrateOptions options, Item item, ByteBuf payload, MigrationTarget target)
            throws IOException {
        boolean isCluster = state.is(ServingState.CLUSTER);
        var before = List.of(
                isCluster ? RESTORE_ASKING : RESTORE,
                item.key,
                bytes(Long.toString(item.ttlMs < 0 ? 0 : Math.max(1, item.ttlMs))));
        target.send(before, payload, options.replace() || item.accepted ? List.of(REPLACE) : List.of());
    }

    /// Deletes the keys that were sent; returns false if one of them has changed meanwhile.
    private static boolean delete(InternalClient client, MigrateOptions options, List<Item> items)
            throws Refused, InterruptedException {
        ask(client, options.database(), MULTI);
        for (var item : items) {
            ask(client, options.database(), DEL, item.key);
        }
        var reply = ask(client, options.database(), EXEC);
        return !isNil(reply);
    }

    private static @Nullable String first(@Nullable String error, String reply) {
        if (error != null || !reply.startsWith("-")) {
            return error;
        }
        return "ERR Target instance replied with error: " + reply.substring(1);
    }

    private static RespWriter ask(InternalClient client, int database, byte[]... words)
            throws Refused, InterruptedException {
        client.commandBuffer().array(words.length);
        for (var word : words) {
            client.commandBuffer().bulk(word);
        }
        var reply = client.runForReplies(database);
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

    private static long number(RespWriter reply) {
        return new Slice().point(reply.address() + 1, reply.size() - 3).toLong();
    }

    /// Closes connections that were not used for some time. Called periodically.
    public void closeIdle() {
        long now = System.nanoTime();
        idle.forEach((address, target) -> {
            if (now - target.usedAtNs() > IDLE_NS_MAX) {
                closeIfIdle(address, target);
            }
        });
    }

    private void closeIfIdle(HostAndPort address, MigrationTarget target) {
        if (idle.remove(address, target)) {
            target.close();
            idleHeap.release(MigrationTarget.HEAP_BYTES);
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.US_ASCII);
    }

    @Override
    public void close() {
        keysInDoubt.close();
        idle.forEach(this::closeIfIdle);
    }
}
