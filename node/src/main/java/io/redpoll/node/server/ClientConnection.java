package io.redpoll.node.server;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.SingleThreadEventLoop;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.unix.UnixChannel;
import io.netty.handler.ssl.SslHandler;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.ClientBudget;
import io.redpoll.node.session.Connection;
import io.redpoll.node.session.ReplyGate;
import io.redpoll.node.session.Runner;
import io.redpoll.node.session.Session;
import io.redpoll.node.session.Sessions;
import io.redpoll.node.session.SurplusConnections;
import io.redpoll.node.session.User;
import io.redpoll.platform.net.SocketEviction;
import io.redpoll.platform.time.MonotonicClock;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The connection of one client: reads requests, runs them, and sends the replies for each socket read with a single
/// flush. Replies to writes that go to replicas wait for the end of the event loop's turn: see [DeferredReplies].
///
/// Owned by its event loop; the methods of [Connection] may be called from other threads. [RequestBuffer] and
/// [ClientOutput] hold the bytes. The class is long because every event and task must follow the same rules for when
/// requests may run: they wait for a task, for a handed-off loop, or for the client to read.
final class ClientConnection extends ChannelInboundHandlerAdapter implements Connection {
    private static final Logger LOG = Logger.getLogger(ClientConnection.class.getName());

    /// How many requests are processed together: enough to overlap their cache misses.
    private static final int BATCH_REQUESTS_MAX = 64;

    /// How much of a request is parsed before its arguments are charged. A held-back one is complete.
    private static final int UNACCOUNTED_PARSE_BYTES_MAX = 128 * 1024;

    /// How long a client that has closed its half of the connection may wait for a command, or leave replies unread.
    /// It has probably left then: only a reply can tell.
    private static final long HALF_CLOSED_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    /// How long a waiting client is not read. The end of its connection shows only after all of its requests.
    private static final long READ_PAUSE_NS_MAX = TimeUnit.SECONDS.toNanos(5);

    /// How much is read then: twice what Linux buffers for a sender. These bytes are copied when they begin to run.
    private static final int READ_AHEAD_BYTES_MAX = 8 << 20;

    /// The limit for what is read while the event loop is handed off. That is at most two reads, but epoll keeps
    /// reporting a connection that was reset.
    private static final int POSTPONED_READ_BYTES_MAX = 2 << 20;

    /// The approximate heap of one postponed read, which with TLS may be a record of one byte.
    private static final int POSTPONED_READ_HEAP_BYTES = 300;

    private static final int LOGGED_NAME_BYTES_MAX = 100;

    private static final String PROTECTED_MODE_ERROR =
            "DENIED Only clients on the same machine are served in protected mode. To serve"
                    + " others, set a password with requirepass, choose addresses with bind, or set protected-mode no.";

    private static final String TOO_MANY_CLIENTS_ERROR = "ERR max number of clients reached";

    /// The requests of the current read. One object for each thread, because a thread completes one read before it
    /// begins the next.
    private static final ThreadLocal<Requests> THREAD_REQUEST_BATCH = ThreadLocal.withInitial(Requests::new);

    private final MonotonicClock clock;
    private final Channel channel;

    /// Late tasks must run here, too, although a channel that was handed over may have another event loop.
    private final EventLoop loop;

    private final ServerLimits limits;
    private final Sessions sessions;
    private final Runner requestRunner;
    private final RespReader requestParser;
    private final Session session;
    private final ReplyGate replyGate;
    private final ReplyQueue replyQueue;
    private final ClientOutput output;
    private final DeferredReplies deferredReplies = DeferredReplies.ofCurrentLoop();
    private final ClosedConnections connectionsAwaitingRelease;

    private final boolean isPlaintext;
    private final Runnable flushTask = this::flush;
    private final Runnable resumeTask = this::resumeRequestsNow;
    private final RequestBuffer input = new RequestBuffer();

    /// The limit that [#requestParser] applies; 0 while the client is not authenticated.
    private long argumentBytesMax;

    private long argumentHeapBytes;
    private long bytesReceived;
    private boolean isRunningRequests;

    /// Whether the rest of its requests waits until the event loop has served its other clients.
    private boolean hasYieldedToOtherClients;

