package io.redpoll.node.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.TestServers;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DialectTest {
    @ParameterizedTest
    @CsvSource({
        "common, redis, 7.2.4, 7.2.4, server_name:redpoll",
        "redis, redis, 8.8.0, 8.8.0, server_name:redpoll",
        "valkey, valkey, 9.1.0, 7.2.4, valkey_version:9.1.0",
    })
    void dialectSetsTheReportedServerNameAndVersion(
            String dialect, String server, String version, String redisVersion, String inInfo) throws IOException {
        try (var node = TestServers.start("--dialect", dialect);
                var client = new RespClient(node.port())) {
            var hello = client.ask("HELLO 2");
            assertTrue(hello.startsWith("[$server, $" + server + ", $version, $" + version + ","), hello);
            var info = client.ask("INFO server");
            assertTrue(info.contains("redis_version:" + redisVersion) && info.contains(inInfo), info);
            assertEquals("$" + redisVersion, client.ask("EVAL \"return redis.REDIS_VERSION\" 0"));
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            common | SCAN 0 TYPE nosuch                 | [$0, []]
            valkey | SCAN 0 TYPE nosuch                 | -ERR unknown type name 'nosuch'
            redis  | EVAL "return redis.pcall('get')" 0 | -ERR Wrong number of args calling Redis command from script
            valkey | EVAL "return redis.pcall('get')" 0 | -ERR Wrong number of args calling command from script
            """)
    void dialectSetsRepliesAndErrors(String dialect, String command, String reply) throws IOException {
        try (var node = TestServers.start("--dialect", dialect);
                var client = new RespClient(node.port())) {
            assertEquals(reply, client.ask(command));
        }
    }
}
