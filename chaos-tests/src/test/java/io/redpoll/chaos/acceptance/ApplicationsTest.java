package io.redpoll.chaos.acceptance;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.chaos.ServersOfATest;
import io.redpoll.chaos.cluster.ClusterServer;
import io.redpoll.chaos.cluster.LocalServers;
import io.redpoll.chaos.cluster.Programs;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Rotates;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/// Runs unmodified Python and JavaScript libraries for Redis against one of our nodes. Each test is a program in
/// `chaos-tests/src/test/applications`.
@ExtendWith(ServersOfATest.class)
@Needs({PROCESS, OTHER_PROGRAMS})
class ApplicationsTest {
    static final Path DIRECTORY = Programs.home().resolve("chaos-tests/src/test/applications");
    private static final Duration LIMIT = Duration.ofMinutes(2);

    @Test
    void courseExercisesPass(LocalServers servers) throws Exception {
        python("exercises.py", servers.startNode());
    }

    @Test
    void redisPyAndRedlockLocksWork(LocalServers servers) throws Exception {
        python("locks.py", servers.startNode(), servers.startNode(), servers.startNode());
    }

    @Test
    void flaskSessionsWork(LocalServers servers) throws Exception {
        python("sessions.py", servers.startNode());
    }

    @Test
    void rqJobsWork(LocalServers servers) throws Exception {
        python("jobs.py", servers.startNode());
    }

    @Test
    @Rotates
    void celeryTasksWork(LocalServers servers) throws Exception {
        python("tasks.py", servers.startNode());
    }

    @Test
    void djangoCachesWork(LocalServers servers) throws Exception {
        python("caches.py", servers.startNode());
    }

    @Test
    void bullMqQueuesWork(LocalServers servers) throws Exception {
        run("node", "queues.mjs", servers.startNode());
    }

    private static void python(String program, ClusterServer... nodes) {
        run("/usr/bin/python3", program, nodes);
    }

    private static void run(String interpreter, String program, ClusterServer... nodes) {
        var command =
                new ArrayList<>(List.of(interpreter, DIRECTORY.resolve(program).toString()));
        for (var node : nodes) {
            command.add(node.host());
            command.add(Integer.toString(node.port()));
        }
        var outcome = Programs.run(LIMIT, command.toArray(String[]::new));
        assertEquals(0, outcome.code(), outcome.output());
        assertTrue(outcome.output().endsWith("done\n"), outcome.output());
    }
}