    /// Whether [#timeSlice] continues with the next bytes. With TLS, one
    /// socket read can deliver thousands of records.
    private boolean isTimeSliceRunning;

    private final TimeSlice timeSlice = new TimeSlice();

    /// Whether the client has closed its half of the connection. Its last requests still run.
    private volatile boolean isHalfClosed;

    /// When a request last arrived or ran, or a half-closed client last read. A request that is held back is tried
    /// repeatedly, which does not count.
    private long lastProgressAtNs;

    /// Whether its requests are collected while it waits: see [#READ_PAUSE_NS_MAX].
    private boolean isBufferingInputWhileWaiting;

    /// Since when requests have been waiting, also across several blocking commands; the maximum if none waits.
    private volatile long readsPausedSinceNs = Long.MAX_VALUE;

    /// Whether all bytes of a half-closed connection have been read.
    private boolean hasReachedEndOfInput;

    /// Whether the connection closes when its session stops waiting: see [#closeAfterCommand()].
    private boolean closesAfterCommand;

    /// Whether its replies wait for the end of the event loop's turn.
    private boolean isFlushDeferred;

    /// Whether its last requests had a command that may hand off the event loop. The next ones then run in a task
    /// from the start, so that they are not parsed twice.
    private boolean mustRunAsLoopTask;

    /// Whether its requests are running in a task, not in an I/O event: see [HandoffEventLoop].
    private boolean isRunningAsLoopTask;

    /// Whether a task for its requests has been submitted because of [#mustRunAsLoopTask].
    private boolean isRequestTaskSubmitted;

    /// The events and tasks that wait because its command has handed off the event loop, and still uses the
    /// session and the buffers; null at other times.
    private @Nullable List<Runnable> postponedTasks;

    private int postponedReadBytes;
    private boolean isAdmittedAsClient;
    private boolean isReleased;

    /// Whether [#close()] was called.
    private volatile boolean isCloseRequested;

    // These tasks are queued only once, because they would pile up for all clients while the event loop is busy.
    private volatile boolean isLimitCheckQueued;
    private volatile boolean isCloseQueued;

    /// Whether the client came when there were too many, so that it stays only if it is another process of Redpoll.
    private boolean isOverMaxClients;

    /// Takes over the channel after the last reply: see [#handOverChannel(Consumer)].
    private @Nullable Consumer<Channel> channelHandoverTarget;

    /// Whether the successor has the channel, so that late tasks must neither write to it nor close it.
    private volatile boolean isChannelHandedOver;

    /// @param user the user of the connection: the default one, unless a certificate has named another
    /// @param connectionsAwaitingRelease shared by all connections of the channel's event loop
    @SuppressWarnings("ReferenceEquality") // there is one object for the default user
    ClientConnection(
            Channel channel,
            User user,
            MonotonicClock clock,
            ServerLimits limits,
            Sessions sessions,
            ReplyGate replyGate,
            Runner requestRunner,
            ClosedConnections connectionsAwaitingRelease) {
        this.clock = clock;
        this.channel = channel;
        this.loop = channel.eventLoop();
        this.limits = limits;
        this.sessions = sessions;
        this.replyGate = replyGate;
        this.isPlaintext = channel.pipeline().get(SslHandler.class) == null;
        this.replyQueue = new ReplyQueue(channel, this::onRepliesSent);
        this.requestRunner = requestRunner;
        this.connectionsAwaitingRelease = connectionsAwaitingRelease;
        this.session = new Session(
                sessions.nextClientId(), this, new RespWriter(channel.alloc()), clock.nowNs(), sessions.budget());
        this.output = new ClientOutput(channel, session, clock, limits, sessions, replyGate, replyQueue);
        session.login(user, user != limits.defaultUser() || user.needsNoPassword());
        this.requestParser = new RespReader(RespLimits.UNAUTHENTICATED);
        channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
        updateReaderLimits();
    }

