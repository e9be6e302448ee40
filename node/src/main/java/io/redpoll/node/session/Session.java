package io.redpoll.node.session;

import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.BufferTooLongException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.MemoryCeiling;
import io.redpoll.platform.process.MemoryReservation;
import io.redpoll.proto.resp.RespWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// A client's connection as commands see it: its user and its state.
///
/// The class is long, but mostly fields and their accessors. Every command reads several of them, so they are in one
/// object.
///
/// Owned by the event loop of its connection. Other threads may read the values that CLIENT LIST shows, which may be
/// slightly out of date. For everything else they must go through [#connection()].
public final class Session {
    private static final int NO_COMMAND = -1;

    /// Which replies the client gets, as set by CLIENT REPLY.
    public enum Replies {
        ON,
        OFF,
        /// [#SKIP] from the next command on.
        SKIP_NEXT,
        /// No reply to the current command.
        SKIP
    }

    /// See [#takeDataSeen()].
    public static final long NOTHING_SEEN = -1;

    private final long id;
    private final Caller caller;
    private BooleanSupplier scriptMayMove = () -> false;
    private final Connection connection;
    private final RespWriter reply;

    /// Keeps other threads from finding the same room for a long string, until the command has copied it.
    private final MemoryReservation replyRoom = new MemoryReservation(MemoryCeiling.PROCESS);

    private final long createdNs;

    private int db;
    private boolean authenticated;
    private volatile User user = User.UNRESTRICTED;
    private boolean readonly;
    private boolean asking;
    private long askedAtNs;
    private boolean hasAwaitedMap;
    private boolean noEvict;
    private boolean noTouch;
    private boolean importSource;
    private boolean isLimitedToStaleKeys;
    private boolean followsRedirects;
    private boolean isStrict = true;

    /// Whether replies that are still to be sent were made before CLIENT STRICT off.
    private boolean wasStrict;

    private long dataSeenIn = NOTHING_SEEN;
    private boolean hasMessages;
    private @Nullable Session client;
    private @Nullable Session recipient;
    private boolean mayEndReply;
    private boolean isReplyRefused;
    private int outputRefusals;
    private LongPredicate roomWithoutClient = _ -> true;

    /// Offset in the reply buffer at which the reply of the current command begins, or [#NO_COMMAND].
    private int replyStart = NO_COMMAND;

    private boolean remembersReads;
    private volatile boolean monitor;
    private volatile boolean replica;
    private @Nullable ReplicaIntroduction introduction;
    private Replies replies = Replies.ON;

    /// Whether CLIENT REPLY suppresses the reply of the command that waits.
    private boolean isWaitMuted;

    private byte[] name = new byte[0];
    private byte[] libraryName = new byte[0];
    private byte[] libraryVersion = new byte[0];
    private long lastActiveNs;
    private @Nullable String lastCommand;
    private long commands;
    private volatile int subscriptions;
    private volatile int patternSubscriptions;
    private volatile int shardSubscriptions;
    private volatile @Nullable KeyTracking tracking;
    private volatile @Nullable Mailbox mailbox;
    private @Nullable Transaction transaction;
    private volatile @Nullable Waiting waiting;
    private long writtenPosition;
    private boolean hasWritten;
    private boolean closing;
    private @Nullable ClientBudget budget;

    /// This field and the next one are changed under the lock of the [ClientBudget].
    private volatile long heldBytes;

    private boolean isForgotten;
    private @Nullable Map<Object, Runnable> endTasks;

    public Session(long id, Connection connection, RespWriter reply, long nowNs) {
        this(id, Caller.CLIENT, connection, reply, nowNs);
    }

    private Session(long id, Caller caller, Connection connection, RespWriter reply, long nowNs) {
        this.id = id;
        this.caller = caller;
        this.connection = connection;
        this.reply = reply;
        this.createdNs = nowNs;
        this.lastActiveNs = nowNs;
        reply.checkGrowth(new ReplyCheck());
    }

