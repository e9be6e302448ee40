package io.redpoll.node.scripting;

import com.google.common.base.Ascii;
import io.redpoll.lua.CapturedVariables;
import io.redpoll.lua.HostCall;
import io.redpoll.lua.HostFunction;
import io.redpoll.lua.LuaCode;
import io.redpoll.lua.LuaError;
import io.redpoll.lua.LuaFunction;
import io.redpoll.lua.LuaNumbers;
import io.redpoll.lua.LuaStopped;
import io.redpoll.lua.LuaString;
import io.redpoll.lua.LuaSyntaxError;
import io.redpoll.lua.LuaTable;
import io.redpoll.node.command.ScriptFlags;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Slice;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Creates a library from its source text: runs the text once, with `redis.register_function` as its only access to the
/// server. Each library has its own loader, used by one thread.
final class LibraryLoader {
    private static final Logger LOG = Logger.getLogger(LibraryLoader.class.getName());

    /// The time limit for loading a library, as in Redis (functions.c).
    private static final long LOAD_TIMEOUT_MS = 500;

    /// The source of a slot migration has loaded the library within that limit, but this machine may be busy.
    static final long MIGRATION_LOAD_TIMEOUT_MS = 20 * LOAD_TIMEOUT_MS;

    /// More than the heap, because a table may take only a fifth of what a run counts for it.
    private static final long REPLAYED_MEMORY_BYTES_MAX =
            5 * Runtime.getRuntime().maxMemory();

    /// The approximate heap memory of a function's entry, without its texts and its code.
    private static final int FUNCTION_OVERHEAD_BYTES = 400;

    private static final Pattern NAME_PATTERN = Pattern.compile("[A-Za-z0-9_]+");
    private static final String INVALID_NAME_MESSAGE_SUFFIX =
            " can only contain letters, numbers, or underscores(_) and must be at least one character long";
    private static final String REGISTER_FUNCTION_NAME = "redis.register_function";

    private final Map<String, FunctionLibrary.Function> registeredFunctions = new LinkedHashMap<>();

    /// Whether another server, or this one before a restart, has accepted the library.
    private final boolean isReplicatedOrReplayed;

    /// Null without a time limit.
    private final @Nullable ScheduledExecutorService timeoutTimer;

    private boolean acceptsRegistrations = true;

    /// The heap memory of the registered functions' entries, with their names and descriptions.
    private long functionMetadataBytes;

    private LibraryLoader(boolean isReplicatedOrReplayed, @Nullable ScheduledExecutorService timeoutTimer) {
        this.isReplicatedOrReplayed = isReplicatedOrReplayed;
        this.timeoutTimer = timeoutTimer;
    }

    /// Loads a library that a master has accepted. It has no time limit, because a busy machine must not make a node
    /// refuse its files or its master's data.
    ///
    /// @throws CommandException if the text is not a library; [CommandException#NEEDS_TOO_MUCH_MEMORY] if the heap
    ///     is full
    static FunctionLibrary loadReplicatedOrReplayed(LuaString source, ScriptEngine engine) {
        return new LibraryLoader(true, null).load(source, engine, REPLAYED_MEMORY_BYTES_MAX);
    }

    /// Like [#loadReplicatedOrReplayed], with a generous time limit, because a slot migration can be refused.
    static FunctionLibrary loadFromMigration(LuaString source, ScriptEngine engine, ScheduledExecutorService timer) {
        return new LibraryLoader(true, timer).load(source, engine, REPLAYED_MEMORY_BYTES_MAX);
    }

    /// Like [#loadReplicatedOrReplayed], but if the heap is full, the result has no functions and only keeps the
    /// text.
    static FunctionLibrary loadOrKeepSourceOnly(LuaString source, ScriptEngine engine, Functions existingFunctions) {
        try {
            var library = loadReplicatedOrReplayed(source, engine);
            if (existingFunctions.heapBytesAfterAdding(List.of(library), false)
                    <= Functions.COMPILED_BYTES_AT_LOAD_MAX) {
                return library;
            }
        } catch (CommandException e) {
            if (e != CommandException.NEEDS_TOO_MUCH_MEMORY) {
                throw e;
            }
        }
        LOG.warning("The heap has no room to load a library. Its text is kept, but FUNCTION LIST shows it without"
                + " functions until you load it again, or restart with more memory");
        return sourceOnlyLibrary(source);
    }

    /// @param timer stops the library's code if loading takes too long
    /// @throws CommandException if the text is not a library
    static FunctionLibrary load(
            LuaString source, ScriptEngine engine, long memoryBytesMax, ScheduledExecutorService timer) {
        return new LibraryLoader(false, timer).load(source, engine, memoryBytesMax);
    }

    static CommandException timeoutError() {
        return CommandException.error("Error registering functions: FUNCTION LOAD timeout");
    }

