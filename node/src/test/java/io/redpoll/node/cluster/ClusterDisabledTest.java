package io.redpoll.node.cluster;

import static io.redpoll.node.Transcript.transcript;
import static io.redpoll.node.Transcript.transcriptWith;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.node.TestServers;
import io.redpoll.node.command.Families;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/// The commands of a cluster on a node without cluster mode.
class ClusterDisabledTest {
    @Test
    void everySubcommandIsRefusedBeforeItsArgumentsAreRead() throws IOException {
        try (var client = new RespClient(TestServers.nodePort())) {
            for (var command :
                    Objects.requireNonNull(Families.table().find("cluster")).subcommands()) {
                var request = command.name.replace('|', ' ') + " x".repeat(Math.abs(command.arity) - 2);
                assertEquals("-ERR This instance has cluster support disabled", client.ask(request), request);
            }
        }
    }

    @Test
    void readonlyIsRefusedAsInRedis() {
        transcript("""
                > READONLY
                < -ERR This instance has cluster support disabled
                > READWRITE
                < -ERR This instance has cluster support disabled
                > ACL DRYRUN default CLUSTER MEET host 1
                < +OK
                """);
    }

    @Test
    void valkeyDialectAcceptsReadonlyAndKeyslot() {
        try (var node = TestServers.start("--dialect", "valkey")) {
            transcriptWith(node, """
                    > READONLY
                    < +OK
                    > READWRITE
                    < +OK
                    > CLUSTER KEYSLOT a
                    < :15495
                    > ASKING
                    < -ERR This instance has cluster support disabled
                    """);
        }
    }
}