    /// Called before a command runs.
    ///
    /// @param mayEnd whether the command may be aborted in the middle of its reply, because it changes nothing
    /// @param mark the size of the reply buffer before this command's reply
    public void beginReply(boolean mayEnd, int mark) {
        mayEndReply = mayEnd;
        isReplyRefused = false;
        replyStart = mark;
    }

    /// Called after a command has run.
    ///
    /// @param mark the size of the reply buffer before this command's reply
    /// @return whether the reply was dropped, because it was too long and the command could not be aborted
    public boolean endReply(int mark) {
        replyRoom.close();
        boolean isLost = isReplyRefused;
        mayEndReply = false;
        isReplyRefused = false;
        replyStart = NO_COMMAND;
        if (isLost) {
            reply.truncate(mark);
        }
        return isLost;
    }

    /// Makes room for the reply of a command that has not changed anything yet.
    ///
    /// @throws CommandException if the reply would exceed the client's limits
    public void reserveReply(long bytes) {
        if (isReplyRefused) {
            return; // no limit applies to a reply that is dropped
        }
        boolean mayEnd = mayEndReply;
        mayEndReply = true;
        try {
            reply.reserve(bytes);
        } finally {
            mayEndReply = mayEnd;
        }
    }

    private void checkReply(long bytes) {
        if (bytes > BufferTooLongException.BYTES_MAX && !mayEndReply) {
            dropAllOutput();
        }
        if (!isReplyRefused && !takesReply(bytes)) {
            if (mayEndReply) {
                throw CommandException.REPLY_ABOVE_LIMIT;
            }
            isReplyRefused = true;
        }
        if (isReplyRefused) {
            // The command continues, and its reply is dropped. Errors and invalidations are written between commands:
            // then all output is dropped, because the connection is being closed.
            reply.truncate(replyStart);
        }
    }

    /// Makes room in a full buffer, so that a write or a transaction does not fail half-way.
    private void dropAllOutput() {
        isReplyRefused = true;
        replyStart = NO_COMMAND;
        outputRefusals++;
        var receiving = ofCaller();
        if (receiving == this) {
            closing();
        }
        receiving.connection.close();
    }

    private final class ReplyCheck implements RespWriter.GrowthCheck {
        @Override
        public void grows(long bytes) {
            checkReply(bytes);
        }

        @Override
        public boolean discards(long bytes) {
            checkReply(bytes);
            return isReplyRefused;
        }
    }

    /// Whether it repeats the commands of a Redis master or a slot migration, so that only errors are read.
    public boolean ignoresResults() {
        return importSource && (caller == Caller.MASTER || caller == Caller.INTERNAL);
    }

    /// Drops the reply of the command in progress.
    public void discardReply() {
        isReplyRefused = true;
    }

    /// Drops large replies from now on, for a session whose replies nobody reads.
    public void discardReplies() {
        isReplyRefused = true;
        replyStart = 0;
    }

    private boolean takesReply(long bytes) {
        if (bytes > BufferTooLongException.BYTES_MAX) {
            return true; // the writer refuses it
        }
        var receiving = ofCaller();
        boolean takes = receiving.connection.takesReply(bytes)
                && (receiving.caller == Caller.CLIENT ? tryReserveReply(bytes) : roomWithoutClient.test(bytes));
        outputRefusals += takes ? 0 : 1;
        if (!takes && receiving == this) {
            closing();
        }
        return takes;
    }

    private boolean tryReserveReply(long bytes) {
        return replyStart == NO_COMMAND || replyRoom.tryRenew(bytes - reply.size() - ClientBudget.EMERGENCY_BYTES);
    }

    /// How often a client was closed because a reply of this session exceeded its limits.
    public int outputRefusals() {
        return outputRefusals;
    }

