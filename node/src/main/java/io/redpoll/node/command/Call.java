package io.redpoll.node.command;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.Caller;
import io.redpoll.node.session.Session;
import io.redpoll.node.store.Access;
import io.redpoll.node.store.Bitmaps;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.HyperLogLogs;
import io.redpoll.node.store.Keys;
import io.redpoll.node.store.Lists;
import io.redpoll.node.store.SetBuilder;
import io.redpoll.node.store.Sets;
import io.redpoll.node.store.SortedSets;
import io.redpoll.node.store.Streams;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.proto.resp.Requests;
import io.redpoll.proto.resp.RespLimits;
import io.redpoll.proto.resp.RespReader;
import io.redpoll.proto.resp.RespWriter;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// A command in progress: its arguments, the data, and the reply.
///
/// One object, refilled for each command, used by one thread. Its slices are valid until the call ends.
public final class Call implements Arguments, CommandMemory.Owner {
    /// The limit for the heap memory that a command's arguments may use, and the approximate overhead of each
    /// argument.
    private static final int HEAP_ARGUMENTS_BYTES_MAX = 8 << 20;

    private static final int ARGUMENT_OVERHEAD_BYTES = 64;

    /// The most work that a command may do on an event loop, in steps of about 100 ns.
    public static final long EVENT_LOOP_WORK_STEPS_MAX = 10_000;

    private static final int BYTES_COPIED_PER_WORK_STEP = 200;

    /// A read whose reply grows beyond this size moves to a worker thread, even if it had estimated less work.
    private static final int EVENT_LOOP_REPLY_BYTES_MAX = 1 << 20;

    /// The maximum protocol overhead of one element in a reply.
    private static final int REPLY_ELEMENT_OVERHEAD_BYTES = 40;

    /// The number of arguments whose slices are kept for reuse. Further arguments get a new slice at each use,
    /// because a call may have a million arguments, and each thread has several calls.
    private static final int REUSED_ARGUMENT_SLICES_MAX = 1024;

    /// Arguments from this index on share one bit: all are secret if one is.
    private static final int LAST_SECRET_BIT_INDEX = Long.SIZE - 1;

    private final Options optionParser = new Options(this);
    private final CommandMemory memory = new CommandMemory(this);
    private final KeyPositions keyPositions = new KeyPositions();
    private final DispatchControl control;
    private final @Nullable Access keyspaceAccess;
    private final LongSupplier commandTimeMs;
    private final RespWriter journalRecord = new RespWriter(ByteBufAllocator.DEFAULT);
    private final RespWriter scratchBuffer = new RespWriter(ByteBufAllocator.DEFAULT);
    private final Slice scratchSlice = new Slice();
    private Slice[] argumentSlices = new Slice[16];
    private int argumentCount;

    /// The request that contains the arguments; null if they are [given][#explicitArguments].
    private @Nullable Requests requestBatch;

    private int requestIndex;
    private Slice[] explicitArguments = {};
    private Session session;
    private Command command;
    private int journalledCommandCount;
    private int lastJournalledCommandOffset;
    private boolean skipsJournal;
    private boolean isJournalRecordComplete;
    private long secretArgumentBits;

    /// When the reply buffer exceeds this size, [#reply()] checks the client's limits.
    private long replyBytesBeforeOffload;

    /// @param session the initial session; replaced at each [#resetForRequest]
    /// @param command the initial command; replaced at each [#resetForRequest]
    public Call(DispatchControl control, Access keyspaceAccess, Session session, Command command) {
        this(control, keyspaceAccess, keyspaceAccess::nowMs, session, command);
    }

    /// For a process without data, such as a sentinel. A command that uses data there is a bug.
    ///
    /// @param commandTimeMs the time of the command in progress, in milliseconds since 1970
    public Call(DispatchControl control, LongSupplier commandTimeMs, Session session, Command command) {
        this(control, null, commandTimeMs, session, command);
    }

    /// @param keyspaceAccess null for a process that holds no data
    /// @param commandTimeMs the time of the command in progress, in milliseconds since 1970
    public Call(
            DispatchControl control,
            @Nullable Access keyspaceAccess,
            LongSupplier commandTimeMs,
            Session session,
            Command command) {
        this.control = control;
        this.keyspaceAccess = keyspaceAccess;
        this.commandTimeMs = commandTimeMs;
        this.session = session;
        this.command = command;
        for (int i = 0; i < argumentSlices.length; i++) {
            argumentSlices[i] = new Slice();
        }
    }

