package io.redpoll.node.scripting;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.persistence.NodeProcess;
import io.redpoll.testing.Needs;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.Rotates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Scripts and libraries in a container of 256 MiB. The tests share one node.
@Needs(PROCESS)
class SmallHeapScriptsTest {
    private static NodeProcess node;
    private static RespClient client;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        node = NodeProcess.limitedTo(256, directory);
        client = new RespClient(node.port);
    }

    @AfterEach
    void assertNodeStillRuns() throws IOException {
        assertEquals("+OK", client.ask("FUNCTION FLUSH"));
    }

    @AfterAll
    static void stop() throws IOException {
        node.close();
        client.close();
    }

    private static String eval(String script) throws IOException {
        return client.ask("EVAL \"" + script.replace('\n', ' ') + "\" 0");
    }

    @Test
    void valuesReferencedOnlyFromJavaCannotFillTheHeap() throws IOException {
        assertEquals(":1", eval("""
                local nested = setmetatable({}, {})
                local key
                getmetatable(nested).__index = function(_, outer)
                    outer = nil
                    key()
                    local own = ('x'):rep(1000):rep(2000)
                    key = function() own = nil end
                    return nested[own]
                end
                key = function() end
                pcall(function() return nested.x end)
                return 1"""));
    }

    @Test
    void metamethodOperandsCountAsMemoryUntilItReturns() throws IOException {
        var reply = eval("""
                local mt, depth, clear, step = {}, 0
                local other = setmetatable({}, mt)
                mt.__le = function(a, b) a = nil clear() step() return true end
                local function make() return setmetatable({string.rep('x', 250000)}, mt) end
                step = function()
                    depth = depth + 1
                    if depth > 80 then return end
                    local x = make()
                    do local a, b, c, d, e, f, g = 0, 0, 0, 0, 0, 0, 0 end
                    clear = function() x = nil end
                    local _ = x <= other
                end
                step()
                return 1""");
        assertTrue(reply.contains("not enough memory"), reply);
    }

    /// A library with a function of the same name.
    private static String library(String name, String variables, String body) {
        return "#!lua name=%s\n%s redis.register_function('%s', function() %s end)"
                .formatted(name, variables, name, body);
    }

    @Test
    @Rotates
    void libraryFromAFileIsNotBoundByTheLimitsForClients(@TempDir Path directory) throws IOException {
        var variables = "--" + "x".repeat(1 << 20) + "\nlocal s = 'x' for i = 1, 21 do s = s .. s end"
                + " redis.register_function{function_name = 'f', callback = function() end, description = s}";
        var text = library("large", variables, "return #s");
        var tooLarge = library("huge", "local t = {" + "function(...)end,".repeat(280_000) + "}", "");
        Files.writeString(directory.resolve("appendonly.aof"), loadCommand(tooLarge) + loadCommand(text));

        try (var other = NodeProcess.limitedTo(256, directory, "--appendonly", "yes", "--script-memory-limit", "1mb");
                var own = new RespClient(other.port)) {
            assertEquals(":2097152", own.ask("FCALL large 0 " + "x".repeat(600_000)));
            assertEquals(":2097152", own.ask("FCALL large 0"), "after its memory was measured again");
        }
    }

    @Test
    @Rotates
    void nodeStartsDespiteALibraryThatWouldLaterFillTheHeap(@TempDir Path directory) throws IOException {
        var variables = """
                local tables = {}
                local function make(n, ...)
                    if n < 1000 then return make(n + 1, true, true, true, true, true, true, true, true, ...) end
                    for j = 1, 385 do tables[j] = {...} end
                end
                make(0)
                for j = 1, #tables do local t = tables[j] for i = 1, #t do t[i] = i end end""";
        Files.writeString(directory.resolve("appendonly.aof"), loadCommand(library("numbers", variables, "")));

        try (var other = NodeProcess.limitedTo(256, directory, "--appendonly", "yes");
                var own = new RespClient(other.port)) {
            var libraries = own.ask("FUNCTION LIST");
            assertTrue(libraries.contains("numbers"), libraries);
        }
    }

    private static String loadCommand(String text) {
        return "*3\r\n$8\r\nFUNCTION\r\n$4\r\nLOAD\r\n$" + text.length() + "\r\n" + text + "\r\n";
    }

    private static String load(String name, String variables, String body) throws IOException {
        return client.ask("FUNCTION LOAD \"" + library(name, variables, body).replace("\n", "\\n") + "\"");
    }

    @Test
    void libraryWithALongSourceDoesNotPreventUnloadingOthers() throws IOException {
        assertEquals("$long", load("long", "--" + "x".repeat(400_000) + "\n", ""));
        for (int i = 0; i < 20; i++) {
            assertEquals("$f" + i, load("f" + i, "local s", "s = ('x'):rep(390000)"));
        }

        for (int i = 0; i < 20; i++) {
            client.ask("FCALL f" + i + " 0");
        }

        assertTrue(client.infoNumber("mem_heap_functions") < 3 << 20);
    }

    @Test
    void shrunkLibraryCountsWithTheSizeItNeedsAtRestart() throws IOException {
        var variables = "local s = 'x' for i = 1, 20 do s = s .. s end";
        assertEquals("$first", load("first", variables, "s = #s:upper()"));
        client.ask("FCALL first 0");

        assertTrue(load("second", variables, "return s").contains("too much memory"));
    }

    @Test
    void variablesOfOtherFunctionsCountTowardsTheLimitOfARun() throws IOException {
        var variables =
                "local head = {} local tail = head redis.register_function('keep', function() return #head end)";
        load("grow", variables, "for i = 1, 60 do tail[1] = {false, ('x'):rep(1e5) .. i} tail = tail[1] end return 1");
        var limit = client.ask("CONFIG GET script-memory-limit").replaceAll("\\D", "");
        client.ask("CONFIG SET script-memory-limit 2mb");

        var reply = client.ask("FCALL grow 0");

        assertEquals("+OK", client.ask("CONFIG SET script-memory-limit " + limit));
        assertTrue(reply.contains("not enough memory"), reply);
    }

    @Test
    void trackedKeysAreLimitedWithoutMaxmemory() throws IOException {
        client.ask("CONFIG SET maxmemory 0");
        client.ask("CLIENT TRACKING ON");

        eval("local s = ('x'):rep(500) for i = 1, 70000 do redis.call('get', s .. i) end");

        long keys = client.infoNumber("tracking_total_keys");
        client.ask("CLIENT TRACKING OFF");
        assertTrue(keys < 60_000, keys + " keys");
    }

    @Test
    void deepestScriptFitsIntoTheStackOfItsThread() throws IOException {
        assertEquals(":190", eval("""
                local wide = loadstring([[local f f = function(n, g)
                    if n == 0 then g() else f(n - 1, g) end
                    if n < 0 then g(]] .. ('n,'):rep(240) .. [[n) end
                end return f]])()
                for i = 1, 2000 do wide(0, os.clock) end
                local untilCompiled = os.clock() + 1
                while os.clock() < untilCompiled do end
                local depth = 0
                local function nest()
                    depth = depth + 1
                    if depth < 190 then string.gsub('x', 'x', nest) end
                end
                wide(149, nest)
                return depth"""));
    }

    @Test
    void compilerCannotFillTheHeap() throws IOException {
        var names = IntStream.range(0, 10_000).mapToObj(i -> "a" + i).collect(Collectors.joining(","));

        var reply = eval("function f() ".repeat(190) + "return {" + names + "}" + " end".repeat(190));

        assertTrue(reply.startsWith("-OOM"), reply);
    }

    @Test
    void slowLibraryWithoutLoopsOrCallsTimesOut() throws IOException {
        var text = library("slow", "local s = '1' for i = 1, 21 do s = s .. s end", "") + " s = s" + "+s".repeat(2000);

        var reply = client.ask("FUNCTION LOAD \"" + text.replace("\n", "\\n") + "\"");

        assertTrue(reply.endsWith("FUNCTION LOAD timeout"), reply);
    }
}
