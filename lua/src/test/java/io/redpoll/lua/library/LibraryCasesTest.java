package io.redpoll.lua.library;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.lua.RedisScripts;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/// Edge cases of every library function, with the results of redis-server 7.0.15.
class LibraryCasesTest {
    private static final String SEPARATOR = "\n--\n";

    private static List<String> cases() {
        return Comparison.resource("cases.txt")
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("--"))
                .toList();
    }

    /// Recorded from redis-server 7.0.15, in the same order.
    private static List<String> expected() {
        return List.of(Comparison.resource("cases-expected.txt").split(SEPARATOR, -1));
    }

    private static void assertSame(List<String> programs, List<String> expected, List<String> actual) {
        assertEquals(expected.size(), actual.size());
        assertAll(IntStream.range(0, programs.size())
                .mapToObj(i -> (Executable) () -> assertEquals(expected.get(i), actual.get(i), programs.get(i))));
    }

    @Test
    void librariesMatchRecordedResults() {
        assertSame(cases(), expected(), Comparison.onRedpoll(cases()));
    }

    @Test
    @Needs(REAL_SERVER)
    void recordedResultsMatchRedis() throws IOException, InterruptedException {
        try (var redis = RedisScripts.start()) {
            assertSame(cases(), expected(), Comparison.onRedis(redis, cases()));
        }
    }
}
