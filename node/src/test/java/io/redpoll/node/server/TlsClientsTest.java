package io.redpoll.node.server;

import static io.redpoll.testing.Need.REAL_SERVER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.redpoll.testing.Needs;
import io.redpoll.testing.TestAuthority;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/// Popular clients, with each value of `tls-auth-clients`: with a certificate, all can connect; without one, only if
/// none is required.
class TlsClientsTest {
    @TempDir
    Path directory;

    /// Sends PING; throws an exception if that fails.
    private interface Client {
        String ping(TlsServer server, TestAuthority.@Nullable Identity identity) throws Exception;
    }

    private void check(String required, Client client) throws Exception {
        try (var server = new TlsServer(directory, "--tls-auth-clients", required)) {
            assertEquals("PONG", client.ping(server, server.authority.issue("client")));
            if (required.equals("yes")) {
                assertThrows(Exception.class, () -> client.ping(server, null));
            } else {
                assertEquals("PONG", client.ping(server, null));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "optional", "no"})
    @SuppressWarnings("deprecation") // the replacement needs Java's own key stores
    void jedisConnects(String required) throws Exception {
        check(required, (server, identity) -> {
            var config = DefaultJedisClientConfig.builder()
                    .ssl(true)
                    .sslSocketFactory(server.authority.clientContext(identity).getSocketFactory())
                    .build();
            try (var jedis = new Jedis(new HostAndPort("localhost", server.port()), config)) {
                return jedis.ping();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "optional", "no"})
    void lettuceConnects(String required) throws Exception {
        check(required, (server, identity) -> {
            var ssl = SslOptions.builder()
                    .jdkSslProvider()
                    .trustManager(server.authority.certificate().toFile());
            if (identity != null) {
                ssl.keyManager(identity.certificate().toFile(), identity.key().toFile(), new char[0]);
            }
            var uri = RedisURI.builder()
                    .withHost("localhost")
                    .withPort(server.port())
                    .withSsl(true)
                    .build();
            try (var client = RedisClient.create(uri)) {
                client.setOptions(ClientOptions.builder()
                        .sslOptions(ssl.build())
                        .autoReconnect(false)
                        .build());
                return client.connect().sync().ping();
            }
        });
    }

    @ParameterizedTest
    @ValueSource(strings = {"yes", "optional", "no"})
    @Needs(REAL_SERVER)
    void redisCliConnects(String required) throws Exception {
        check(required, (server, identity) -> {
            var words = new ArrayList<>(List.of("redis-cli", "--tls", "-p", Integer.toString(server.port())));
            words.addAll(List.of("--cacert", server.authority.certificate().toString()));
            if (identity != null) {
                words.addAll(List.of("--cert", identity.certificate().toString()));
                words.addAll(List.of("--key", identity.key().toString()));
            }
            words.add("PING");
            var process = new ProcessBuilder(words).redirectErrorStream(true).start();
            var reply = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (process.waitFor() != 0 || reply.startsWith("Error")) {
                throw new IOException(reply);
            }
            return reply;
        });
    }
}
