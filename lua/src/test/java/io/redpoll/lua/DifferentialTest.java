package io.redpoll.lua;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Needs;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/// Random programs have the same results, interpreted and compiled, as on a redis-server, if one is installed. For more
/// or other programs: `-Dprograms=100000 -Dseed=5000`.
final class DifferentialTest {
    private static final int PROGRAMS = Integer.getInteger("programs", 200);
    private static final long SEED = Seed.get();

    /// The result of `pcall()` without arguments, in Lua 5.1 and here. Redis 7.0.15 instead calls whatever is in memory
    /// beyond its stack, so it crashes or returns false.
    private static final String CALL_OF_NOTHING = "bad argument #1 to 'pcall' (value expected)";

    @Test
    @Needs(REAL_SERVER)
    void randomProgramsMatchRedis() throws IOException, InterruptedException {
        var forms = Scripts.Form.values();
        long seed = SEED;
        while (seed < SEED + PROGRAMS) {
            try (var redis = RedisScripts.start()) {
                while (seed < SEED + PROGRAMS) {
                    var source = LuaString.of(RandomProgram.of(seed));
                    var form = forms[(int) (seed++ % forms.length)];
                    String expected = shown(redis.eval(source));
                    String actual = shown(Scripts.evalBytes(Scripts.run(), source, form));
                    if (actual.contains(CALL_OF_NOTHING)) {
                        continue;
                    }
                    assertEquals(expected, actual, "seed " + (seed - 1) + ", " + form + "\n" + source);
                }
            } catch (IOException _) {
                // redis-server has crashed: the program is skipped
            }
        }
    }

    /// A result without the parts that cannot be the same: addresses, and characters that an error reply cannot
    /// contain.
    private static String shown(LuaString result) {
        String text = new String(result.bytes(), StandardCharsets.ISO_8859_1).replaceAll("0x[0-9a-f]{8,}", "ADDRESS");
        return text.startsWith("error: ") ? text.replaceAll("\0(?s:.*)", "").replaceAll("[\r\n]", " ") : text;
    }
}
