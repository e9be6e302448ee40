package io.redpoll.benchmarks;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.CommandArguments;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.Response;

/// Jedis's cluster client with its default settings, for commands whose first argument is their key.
final class ClusterConnection implements CommandSink {
    private static final int COMMANDS_MAX = 500;

    private final RedisClusterClient client;
    private final List<CommandArguments> buffered = new ArrayList<>();

    ClusterConnection(int port) {
        client = RedisClusterClient.create(new HostAndPort("127.0.0.1", port));
    }

    /// Sends one command, follows redirects, and returns its reply.
    @Nullable
    Object call(String... words) {
        return client.executeCommand(command(words));
    }

    private static CommandArguments command(String... words) {
        var command = new CommandArguments(() -> words[0].getBytes(StandardCharsets.US_ASCII)).key(words[1]);
        for (int i = 2; i < words.length; i++) {
            command.add(words[i]);
        }
        return command;
    }

    @Override
    public void add(String... words) {
        buffered.add(command(words));
        if (buffered.size() == COMMANDS_MAX) {
            flush();
        }
    }

    @Override
    public void flush() {
        try (var pipeline = client.pipelined()) {
            var replies = buffered.stream().map(pipeline::sendCommand).toList();
            pipeline.sync();
            replies.forEach(Response::get);
        }
        buffered.clear();
    }

    @Override
    public void close() {
        client.close();
    }
}
