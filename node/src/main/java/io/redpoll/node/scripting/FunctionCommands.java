package io.redpoll.node.scripting;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.MAY_REPLICATE;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_MANDATORY_KEYS;
import static io.redpoll.node.command.Flag.SKIP_MONITOR;
import static io.redpoll.node.command.Flag.STALE;

import com.google.common.base.Ascii;
import com.google.common.util.concurrent.Uninterruptibles;
import io.redpoll.lua.LuaCalls;
import io.redpoll.lua.LuaRun;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaTable;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.NamePattern;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// FCALL, FUNCTION.
public final class FunctionCommands implements Family {
    /// The time limit for all libraries of a client's FUNCTION RESTORE together, which FUNCTION KILL cannot stop.
    private static final long RESTORE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    /// The longest library from a master or a file, which Redis may have written. Compiling copies it several
    /// times.
    private static final int REPLICATED_SOURCE_BYTES_MAX =
            Math.clamp(Runtime.getRuntime().maxMemory() / 12, ScriptCache.SOURCE_BYTES_MAX, 32 << 20);

    /// Reads the payload of FUNCTION DUMP.
    public interface PayloadParser {
        /// Passes each source text to the visitor.
        ///
        /// @throws CommandException if the payload is damaged, or a text is too long
        void read(Slice payload, int sourceBytesMax, Consumer<Slice> visitor);
    }

    private final Scripts scriptRunner;
    private final Functions functions;
    private final Function<List<byte[]>, byte[]> dumpSerializer;
    private final PayloadParser dumpParser;
    private final LongSupplier scriptMemoryBytesMax;
    private final ScheduledExecutorService timer;

    /// Slot migrations load one library at a time, because each load may take all free heap.
    private final Lock migrationLoadLock = new ReentrantLock(true);

    /// @param dumpSerializer converts the source texts of libraries to the payload of FUNCTION DUMP
    /// @param scriptMemoryBytesMax how many bytes a function may use
    /// @param timer stops libraries that take too long to load
    public FunctionCommands(
            Scripts scriptRunner,
            Functions functions,
            Function<List<byte[]>, byte[]> dumpSerializer,
            PayloadParser dumpParser,
            LongSupplier scriptMemoryBytesMax,
            ScheduledExecutorService timer) {
        this.scriptRunner = scriptRunner;
        this.functions = functions;
        this.dumpSerializer = dumpSerializer;
        this.dumpParser = dumpParser;
        this.scriptMemoryBytesMax = scriptMemoryBytesMax;
        this.timer = timer;
    }

    @Override
    public Group group() {
        return Group.SCRIPTING;
    }

    final Command fcall = runs(
                    "fcall function numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    MAY_REPLICATE,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Calls a function of a library.")
            .since("7.0.0", "Depends on the function.")
            .keyAccess(KeyAccess.EXCHANGES)
            .scriptFlagsFoundBy(this::flagsOfFunction)
            .by(this::fcall);

    /// Replies with what the function returns.
    void fcall(Call call) {
        runFunction(call, false);
    }

    final Command fcallRo = reads(
                    "fcall_ro function numkeys [key [key ...]] [arg [arg ...]]",
                    NOSCRIPT,
                    SKIP_MONITOR,
                    NO_MANDATORY_KEYS,
                    STALE)
            .does("Calls a read-only function of a library.")
            .since("7.0.0", "Depends on the function.")
            .scriptFlagsFoundBy(this::flagsOfFunction)
            .by(this::fcallRo);

    /// Replies with what the function returns.
    void fcallRo(Call call) {
        runFunction(call, true);
    }

    private ScriptFlags flagsOfFunction(Call call) {
        if (call.at(1).length() > Slice.TEXT_BYTES_MAX) {
            return ScriptFlags.UNDECLARED; // it will fail, as any name that is unknown
        }
        var name = call.at(1).toString();
        var function = findFunction(functions.findLibraryOfFunction(name), name);
        return function == null ? ScriptFlags.UNDECLARED : function.flags();
    }