    private static FunctionLibrary sourceOnlyLibrary(LuaString source) {
        return new FunctionLibrary(
                parseLibraryName(source, firstLineEnd(source)),
                source,
                Map.of(),
                new ReentrantLock(),
                new LibraryMemory(List.of(), 0),
                new CapturedVariables(List.of()));
    }

    private static int firstLineEnd(LuaString source) {
        int firstLineEnd = 0;
        while (firstLineEnd < source.length() && source.byteAt(firstLineEnd) != '\n') {
            firstLineEnd++;
        }
        if (firstLineEnd > Slice.TEXT_BYTES_MAX) {
            throw CommandException.error("Invalid library metadata");
        }
        return firstLineEnd;
    }

    private static String parseLibraryName(LuaString source, int firstLineEnd) {
        var line = source.substring(0, firstLineEnd).toString();
        if (!line.startsWith("#!")) {
            throw CommandException.error("Missing library metadata");
        }
        if (firstLineEnd == source.length()) {
            throw CommandException.error("Invalid library metadata");
        }
        var words = List.of(line.stripTrailing().split("[ \t\r]+", ScriptFlags.SHEBANG_WORDS_MAX));
        @Nullable String name = null;
        for (var word : words.subList(1, words.size())) {
            if (!Ascii.toLowerCase(word).startsWith("name=")) {
                throw CommandException.error("Invalid metadata value given: " + word);
            }
            if (name != null) {
                throw CommandException.error("Invalid metadata value, name argument was given multiple times");
            }
            name = unquoted(word.substring("name=".length()));
        }
        if (name == null) {
            throw CommandException.error("Library name was not given");
        }
        if (!NAME_PATTERN.matcher(name).matches()) {
            throw CommandException.error("Library names" + INVALID_NAME_MESSAGE_SUFFIX);
        }
        var engine = words.getFirst().substring("#!".length());
        if (!engine.equalsIgnoreCase("lua")) {
            throw CommandException.error("Engine '" + engine + "' not found");
        }
        return name;
    }

    private static String unquoted(String word) {
        boolean isQuoted = word.length() >= 2 && word.startsWith("\"") && word.endsWith("\"");
        return isQuoted ? word.substring(1, word.length() - 1) : word;
    }

    private FunctionLibrary load(LuaString source, ScriptEngine engine, long memoryBytesMax) {
        if (isReplicatedOrReplayed) {
            AcceptedCodeQuota.requireHeapRoom(source.length());
        }
        int bodyStart = firstLineEnd(source);
        var name = parseLibraryName(source, bodyStart);
        LuaCode code;
        try {
            code = ScriptQuota.compile(
                    source.substring(bodyStart, source.length()), "@user_function", isReplicatedOrReplayed);
        } catch (LuaSyntaxError error) {
            throw CommandException.error("Error compiling function: " + error.text());
        }
        var run = engine.newLibraryLoadRun(memoryBytesMax, new HostFunction(this::registerFunction));
        var replayQuota = new AcceptedCodeQuota();
        if (isReplicatedOrReplayed) {
            run.setQuota(replayQuota, 0);
        } else {
            engine.memoryQuota.applyTo(run);
        }
        long timeoutMs = isReplicatedOrReplayed ? MIGRATION_LOAD_TIMEOUT_MS : LOAD_TIMEOUT_MS;
        var timeoutTask =
                timeoutTimer == null ? null : timeoutTimer.schedule(run::stop, timeoutMs, TimeUnit.MILLISECONDS);
        try {
            code.execute(run);
        } catch (LuaError error) {
            if (replayQuota.hasRefusedAllocation()) {
                throw CommandException.NEEDS_TOO_MUCH_MEMORY;
            }
            throw CommandException.ofLatin1("ERR Error registering functions: " + ScriptEngine.errorMessage(error));
        } catch (LuaStopped stopped) {
            throw timeoutError();
        } finally {
            if (timeoutTask != null) {
                timeoutTask.cancel(false);
            }
            engine.memoryQuota.releaseAll();
            replayQuota.releaseAll();
            acceptsRegistrations = false;
        }
        if (registeredFunctions.isEmpty()) {
            throw CommandException.error("No functions registered");
        }
        var bodies = registeredFunctions.values().stream()
                .map(FunctionLibrary.Function::body)
                .toList();
        return new FunctionLibrary(
                name,
                source,
                registeredFunctions,
                new ReentrantLock(),
                new LibraryMemory(bodies, functionMetadataBytes),
                new CapturedVariables(bodies));
    }

