package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/// The sentinel program as a user sees it on the command line.
@Needs(PROCESS)
class SentinelProgramTest {
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static String output(String argument) throws IOException, InterruptedException {
        var outcome = Programs.run(PATIENCE, Programs.sentinel(), argument);
        assertEquals(0, outcome.code(), outcome.output());
        return outcome.output();
    }

    @Test
    void helpAndVersionArePrinted() throws IOException, InterruptedException {
        assertTrue(output("--help").startsWith("Usage: redpoll-sentinel "));
        assertTrue(output("--version").startsWith("Redis server v="));
    }
}