    private static FunctionLibrary.@Nullable Function findFunction(@Nullable FunctionLibrary library, String name) {
        return library == null ? null : library.functionsByName().get(Ascii.toLowerCase(name));
    }

    private void runFunction(Call call, boolean isReadOnly) {
        while (true) {
            try {
                findAndRunFunction(call, isReadOnly);
                return;
            } catch (LibraryRemovedException _) {
                // The next attempt finds the new library, or fails.
            }
        }
    }

    private void findAndRunFunction(Call call, boolean isReadOnly) {
        var name = call.at(1).toString();
        var library = functions.findLibraryOfFunction(name);
        var function = findFunction(library, name);
        if (library == null || function == null) {
            throw CommandException.error("Function not found");
        }
        if (!call.at(2).isLong()) {
            throw CommandException.error("Bad number of keys provided");
        }
        int keyCount = ScriptArguments.parseKeyCount(call);
        ScriptArguments.requireWithinMemoryLimit(call, scriptMemoryBytesMax.getAsLong());
        requireCallable(library);
        if (!call.isReplicatedOrReplayed()) {
            ScriptQuota.requireHeapForLibraryVariables();
        }
        scriptRunner.run(
                call, function.name(), function.flags(), isReadOnly, function.runHistory(), new Scripts.Body() {
                    @Override
                    public boolean isFunction() {
                        return true;
                    }

                    @Override
                    public LuaRun createRun(ScriptEngine engine) {
                        return engine.newFunctionRun(scriptMemoryBytesMax.getAsLong());
                    }

                    @Override
                    public @Nullable Object[] run(LuaRun run) {
                        lockLibrary(library, call, run);
                        if (!functions.contains(library)) {
                            throw new LibraryRemovedException();
                        }
                        library.memoryUsage().chargeToRun(run);
                        var keyTable = LuaTable.of(run, ScriptArguments.toLuaStrings(call, 3, 3 + keyCount));
                        var arguments =
                                LuaTable.of(run, ScriptArguments.toLuaStrings(call, 3 + keyCount, call.count()));
                        return LuaCalls.call(run, function.body(), keyTable, arguments);
                    }

                    /// The lock is held until now, because the result may be a table that the library keeps.
                    @Override
                    public void end(LuaRun run) {
                        if (!library.executionLock().isHeldByCurrentThread()) {
                            return;
                        }
                        try {
                            long allocatedBytes = run.totalAllocatedBytes() + ScriptArguments.heapBytes(call);
                            if (library.memoryUsage()
                                    .recordCallAndRemeasureIfDue(allocatedBytes, functions.unmeasuredBytesMax())) {
                                functions.enforceMemoryLimit();
                            }
                        } finally {
                            library.executionLock().unlock();
                        }
                    }

                    @Override
                    public boolean areUnchanged() {
                        boolean hasStarted = library.executionLock().isHeldByCurrentThread();
                        return !hasStarted || library.capturedVariables().areUnchanged();
                    }
                });
    }

    private static void requireCallable(FunctionLibrary library) {
        if (library.memoryUsage().isSourceOnly()) {
            throw CommandException.error("library " + library.name() + " uses too much memory: load it again");
        }
    }

    /// Locks a library. An event loop does not wait for a slow function of it.
    @SuppressWarnings("LockNotBeforeTry") // unlocked when the function ends
    private static void lockLibrary(FunctionLibrary library, Call call, LuaRun run) {
        try {
            if (library.executionLock().tryLock(ScriptHistory.EVENT_LOOP_RUN_NS_MAX, TimeUnit.NANOSECONDS)) {
                return;
            }
        } catch (InterruptedException closing) {
            Thread.currentThread().interrupt();
        }
        call.expectWork(Long.MAX_VALUE);
        library.acquireLock(run);
    }

    final Command function = declareContainer("function")
            .does("Commands for libraries of functions.")
            .since("7.0.0", "Depends on the subcommand.")
            .asContainer();