    private void registerFunction(HostCall call) {
        if (call.argumentCount() < 1 || call.argumentCount() > 2) {
            throw luaError(call, "wrong number of arguments to " + REGISTER_FUNCTION_NAME);
        }
        if (!acceptsRegistrations) {
            throw luaError(call, REGISTER_FUNCTION_NAME + " can only be called on FUNCTION LOAD command");
        }
        var function = call.argumentCount() == 1 ? parseNamedArguments(call) : parsePositionalArguments(call);
        if (!NAME_PATTERN.matcher(function.name()).matches()) {
            throw luaError(call, "Library names" + INVALID_NAME_MESSAGE_SUFFIX); // the same words as in Redis
        }
        if (registeredFunctions.putIfAbsent(Ascii.toLowerCase(function.name()), function) != null) {
            throw luaError(call, "Function already exists in the library");
        }
    }

    private FunctionLibrary.Function parsePositionalArguments(HostCall call) {
        var name = call.run().asString(call.at(1));
        if (name == null) {
            throw luaError(call, "first argument to " + REGISTER_FUNCTION_NAME + " must be a string");
        }
        if (!(call.at(2) instanceof LuaFunction body)) {
            throw luaError(call, "second argument to " + REGISTER_FUNCTION_NAME + " must be a function");
        }
        return createFunction(call, name, body, ScriptFlags.DECLARED_WITHOUT_FLAGS, null);
    }

    private FunctionLibrary.Function parseNamedArguments(HostCall call) {
        if (!(call.at(1) instanceof LuaTable namedArguments)) {
            throw luaError(
                    call,
                    "calling " + REGISTER_FUNCTION_NAME
                            + " with a single argument is only applicable to Lua table (representing named arguments).");
        }
        @Nullable LuaString name = null;
        @Nullable LuaString description = null;
        @Nullable LuaFunction body = null;
        var flags = ScriptFlags.DECLARED_WITHOUT_FLAGS;
        for (int slot = namedArguments.nextOccupiedSlot(-1); slot >= 0; slot = namedArguments.nextOccupiedSlot(slot)) {
            var key = LuaNumbers.asString(namedArguments.keyAt(slot));
            if (key == null) {
                throw luaError(call, "named argument key given to " + REGISTER_FUNCTION_NAME + " is not a string");
            }
            var value = namedArguments.valueAt(slot);
            switch (ScriptEngine.toLatin1(key)) {
                case "function_name" -> name = requireString(call, key, value);
                case "description" -> description = requireString(call, key, value);
                case "callback" -> {
                    if (!(value instanceof LuaFunction function)) {
                        throw luaError(
                                call, "callback argument given to " + REGISTER_FUNCTION_NAME + " must be a function");
                    }
                    body = function;
                }
                case "flags" -> flags = parseFlags(call, value);
                default -> throw luaError(call, "unknown argument given to " + REGISTER_FUNCTION_NAME);
            }
        }
        if (name == null) {
            throw luaError(call, REGISTER_FUNCTION_NAME + " must get a function name argument");
        }
        if (body == null) {
            throw luaError(call, REGISTER_FUNCTION_NAME + " must get a callback argument");
        }
        return createFunction(call, name, body, flags, description);
    }

    private FunctionLibrary.Function createFunction(
            HostCall call, LuaString name, LuaFunction body, ScriptFlags flags, @Nullable LuaString description) {
        // A name is also kept in lower case. Decoding it as UTF-8 could take four times its size.
        long bytes = FUNCTION_OVERHEAD_BYTES + 2L * name.length() + (description == null ? 0 : description.length());
        if (!isReplicatedOrReplayed && functionMetadataBytes + bytes > Functions.HEAP_BYTES_MAX) {
            throw luaError(call, "the functions' names and descriptions take too much memory");
        }
        call.run().retainFunction(body, bytes);
        functionMetadataBytes += bytes;
        return new FunctionLibrary.Function(
                new String(name.bytes(), StandardCharsets.ISO_8859_1), body, flags, description, new ScriptHistory());
    }

    private static LuaString requireString(HostCall call, LuaString key, @Nullable Object value) {
        if (value instanceof LuaString text) {
            return text;
        }
        throw luaError(call, key + " argument given to " + REGISTER_FUNCTION_NAME + " must be a string");
    }

    private static ScriptFlags parseFlags(HostCall call, @Nullable Object value) {
        if (!(value instanceof LuaTable table)) {
            throw luaError(
                    call,
                    "flags argument to " + REGISTER_FUNCTION_NAME + " must be a table representing function flags");
        }
        var flags = ScriptFlags.DECLARED_WITHOUT_FLAGS;
        for (int i = 1; table.get(i) != null; i++) {
            if (!(table.get(i) instanceof LuaString word)) {
                throw luaError(call, "unknown flag given");
            }
            try {
                flags = flags.withFlag(ScriptEngine.toLatin1(word));
            } catch (IllegalArgumentException unknown) {
                throw luaError(call, "unknown flag given");
            }
        }
        return flags;
    }

    private static LuaError luaError(HostCall call, String message) {
        return RedisLibrary.luaError(call, message);
    }
}
