package io.redpoll.node.command;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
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
    private static final int TEXTS_BYTES_MAX = 8 << 20;

    private static final int TEXT_BYTES = 64;

    /// The most work that a command may do on an event loop, in steps of about 100 ns.
    public static final long STEPS_ON_LOOP_MAX = 10_000;

    private static final int BYTES_COPIED_IN_A_STEP = 200;

    /// A read whose reply grows beyond this size moves to a worker thread, even if it had estimated less work.
    private static final int REPLY_ON_LOOP_BYTES_MAX = 1 << 20;

    /// The maximum protocol overhead of one element in a reply.
    private static final int REPLY_BYTES_FOR_AN_ELEMENT = 40;

    /// The number of arguments whose slices are kept for reuse. Further arguments get a new slice at each use,
    /// because a call may have a million arguments, and each thread has several calls.
    private static final int SLICES_MAX = 1024;

    /// Arguments from this index on share one bit: all are secret if one is.
    private static final int SECRETS_LAST = Long.SIZE - 1;

    private final Options options = new Options(this);
    private final CommandMemory memory = new CommandMemory(this);
    private final KeyPositions positions = new KeyPositions();
    private final DispatchControl control;
    private final @Nullable Access access;
    private final LongSupplier now;
    private final RespWriter record = new RespWriter(ByteBufAllocator.DEFAULT);
    private final RespWriter scratch = new RespWriter(ByteBufAllocator.DEFAULT);
    private final Slice scratchSlice = new Slice();
    private Slice[] arguments = new Slice[16];
    private int count;

    /// The request that contains the arguments; null if they are [given][#givenArguments].
    private @Nullable Requests requests;

    private int request;
    private Slice[] givenArguments = {};
    private Session session;
    private Command command;
    private int recorded;
    private int lastRecordedAt;
    private boolean recordsNothing;
    private boolean isRecordComplete;
    private long secrets;

    /// When the reply buffer exceeds this size, [#reply()] checks the client's limits.
    private long replyMax;

    /// @param session the initial session; replaced at each [#begin]
    /// @param command the initial command; replaced at each [#begin]
    public Call(DispatchControl control, Access access, Session session, Command command) {
        this(control, access, access::nowMs, session, command);
    }

    /// For a process without data, such as a sentinel. A command that uses data there is a bug.
    ///
    /// @param now the time of the command in progress, in milliseconds since 1970
    public Call(DispatchControl control, LongSupplier now, Session session, Command command) {
        this(control, null, now, session, command);
    }

    /// @param access null for a process that holds no data
    /// @param now the time of the command in progress, in milliseconds since 1970
    public Call(DispatchControl control, @Nullable Access access, LongSupplier now, Session session, Command command) {
        this.control = control;
        this.access = access;
        this.now = now;
        this.session = session;
        this.command = command;
        for (int i = 0; i < arguments.length; i++) {
            arguments[i] = new Slice();
        }
    }

    /// Reuses this call for the given request.
    public void begin(Session newSession, Command newCommand, Requests requests, int request) {
        session = newSession;
        command = newCommand;
        count = requests.argumentCount(request);
        if (count > arguments.length) {
            grow();
        }
        this.requests = requests;
        this.request = request;
        int slices = Math.min(count, arguments.length);
        for (int i = 0; i < slices; i++) {
            arguments[i].point(requests.address(request, i), requests.length(request, i));
        }
        clearRecord();
        recordsNothing = false;
        isRecordComplete = false;
        secrets = 0;
        replyMax = newSession.reply().size() + (long) REPLY_ON_LOOP_BYTES_MAX;
    }

    /// Reuses this call for arguments that do not come from a client's request.
    public void begin(Session newSession, Command newCommand, Slice[] givenArguments, int givenCount) {
        session = newSession;
        command = newCommand;
        count = givenCount;
        if (count > arguments.length) {
            grow();
        }
        this.requests = null;
        this.givenArguments = givenArguments;
        int slices = Math.min(count, arguments.length);
        for (int i = 0; i < slices; i++) {
            arguments[i].point(givenArguments[i]);
        }
        clearRecord();
        recordsNothing = false;
        isRecordComplete = false;
        secrets = 0;
        replyMax = newSession.reply().size() + (long) REPLY_ON_LOOP_BYTES_MAX;
    }

    private void grow() {
        int old = arguments.length;
        arguments = Arrays.copyOf(arguments, Math.min(Math.max(count, old * 2), SLICES_MAX));
        for (int i = old; i < arguments.length; i++) {
            arguments[i] = new Slice();
        }
    }

    /// Hides an argument from MONITOR and the slow log.
    public void secret(int index) {
        secrets |= 1L << Math.min(index, SECRETS_LAST);
    }

    /// Like [#secret(int)], for all arguments from `index` on.
    public void secretFrom(int index) {
        for (int i = index; i < Math.min(count, SECRETS_LAST + 1); i++) {
            secret(i);
        }
    }

    /// Whether [#secret(int)] was called for the argument.
    public boolean isSecret(int index) {
        return (secrets & 1L << Math.min(index, SECRETS_LAST)) != 0;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public Slice at(int index) {
        return index < arguments.length ? arguments[index] : uncachedArgument(index);
    }

    /// Parses the number of a hash slot.
    public static int slot(Slice text) {
        if (!text.isLong() || text.toLong() < 0 || text.toLong() >= HashSlot.COUNT) {
            throw CommandException.error("Invalid or out of range slot");
        }
        return (int) text.toLong();
    }

    private Slice uncachedArgument(int index) {
        var from = requests;
        return from == null
                ? givenArguments[index]
                : new Slice().point(from.address(request, index), from.length(request, index));
    }

    /// Returns the request in RESP, so that another thread can run it. A large request is not copied if possible.
    ///
    /// @return a buffer that the caller must release
    public ByteBuf takeRequest() {
        if (requests != null && !requests.isInline(request)) {
            var kept = session.connection().retain(requests.startAddress(request), requests.endAddress(request));
            if (kept != null) {
                return kept;
            }
        }
        var copy = new RespWriter(ByteBufAllocator.DEFAULT);
        copy.array(count);
        for (int i = 0; i < count; i++) {
            copy.bulk(at(i));
        }
        return Objects.requireNonNull(copy.takeBuffer());
    }

    /// Checks that the arguments from an index on are small enough to be copied to the heap, which is small. Call it
    /// before copying an unbounded number of arguments.
    ///
    /// @param from the index of the first argument to be copied
    /// @return the approximate number of heap bytes that the copies will take
    /// @throws CommandException if the arguments are too large
    public long requireShort(int from) {
        long bytes = (long) TEXT_BYTES * (count - from) + bytesFrom(from);
        if (bytes > TEXTS_BYTES_MAX) {
            throw CommandException.TEXTS_TOO_LONG;
        }
        memory.reserveHeap(4 * bytes); // two bytes for a character, and a copy in lower case
        return bytes;
    }

    /// The total length of the arguments from an index on.
    public long bytesFrom(int from) {
        long bytes = 0;
        for (int i = from; i < count; i++) {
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
    public boolean isFromServer() {
        return mustRun() || session.isSlotMigration();
    }

    /// Called before the command uses a database that it names.
    ///
    /// @param number in the range of `databases`
    /// @throws CommandException if clients have used as many databases as the memory limit allows
    public void useDatabase(int number) {
        if (!isFromServer() && !data().tryUseDatabase(number)) {
            throw CommandException.TOO_MANY_DATABASES;
        }
    }

    /// Whether the command comes from the master or a file, so that a lack of memory cannot refuse it. A slot
    /// migration can be refused: it fails, and the source keeps the keys.
    @Override
    public boolean mustRun() {
        var caller = session.delegation().origin().caller();
        return caller == Caller.MASTER || caller == Caller.REPLAY;
    }

    /// Like [#isFromServer()], but false for the commands of a Redis master.
    public boolean isFromJournal() {
        return session.delegation().origin().caller() == Caller.REPLAY || session.isSlotMigration();
    }

    /// Scratch space for the positions of the call's keys.
    public KeyPositions positions() {
        return positions;
    }

    /// The command that runs, the subcommand if it has one.
    public Command command() {
        return command;
    }

    public RespWriter reply() {
        var reply = session.reply();
        if (reply.size() > replyMax) {
            offloadLargeReply();
        }
        return reply;
    }

    private void offloadLargeReply() {
        replyMax = Long.MAX_VALUE;
        if (command.isRead && command.mayMoveToWorker()) {
            expect(Long.MAX_VALUE);
        }
    }

    /// The whole keyspace, for code shared with callers that are not commands.
    @Override
    public Access data() {
        var available = access;
        if (available == null) {
            throw new IllegalStateException(command.name + " needs data, and this server has none");
        }
        return available;
    }

    public Strings strings() {
        return data().strings();
    }

    public Bitmaps bitmaps() {
        return data().bitmaps();
    }

    public HyperLogLogs hyperLogLogs() {
        return data().hyperLogLogs();
    }

    public Hashes hashes() {
        return data().hashes();
    }

    public Sets sets() {
        return data().sets();
    }

    /// See [Access#otherSets()].
    public Sets otherSets() {
        return data().otherSets();
    }

    public Streams streams() {
        return data().streams();
    }

    public SetBuilder setBuilder() {
        return data().setBuilder();
    }

    public Lists lists() {
        return data().lists();
    }

    public SortedSets sortedSets() {
        return data().sortedSets();
    }

    public Keys keys() {
        return data().keys();
    }

    /// The time at which the command happens, in milliseconds since 1970; the same for all commands of a transaction.
    public long nowMs() {
        return now.getAsLong();
    }

    /// The current time in milliseconds since 1970, for computing expiry times. Unlike [#nowMs()], this is the real
    /// time even in commands that run with expiry switched off.
    public long clockMs() {
        return nowMs() == Access.BEFORE_ANY_EXPIRY ? data().wallClockMs() : nowMs();
    }

    /// Whether the command may block its session. In a transaction, in a script or on a worker thread it may not.
    public boolean mayWait() {
        return mayAwaitKeys() && !session.isOffloaded();
    }

    /// Whether the command may wait for keys, which is also possible on a worker thread. If not, it replies at once
    /// as if it had timed out.
    public boolean mayAwaitKeys() {
        return !session.isQueueing() && !session.isOfScript() && !isFromServer();
    }

    /// Blocks the session until one of the awaited keys has a value; replies with nil if the command may not wait.
    public void awaitOrNil(AwaitedKeys awaited) {
        if (mayAwaitKeys()) {
            control.await(this, awaited);
        } else {
            reply().nilArray();
        }
    }

    /// Whether the command may move to another thread. A client's command may, unless it is part of a transaction or a
    /// script, or has moved already.
    public boolean mayMove() {
        return !session.isQueueing() && session.mayMove();
    }

    /// Declares how much work the command will do; call it before changing anything. If the work is too much for an
    /// event loop, this method throws: the partial reply is dropped, and the command starts again on a worker
    /// thread. If it cannot restart, it [hands off the event loop][DispatchControl#handOffLoop()] instead.
    ///
    /// @param steps an estimate in units of 100 ns, roughly the number of elements that are read or returned
    public void expect(long steps) {
        if (steps > STEPS_ON_LOOP_MAX && steps > control.stepsOnLoopMax()) {
            if (mayMove()) {
                throw OffloadException.INSTANCE;
            }
            control.handOffLoop();
        }
    }

    /// Like [#expect(long)], for bytes that are copied or filled.
    public void expectBytes(long bytes) {
        if (bytes > REPLY_ON_LOOP_BYTES_MAX) {
            expect(bytes / BYTES_COPIED_IN_A_STEP);
        }
    }

    /// Like [#expectBytes(long)], for the reply of a command that changes data. Call it before the change: if the reply
    /// turned out too long afterwards, the elements that the command removed would be lost.
    ///
    /// @param bytes the total size of all elements
    /// @throws CommandException if the reply would exceed the client's limits
    public void expectReply(long bytes, long elements) {
        if (bytes > REPLY_ON_LOOP_BYTES_MAX) {
            expectBytes(bytes);
            session.replyLimit().reserve(bytes + elements * REPLY_BYTES_FOR_AN_ELEMENT);
            memory.reserve(command.isWrite ? 2 * bytes : 0); // the elements may also go to a key or the journal
        }
    }

    /// Like [#expect(long)], for a command that reads or copies the whole value of a key.
    ///
    /// @param bytesInAStep how many of the value's bytes take 100 ns
    public void expectValue(Slice key, int bytesInAStep) {
        long extent = keys().estimateReadWork(key);
        expect(extent);
        if (extent > 0 && (session.isOfScript() || mayMove())) {
            expect(keys().memoryUsageBytes(key, STEPS_ON_LOOP_MAX)
                    / bytesInAStep); // exact, because there are few elements
        }
    }

    /// Refuses the call if there is no memory for the data that it will add. For commands without the flag [Flag#GROWS]
    /// that need memory only with certain arguments, and for commands that may need a lot of memory.
    ///
    /// @param bytes the size of the data that the call will add
    /// @throws CommandException if there is not enough memory
    public void requireMemory(long bytes) {
        if (!mustRun() && !control.hasRoom(bytes)) {
            throw CommandException.OUT_OF_MEMORY;
        }
        memory.reserve(bytes);
    }

    @Override
    public boolean isDataBelowCeiling() {
        return control.isBelowCeiling(0);
    }

    @Override
    public void leaveLoopToAwaitMemory() {
        if (command.mayMoveToWorker() && command.hasKeys() && !command.has(Flag.BLOCKING)) {
            expect(Long.MAX_VALUE);
        }
    }

    /// The dispatcher, for commands that need it.
    public DispatchControl control() {
        return control;
    }

    /// Begins a command of `words` arguments that is journalled instead of the call itself. The caller writes each
    /// argument as a bulk string. Each further call adds another command; all of them are replayed atomically.
    public RespWriter journalAs(int words) {
        recorded++;
        lastRecordedAt = record.size();
        record.array(words);
        return record;
    }

    /// Removes the last command of [#journalAs] if a failure has left it incomplete. No node could replay it.
    public void dropIncompleteCommand() {
        if (recorded == 0) {
            return;
        }
        long start = record.address() + lastRecordedAt;
        if (new RespReader(RespLimits.INTERNAL).read(start, record.address() + record.size(), new Requests(), 1)
                == start) {
            record.truncate(lastRecordedAt);
            recorded--;
        }
    }

    /// Keeps the record of [#journalAs] small, for a caller that never reads the record.
    public void discardLongRecords() {
        record.setGrowthCheck(new RespWriter.GrowthCheck() {
            @Override
            public void grows(long bytes) {
                record.truncate(0);
            }

            @Override
            public boolean discards(long bytes) {
                return true;
            }
        });
    }

    /// Leaves this call out of the journal, whatever it changed.
    public void journalNothing() {
        recordsNothing = true;
    }

    /// Declares that the call changes nothing more. If it fails from here on, it is journalled as if it had succeeded.
    public void completeRecord() {
        isRecordComplete = true;
    }

    public boolean isRecordComplete() {
        return isRecordComplete;
    }

    /// How many commands [#journalAs] began.
    public int recorded() {
        return recorded;
    }

    /// The commands that were written with [#journalAs].
    public RespWriter record() {
        return record;
    }

    /// Drops what was written with [#journalAs], and frees a large buffer.
    public void clearRecord() {
        if (recorded > 0) {
            recorded = 0;
            record.clear();
        }
    }

    public boolean recordsNothing() {
        return recordsNothing;
    }

    /// ASCII text as bytes, valid until the call ends or this is called again.
    public Slice scratch(String text) {
        return scratch(text.getBytes(StandardCharsets.US_ASCII));
    }

    /// Like [#scratch(String)], for any bytes.
    public Slice scratch(byte[] bytes) {
        scratch.clear();
        scratch.rawBytes(bytes);
        return scratchSlice.point(scratch.address(), scratch.size());
    }

    /// The options from the argument at `index` on.
    public Options optionsFrom(int index) {
        return options.from(index);
    }

    /// The argument at `index` as a number.
    ///
    /// @throws CommandException `NOT_AN_INTEGER`
    public long longAt(int index) {
        var argument = at(index);
        if (!argument.isLong()) {
            throw CommandException.NOT_AN_INTEGER;
        }
        return argument.toLong();
    }

    /// The argument at `index` as a timeout in milliseconds; 0 for none.
    ///
    /// @throws CommandException if it is not a number, negative or too large
    public long timeoutMsAt(int index) {
        var argument = at(index);
        if (!argument.isLong()) {
            throw CommandException.TIMEOUT_NOT_AN_INTEGER;
        }
        long ms = argument.toLong();
        if (ms < 0) {
            throw CommandException.NEGATIVE_TIMEOUT;
        }
        if (ms > Long.MAX_VALUE - clockMs()) {
            throw CommandException.TIMEOUT_OUT_OF_RANGE;
        }
        return ms;
    }

    /// Like [#longAt(int)], for numbers of 32 bits.
    ///
    /// @throws CommandException `NOT_AN_INTEGER`, or `NOT_AN_INT` for an integer that does not fit into 32 bits
    public int intAt(int index) {
        long value = longAt(index);
        if (value != (int) value) {
            throw CommandException.NOT_AN_INT;
        }
        return (int) value;
    }

    /// Frees the buffers of this object, when no further command will use it.
    public void release() {
        record.release();
        scratch.release();
    }
}
