package io.redpoll.node.session;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.ClientOptions.ReplyMode;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// A client's connection as commands see it: its user, its database, its transaction, and what it waits for.
///
/// The rest of its state is in parts with one subject each: [ClientOptions], [ClientInfo], [Subscriptions],
/// [ReplyLimit], [ReplyDependencies] and [Delegation]. Every command uses them, so they are final fields.
///
/// Owned by the event loop of its connection. Other threads may read the values that CLIENT LIST shows, which may be
/// slightly out of date. For everything else they must go through [#connection()].
public final class Session {
    private final long id;
    private final Caller caller;
    private final Connection connection;
    private final RespWriter reply;

    /// Null if the session's memory is not limited.
    private final @Nullable ClientBudget clientBudget;

    /// Whether the script in progress can start again on another thread; null unless the session runs scripts.
    private final @Nullable BooleanSupplier scriptMayBeOffloaded;

    private final ClientOptions options = new ClientOptions();
    private final Subscriptions subscriptions = new Subscriptions();
    private final Delegation delegation = new Delegation(this);
    private final ClientInfo info;
    private final ReplyLimit replyLimit;
    private final ReplyDependencies replyDependencies;

    private int db;
    private boolean authenticated;
    private volatile User user = User.UNRESTRICTED;
    private volatile boolean isReplica;
    private @Nullable ReplicaIntroduction replicaIntroduction;
    private volatile @Nullable Mailbox mailbox;
    private @Nullable Transaction transaction;
    private volatile @Nullable Waiting currentWait;

    /// Whether CLIENT REPLY suppresses the reply of the command that waits.
    private boolean isBlockedCommandReplyMuted;

    /// This field and the next one are changed under the lock of the [ClientBudget].
    private volatile long chargedHeapBytes;

    private boolean isHeapReleased;
    private boolean isClosing;
    private @Nullable Map<Object, Runnable> disconnectTasks;

    /// The session of a client whose memory is not limited.
    public Session(long id, Connection connection, RespWriter reply, long nowNs) {
        this(id, Caller.CLIENT, connection, reply, nowNs, null, null, _ -> true);
    }

    /// The session of a client whose memory counts towards the budget.
    public Session(long id, Connection connection, RespWriter reply, long nowNs, ClientBudget clientBudget) {
        this(id, Caller.CLIENT, connection, reply, nowNs, clientBudget, null, _ -> true);
    }

    private Session(
            long id,
            Caller caller,
            Connection connection,
            RespWriter reply,
            long nowNs,
            @Nullable ClientBudget clientBudget,
            @Nullable BooleanSupplier scriptMayBeOffloaded,
            LongPredicate hasReplyRoomWithoutClient) {
        this.id = id;
        this.caller = caller;
        this.connection = connection;
        this.reply = reply;
        this.clientBudget = clientBudget;
        this.scriptMayBeOffloaded = scriptMayBeOffloaded;
        this.info = new ClientInfo(nowNs);
        this.replyLimit = new ReplyLimit(this, reply, hasReplyRoomWithoutClient);
        this.replyDependencies = new ReplyDependencies(reply);
        reply.setGrowthCheck(replyLimit);
    }

    /// A session without a client, which needs no login.
    ///
    /// @param connection says where the commands come from, for MONITOR and the slow log
    public static Session withoutClient(Caller caller, Connection connection, RespWriter reply) {
        var session = new Session(0, caller, connection, reply, 0, null, null, _ -> true);
        session.setAuthenticated(true);
        return session;
    }