    final Command functionLoad = writes("function|load [REPLACE] function-code", GROWS, NOSCRIPT)
            .does("Creates a library of functions from its source code.")
            .since("7.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .preparedBy(this::prepareFunctionLoad)
            .by(call -> prepareFunctionLoad(call).run(call));

    /// Loads the library, and returns a handler that adds it and replies with its name. Journalled with REPLACE, so
    /// that the same record may be applied again.
    private Handler prepareFunctionLoad(Call call) {
        boolean mayReplace = false;
        for (int i = 2; i < call.count() - 1; i++) {
            if (!call.at(i).is("REPLACE")) {
                throw CommandException.error("Unknown option given: " + call.at(i));
            }
            mayReplace = true;
        }
        call.expectWork(Long.MAX_VALUE); // a library's text is a program, and may take long
        var library = loadLibrary(call, call.at(call.count() - 1));
        // It is not charged while the command waits for locks.
        Functions.requireWithinHeapLimit(Functions.heapBytes(library), libraryHeapBytesMax(call));
        boolean mayReplaceExisting = mayReplace;
        return running -> addLibrary(running, library, mayReplaceExisting);
    }

    private static int sourceBytesMax(Call call) {
        return call.isReplicatedOrReplayed() ? REPLICATED_SOURCE_BYTES_MAX : ScriptCache.SOURCE_BYTES_MAX;
    }

    private long libraryHeapBytesMax(Call call) {
        if (call.dataAccess().isLoading()) {
            return Functions.HEAP_BYTES_AT_LOAD_MAX;
        }
        return call.cannotBeRefused() ? Functions.HEAP_BYTES_WHEN_REPLICATED_MAX : functions.heapBytesMax();
    }

    private void requireRoomAndNoNameClash(Call call, List<FunctionLibrary> libraries, boolean replacesAll) {
        Functions.requireWithinHeapLimit(
                functions.heapBytesAfterAdding(libraries, replacesAll), libraryHeapBytesMax(call));
        if (!replacesAll && !call.cannotBeRefused()) {
            functions.requireNoClashWithSourceOnly(libraries);
        }
    }

    private void addLibrary(Call call, FunctionLibrary library, boolean mayReplace) {
        requireRoomAndNoNameClash(call, List.of(library), false);
        functions.add(library, mayReplace);
        var journalledCommand = call.journalAs(4);
        journalledCommand.bulk("FUNCTION");
        journalledCommand.bulk("LOAD");
        journalledCommand.bulk("REPLACE");
        journalledCommand.bulk(call.at(call.count() - 1));
        call.control().markNonKeyChange();
        call.reply().bulk(library.name());
    }

    private FunctionLibrary loadLibrary(Call call, Slice source) {
        if (!call.session().isSlotMigration()) {
            return compileLibrary(call, source);
        }
        if (!Uninterruptibles.tryLockUninterruptibly(
                migrationLoadLock, LibraryLoader.MIGRATION_LOAD_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
            throw LibraryLoader.timeoutError();
        }
        try {
            return compileLibrary(call, source);
        } finally {
            migrationLoadLock.unlock();
        }
    }

    private FunctionLibrary compileLibrary(Call call, Slice source) {
        if (call.isReplicatedOrReplayed()) {
            AcceptedCodeQuota.requireHeapRoom(Math.min(source.length(), REPLICATED_SOURCE_BYTES_MAX));
        }
        var text = LuaString.wrap(ScriptQuota.copySourceToHeap(call, source, sourceBytesMax(call)));
        if (call.dataAccess().isLoading()) {
            return LibraryLoader.loadOrKeepSourceOnly(text, scriptRunner.engine(), functions);
        }
        if (call.cannotBeRefused()) {
            return LibraryLoader.loadReplicatedOrReplayed(text, scriptRunner.engine());
        }
        return call.isReplicatedOrReplayed()
                ? LibraryLoader.loadFromMigration(text, scriptRunner.engine(), timer)
                : LibraryLoader.load(text, scriptRunner.engine(), scriptMemoryBytesMax.getAsLong(), timer);
    }

    final Command functionDelete = writes("function|delete library-name", NOSCRIPT)
            .does("Removes a library of functions.")
            .since("7.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .by(this::functionDelete);

    /// Replies with OK, or with an error if there is no such library.
    void functionDelete(Call call) {
        if (!functions.remove(call.at(2).toString())) {
            throw CommandException.error("Library not found");
        }
        call.control().markNonKeyChange();
        call.reply().ok();
    }

    final Command functionFlush = writes("function|flush [ASYNC|SYNC]", NOSCRIPT)
            .does("Removes all libraries of functions.")
            .since("7.0.0", "O(N) where N is the number of functions deleted")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .by(this::functionFlush);

    /// Replies with OK.
    void functionFlush(Call call) {
        if (call.count() > 3) {
            throw CommandException.subcommandSyntaxError("function", call.at(1).toString());
        }
        if (call.count() == 3 && !call.at(2).is("ASYNC") && !call.at(2).is("SYNC")) {
            throw CommandException.error("FUNCTION FLUSH only supports SYNC|ASYNC option");
        }
        functions.clear();
        call.control().markNonKeyChange();
        call.reply().ok();
    }

    final Command functionDump = runs("function|dump", NOSCRIPT)
            .does("Returns all libraries as bytes, for FUNCTION RESTORE.")
            .since("7.0.0", "O(N) where N is the number of functions")
            .by(this::functionDump);

    /// Replies with all libraries as bytes.
    void functionDump(Call call) {
        call.memory().reserveHeap(2 * functions.totalSourceBytes());
        call.reply().bulk(dumpSerializer.apply(functions.librarySources()));
    }

    final Command functionRestore = writes("function|restore serialized-value [FLUSH|APPEND|REPLACE]", GROWS, NOSCRIPT)
            .does("Restores libraries from the bytes of FUNCTION DUMP.")
            .since("7.0.0", "O(N) where N is the number of functions on the payload")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .preparedBy(this::prepareFunctionRestore)
            .by(call -> prepareFunctionRestore(call).run(call));

    /// Loads the libraries, and returns a handler that adds all of them or none, and replies with OK.
    private Handler prepareFunctionRestore(Call call) {
        if (call.count() > 4) {
            throw CommandException.subcommandSyntaxError("function", call.at(1).toString());
        }
        boolean deletesExistingFirst = call.count() == 4 && call.at(3).is("FLUSH");
        boolean mayReplaceExisting = call.count() == 4 && call.at(3).is("REPLACE");
        if (call.count() == 4
                && !deletesExistingFirst
                && !mayReplaceExisting
                && !call.at(3).is("APPEND")) {
            throw CommandException.error(
                    "Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE.");
        }
        call.expectWork(Long.MAX_VALUE);
        var libraries = new ArrayList<FunctionLibrary>();
        long[] heapBytes = {0};
        long startedNs = System.nanoTime();
        dumpParser.read(call.at(2), sourceBytesMax(call), text -> {
            if (!call.isReplicatedOrReplayed() && System.nanoTime() - startedNs > RESTORE_TIMEOUT_NS) {
                throw LibraryLoader.timeoutError();
            }
            var library = loadLibrary(call, text);
            libraries.add(library);
            heapBytes[0] += Functions.heapBytes(library);
            Functions.requireWithinHeapLimit(heapBytes[0], libraryHeapBytesMax(call));
        });
        return running -> restoreLibraries(running, libraries, deletesExistingFirst, mayReplaceExisting);
    }

    private void restoreLibraries(
            Call call, List<FunctionLibrary> libraries, boolean deletesExistingFirst, boolean mayReplaceExisting) {
        requireRoomAndNoNameClash(call, libraries, deletesExistingFirst);
        if (deletesExistingFirst) {
            functions.replaceAll(libraries);
        } else {
            functions.addAll(libraries, mayReplaceExisting);
        }
        call.control().markNonKeyChange();
        call.reply().ok();
    }

    final Command functionList = runs("function|list [LIBRARYNAME library-name-pattern] [WITHCODE]", NOSCRIPT)
            .does("Lists libraries and their functions.")
            .since("7.0.0", "O(N) where N is the number of functions")
            .tips("nondeterministic_output_order")
            .by(this::functionList);

    /// Replies with a map for each library.
    void functionList(Call call) {
        boolean withCode = false;
        @Nullable NamePattern pattern = null;
        for (int i = 2; i < call.count(); i++) {
            if (!withCode && call.at(i).is("WITHCODE")) {
                withCode = true;
            } else if (pattern == null && call.at(i).is("LIBRARYNAME")) {
                if (++i == call.count()) {
                    throw CommandException.error("library name argument was not given");
                }
                pattern = new NamePattern(call, call.at(i), false);
            } else {
                throw CommandException.error("Unknown argument " + call.at(i));
            }
        }
        var matchingLibraries = new ArrayList<FunctionLibrary>();
        for (var library : functions.libraries()) {
            if (pattern == null || pattern.matches(call.scratch(library.name()))) {
                matchingLibraries.add(library);
            }
        }
        int longestNameLength = matchingLibraries.stream()
                .mapToInt(FunctionLibrary::longestFunctionNameLength)
                .max()
                .orElse(0);
        call.memory().reserveHeap(longestNameLength); // for the bytes of one name at a time
        call.reply().array(matchingLibraries.size());
        for (var library : matchingLibraries) {
            writeLibrary(call, library, withCode);
        }
    }

    private static void writeLibrary(Call call, FunctionLibrary library, boolean withCode) {
        var reply = call.reply();
        reply.map(withCode ? 4 : 3);
        reply.bulk("library_name");
        reply.bulk(library.name());
        reply.bulk("engine");
        reply.bulk("LUA");
        reply.bulk("functions");
        reply.array(library.functionsByName().size());
        for (var function : library.functionsByName().values()) {
            reply.map(3);
            reply.bulk("name");
            reply.bulk(function.name());
            reply.bulk("description");
            if (function.description() == null) {
                reply.nil();
            } else {
                reply.bulk(function.description().bytes());
            }
            reply.bulk("flags");
            var flags = function.flags().flagNames();
            reply.set(flags.size());
            flags.forEach(reply::simple);
        }
        if (withCode) {
            reply.bulk("library_code");
            reply.bulk(library.source().bytes());
        }
    }

    final Command functionStats = runs("function|stats", NOSCRIPT, ALLOW_BUSY)
            .does("Returns the running function, and the number of libraries and functions.")
            .since("7.0.0", "O(1)")
            .tips("nondeterministic_output", "request_policy:all_shards", "response_policy:special")
            .by(this::functionStats);

    /// Replies with a map.
    void functionStats(Call call) {
        var reply = call.reply();
        reply.map(2);
        reply.bulk("running_script");
        var runningScript = scriptRunner.longestRunning();
        if (runningScript == null) {
            reply.nil();
        } else {
            reply.map(3);
            reply.bulk("name");
            reply.bulk(runningScript.shaOrFunctionName);
            reply.bulk("command");
            reply.array(runningScript.commandArguments.size());
            runningScript.commandArguments.forEach(reply::bulk);
            reply.bulk("duration_ms");
            reply.integer((System.nanoTime() - runningScript.startedAtNs) / 1_000_000);
        }
        reply.bulk("engines");
        reply.map(1);
        reply.bulk("LUA");
        reply.map(2);
        reply.bulk("libraries_count");
        reply.integer(functions.libraryCount());
        reply.bulk("functions_count");
        reply.integer(functions.functionCount());
    }

    final Command functionKill = runs("function|kill", NOSCRIPT, ALLOW_BUSY)
            .does("Stops the running function, if it has not written.")
            .since("7.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:one_succeeded")
            .by(this::functionKill);

    /// Replies with OK once the function has been told to stop.
    void functionKill(Call call) {
        scriptRunner.kill(true);
        call.reply().ok();
    }

    final Command functionHelp = runs("function|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("7.0.0", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