    /// Reuses this call for the given request.
    public void resetForRequest(Session newSession, Command newCommand, Requests requests, int requestIndex) {
        session = newSession;
        command = newCommand;
        argumentCount = requests.argumentCount(requestIndex);
        if (argumentCount > argumentSlices.length) {
            growArgumentSlices();
        }
        this.requestBatch = requests;
        this.requestIndex = requestIndex;
        int sliceCount = Math.min(argumentCount, argumentSlices.length);
        for (int i = 0; i < sliceCount; i++) {
            argumentSlices[i].point(
                    requests.argumentAddress(requestIndex, i), requests.argumentLength(requestIndex, i));
        }
        clearJournalRecord();
        skipsJournal = false;
        isJournalRecordComplete = false;
        secretArgumentBits = 0;
        replyBytesBeforeOffload = newSession.reply().size() + (long) EVENT_LOOP_REPLY_BYTES_MAX;
    }

    /// Reuses this call for arguments that do not come from a client's request.
    public void resetForArguments(Session newSession, Command newCommand, Slice[] givenArguments, int givenCount) {
        session = newSession;
        command = newCommand;
        argumentCount = givenCount;
        if (argumentCount > argumentSlices.length) {
            growArgumentSlices();
        }
        this.requestBatch = null;
        this.explicitArguments = givenArguments;
        int sliceCount = Math.min(argumentCount, argumentSlices.length);
        for (int i = 0; i < sliceCount; i++) {
            argumentSlices[i].point(givenArguments[i]);
        }
        clearJournalRecord();
        skipsJournal = false;
        isJournalRecordComplete = false;
        secretArgumentBits = 0;
        replyBytesBeforeOffload = newSession.reply().size() + (long) EVENT_LOOP_REPLY_BYTES_MAX;
    }

    private void growArgumentSlices() {
        int oldCapacity = argumentSlices.length;
        argumentSlices = Arrays.copyOf(
                argumentSlices, Math.min(Math.max(argumentCount, oldCapacity * 2), REUSED_ARGUMENT_SLICES_MAX));
        for (int i = oldCapacity; i < argumentSlices.length; i++) {
            argumentSlices[i] = new Slice();
        }
    }

    /// Hides an argument from MONITOR and the slow log.
    public void markSecret(int argumentIndex) {
        secretArgumentBits |= 1L << Math.min(argumentIndex, LAST_SECRET_BIT_INDEX);
    }

    /// Like [#markSecret(int)], for all arguments from `argumentIndex` on.
    public void markSecretFrom(int argumentIndex) {
        for (int i = argumentIndex; i < Math.min(argumentCount, LAST_SECRET_BIT_INDEX + 1); i++) {
            markSecret(i);
        }
    }

    /// Whether [#markSecret(int)] was called for the argument.
    public boolean isSecret(int argumentIndex) {
        return (secretArgumentBits & 1L << Math.min(argumentIndex, LAST_SECRET_BIT_INDEX)) != 0;
    }

    @Override
    public int count() {
        return argumentCount;
    }

    @Override
    public Slice at(int index) {
        return index < argumentSlices.length ? argumentSlices[index] : uncachedArgument(index);
    }

    /// Parses the number of a hash slot.
    public static int parseSlot(Slice text) {
        if (!text.isLong() || text.toLong() < 0 || text.toLong() >= HashSlot.COUNT) {
            throw CommandException.error("Invalid or out of range slot");
        }
        return (int) text.toLong();
    }

    private Slice uncachedArgument(int index) {
        var batch = requestBatch;
        return batch == null
                ? explicitArguments[index]
                : new Slice()
                        .point(batch.argumentAddress(requestIndex, index), batch.argumentLength(requestIndex, index));
    }

    /// Returns the request in RESP, so that another thread can run it. A large request is not copied if possible.
    ///
    /// @return a buffer that the caller must release
    public ByteBuf retainOrCopyRequest() {
        if (requestBatch != null && !requestBatch.isInline(requestIndex)) {
            var retainedRequest = session.connection()
                    .retainRequest(requestBatch.startAddress(requestIndex), requestBatch.endAddress(requestIndex));
            if (retainedRequest != null) {
                return retainedRequest;
            }
        }
        var copy = new RespWriter(ByteBufAllocator.DEFAULT);
        copy.array(argumentCount);
        for (int i = 0; i < argumentCount; i++) {
            copy.bulk(at(i));
        }
        return Objects.requireNonNull(copy.takeBuffer());
    }