    private void updateReaderLimits() {
        long newArgumentBytesMax = session.isAuthenticated() ? limits.argumentBytesMax() : 0;
        if (argumentBytesMax != newArgumentBytesMax) {
            argumentBytesMax = newArgumentBytesMax;
            requestParser.setLimits(
                    newArgumentBytesMax == 0 ? RespLimits.UNAUTHENTICATED : RespLimits.ofClient(newArgumentBytesMax));
        }
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
        if (limits.acceptsOnlyLoopback() && !ClientAddress.isLoopback(channel)) {
            rejectConnection(PROTECTED_MODE_ERROR);
        } else if (sessions.count() < Math.min(limits.clientsMax(), ClientBudget.CONNECTIONS_MAX)
                && sessions.budget().hasRoomForConnection()) {
            sessions.budget().chargeHeapOrEvict(ClientBudget.BASE_HEAP_BYTES_PER_SESSION);
            sessions.add(session);
            isAdmittedAsClient = true;
        } else {
            isOverMaxClients = true;
            sessions.surplusConnections().scheduleRefusal(loop, () -> {
                if (!session.isClosing() && !isReleased) {
                    rejectConnection(TOO_MANY_CLIENTS_ERROR);
                }
            });
        }
    }

    private void rejectConnection(String errorReply) {
        sessions.countRejectedConnection();
        session.reply().error(errorReply);
        session.markClosing(); // at once, because a request may be read before the connection is closed
        closeAfterReply();
    }

    /// Whether [#checkLimits()] must check the client. Safe for any thread.
    boolean needsLimitCheck() {
        return hasExceededIdleTimeout() || outputBytes() > 0 || shouldReadWhileWaiting();
    }

    /// Runs [#checkLimits()] on the event loop. Called by one other thread.
    void scheduleLimitCheck() {
        if (!isLimitCheckQueued) {
            isLimitCheckQueued = true;
            execute(this::checkLimits);
        }
    }

    /// Closes the client if it has been idle for too long or has too many unread replies. Called once a second if
    /// [#needsLimitCheck()].
    void checkLimits() {
        isLimitCheckQueued = false;
        if (postponedTasks != null) {
            return;
        }
        if (isHalfClosed && output.pollPendingBytesChanged()) {
            lastProgressAtNs = clock.nowNs();
            session.info().markActive(lastProgressAtNs);
        }
        if (shouldReadWhileWaiting()) {
            isBufferingInputWhileWaiting = true;
            channel.config().setAutoRead(true);
        }
        if (hasExceededIdleTimeout()) {
            LOG.log(Level.FINE, "Closing idle client");
            close();
        } else {
            output.enforceOutputLimit();
        }
    }

    private boolean shouldReadWhileWaiting() {
        return !channel.config().isAutoRead()
                && !isHalfClosed
                && session.isWaiting()
                && input.unprocessedBytes() < READ_AHEAD_BYTES_MAX
                && clock.nowNs() - READ_PAUSE_NS_MAX > (isBlocked() ? readsPausedSinceNs : lastProgressAtNs);
    }

