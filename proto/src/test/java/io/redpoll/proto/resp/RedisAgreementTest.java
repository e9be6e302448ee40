package io.redpoll.proto.resp;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import io.redpoll.testing.RedisServer;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Compares errors and inline commands with the replies of the installed redis-server.
///
/// Our reader is stricter in a few cases, which do not occur with real clients:
/// - Redis skips the two bytes after a bulk string, and the one after the CR of a number, without looking.
/// - Redis waits for the end of a line of up to 64 KiB before it finds that it is not a number ("too big mbulk count
///   string" and "too big bulk count string" if there is none).
/// - Redis accepts every negative number of arguments in the range of a long as an empty request; we only accept those
///   in the range of an int.
/// - Redis does not find the end of an inline command after a zero byte; for us, the command ends there.
/// - Redis has no limit for the arguments of an inline command before authentication.
/// - If there is an unprintable byte instead of `$`, Redis includes it in the error unchanged.
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Needs(REAL_SERVER)
class RedisAgreementTest {
    private @Nullable RedisServer open;
    private @Nullable RedisServer guarded;

    @BeforeAll
    void startRedis(@TempDir Path directory) throws IOException, InterruptedException {
        open = new RedisServer(Files.createDirectory(directory.resolve("open")));
        guarded = new RedisServer(Files.createDirectory(directory.resolve("guarded")), "--requirepass", "secret");
    }

    @AfterAll
    void stopRedis() {
        for (var redis : new RedisServer[] {open, guarded}) {
            if (redis != null) {
                redis.close();
            }
        }
    }

    /// Sends raw bytes on a new connection, and returns all that the server replies. Each character is one byte.
    private static String answer(@Nullable RedisServer server, String request) throws IOException {
        assertNotNull(server);
        try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            try {
                socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
                socket.shutdownOutput();
            } catch (IOException closedAlready) {
                // The server has already sent the reason.
            }
            var answer = new StringBuilder();
            try {
                for (int next = socket.getInputStream().read();
                        next >= 0;
                        next = socket.getInputStream().read()) {
                    answer.append((char) next);
                }
            } catch (IOException reset) {
                // The server has closed the connection before it had read everything.
            }
            return answer.toString();
        }
    }

    private static String error(String input, RespLimits limits) {
        var arrivals = new Arrivals(limits, new Random(Seed.get()));
        arrivals.arrive(input);
        return arrivals.error() == null ? "none" : "-ERR " + arrivals.error() + "\r\n";
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*x\r\n",
                "*\r\n",
                "*1x\r\n",
                "*+1\r\n",
                "*01\r\n",
                "*-0\r\n",
                "* 1\r\n",
                "*2147483648\r\n",
                "*99999999999999999999\r\n",
                "*1\r\n:1\r\n",
                "*1\r\n\r\n",
                "*1\r\nPING\r\n",
                "*2\r\n$4\r\nPING\r\n*1\r\n",
                "*1\r\n$x\r\n",
                "*1\r\n$\r\n",
                "*1\r\n$-1\r\n",
                "*1\r\n$-5\r\n",
                "*1\r\n$01\r\n",
                "*1\r\n$536870913\r\n",
                "*1\r\n$99999999999999999999\r\n",
                "ECHO \"a\r\n",
                "ECHO 'a\r\n",
                "ECHO \"a\"b\r\n",
                "ECHO 'a'b\r\n",
                "ECHO a\"\r\n",
                "'\r\n",
                "\"\\x0\"\"\n"
            })
    void protocolErrorsMatchRedis(String input) throws IOException {
        String ours = error(input, RespLimits.DEFAULT);
        String theirs = answer(open, input);
        // Redis replaces line breaks in errors by blanks, while we write the code of the byte.
        assertEquals(theirs.replace("got ' '", "got '\\x0d'"), ours);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "*11\r\n",
                "*2147483648\r\n",
                "*1\r\n$16385\r\n",
                "*1\r\n$536870912\r\n",
                "*1\r\n$99999999999\r\n"
            })
    void errorsBeforeAuthenticationMatchRedis(String input) throws IOException {
        assertEquals(answer(guarded, input), error(input, RespLimits.UNAUTHENTICATED));
    }

    @ParameterizedTest
    @ValueSource(strings = {"*10\r\n", "*1\r\n$16384\r\n", "*-1\r\n", "*0\r\n", "\r\n", "*3\r\n$3\r\nSET\r\n", "PI"})
    void incompleteRequestsAreNotErrorsInRedisEither(String input) throws IOException {
        assertEquals("none", error(input, RespLimits.UNAUTHENTICATED));
        assertTrue(!answer(guarded, input).contains("Protocol error"), input);
    }

    @Test
    void errorForATooLongLineMatchesRedis() throws IOException {
        String input = "x".repeat(64 * 1024 + 1);
        assertEquals(answer(open, input), error(input, RespLimits.DEFAULT));
    }

    /// ECHO with all kinds of quotes, a hundred lines at a time.
    @RepeatedTest(20)
    void inlineCommandsAreSplitAsInRedis(RepetitionInfo repetition) throws IOException {
        var random = new Random(Seed.of(repetition.getCurrentRepetition()));
        var texts = new RequestTexts(random);
        for (int i = 0; i < 100; i++) {
            String quoted = random.nextBoolean() ? texts.garbage(12) : "\"" + texts.garbage(12) + "\"";
            String input = "ECHO " + quoted.replace("\n", "").replace("\0", "") + "\r\n";
            var arrivals = new Arrivals(RespLimits.DEFAULT, random);
            arrivals.arrive(input);
            assertEquals(answer(open, input), expected(arrivals), () -> input);
        }
    }

    /// The expected replies of a server that has only ECHO.
    private static String expected(Arrivals arrivals) {
        if (arrivals.error() != null) {
            return "-ERR " + arrivals.error() + "\r\n";
        }
        List<String> echo = arrivals.received().getFirst();
        assertEquals("ECHO", echo.getFirst());
        assertNull(arrivals.error());
        String reply = echo.size() == 2
                ? "$" + echo.get(1).length() + "\r\n" + echo.get(1) + "\r\n"
                : "-ERR wrong number of arguments for 'echo' command\r\n";
        return reply;
    }
}