    /// A session that runs the commands of scripts, and needs no login.
    ///
    /// @param mayOffload whether the script in progress can start again on another thread
    /// @param hasReplyRoom checks the size of a reply if a master or a file has called the script
    public static Session forScripts(RespWriter reply, BooleanSupplier mayOffload, LongPredicate hasReplyRoom) {
        var session = new Session(
                0, Caller.SCRIPT, DiscardingConnection.FOR_SCRIPTS, reply, 0, null, mayOffload, hasReplyRoom);
        session.setAuthenticated(true);
        return session;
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

    public Caller caller() {
        return caller;
    }

    public ClientOptions options() {
        return options;
    }

    public ClientInfo info() {
        return info;
    }

    public Subscriptions subscriptions() {
        return subscriptions;
    }

    public ReplyLimit replyLimit() {
        return replyLimit;
    }

    public ReplyDependencies replyDependencies() {
        return replyDependencies;
    }

    public Delegation delegation() {
        return delegation;
    }

    public int db() {
        return db;
    }

    public void selectDb(int databaseIndex) {
        db = databaseIndex;
    }

    public boolean isAuthenticated() {
        return authenticated;
    }

    public void setAuthenticated(boolean isAuthenticated) {
        authenticated = isAuthenticated;
    }

    /// Sets the user of the connection.
    ///
    /// @param isAuthenticated false if this is the default user, and it still has to send its password
    public void login(User newUser, boolean isAuthenticated) {
        user = newUser;
        authenticated = isAuthenticated;
    }

    /// The user that the client has logged in as; before a login, the default user.
    public User user() {
        return user;
    }

    /// Copies the client's user, database and options, so that this session can run commands on behalf of the client.
    public void copyContextFrom(Session clientSession) {
        user = clientSession.user;
        db = clientSession.db;
        options.copyFrom(clientSession.options);
    }

    /// Whether this session runs a command on behalf of a client's session, on another thread.
    public boolean isOffloaded() {
        return delegation.isOffloaded();
    }

    /// Whether this session runs the commands of scripts.
    public boolean isScriptSession() {
        return caller == Caller.SCRIPT;
    }

    /// Whether the commands come from the source of a slot migration.
    public boolean isSlotMigration() {
        return caller == Caller.INTERNAL && options.isImportSource();
    }

    /// Whether it repeats the commands of a Redis master or a slot migration, so that only errors are read.
    public boolean ignoresResults() {
        return options.isImportSource() && (caller == Caller.MASTER || caller == Caller.INTERNAL);
    }

    /// Whether a command may move to another thread. It can do so only once. A script's command moves with the script.
    public boolean mayOffloadToWorker() {
        if (isScriptSession()) {
            return scriptMayBeOffloaded != null && scriptMayBeOffloaded.getAsBoolean();
        }
        return !isOffloaded() && !isWaiting() && connection.sharesThread();
    }

    /// Whether the keys that this session reads now count as cached by its client (CLIENT TRACKING).
    public boolean tracksReadKeys() {
        if (isOffloaded()) {
            return delegation.tracksReadKeys();
        }
        var tracking = subscriptions.tracking();
        return tracking != null && tracking.tracksReadKeys();
    }

    /// Whether the client has asked for the replication stream (SYNC, PSYNC). Stays true until it disconnects.
    public boolean isReplica() {
        return isReplica;
    }

    public void becomeReplica() {
        isReplica = true;
    }

    /// What the client has announced with REPLCONF.
    public ReplicaIntroduction replicaIntroduction() {
        var introduction = replicaIntroduction;
        if (introduction == null) {
            introduction = new ReplicaIntroduction();
            replicaIntroduction = introduction;
        }
        return introduction;
    }

    /// Drops a command's reply if CLIENT REPLY has switched replies off.
    ///
    /// @param replyStartOffset the size of the reply buffer before this command's reply
    /// @param isPushMessage whether the command replies with push messages, which are always sent
    public void applyReplyMode(int replyStartOffset, boolean isPushMessage) {
        switch (options.replyMode()) {
            case ON -> {}
            case OFF -> reply.truncate(isPushMessage ? reply.size() : replyStartOffset);
            case SKIP_NEXT -> options.setReplyMode(ReplyMode.SKIP);
            case SKIP -> {
                reply.truncate(isPushMessage ? reply.size() : replyStartOffset);
                options.setReplyMode(ReplyMode.ON);
            }
        }
    }

    /// Checks that a command can get the off-heap memory that it needs for its work.
    ///
    /// @param bytes the total memory that the command needs
    /// @throws CommandException if that would exceed the limit for the buffers of all clients
    public void requireOffHeapRoom(long bytes) {
        var originBudget = delegation.originSession().clientBudget;
        if (originBudget != null && !originBudget.hasRoomForBuffers(bytes)) {
            throw CommandException.NEEDS_TOO_MUCH_MEMORY;
        }
    }

    /// Counts heap memory that is about to be used for this client, or that was freed. From any thread.
    ///
    /// @param bytes an estimate; negative for freed memory
    /// @throws CommandException if the clients' heap limit is reached and this client uses the most; nothing is
    ///     counted then
    public void chargeHeap(long bytes) {
        if (clientBudget != null) {
            synchronized (clientBudget) {
                if (!isHeapReleased) {
                    chargedHeapBytes = clientBudget.chargeSessionHeap(this, bytes);
                }
            }
        }
    }

    /// The client has disconnected, and no memory is held for it any more.
    public void releaseHeap() {
        if (clientBudget != null) {
            synchronized (clientBudget) {
                clientBudget.releaseSession(this);
                chargedHeapBytes = 0;
                isHeapReleased = true;
            }
        }
    }

    /// Bytes of the heap that are held for this client. From any thread.
    public long chargedHeapBytes() {
        return chargedHeapBytes;
    }

    /// Sets [ClientInfo#name()], and charges its memory.
    public void setName(Slice name) {
        info.setName(copyAndChargeHeap(name, info.name()));
    }

    public void setLibraryName(Slice name) {
        info.setLibraryName(copyAndChargeHeap(name, info.libraryName()));
    }

    public void setLibraryVersion(Slice version) {
        info.setLibraryVersion(copyAndChargeHeap(version, info.libraryVersion()));
    }

    private byte[] copyAndChargeHeap(Slice text, byte[] replacedBytes) {
        var copiedBytes = text.toBytes();
        chargeHeap(copiedBytes.length - replacedBytes.length);
        return copiedBytes;
    }

    /// Messages for the client that are not replies. Any thread may add them.
    public Mailbox mailbox() {
        var existingMailbox = mailbox;
        return existingMailbox == null ? getOrCreateMailbox() : existingMailbox;
    }

    /// The size of the messages in [#mailbox()]. From any thread.
    long mailboxBytes() {
        var existingMailbox = mailbox;
        return existingMailbox == null ? 0 : existingMailbox.queuedBytes();
    }

    /// Writes the messages of [#mailbox()], before the client's requests are run.
    public void deliverPushMessages() {
        var existingMailbox = mailbox;
        if (existingMailbox != null) {
            existingMailbox.drainToReplyBuffer();
        }
    }

    private synchronized Mailbox getOrCreateMailbox() {
        var existingMailbox = mailbox;
        if (existingMailbox == null) {
            existingMailbox = new Mailbox(this, clientBudget);
            mailbox = existingMailbox;
        }
        return existingMailbox;
    }

    /// The state of MULTI and WATCH; null if neither is in use.
    public @Nullable Transaction transaction() {
        return transaction;
    }

    public void setTransaction(@Nullable Transaction newTransaction) {
        transaction = newTransaction;
    }

    /// Whether it is between MULTI and EXEC or DISCARD.
    public boolean isInMulti() {
        var currentTransaction = transaction;
        return currentTransaction != null && currentTransaction.isInMulti();
    }

    /// Whether it waits for something. Its further requests then wait, too.
    public boolean isWaiting() {
        return currentWait != null;
    }

    /// What the session waits for; null if it does not wait. Safe for any thread.
    public @Nullable Waiting currentWait() {
        return currentWait;
    }

    /// Begins to wait, while a command runs. [#endWaitAndResume()] or [#replyAndWake] ends the wait.
    ///
    /// @throws IllegalStateException if it already waits. A second wake-up would end the wait of a later command
    public void beginWait(Waiting newWait) {
        if (currentWait != null) {
            throw new IllegalStateException("client " + id + " already waits");
        }
        currentWait = newWait;
        isBlockedCommandReplyMuted = options.replyMode() == ReplyMode.OFF || options.replyMode() == ReplyMode.SKIP;
    }

    /// Lets the command that waits go on to wait for something else. On the session's event loop only.
    public void replaceWait(Waiting newWait) {
        currentWait = newWait;
    }

    /// Whether CLIENT REPLY suppresses the reply of the command that waits. On the session's event loop only.
    public boolean isBlockedCommandReplyMuted() {
        return isBlockedCommandReplyMuted;
    }

    /// Writes the reply of the command that waits unless it [is muted][#isBlockedCommandReplyMuted()], and calls
    /// [#endWaitAndResume()].
    public void replyAndWake(Consumer<RespWriter> replyWriter) {
        if (!isBlockedCommandReplyMuted) {
            replyWriter.accept(reply);
        }
        endWaitAndResume();
    }

    /// Ends waiting and continues with the remaining requests. On the session's event loop only.
    public void endWaitAndResume() {
        currentWait = null;
        connection.resumeRequests();
    }

    /// Whether the connection closes once all replies are sent: no further request is run.
    public boolean isClosing() {
        return isClosing;
    }

    public void markClosing() {
        isClosing = true;
    }

    /// Closes a client that is no longer listed in [Sessions], from any thread. Its messages are dropped at once,
    /// because the budget cannot find it any more, and its event loop may be busy.
    void kill() {
        mailbox().discardMessages();
        connection.close();
    }

    /// Registers a task that runs on the session's event loop when the client has disconnected.
    ///
    /// @param owner identifies the task. A new task replaces the earlier task of the same owner, so that repeating
    ///     a command such as MONITOR does not add up tasks
    public void addDisconnectTask(Object owner, Runnable task) {
        var tasks = disconnectTasks;
        if (tasks == null) {
            tasks = new LinkedHashMap<>();
            disconnectTasks = tasks;
        }
        tasks.put(owner, task);
    }

    /// The client has disconnected. Called once, by its connection.
    public void runDisconnectTasks() {
        isClosing = true;
        var tasks = disconnectTasks;
        disconnectTasks = null;
        if (tasks != null) {
            tasks.values().forEach(Runnable::run);
        }
        // Background work can keep this session in the heap, and is not charged for these texts.
        info.clearNameAndLibraryInfo();
    }

    /// Back to the state of a new connection (RESET), except for its id.
    ///
    /// @param defaultUser the user of a new connection
    public void reset(User defaultUser) {
        db = 0;
        login(defaultUser, defaultUser.needsNoPassword());
        options.reset();
        replyDependencies.reset();
        subscriptions.setMonitor(false);
        chargeHeap(-info.name().length);
        info.clearName();
        reply.setProtocol(2);
    }
}