    private boolean hasExceededIdleTimeout() {
        if (isHalfClosed && clock.nowNs() - lastProgressAtNs > HALF_CLOSED_TIMEOUT_NS) {
            return true;
        }
        long idleTimeoutSeconds = limits.idleTimeoutSeconds();
        return idleTimeoutSeconds > 0
                && !session.subscriptions().isSubscriber()
                && !session.isReplica()
                && !session.isWaiting()
                && clock.nowNs() - session.info().lastActiveNs() > TimeUnit.SECONDS.toNanos(idleTimeoutSeconds);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        connectionsAwaitingRelease.releaseAll();
        var received = (ByteBuf) message;
        if (postponedTasks != null) {
            channel.config().setAutoRead(false);
            postponedReadBytes += POSTPONED_READ_HEAP_BYTES + received.readableBytes();
            if (postponedReadBytes > POSTPONED_READ_BYTES_MAX) {
                received.release();
                channel.close();
            } else {
                postponedTasks.add(() -> channelRead(context, message));
            }
            return;
        }
        postponedReadBytes = 0;
        int readBytes = received.readableBytes();
        bytesReceived += readBytes;
        sessions.countBytesReceived(readBytes);
        session.info().countSocketRead();
        if (isOverMaxClients
                && !session.isClosing()
                && (bytesReceived > readBytes || !SurplusConnections.isPeerHandshake(received))) {
            rejectConnection(TOO_MANY_CLIENTS_ERROR); // no limit applies to it, so it gets only one try
        }
        if (session.isClosing() || closesAfterCommand) {
            received.release();
            return;
        }
        input.appendAndTakeOwnership(received);
        if (input.unprocessedBytes() + queuedTransactionBytes() > limits.queryBufferBytesMax()) {
            LOG.log(Level.WARNING, "Closing client that reached max query buffer length: {0}", this);
            sessions.countQueryLimitDisconnection();
            session.markClosing();
            close();
            return;
        }
        if (isBufferingInputWhileWaiting) {
            compactOrReleaseInput();
            channel.config().setAutoRead(input.unprocessedBytes() < READ_AHEAD_BYTES_MAX);
        } else {
            runPendingRequests();
            lastProgressAtNs = session.info().lastActiveNs();
        }
        isTimeSliceRunning = !isPlaintext;
        if (input.unprocessedInput() != null
                || session.isInMulti()
                || session.isWaiting()) { // the last two keep a copy
            sessions.budget().onBuffersGrown(session, readBytes);
        }
        // The handler for TLS keeps the whole buffer of a read that ends within a record.
        if (isPlaintext && channel.config().getRecvByteBufAllocator() instanceof LoopReadBuffer readBufferAllocator) {
            readBufferAllocator.chooseNextBuffer(readBytes, requestParser.incompleteArgumentBytes());
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        isTimeSliceRunning = false;
        if (channel.config().getRecvByteBufAllocator() instanceof LoopReadBuffer readBufferAllocator
                && readBufferAllocator.hasPeerClosed()) {
            isHalfClosed = true;
            closeIfPeerHasLeft();
        }
    }

    /// A blocked client is not read at first, so the end of its input would be reached late.
    private void closeIfPeerHasLeft() {
        if (isHalfClosed && postponedTasks == null && mustCloseOnHalfClose()) {
            flushDeferredReplies();
            channel.close();
        }
    }

    /// The size of a transaction's queued commands, which count like requests that have not run yet.
    private long queuedTransactionBytes() {
        var transaction = session.transaction();
        return transaction == null ? 0 : transaction.queueBytes();
    }

    private long transactionCapacityBytes() {
        var transaction = session.transaction();
        return transaction == null ? 0 : transaction.queueCapacityBytes();
    }

    /// Runs the complete requests in `input` and keeps the rest.
    private void runPendingRequests() {
        var buffer = input.unprocessedInput();
        if (buffer == null || isRunningRequests) {
            return;
        }
        if (mustRunAsLoopTask && !isRunningAsLoopTask) {
            compactOrReleaseInput();
            submitRequestTask();
            return;
        }
        mustRunAsLoopTask = false;
        isRunningRequests = true;
        if (session.reply().capacity() == 0) {
            session.reply().useBuffer(deferredReplies.lendReplyBuffer(channel.alloc()));
        }
        session.deliverPushMessages();
        updateReaderLimits();
        var requests = THREAD_REQUEST_BATCH.get();
        long transactionBytesBefore = transactionCapacityBytes();
        try {
            parseAndRunRequests(buffer, requests);
            accountArgumentMemory();
        } finally {
            isRunningRequests = false;
            requests.clearAndShrinkIfLarge();
        }
        compactOrReleaseInput();
        if (transactionCapacityBytes() > transactionBytesBefore) {
            sessions.budget().onBuffersGrown(session, transactionCapacityBytes() - transactionBytesBefore);
        }
        session.reply().shrink(); // only the size of replies that wait is checked
        if (!isRequestTaskSubmitted || session.reply().size() == 0 || !output.hasOnlyShortReplies()) {
            flushOrDeferReplies();
        }
    }

    private void parseAndRunRequests(ByteBuf buffer, Requests requests) {
        long nowNs = clock.nowNs();
        session.info().markActive(nowNs);
        if (!isTimeSliceRunning) {
            timeSlice.begin(nowNs, buffer.readableBytes());
        } else if (!timeSlice.tryContinue(nowNs, buffer.readableBytes())) {
            yieldToOtherClients();
        }
        while (buffer.isReadable() && !session.isWaiting() && !session.isClosing() && mayRunRequests()) {
            long parseStartAddress = buffer.memoryAddress() + buffer.readerIndex();
            long inputEndAddress = buffer.memoryAddress() + buffer.writerIndex();
            long parseEndAddress = Math.min(
                    inputEndAddress,
                    parseStartAddress + requestParser.incompleteRequestBytesMin() + UNACCOUNTED_PARSE_BYTES_MAX);
            requests.clear();
            long nextRequestAddress = requestParser.read(
                    parseStartAddress, parseEndAddress, requests, session.isAuthenticated() ? BATCH_REQUESTS_MAX : 1);
            int parsedRequestCount = requests.count();
            if (parsedRequestCount > 0) {
                int executedRequestCount = requestRunner.run(session, requests);
                if (executedRequestCount > 0) {
                    lastProgressAtNs = nowNs;
                }
                if (executedRequestCount < parsedRequestCount) {
                    nextRequestAddress = executedRequestCount == 0
                            ? parseStartAddress
                            : requests.endAddress(executedRequestCount - 1);
                    requestParser.reset(); // a protocol error is found again after the requests that wait
                }
                updateReaderLimits();
            }
            buffer.skipBytes((int) (nextRequestAddress - parseStartAddress));
            if (mustRunAsLoopTask && !isRunningAsLoopTask) {
                submitRequestTask();
                break;
            }
            if (requestParser.protocolError() != null && !session.isWaiting() && !session.isClosing()) {
                session.reply().error("ERR " + requestParser.protocolError());
                session.markClosing();
            }
            if (parsedRequestCount == 0 && nextRequestAddress == parseStartAddress) {
                if (parseEndAddress == inputEndAddress) {
                    break;
                }
                accountArgumentMemory();
                continue;
            }
            if (session.reply().size() > output.flushThresholdBytes()) {
                flush();
                if (!replyQueue.acceptsMoreReplies()) {
                    yieldToOtherClients();
                    break;
                }
            }
            if (buffer.isReadable() && timeSlice.shouldInterrupt(clock.nowNs())) {
                yieldToOtherClients();
            }
        }
        if (session.isWaiting() || !mayRunRequests()) {
            readsPausedSinceNs = Math.min(readsPausedSinceNs, session.info().lastActiveNs());
            channel.config().setAutoRead(false);
        }
    }

    private void submitRequestTask() {
        if (!isRequestTaskSubmitted) {
            isRequestTaskSubmitted = true;
            resumeRequests();
        }
    }

    @Override
    public boolean prepareHandoff() {
        mustRunAsLoopTask = loop instanceof HandoffEventLoop;
        return isRunningAsLoopTask || !mustRunAsLoopTask;
    }

    @Override
    public boolean mayHandOffLoop() {
        return isRunningAsLoopTask && loop instanceof HandoffEventLoop handoffLoop && handoffLoop.mayHandOffToStandby();
    }

    @Override
    public void handOffLoop() {
        if (postponedTasks == null) {
            postponedTasks = new ArrayList<>();
        }
        ((HandoffEventLoop) loop).handOffToStandby();
    }

    @Override
    public void takeLoopBack() {
        ((HandoffEventLoop) loop).takeBackFromStandby();
    }

    private void releaseClosedAndRunTask(Runnable task) {
        connectionsAwaitingRelease.releaseAll();
        runOrPostpone(task);
    }

    private void runOrPostpone(Runnable task) {
        if (postponedTasks == null) {
            task.run();
        } else {
            postponedTasks.add(task);
        }
    }

    /// Continues after the event loop has served its other clients. The task needs a delay, because it would otherwise
    /// run before they are served.
    private void yieldToOtherClients() {
        if (!hasYieldedToOtherClients) {
            hasYieldedToOtherClients = true;
            loop.schedule(resumeTask, 1, TimeUnit.NANOSECONDS);
        }
    }

    /// Charges the client for the heap memory that the arguments of an incomplete request use, because a request can
    /// have very many arguments.
    private void accountArgumentMemory() {
        long retainedHeapBytes = requestParser.retainedHeapBytes();
        if (retainedHeapBytes != argumentHeapBytes) {
            try {
                session.chargeHeap(retainedHeapBytes - argumentHeapBytes);
                argumentHeapBytes = retainedHeapBytes;
            } catch (CommandException overLimit) {
                requestParser.forgetIncompleteRequest();
                session.reply().error(overLimit.wireBytes());
                session.markClosing();
            }
        }
    }

    private boolean mayRunRequests() {
        return !hasYieldedToOtherClients && output.hasRoomForReplies();
    }

    /// The requests of a closing session are dropped, because they never run, and no limit applies to them.
    private void compactOrReleaseInput() {
        if (session.isClosing()) {
            input.release();
        } else {
            input.compact(channel.alloc());
        }
    }

    private void flushOrDeferReplies() {
        if (session.isClosing() || session.isWaiting() || !replyGate.shouldSendToReplicasFirst(session)) {
            flush();
            return;
        }
        session.reply().shrink();
        if (!output.hasOnlyShortReplies()
                && !deferredReplies.tryReserveLargeReply(session.reply().capacity())) {
            flush();
        } else if (!isFlushDeferred) {
            isFlushDeferred = true;
            deferredReplies.scheduleFlush(this, (SingleThreadEventLoop) loop);
        }
    }

    void flushDeferredReplies() {
        if (postponedTasks != null) {
            postponedTasks.add(this::flushDeferredReplies);
            return;
        }
        if (isFlushDeferred && !isReleased) {
            isFlushDeferred = false;
            runAndReportExceptions(flushTask);
        }
    }

    /// A client that has closed its half of the connection still gets the replies to its last requests.
    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (postponedTasks != null) {
            postponedTasks.add(() -> userEventTriggered(context, event));
            return;
        }
        if (!(event instanceof ChannelInputShutdownEvent)) {
            return;
        }
        isHalfClosed = true;
        hasReachedEndOfInput = true;
        channel.config().setAutoRead(false);
        if (mustCloseOnHalfClose()) {
            closeIfPeerHasLeft();
        } else {
            resumeRequests();
        }
    }

