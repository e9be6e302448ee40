package io.redpoll.node.differential;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.command.Families;
import io.redpoll.testing.Needs;
import io.redpoll.testing.Reply;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Compares the tips of COMMAND INFO with those of Redis 8.
@Needs(REAL_SERVER)
class CommandTipsTest {
    @Test
    void tipsMatchARealServer(@TempDir Path directory) throws IOException {
        var theirs = new HashMap<String, List<String>>();
        try (var server = RealServer.REDIS.start(directory);
                var connection = ObservedServer.connect(server.port())) {
            collect(connection.askReply("COMMAND"), theirs);
        }
        var ours = new HashMap<String, List<String>>();
        Families.table().allCommands().stream()
                .filter(command -> theirs.containsKey(command.name))
                .forEach(command -> ours.put(command.name, command.clientTips()));
        theirs.keySet().retainAll(ours.keySet());
        assertEquals(theirs, ours);
    }

    private static void collect(Reply commands, Map<String, List<String>> into) {
        for (var command : commands.items()) {
            var fields = command.items();
            into.put(
                    fields.get(0).text(),
                    fields.get(7).items().stream().map(Reply::text).toList());
            collect(fields.get(9), into);
        }
    }
}
