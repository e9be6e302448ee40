package io.redpoll.node.scripting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The values that a library keeps between calls. The first call of a function runs on a worker thread, and later calls
/// run on the event loop of their client, so these values pass from thread to thread.
class LibraryStateTest {
    private static final int CLIENTS = 4;

    /// With an argument, announces its start, and runs until a client subscribes to a pattern.
    private static final String SLOW_IF_ASKED = "if args[1] then redis.call('publish', 'begun', '')"
            + " while redis.call('pubsub', 'numpat') == 0 do end end ";

    private Node node;
    private RespClient client;

    @BeforeEach
    void start() throws IOException {
        node = TestServers.start("--io-threads", "2");
        client = new RespClient(node.port());
    }

    @AfterEach
    void stop() throws IOException {
        client.close();
        node.close();
    }

    /// Loads a library with some variables, and a function `f(keys, args)` with this body.
    private void load(String variables, String body) throws IOException {
        var text = "#!lua name=lib\\n%s redis.register_function('f', function(keys, args) %s end)"
                .formatted(variables, body.replace('\n', ' '));
        assertEquals("$lib", client.ask("FUNCTION LOAD REPLACE \"" + text + "\""));
    }

    private interface Round {
        void run(RespClient threadClient, int number) throws IOException;
    }

    /// Runs several clients at the same time. Each has a key `key<number>`, whose value is its number.
    private void concurrently(int rounds, Round round) throws Exception {
        try (var threads = Executors.newFixedThreadPool(CLIENTS)) {
            var results = new ArrayList<Future<?>>();
            for (int i = 0; i < CLIENTS; i++) {
                int number = i;
                results.add(threads.submit(() -> {
                    try (var threadClient = new RespClient(node.port())) {
                        threadClient.ask("SET key%d %d".formatted(number, number));
                        for (int done = 0; done < rounds; done++) {
                            round.run(threadClient, number);
                        }
                    }
                    return true;
                }));
            }
            for (var result : results) {
                result.get();
            }
        }
    }

    @Test
    void everyThreadHasTheSameLibraryFunctions() throws Exception {
        load("local kept", """
                kept = kept or _G
                for name, value in pairs(_G) do
                  if kept[name] ~= value then return name end
                end
                return 'same'""");
        concurrently(20, (threadClient, _) -> assertEquals("$same", threadClient.ask("FCALL f 0")));
    }

    @Test
    void storedRedisCallDoesNotDisturbScriptsOnOtherThreads() throws Exception {
        var body = """
                for i = 1, 20 do
                  if call('get', keys[1]) ~= args[1] or not check('get', keys[1]) then return 'wrong' end
                end
                return 'right'""".replace('\n', ' ');
        load("local call, check", "call, check = call or redis.call, check or redis.acl_check_cmd " + body);
        var script = "local call, check, keys, args = redis.call, redis.acl_check_cmd, KEYS, ARGV " + body;
        concurrently(300, (threadClient, number) -> {
            var command = number < 2 ? "FCALL f" : "EVAL \"" + script + "\"";
            assertEquals("$right", threadClient.ask("%s 1 key%d %d".formatted(command, number, number)));
        });
    }

    @Test
    void storedFunctionsAndCoroutinesUseTheCurrentCallersPermissions() throws IOException {
        load("local get", """
                get = get or coroutine.wrap(function(key)
                  local pcall = redis.pcall
                  while true do key = coroutine.yield(pcall('get', key)) end
                end)
                return get(args[1])""");
        client.ask("SET secret 1");
        client.ask("ACL SETUSER guest on nopass ~public +@all");
        assertEquals("$1", client.ask("FCALL f 0 secret"));
        client.ask("AUTH guest any");
        var refused = client.ask("FCALL f 0 secret");
        assertTrue(refused.startsWith("-") && refused.contains("access"), refused);
    }

    @Test
    void storedTableIsNotChangedWhileItIsConvertedToAReply() throws Exception {
        load("local kept = {}", "for i = 1, 2000 do kept[i] = args[1] end return kept");
        concurrently(100, (threadClient, number) -> {
            var reply = threadClient.ask("FCALL f 1 key%d %d".formatted(number, number));
            assertEquals("", reply.replaceAll("[\\[\\]$, " + number + "]", ""), "values of other clients");
        });
    }

    @Test
    void cjsonSettingsApplyOnEveryThread() throws Exception {
        client.ask("EVAL \"cjson.encode_number_precision(3)\" 0");
        concurrently(
                20,
                (threadClient, _) -> assertEquals("$0.333", threadClient.ask("EVAL \"return cjson.encode(1/3)\" 0")));
    }