    private boolean mustCloseOnHalfClose() {
        return session.isReplica() || channelHandoverTarget != null || isBlocked();
    }

    private boolean isBlocked() {
        var currentWait = session.currentWait();
        return currentWait != null && currentWait.endsOnHalfClose();
    }

    private void flush() {
        if (session.isClosing()) {
            unregisterSession();
        } else if (output.bufferRepliesIfClientLags()) {
            return;
        }
        if (isChannelHandedOver) {
            return;
        }
        output.sendReplies();
        if (session.isClosing()) {
            closeIfAllSent();
        }
    }

    /// Removes the client from the list of clients before it can see the last reply, so that it does not find this
    /// connection there afterwards.
    private void unregisterSession() {
        sessions.remove(session);
        session.runDisconnectTasks();
    }

    private void onRepliesSent() {
        if (postponedTasks != null) {
            postponedTasks.add(this::onRepliesSent);
            return;
        }
        if (isChannelHandedOver) {
            return;
        }
        output.enforceOutputLimit();
        if (session.isClosing()) {
            closeIfAllSent();
        } else if (replyQueue.acceptsMoreReplies()
                && (session.reply().size() > 0 || !channel.config().isAutoRead())) {
            yieldToOtherClients();
        }
    }

    private void closeIfAllSent() {
        if (replyQueue.isEmpty()) {
            unregisterSession();
            channel.writeAndFlush(channel.alloc().buffer(0))
                    .addListener(
                            channelHandoverTarget == null ? _ -> channel.close() : _ -> execute(this::detachChannel));
        }
        if (isAdmittedAsClient && channel.isActive() && outputBytes() > 0) {
            sessions.add(session); // until it has read its replies, it counts towards all limits
        }
    }