    /// Checks that a command can get the off-heap memory that it needs for its work.
    ///
    /// @param bytes the total memory that the command needs
    /// @throws CommandException if that would exceed the limit for the buffers of all clients
    public void requireRoom(long bytes) {
        var common = ofCaller().budget;
        if (common != null && !common.hasRoom(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH;
        }
    }

    /// For a script's session: makes the replies to its commands count towards the limits of the calling client.
    public void workFor(Session caller) {
        recipient = caller.ofClient();
    }

    /// For a script's session: sets the check for the size of a reply if a master or a file has called the script.
    public void limitRepliesWithoutClient(LongPredicate hasRoom) {
        roomWithoutClient = hasRoom;
    }

    /// A session without a client, which needs no login.
    ///
    /// @param connection says where the commands come from, for MONITOR and the slow log
    public static Session within(Caller caller, Connection connection, RespWriter reply) {
        var session = new Session(0, caller, connection, reply, 0);
        session.authenticated(true);
        return session;
    }

    public Caller caller() {
        return caller;
    }

    /// Sets the budget that this client's memory counts towards, and returns this session.
    public Session countIn(ClientBudget common) {
        budget = common;
        return this;
    }

    /// Counts heap memory that is about to be used for this client, or that was freed. From any thread.
    ///
    /// @param bytes an estimate; negative for freed memory
    /// @throws CommandException if the clients' heap limit is reached and this client uses the most; nothing is
    ///     counted then
    public void hold(long bytes) {
        var common = budget;
        if (common != null) {
            synchronized (common) {
                if (!isForgotten) {
                    heldBytes = common.hold(this, bytes);
                }
            }
        }
    }

    /// The client has disconnected, and no memory is held for it any more.
    public void forget() {
        var common = budget;
        if (common != null) {
            synchronized (common) {
                common.forget(this);
                heldBytes = 0;
                isForgotten = true;
            }
        }
    }

    /// Bytes of the heap that are held for this client. From any thread.
    public long heldBytes() {
        return heldBytes;
    }

    /// The client id. Ids increase with each session, and are never reused.
    public long id() {
        return id;
    }

    public Connection connection() {
        return connection;
    }

    public RespWriter reply() {
        return reply;
    }

    /// For how long the client has been connected.
    public long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - createdNs);
    }

    public int db() {
        return db;
    }

    public void db(int index) {
        db = index;
    }

    public boolean isAuthenticated() {
        return authenticated;
    }

    public void authenticated(boolean is) {
        authenticated = is;
    }

    /// Sets the user of the connection.
    ///
    /// @param isAuthenticated false if this is the default user, and it still has to send its password
    public void login(User next, boolean isAuthenticated) {
        user = next;
        authenticated = isAuthenticated;
    }

    /// The user that the client has logged in as; before a login, the default user.
    public User user() {
        return user;
    }

    /// Copies the client's user, database and modes, so that this session can run commands on behalf of the client.
    public void actFor(Session client) {
        user = client.user;
        db = client.db;
        readonly = client.readonly;
        asking(client.asking);
        noTouch = client.noTouch;
        importSource = client.importSource;
    }

    /// Whether READONLY allows it to read from a replica.
    public boolean isReadonly() {
        return readonly;
    }

    public void readonly(boolean is) {
        readonly = is;
    }

    /// Whether the previous command was ASKING.
    public boolean isAsking() {
        return asking;
    }

    public void asking(boolean is) {
        asking = is;
        askedAtNs = is ? System.nanoTime() : 0;
        hasAwaitedMap = false;
    }

    /// Whether a command has waited for a newer cluster map since ASKING.
    public boolean hasAwaitedMap() {
        return hasAwaitedMap;
    }

    public void noteAwaitedMap() {
        hasAwaitedMap = true;
    }

    /// When ASKING was received; only while [#isAsking()].
    public long askedAtNs() {
        return askedAtNs;
    }

    public boolean isNoEvict() {
        return noEvict;
    }

    public void noEvict(boolean is) {
        noEvict = is;
    }

    public boolean isNoTouch() {
        return noTouch;
    }

    public void noTouch(boolean is) {
        noTouch = is;
    }

    /// Whether the client imports data from a server that decides when keys expire (CLIENT IMPORT-SOURCE). Its commands
    /// treat no key as expired.
    public boolean isImportSource() {
        return importSource;
    }

    public void importSource(boolean is) {
        importSource = is;
    }

    /// Whether the commands come from the source of a slot migration.
    public boolean isSlotMigration() {
        return caller() == Caller.INTERNAL && isImportSource();
    }

    /// Whether its commands may use only slots that have moved to another shard.
    public boolean isLimitedToStaleKeys() {
        return isLimitedToStaleKeys;
    }

    public void limitToStaleKeys() {
        isLimitedToStaleKeys = true;
    }

    /// Whether the client has declared with CLIENT CAPA that it understands redirects outside a cluster.
    public boolean followsRedirects() {
        return followsRedirects;
    }

    public void followsRedirects(boolean does) {
        followsRedirects = does;
    }

    /// Whether this client's replies wait for replicas if the node is in strict mode (CLIENT STRICT).
    public boolean isStrict() {
        return isStrict;
    }

    public void strict(boolean is) {
        wasStrict |= isStrict && (dataSeenIn != NOTHING_SEEN || hasMessages);
        isStrict = is;
    }

    /// Returns whether any reply to be sent was made while [#isStrict()] was true, and resets that.
    public boolean takeStrict() {
        boolean any = isStrict || wasStrict;
        wasStrict = false;
        return any;
    }

    /// Notes that the next reply may depend on data. Called on the session's event loop.
    ///
    /// If several replies are sent together, the value for the first one that was made as the master is kept. A
    /// value that was noted before a command blocked is overwritten, because no reply depends on it.
    ///
    /// @param masterPeriod this node's master period when the data was read; 0 if it was not the master;
    ///     [#NOTHING_SEEN] has no effect
    public void sawData(long masterPeriod) {
        if (masterPeriod != NOTHING_SEEN && (dataSeenIn <= 0 || reply.size() == 0)) {
            dataSeenIn = masterPeriod;
        }
    }

    /// Whether a reply in the buffer depends on data.
    public boolean hasReplyAboutData() {
        return dataSeenIn != NOTHING_SEEN && reply.size() > 0;
    }

    /// Notes that the next reply contains messages of channels or invalidations. On the session's event loop.
    void sawMessages() {
        hasMessages = true;
    }

    /// Returns whether the reply to be sent contains messages, and resets that.
    public boolean takeMessagesSeen() {
        boolean had = hasMessages;
        hasMessages = false;
        return had;
    }

    /// Returns the master period that [#sawData(long)] noted for the reply to be sent, and resets it;
    /// [#NOTHING_SEEN] if the reply does not depend on data.
    public long takeDataSeen() {
        long seenIn = dataSeenIn;
        dataSeenIn = NOTHING_SEEN;
        return seenIn;
    }

    /// Whether this session runs a command on behalf of a client's session, on another thread.
    public boolean isOffloaded() {
        return client != null;
    }

    /// Marks this session as one that runs a command on behalf of a client's session.
    ///
    /// @param remembers whether the keys that the command reads count as cached by the client (CLIENT TRACKING)
    public void standInFor(Session client, boolean remembers) {
        this.client = client;
        this.remembersReads = remembers;
    }

    /// The client's session if this session is offloaded, otherwise this session.
    public Session ofClient() {
        var other = client;
        return other == null ? this : other;
    }

    /// The session of the client for which a command runs, even if a script or another thread runs it.
    public Session ofCaller() {
        var other = recipient;
        return other == null ? ofClient() : other;
    }

    /// Whether the keys that this session reads now count as cached by its client (CLIENT TRACKING).
    public boolean remembersReads() {
        if (client != null) {
            return remembersReads;
        }
        var mode = tracking;
        return mode != null && mode.remembers();
    }

    /// Whether a command may move to another thread. It can do so only once. A script's command moves with the script.
    public boolean mayMove() {
        if (isOfScript()) {
            return scriptMayMove.getAsBoolean();
        }
        return !isOffloaded() && !isWaiting() && connection().sharesThread();
    }

    /// Sets how to find out whether the script in progress can start again on another thread.
    public void scriptMayMove(BooleanSupplier mayMove) {
        scriptMayMove = mayMove;
    }

    /// Whether this session runs the commands of scripts.
    public boolean isOfScript() {
        return caller == Caller.SCRIPT;
    }

    /// Whether it sees every command (MONITOR).
    public boolean isMonitor() {
        return monitor;
    }

    public void monitor(boolean is) {
        monitor = is;
    }

    /// Whether the client has asked for the replication stream (SYNC, PSYNC). Stays true until it disconnects.
    public boolean isReplica() {
        return replica;
    }

    public void becomeReplica() {
        replica = true;
    }

    /// What the client has announced with REPLCONF.
    public ReplicaIntroduction introduction() {
        var known = introduction;
        if (known == null) {
            known = new ReplicaIntroduction();
            introduction = known;
        }
        return known;
    }

    public Replies replies() {
        return replies;
    }

    public void replies(Replies mode) {
        replies = mode;
    }

    /// Drops a command's reply if CLIENT REPLY has switched replies off.
    ///
    /// @param mark the size of the reply buffer before this command's reply
    /// @param isPush whether the command replies with push messages, which are always sent
    public void muteFrom(int mark, boolean isPush) {
        switch (replies) {
            case ON -> {}
            case OFF -> reply.truncate(isPush ? reply.size() : mark);
            case SKIP_NEXT -> replies = Replies.SKIP;
            case SKIP -> {
                reply.truncate(isPush ? reply.size() : mark);
                replies = Replies.ON;
            }
        }
    }

    /// The name from CLIENT SETNAME; empty if none was set.
    public byte[] name() {
        return name;
    }

    public void name(Slice newName) {
        name = held(newName, name);
    }

    private byte[] held(Slice text, byte[] before) {
        var bytes = text.toBytes();
        hold(bytes.length - before.length);
        return bytes;
    }

    public byte[] libraryName() {
        return libraryName;
    }

    public void libraryName(Slice newName) {
        libraryName = held(newName, libraryName);
    }

    public byte[] libraryVersion() {
        return libraryVersion;
    }

    public void libraryVersion(Slice version) {
        libraryVersion = held(version, libraryVersion);
    }

    /// When the client last sent something or its blocked command ended, by the monotonic clock.
    public long lastActiveNs() {
        return lastActiveNs;
    }

    /// For how long the client has been idle.
    public long idleSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - lastActiveNs);
    }

    public void active(long nowNs) {
        lastActiveNs = nowNs;
    }

    public @Nullable String lastCommand() {
        return lastCommand;
    }

    /// Number of commands that the client has called.
    public long commands() {
        return commands;
    }

    /// Notes the last command, and counts it.
    public void runs(String command) {
        commands++;
        lastCommand = command;
    }

    /// Number of channels that it is subscribed to.
    public int subscriptions() {
        return subscriptions;
    }

    public int patternSubscriptions() {
        return patternSubscriptions;
    }

    /// Number of shard channels that it is subscribed to.
    public int shardSubscriptions() {
        return shardSubscriptions;
    }

    public void subscriptions(int channels, int patterns, int shardChannels) {
        subscriptions = channels;
        patternSubscriptions = patterns;
        shardSubscriptions = shardChannels;
    }

    public boolean isSubscriber() {
        return subscriptions + patternSubscriptions + shardSubscriptions > 0;
    }

    /// What CLIENT TRACKING asked for; null if it is off.
    public @Nullable KeyTracking tracking() {
        return tracking;
    }

    public void tracking(@Nullable KeyTracking mode) {
        tracking = mode;
    }

    /// Messages for the client that are not replies. Any thread may add them.
    public Mailbox mailbox() {
        var known = mailbox;
        return known == null ? openMailbox() : known;
    }

    /// The size of the messages in [#mailbox()]. From any thread.
    long queuedBytes() {
        var known = mailbox;
        return known == null ? 0 : known.waitingBytes();
    }

    /// Writes the messages of [#mailbox()], before the client's requests are run.
    public void deliverMail() {
        var known = mailbox;
        if (known != null) {
            known.deliver();
        }
    }

    private synchronized Mailbox openMailbox() {
        var opened = mailbox;
        if (opened == null) {
            opened = new Mailbox(this, budget);
            mailbox = opened;
        }
        return opened;
    }

    /// The state of MULTI and WATCH; null if neither is in use.
    public @Nullable Transaction transaction() {
        return transaction;
    }

    public void transaction(@Nullable Transaction begun) {
        transaction = begun;
    }

    /// Whether it is between MULTI and EXEC or DISCARD.
    public boolean isQueueing() {
        var current = transaction;
        return current != null && current.isOpen();
    }

    /// Whether it waits for something. Its further requests then wait, too.
    public boolean isWaiting() {
        return waiting != null;
    }

    /// What the session waits for; null if it does not wait. Safe for any thread.
    public @Nullable Waiting waiting() {
        return waiting;
    }

    /// Begins to wait, while a command runs. [#wake()] or [#replyAndWake] ends the wait.
    ///
    /// @throws IllegalStateException if it already waits. A second wake-up would end the wait of a later command
    public void await(Waiting reason) {
        if (waiting != null) {
            throw new IllegalStateException("client " + id + " already waits");
        }
        waiting = reason;
        isWaitMuted = replies == Replies.OFF || replies == Replies.SKIP;
    }

    /// Lets the command that waits go on to wait for something else. On the session's event loop only.
    public void awaitNext(Waiting reason) {
        waiting = reason;
    }

    /// Whether CLIENT REPLY suppresses the reply of the command that waits. On the session's event loop only.
    public boolean isWaitMuted() {
        return isWaitMuted;
    }

    /// Writes the reply of the command that waits unless it [is muted][#isWaitMuted()], and calls [#wake()].
    public void replyAndWake(Consumer<RespWriter> writer) {
        if (!isWaitMuted) {
            writer.accept(reply);
        }
        wake();
    }

    /// Ends waiting and continues with the remaining requests. On the session's event loop only.
    public void wake() {
        waiting = null;
        connection.resume();
    }

    /// The journal position after this client's last write. WAIT waits for this position, and so do replies under
    /// `appendfsync always`.
    public long writtenPosition() {
        return writtenPosition;
    }

    public void writtenPosition(long position) {
        writtenPosition = position;
        hasWritten = position > 0;
    }

    /// Whether the reply to be sent acknowledges a write.
    public boolean hasWritten() {
        return hasWritten;
    }

    /// Returns [#hasWritten()], and resets it.
    public boolean takeWritten() {
        boolean had = hasWritten;
        hasWritten = false;
        return had;
    }

    /// Whether the connection closes once all replies are sent: no further request is run.
    public boolean isClosing() {
        return closing;
    }

    public void closing() {
        closing = true;
    }

    /// Registers a task that runs on the session's event loop when the client has disconnected.
    ///
    /// @param owner identifies the task. A new task replaces the earlier task of the same owner, so that repeating
    ///     a command such as MONITOR does not add up tasks
    public void atEnd(Object owner, Runnable task) {
        var tasks = endTasks;
        if (tasks == null) {
            tasks = new LinkedHashMap<>();
            endTasks = tasks;
        }
        tasks.put(owner, task);
    }

    /// The client has disconnected. Called once, by its connection.
    public void ended() {
        closing = true;
        var tasks = endTasks;
        endTasks = null;
        if (tasks != null) {
            tasks.values().forEach(Runnable::run);
        }
        // Background work can keep this session in the heap, and is not charged for these texts.
        name = new byte[0];
        libraryName = new byte[0];
        libraryVersion = new byte[0];
    }

    /// Back to the state of a new connection (RESET), except for its id.
    ///
    /// @param defaultUser the user of a new connection
    public void reset(User defaultUser) {
        db = 0;
        login(defaultUser, defaultUser.needsNoPassword());
        readonly = false;
        asking = false;
        noEvict = false;
        noTouch = false;
        importSource = false;
        followsRedirects = false;
        isStrict = true;
        monitor = false;
        replies = Replies.ON;
        hold(-name.length);
        name = new byte[0];
        reply.protocol(2);
    }
}