    /// Checks that the arguments from an index on are small enough to be copied to the heap, which is small. Call it
    /// before copying an unbounded number of arguments.
    ///
    /// @param firstArgumentIndex the index of the first argument to be copied
    /// @return the approximate number of heap bytes that the copies will take
    /// @throws CommandException if the arguments are too large
    public long requireArgumentsFitHeap(int firstArgumentIndex) {
        long bytes = (long) ARGUMENT_OVERHEAD_BYTES * (argumentCount - firstArgumentIndex)
                + argumentBytesFrom(firstArgumentIndex);
        if (bytes > HEAP_ARGUMENTS_BYTES_MAX) {
            throw CommandException.ARGUMENTS_TOO_LONG_IN_TOTAL;
        }
        memory.reserveHeap(4 * bytes); // two bytes for a character, and a copy in lower case
        return bytes;
    }

    /// The total length of the arguments from an index on.
    public long argumentBytesFrom(int firstArgumentIndex) {
        long bytes = 0;
        for (int i = firstArgumentIndex; i < argumentCount; i++) {
            bytes += at(i).length();
        }
        return bytes;
    }

    public CommandMemory memory() {
        return memory;
    }

    @Override
    public Session session() {
        return session;
    }

    /// Whether another server, or this one before a restart, has accepted the command already. Limits that depend
    /// on the configuration do not apply to it.
    public boolean isReplicatedOrReplayed() {
        return cannotBeRefused() || session.isSlotMigration();
    }

    /// Called before the command uses a database that it names.
    ///
    /// @param database the number of a database that exists
    /// @throws CommandException if clients have used as many databases as the memory limit allows
    public void requireRoomForDatabase(int database) {
        if (!isReplicatedOrReplayed() && !dataAccess().tryUseDatabase(database)) {
            throw CommandException.TOO_MANY_DATABASES;
        }
    }

    /// Whether the command comes from the master or a file, so that a lack of memory cannot refuse it. A slot
    /// migration can be refused: it fails, and the source keeps the keys.
    @Override
    public boolean cannotBeRefused() {
        var caller = session.delegation().originSession().caller();
        return caller == Caller.MASTER || caller == Caller.REPLAY;
    }

    /// Like [#isReplicatedOrReplayed()], but false for the commands of a Redis master.
    public boolean isFromJournal() {
        return session.delegation().originSession().caller() == Caller.REPLAY || session.isSlotMigration();
    }

    /// Scratch space for the positions of the call's keys.
    public KeyPositions keyPositions() {
        return keyPositions;
    }

    /// The command that runs, the subcommand if it has one.
    public Command command() {
        return command;
    }

    public RespWriter reply() {
        var reply = session.reply();
        if (reply.size() > replyBytesBeforeOffload) {
            offloadIfReadCommand();
        }
        return reply;
    }

    private void offloadIfReadCommand() {
        replyBytesBeforeOffload = Long.MAX_VALUE;
        if (command.isRead && command.mayMoveToWorker()) {
            expectWork(Long.MAX_VALUE);
        }
    }

    /// The server that this node imitates. A process without data has the default dialect.
    public Dialect dialect() {
        return keyspaceAccess == null ? Dialect.COMMON : keyspaceAccess.dialect();
    }

    /// The dialect whose name and version the node reports, which `extended-redis-compatibility` changes.
    public Dialect reportedDialect() {
        return keyspaceAccess == null ? Dialect.COMMON : keyspaceAccess.reportedDialect();
    }

    /// The whole keyspace, for code shared with callers that are not commands.
    @Override
    public Access dataAccess() {
        var openAccess = keyspaceAccess;
        if (openAccess == null) {
            throw new IllegalStateException(command.name + " needs data, and this server has none");
        }
        return openAccess;
    }

    public Strings strings() {
        return dataAccess().strings();
    }

    public Bitmaps bitmaps() {
        return dataAccess().bitmaps();
    }

    public HyperLogLogs hyperLogLogs() {
        return dataAccess().hyperLogLogs();
    }

    public Hashes hashes() {
        return dataAccess().hashes();
    }

    public Sets sets() {
        return dataAccess().sets();
    }

    /// See [Access#secondSetsView()].
    public Sets secondSetsView() {
        return dataAccess().secondSetsView();
    }

    public Streams streams() {
        return dataAccess().streams();
    }

    public SetBuilder setBuilder() {
        return dataAccess().setBuilder();
    }

    public Lists lists() {
        return dataAccess().lists();
    }

    public SortedSets sortedSets() {
        return dataAccess().sortedSets();
    }

    public Keys keys() {
        return dataAccess().keys();
    }

    /// The time at which the command happens, in milliseconds since 1970; the same for all commands of a transaction.
    public long nowMs() {
        return commandTimeMs.getAsLong();
    }

