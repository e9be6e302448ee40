package io.redpoll.node.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.Node;
import io.redpoll.node.TestServers;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Families;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.command.RandomCalls;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import io.redpoll.testing.RespClient;
import io.redpoll.testing.RespCommands;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Every command is refused to a user without the permission, however it is sent: nothing is read, changed or returned,
/// and the ACL log has an entry. The calls are generated from the syntax of all commands.
class PermissionTest {
    private static final String NO_KEY = "No permissions to access a key";
    private static final String IN_SCRIPT = "ERR ACL failure in script: ";
    private static final int ATTEMPTS = 50;

    /// A script with much larger arguments would be refused for lack of memory, before it can call the command.
    private static final int CALL_BYTES_MAX = 1 << 20;

    /// As in Redis, `unpack` returns fewer than 8,000 values.
    private static final int CALL_WORDS_MAX = 7_000;

    private static final CommandTable TABLE = Families.table();

    private static Node node;
    private static RespClient admin;
    private static RespClient peer;

    private final RandomCalls calls = new RandomCalls(TABLE, List.of(new byte[20]), new SplittableRandom(Seed.get()));

    enum Form {
        ALONE,
        TRANSACTION,
        SCRIPT,
        SCRIPT_IN_TRANSACTION,
        FUNCTION;

        boolean isScript() {
            return this != ALONE && this != TRANSACTION;
        }
    }

    @BeforeAll
    static void start() throws IOException {
        node = TestServers.start("--enable-debug-command", "yes");
        admin = new RespClient(node.port());
        admin.ask("FUNCTION LOAD \"#!lua name=l\\nredis.register_function('run',"
                + " function(k, a) return redis.call(unpack(a)) end)\"");
        admin.ask("ACL SETUSER limited on nopass +@all &*");
        peer = new RespClient(node.port());
        assertEquals("+OK", peer.ask("AUTH limited x"));
    }

    @AfterAll
    static void stop() throws IOException {
        admin.close();
        peer.close();
        node.close();
    }

    @BeforeEach
    void fill() throws IOException {
        admin.ask("FLUSHALL");
        for (int i = 0; i < 8; i++) {
            admin.ask("SET string:" + i + " 1");
            admin.ask("RPUSH list:" + i + " 1 2");
            admin.ask("SADD set:" + i + " 1 2");
            admin.ask("ZADD zset:" + i + " 1 1");
            admin.ask("HSET hash:" + i + " 1 1");
            admin.ask("XADD stream:" + i + " * 1 1");
        }
    }

    @ParameterizedTest
    @EnumSource(Form.class)
    void commandIsRefusedWithoutPermissionForItsKeys(Form form) throws IOException {
        admin.ask("ACL SETUSER limited +@all resetkeys");
        var digest = admin.ask("DEBUG DIGEST");
        for (var command : TABLE.allCommands()) {
            var call = command.hasKeys() && isFor(command, form) ? callWithKeys(command) : null;
            if (call == null) {
                continue;
            }
            admin.ask("ACL LOG RESET");
            var reply = run(call, form);
            assertTrue(
                    reply.contains((form.isScript() ? IN_SCRIPT : "-NOPERM ") + NO_KEY),
                    () -> text(call) + ": " + reply);
            assertTrue(admin.ask("ACL LOG").contains("$reason, $key"), () -> text(call) + " is not in the log");
        }
        assertEquals(digest, admin.ask("DEBUG DIGEST"));
    }

    @ParameterizedTest
    @EnumSource(Form.class)
    void commandIsRefusedWithoutPermissionToRunIt(Form form) throws IOException {
        var digest = admin.ask("DEBUG DIGEST");
        for (var command : TABLE.allCommands()) {
            if (!isFor(command, form) || command.hasSubcommands() || command.has(Flag.NO_AUTH)) {
                continue;
            }
            if (admin.ask("COMMAND INFO " + command.name).equals("[$nil]")) {
                continue; // only nodes of a cluster have it
            }
            assertEquals("+OK", admin.ask("ACL SETUSER limited +@all ~* -" + command.name));
            admin.ask("ACL LOG RESET");
            var call = call(command);
            var reply = run(call, form);
            var prefix =
                    command.name.equals("exec") ? "-EXECABORT Transaction discarded because of: NOPERM " : "-NOPERM ";
            var expected = (form.isScript() ? IN_SCRIPT : prefix) + "User limited has no permissions to run the '"
                    + command.name + "' command";
            assertTrue(reply.contains(expected), () -> text(call) + ": " + reply);
            assertTrue(admin.ask("ACL LOG").contains("$object, $" + command.name), () -> text(call));
        }
        assertEquals(digest, admin.ask("DEBUG DIGEST"));
    }

    private static boolean isFor(Command command, Form form) {
        return switch (form) {
            case ALONE -> true;
            case TRANSACTION ->
                !command.has(Flag.NO_MULTI)
                        && !List.of("multi", "exec", "discard", "watch").contains(command.name);
            default ->
                !command.has(Flag.NOSCRIPT) && command.subcommands().isEmpty() && command.parentCommand() == null;
        };
    }

    /// A call with keys that the command reads or writes; null if there is none.
    private @Nullable List<byte[]> callWithKeys(Command command) {
        var positions = new KeyPositions();
        for (int i = 0; i < ATTEMPTS; i++) {
            var call = call(command);
            command.findKeys(new Words(call), positions);
            for (int key = 0; key < positions.count(); key++) {
                if (positions.accessOf(key) != KeyAccess.NAMES) {
                    return call;
                }
            }
        }
        return null;
    }

    private List<byte[]> call(Command command) {
        var call = calls.of(command);
        while (!command.acceptsArgumentCount(call.size())
                || call.size() > CALL_WORDS_MAX
                || !text(call).startsWith(command.name.replace('|', ' '))
                || RespCommands.encodeWords(call).length > CALL_BYTES_MAX) {
            call = calls.of(command);
        }
        return call;
    }

    private record Words(List<byte[]> words) implements Arguments {
        @Override
        public int count() {
            return words.size();
        }

        @Override
        public Slice at(int index) {
            return Slice.of(words.get(index));
        }
    }

    private static String run(List<byte[]> call, Form form) throws IOException {
        boolean isTransaction = form == Form.TRANSACTION || form == Form.SCRIPT_IN_TRANSACTION;
        if (isTransaction) {
            peer.ask("MULTI");
        }
        var words = new ArrayList<>(begin(form));
        words.addAll(call);
        peer.sendRaw(RespCommands.encodeWords(words));
        var reply = peer.read();
        return isTransaction ? reply + " " + peer.ask("EXEC") : reply;
    }

    private static List<byte[]> begin(Form form) {
        var words = switch (form) {
            case SCRIPT, SCRIPT_IN_TRANSACTION -> List.of("EVAL", "return redis.call(unpack(ARGV))", "0");
            case FUNCTION -> List.of("FCALL", "run", "0");
            default -> List.<String>of();
        };
        return words.stream()
                .map(word -> word.getBytes(StandardCharsets.US_ASCII))
                .toList();
    }

    private static String text(List<byte[]> call) {
        var words = call.stream().map(word -> new String(word, StandardCharsets.ISO_8859_1));
        return String.join(" ", words.limit(20).toList());
    }
}