    /// Ends the session after the replies so far, but keeps the connection open. Called on the event loop.
    ///
    /// @param newChannelOwner gets the channel without this handler, on the event loop
    void handOverChannel(Consumer<Channel> newChannelOwner) {
        channelHandoverTarget = newChannelOwner;
        session.markClosing();
    }

    private void detachChannel() {
        if (!isReleased && channelHandoverTarget != null && channel.isActive() && !isCloseRequested) {
            isChannelHandedOver = true;
            channel.pipeline().remove(this);
            release();
            channel.config().setAutoRead(true).setOption(ChannelOption.ALLOW_HALF_CLOSURE, false);
            channelHandoverTarget.accept(channel);
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        if (replyQueue.acceptsMoreReplies()) {
            yieldToOtherClients(); // with TLS, each flush of a large reply causes this event
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        releaseClosedAndRunTask(this::release);
    }

    /// Frees all that the client holds, without waiting until the channel is inactive: see [ClosedConnections].
    void releaseAfterClose() {
        if (isChannelHandedOver) {
            return;
        }
        runAndReportExceptions(() -> {
            close();
            channel.unsafe().close(channel.voidPromise()); // the handler for TLS may keep unsent bytes for 3 s
            if (!isRunningRequests) {
                runOrPostpone(this::release);
            }
        });
    }

    private void release() {
        if (isAdmittedAsClient) {
            isAdmittedAsClient = false;
            if (SocketEviction.isEvicted(channel)) {
                sessions.budget().countEviction();
            }
            sessions.remove(session);
            sessions.budget().chargeHeapOrEvict(-ClientBudget.BASE_HEAP_BYTES_PER_SESSION);
        }
        var currentWait = session.currentWait();
        if (currentWait != null) {
            currentWait.cancel();
        }
        session.runDisconnectTasks();
        requestRunner.onSessionClosed(session);
        session.releaseHeap();
        isReleased = true;
        session.reply().release();
        replyQueue.close();
        input.release();
        requestParser.forgetIncompleteRequest(); // a task may keep this object, and it is not charged any more
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        if (!(cause instanceof IOException)) {
            LOG.log(Level.SEVERE, "Closing client " + remoteAddress() + " after an unexpected error", cause);
        }
        context.close();
    }

    @Override
    public String remoteAddress() {
        return ClientAddress.formatRemote(channel);
    }

    @Override
    public String localAddress() {
        return ClientAddress.formatLocal(channel);
    }

    @Override
    public int descriptor() {
        return channel instanceof UnixChannel unix ? unix.fd().intValue() : -1;
    }

    @Override
    public void push(ByteBuf message) {
        if (loop.inEventLoop() && !isRunningRequests) {
            sendAfterReplies(message);
        } else {
            execute(() -> sendAfterReplies(message));
        }
    }

    @Override
    public void push(ByteBuf message, Runnable onAccepted) {
        try {
            loop.execute(() -> output.sendReplicationStream(message, onAccepted));
        } catch (RejectedExecutionException stopped) {
            message.release();
            onAccepted.run();
        }
    }

    private void sendAfterReplies(ByteBuf message) {
        if (session.isReplica()) {
            message.release();
            close(); // the replica would mistake the message for a part of the stream
        } else if (isReleased || session.isClosing()) {
            message.release(); // nothing follows the last reply
        } else if (!output.sendMessage(message)) {
            flush();
        }
    }

    @Override
    public void execute(Runnable task) {
        loop.execute(() -> releaseClosedAndRunTask(task));
    }

    @Override
    public Future<?> schedule(Runnable task, long delayMs) {
        return loop.schedule(() -> releaseClosedAndRunTask(task), delayMs, TimeUnit.MILLISECONDS);
    }

    /// Always runs as a separate task, because the caller may be processing another client's requests.
    @Override
    public void resumeRequests() {
        loop.execute(resumeTask);
    }

    private void resumeRequestsNow() {
        connectionsAwaitingRelease.releaseAll();
        if (postponedTasks != null) {
            return; // the task that has handed off the loop resumes afterwards
        }
        isRequestTaskSubmitted = false;
        isRunningAsLoopTask = true;
        runAndReportExceptions(this::continueRequests);
        isRunningAsLoopTask = false;
        var tasksToRun = postponedTasks;
        if (tasksToRun != null) {
            postponedTasks = null;
            tasksToRun.forEach(this::runAndReportExceptions);
            resumeRequests();
        }
    }

    private void runAndReportExceptions(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error fault) {
            channel.pipeline().fireExceptionCaught(fault); // Netty would only log what a task throws
        }
    }

    private void continueRequests() {
        if (isReleased) {
            session.reply().release(); // a command has replied after its client had disconnected
            return;
        }
        if (isRunningRequests || session.isClosing()) {
            return;
        }
        session.info().markActive(clock.nowNs()); // a command may have waited for longer than `timeout`
        hasYieldedToOtherClients = false;
        isBufferingInputWhileWaiting = false;
        isTimeSliceRunning = false;
        if (!closesAfterCommand) {
            runPendingRequests();
        } else if (!session.isWaiting()) {
            session.markClosing();
        }
        if (hasReachedEndOfInput) {
            closeIfRequestsDone();
            return;
        }
        flushOrDeferReplies();
        if (!session.isWaiting() && mayRunRequests()) {
            readsPausedSinceNs = Long.MAX_VALUE;
            channel.config().setAutoRead(true);
        }
        closeIfPeerHasLeft();
    }

    /// Sends the replies of a client that has closed its half of the connection, and closes it after the last one.
    private void closeIfRequestsDone() {
        boolean mayHaveMoreRequests = input.unprocessedInput() != null
                && !replyQueue.acceptsMoreReplies(); // a flush may have made room only just now
        if (!session.isWaiting() && mayRunRequests() && postponedTasks == null && !mayHaveMoreRequests) {
            session.markClosing();
        }
        flushOrDeferReplies();
        closeIfPeerHasLeft();
    }

    @Override
    public void closeAfterReply() {
        execute(() -> {
            session.markClosing();
            flush();
        });
    }

    @Override
    public void closeAfterCommand() {
        if (isCloseQueued) {
            return;
        }
        isCloseQueued = true;
        execute(() -> {
            isCloseQueued = false;
            closesAfterCommand = true;
            var currentWait = session.currentWait();
            if (currentWait == null) {
                resumeRequestsNow();
            } else {
                currentWait.tryUnblock(CommandException.UNBLOCKED_BY_ROLE_CHANGE);
            }
        });
    }

    @Override
    public boolean isOpen() {
        return channel.isOpen();
    }

    @Override
    public void close() {
        if (isChannelHandedOver) {
            return;
        }
        if (!isCloseRequested) {
            isCloseRequested = true;
            connectionsAwaitingRelease.add(this);
        } else if (!loop.inEventLoop()) {
            return; // each call would queue a task
        }
        channel.close();
        if (loop.inEventLoop() && !isRunningRequests) {
            session.markClosing();
            // At once, because the command of another client may need this memory.
            input.release();
            replyQueue.close();
        }
    }

    @Override
    public long outputBytes() {
        return output.socketPendingBytes();
    }

    @Override
    public long outputCapacity() {
        return replyQueue.bufferCapacityBytes();
    }

    @Override
    public boolean acceptReplyOrClose(long bytes) {
        return output.acceptReplyOrClose(bytes);
    }

    @Override
    public boolean sharesThread() {
        return true;
    }

    @Override
    public int outputBufferCount() {
        var outbound = channel.unsafe().outboundBuffer();
        return outbound == null ? 0 : outbound.size();
    }

    @Override
    public long inputBytes() {
        return input.unprocessedBytes();
    }

    @Override
    public long bytesReceived() {
        return bytesReceived;
    }

    @Override
    public long bytesSent() {
        return output.bytesSent();
    }

    @Override
    public @Nullable ByteBuf retainRequest(long startAddress, long endAddress) {
        return input.retainSliceIfLarge(startAddress, endAddress);
    }

    @Override
    public long inputBytesFree() {
        return input.spareCapacityBytes();
    }

    @Override
    public boolean isEncrypted() {
        return !isPlaintext;
    }

    @Override
    public boolean isExternal() {
        return channel.hasAttr(RespServer.IS_EXTERNAL_CLIENT);
    }

    @Override
    public boolean isUnixSocket() {
        return ClientAddress.isUnixSocket(channel);
    }

    @Override
    public String toString() {
        var clientName = session.info().name();
        return "client " + session.id() + " "
                + new String(clientName, 0, Math.min(clientName.length, LOGGED_NAME_BYTES_MAX), StandardCharsets.UTF_8)
                + " at "
                + remoteAddress();
    }
}