    /// The current time in milliseconds since 1970, for computing expiry times. Unlike [#nowMs()], this is the real
    /// time even in commands that run with expiry switched off.
    public long nowOrWallClockMs() {
        return nowMs() == Access.BEFORE_ANY_EXPIRY ? dataAccess().wallClockMs() : nowMs();
    }

    /// Whether the command may block its session. In a transaction, in a script or on a worker thread it may not.
    public boolean mayBlockSession() {
        return mayAwaitKeys() && !session.isOffloaded();
    }

    /// Whether the command may wait for keys, which is also possible on a worker thread. If not, it replies at once
    /// as if it had timed out.
    public boolean mayAwaitKeys() {
        return !session.isInMulti() && !session.isScriptSession() && !isReplicatedOrReplayed();
    }

    /// Blocks the session until one of the awaited keys has a value; replies with nil if the command may not wait.
    public void awaitKeysOrReplyNil(AwaitedKeys awaitedKeys) {
        if (mayAwaitKeys()) {
            control.blockOnKeys(this, awaitedKeys);
        } else {
            reply().nilArray();
        }
    }

    /// Whether the command may move to another thread. A client's command may, unless it is part of a transaction or a
    /// script, or has moved already.
    public boolean mayMoveToWorker() {
        return !session.isInMulti() && session.mayOffloadToWorker();
    }

    /// Declares how much work the command will do; call it before changing anything. If the work is too much for an
    /// event loop, this method throws: the partial reply is dropped, and the command starts again on a worker
    /// thread. If it cannot restart, it [hands off the event loop][DispatchControl#handOffEventLoop()] instead.
    ///
    /// @param steps an estimate in units of 100 ns, roughly the number of elements that are read or returned
    public void expectWork(long steps) {
        if (steps > EVENT_LOOP_WORK_STEPS_MAX && steps > control.eventLoopWorkStepsMax()) {
            if (mayMoveToWorker()) {
                throw OffloadException.INSTANCE;
            }
            control.handOffEventLoop();
        }
    }

    /// Like [#expectWork(long)], for bytes that are copied or filled.
    public void expectBytesCopied(long bytes) {
        if (bytes > EVENT_LOOP_REPLY_BYTES_MAX) {
            expectWork(bytes / BYTES_COPIED_PER_WORK_STEP);
        }
    }

    /// Like [#expectBytesCopied(long)], for the reply of a command that changes data. Call it before the change:
    /// if the reply turned out too long afterwards, the elements that the command removed would be lost.
    ///
    /// @param bytes the total size of all elements
    /// @throws CommandException if the reply would exceed the client's limits
    public void expectReplySize(long bytes, long elements) {
        if (bytes > EVENT_LOOP_REPLY_BYTES_MAX) {
            expectBytesCopied(bytes);
            session.replyLimit().reserve(bytes + elements * REPLY_ELEMENT_OVERHEAD_BYTES);
            memory.reserveOffHeap(command.isWrite ? 2 * bytes : 0); // the elements may also go to a key or the journal
        }
    }

    /// Like [#expectWork(long)], for a command that reads or copies the whole value of a key.
    ///
    /// @param bytesPerStep how many of the value's bytes take 100 ns
    public void expectWorkOnValue(Slice key, int bytesPerStep) {
        long readWorkSteps = keys().estimateReadWork(key);
        expectWork(readWorkSteps);
        if (readWorkSteps > 0 && (session.isScriptSession() || mayMoveToWorker())) {
            expectWork(keys().memoryUsageBytes(key, EVENT_LOOP_WORK_STEPS_MAX)
                    / bytesPerStep); // exact, because there are few elements
        }
    }

    /// Refuses the call if there is no memory for the data that it will add. For commands without the flag [Flag#GROWS]
    /// that need memory only with certain arguments, and for commands that may need a lot of memory.
    ///
    /// @param bytes the size of the data that the call will add
    /// @throws CommandException if there is not enough memory
    public void requireMemory(long bytes) {
        if (!cannotBeRefused() && !control.fitsInMaxmemory(bytes)) {
            throw CommandException.OUT_OF_MEMORY;
        }
        memory.reserveOffHeap(bytes);
    }

    @Override
    public boolean hasRoomForMoreData() {
        return control.fitsInProcessMemory(0);
    }

    @Override
    public void leaveLoopToAwaitMemory() {
        if (command.mayMoveToWorker() && command.hasKeys() && !command.has(Flag.BLOCKING)) {
            expectWork(Long.MAX_VALUE);
        }
    }

