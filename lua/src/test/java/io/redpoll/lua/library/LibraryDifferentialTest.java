package io.redpoll.lua.library;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.lua.RedisScripts;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Seed;
import java.io.IOException;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Library calls with random arguments have the same results here as on a redis-server, if one is installed.
final class LibraryDifferentialTest {
    private static final int PROGRAMS = Integer.getInteger("programs", 1_000);
    private static final long SEED = Seed.get();
    private static final int BATCH = 200;

    @Test
    @Needs(REAL_SERVER)
    void randomLibraryCallsMatchRedis() throws IOException, InterruptedException {
        try (var redis = RedisScripts.start()) {
            for (long seed = SEED; seed < SEED + PROGRAMS; seed += BATCH) {
                compare(redis, seed);
            }
        }
    }

    @Test
    @Needs(REAL_SERVER)
    void nameOfAChunkEndsAtAZeroByte() throws IOException, InterruptedException {
        var programs = Stream.of("", "=", "@")
                .map("return loadstring('?', '%sa\\0b')"::formatted)
                .toList();
        try (var redis = RedisScripts.start()) {
            assertEquals(Comparison.onRedis(redis, programs), Comparison.onRedpoll(programs));
        }
    }

    private static void compare(RedisScripts redis, long firstSeed) throws IOException {
        List<String> programs = LongStream.range(firstSeed, firstSeed + BATCH)
                .mapToObj(LibraryProgram::of)
                .toList();
        var expected = Comparison.onRedis(redis, programs);
        var actual = Comparison.onRedpoll(programs);
        for (int i = 0; i < BATCH; i++) {
            assertEquals(expected.get(i), actual.get(i), "seed " + (firstSeed + i) + "\n" + programs.get(i));
        }
    }
}