    @Test
    void cjsonSettingThatAScriptRestoresIsNotSeenByOthers() throws Exception {
        concurrently(
                100,
                (threadClient, number) -> assertEquals(
                        "$0." + "3".repeat(number + 1),
                        threadClient.ask(
                                ("EVAL \"cjson.encode_number_precision(ARGV[1]) for i = 1, 50 do redis.call('ping') end"
                                                + " local text = cjson.encode(1/3) cjson.encode_number_precision(14)"
                                                + " return text\" 0 %d")
                                        .formatted(number + 1))));
    }

    @Test
    void storedCoroutineCountsTowardsTheCurrentCallersMemory() throws IOException {
        load("local step", """
                step = step or coroutine.wrap(function()
                  local function deep(n) if n == 0 then return 0 end return 1 + deep(n - 1) end
                  coroutine.yield(0)
                  local before = collectgarbage('count')
                  deep(5000)
                  return collectgarbage('count') - before > 100
                end)
                return step()""");
        assertEquals(":0", client.ask("FCALL f 0"));
        assertEquals(":1", client.ask("FCALL f 0"));
    }

    @Test
    void functionThatChangedAVariableDoesNotRestartForAnUndeclaredKey() throws IOException {
        load("local calls = 0", "calls = calls + 1 if args[1] then redis.call('get', args[1]) end return calls");
        assertEquals(":1", client.ask("FCALL f 1 declared"));
        assertEquals(":2", client.ask("FCALL f 1 declared other"));
    }

    @Test
    void functionThatChangedATableDoesNotRestartOnAWorkerThread() throws IOException {
        load("local state = {count = {0}}", """
                state.count[1] = state.count[1] + 1
                if args[1] == 'wait' then
                  local start = os.clock()
                  while os.clock() - start < 0.05 do end
                elseif args[1] then
                  redis.call('sort', keys[1])
                end
                return state.count[1]""");
        client.ask("EVAL \"for i = 1, 50000 do redis.call('rpush', 'list', i) end\" 0");
        int calls = 0;
        for (var slowMode : new String[] {"wait", "sort"}) {
            for (int i = 0; i < 50; i++) {
                assertEquals(":" + ++calls, client.ask("FCALL f 1 list"));
            }
            assertEquals(":" + ++calls, client.ask("FCALL f 1 list " + slowMode));
        }
    }

    @Test
    void libraryLoadDoesNotDependOnTableHashCodes() throws IOException {
        var variables = """
                local lengths = {}
                for i = 1, 200 do
                    local key = {}
                    local t = {nil, nil, nil, 1, [key] = 1, [{}] = 1, [{}] = 1, [{}] = 1}
                    t[key] = nil
                    t[{}] = 1
                    lengths[#t] = true
                end""";
        load(variables.replace('\n', ' '), "local n = 0 for _ in pairs(lengths) do n = n + 1 end return n");

        assertEquals(":1", client.ask("FCALL f 0"));
    }

    @Test
    void callThatWaitsForAReplacedLibraryRunsTheNewOne() throws Exception {
        var body = SLOW_IF_ASKED + "return '%s'";
        load("", body.formatted("old"));
        try (var slow = new RespClient(node.port());
                var waiting = new RespClient(node.port())) {
            beginSlowCall(slow);
            waiting.send("FCALL f 0");
            assertTrue(waiting.isSilentFor(100));

            load("", body.formatted("new"));
            client.ask("PSUBSCRIBE end");

            assertEquals("$old", slow.read());
            assertEquals("$new", waiting.read());
        }
    }

    @Test
    void replacedLibraryCountsAsUsedMemoryUntilItsCallEnds() throws Exception {
        var body =
                "text = text or ('x'):rep(%d) %s return 1".formatted(Functions.HEAP_BYTES_MAX / 3 * 2, SLOW_IF_ASKED);
        load("local text", body);
        try (var slow = new RespClient(node.port())) {
            beginSlowCall(slow);

            load("local text", body);
            client.ask("FCALL f 0");
            assertEquals("-ERR library lib uses too much memory: load it again", client.ask("FCALL f 0"));

            client.ask("FUNCTION KILL");
            slow.read();
            load("local text", body);
            client.ask("FCALL f 0");
            assertEquals(":1", client.ask("FCALL f 0"));
        }
    }

    /// Only the first call of a function locks all slots.
    private void beginSlowCall(RespClient slow) throws IOException {
        slow.ask("FCALL f 0");
        try (var listener = new RespClient(node.port())) {
            listener.ask("SUBSCRIBE begun");
            slow.send("FCALL f 0 slow");
            listener.read();
        }
    }
}