    /// The dispatcher, for commands that need it.
    public DispatchControl control() {
        return control;
    }

    /// Begins a command of `argumentCount` arguments that is journalled instead of the call itself. The caller
    /// writes each argument as a bulk string. Each further call adds another command; all of them are replayed
    /// atomically.
    public RespWriter journalAs(int argumentCount) {
        journalledCommandCount++;
        lastJournalledCommandOffset = journalRecord.size();
        journalRecord.array(argumentCount);
        return journalRecord;
    }

    /// Removes the last command of [#journalAs] if a failure has left it incomplete. No node could replay it.
    public void dropIncompleteJournalCommand() {
        if (journalledCommandCount == 0) {
            return;
        }
        long commandAddress = journalRecord.address() + lastJournalledCommandOffset;
        if (new RespReader(RespLimits.INTERNAL)
                        .read(commandAddress, journalRecord.address() + journalRecord.size(), new Requests(), 1)
                == commandAddress) {
            journalRecord.truncate(lastJournalledCommandOffset);
            journalledCommandCount--;
        }
    }

    /// Keeps the record of [#journalAs] small, for a caller that never reads the record.
    public void discardLongJournalRecords() {
        journalRecord.setGrowthCheck(new RespWriter.GrowthCheck() {
            @Override
            public void beforeGrowth(long bytes) {
                journalRecord.truncate(0);
            }

            @Override
            public boolean shouldDiscardString(long bytes) {
                return true;
            }
        });
    }

    /// Leaves this call out of the journal, whatever it changed.
    public void journalNothing() {
        skipsJournal = true;
    }

    /// Declares that the call changes nothing more. If it fails from here on, it is journalled as if it had succeeded.
    public void markJournalRecordComplete() {
        isJournalRecordComplete = true;
    }

    public boolean isJournalRecordComplete() {
        return isJournalRecordComplete;
    }

    /// How many commands [#journalAs] began.
    public int journalledCommandCount() {
        return journalledCommandCount;
    }

    /// The commands that were written with [#journalAs].
    public RespWriter journalRecord() {
        return journalRecord;
    }

    /// Drops what was written with [#journalAs], and frees a large buffer.
    public void clearJournalRecord() {
        if (journalledCommandCount > 0) {
            journalledCommandCount = 0;
            journalRecord.clear();
        }
    }

    public boolean skipsJournal() {
        return skipsJournal;
    }

    /// ASCII text as bytes, valid until the call ends or this is called again.
    public Slice scratch(String text) {
        return toScratchSlice(text.getBytes(StandardCharsets.US_ASCII));
    }

    /// Like [#scratch(String)], for any bytes.
    public Slice toScratchSlice(byte[] bytes) {
        scratchBuffer.clear();
        scratchBuffer.rawBytes(bytes);
        return scratchSlice.point(scratchBuffer.address(), scratchBuffer.size());
    }

    /// The options from the argument at `argumentIndex` on.
    public Options optionsFrom(int argumentIndex) {
        return optionParser.startAt(argumentIndex);
    }

    /// The argument at `argumentIndex` as a number.
    ///
    /// @throws CommandException `NOT_AN_INTEGER`
    public long longAt(int argumentIndex) {
        var argument = at(argumentIndex);
        if (!argument.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        return argument.toLong();
    }

    /// The argument at `argumentIndex` as a timeout in milliseconds; 0 for none.
    ///
    /// @throws CommandException if it is not a number, negative or too large
    public long timeoutMsAt(int argumentIndex) {
        var argument = at(argumentIndex);
        if (!argument.isLong()) {
            throw CommandException.TIMEOUT_NOT_AN_INTEGER;
        }
        long timeoutMs = argument.toLong();
        if (timeoutMs < 0) {
            throw CommandException.NEGATIVE_TIMEOUT;
        }
        if (timeoutMs > Long.MAX_VALUE - nowOrWallClockMs()) {
            throw CommandException.TIMEOUT_OUT_OF_RANGE;
        }
        return timeoutMs;
    }

    /// Like [#longAt(int)], for numbers of 32 bits.
    ///
    /// @throws CommandException `NOT_AN_INTEGER`, or `OUT_OF_INT32_RANGE` for an integer that does not fit into
    ///     32 bits
    public int intAt(int argumentIndex) {
        long value = longAt(argumentIndex);
        if (value != (int) value) {
            throw CommandException.OUT_OF_INT32_RANGE;
        }
        return (int) value;
    }

    /// Frees the buffers of this object, when no further command will use it.
    public void release() {
        journalRecord.release();
        scratchBuffer.release();
    }
}
