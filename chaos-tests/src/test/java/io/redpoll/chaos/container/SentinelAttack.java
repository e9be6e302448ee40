package io.redpoll.chaos.container;

import static io.redpoll.chaos.container.Sockets.ask;
import static io.redpoll.chaos.container.Sockets.send;

import java.io.IOException;
import java.net.Socket;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;

/// Attacks on a sentinel over RESP. They leave the master `mymaster` and the default user alone.
enum SentinelAttack implements Attack {
    REPEATED_INFO_CACHE,
    UNREAD_REPLIES,
    LONG_ARGUMENTS,
    MANY_ARGUMENTS,
    MANY_MASTERS,
    SHORT_LIVED_MASTERS,
    INVALID_HOSTS,
    RENAMED_COMMANDS,
    REFUSED_CHANGES,
    ABANDONED_CHANGES,
    MANY_SUBSCRIPTIONS,
    SLOW_PATTERNS,
    UNREAD_EVENTS,
    MANY_USERS,
    SHORT_LIVED_USERS,
    GROWING_USER,
    FAILED_LOGINS;

    private static final long DURATION_NS = TimeUnit.SECONDS.toNanos(2);

    /// Attacks reuse this many names, so that they also remove what earlier ones have left.
    private static final int NAMES = 2_000;

    private static final int SUBSCRIBERS_MAX = 200;

    /// The commands that get long or many arguments.
    private static final String COMMANDS = """
            SENTINEL MASTER
            SENTINEL REMOVE
            SENTINEL RESET
            SENTINEL INFO-CACHE
            SENTINEL CONFIG GET
            SENTINEL SET hostile auth-pass
            PUBLISH __sentinel__:hello
            PUBSUB NUMSUB
            COMMAND DOCS
            CLIENT SETNAME
            ACL GETUSER
            INFO
            PING
            """;

    @Override
    public void run(Target target, RandomGenerator random) throws IOException {
        long endNs = System.nanoTime() + DURATION_NS;
        var thread = Thread.currentThread();
        try (var sockets = new Sockets(target.host(), target.port())) {
            var socket = sockets.open();
            for (int i = 0; this == UNREAD_EVENTS && i < SUBSCRIBERS_MAX; i++) {
                send(sockets.open(), "PSUBSCRIBE", "*", "**", "?*", "*?");
            }
            while (System.nanoTime() - endNs < 0 && !thread.isInterrupted()) {
                step(target, socket, random);
            }
        }
    }

    private void step(Target target, Socket socket, RandomGenerator random) throws IOException {
        var unique = "hostile-" + random.nextLong() + "x".repeat(400);
        var reused = "hostile-" + random.nextInt(NAMES) + "x".repeat(400);
        switch (this) {
            case REPEATED_INFO_CACHE -> ask(socket, "SENTINEL", "INFO-CACHE", many("mymaster", random));
            case UNREAD_REPLIES -> abandon(target, "COMMAND DOCS\r\nSENTINEL MASTERS\r\n".repeat(1_000));
            case LONG_ARGUMENTS -> ask(socket, command(random), "x".repeat(1 << random.nextInt(10, 25)));
            case MANY_ARGUMENTS -> ask(socket, command(random), many("sentinel", random));
            case MANY_MASTERS -> {
                // The sentinel's own port accepts all connections, and is no master.
                monitor(socket, reused, "127.0.0.1", random.nextBoolean() ? target.port() : 1);
                ask(socket, "SENTINEL", "SET", reused, "auth-pass", "\1".repeat(4_000));
            }
            case SHORT_LIVED_MASTERS, UNREAD_EVENTS -> {
                ask(socket, "SENTINEL", "REMOVE", reused);
                monitor(socket, unique, "127.1." + random.nextInt(256) + "." + random.nextInt(256), 1);
                ask(socket, "SENTINEL", "SET", unique, "down-after-milliseconds", 1);
                ask(socket, "SENTINEL", "REMOVE", unique);
            }
            case INVALID_HOSTS -> {
                var hosts = List.of("", "a b", "[", "a_?b", "a_ %", "\0", "a\r\nb", "h".repeat(4_000));
                int index = random.nextInt(hosts.size());
                monitor(socket, "hostile-host-" + index, hosts.get(index), 1);
            }
            case RENAMED_COMMANDS -> {
                monitor(socket, "hostile", "127.0.0.1", 1);
                ask(socket, "SENTINEL", "SET", "hostile", "rename-command", unique, "x".repeat(4_000));
            }
            case REFUSED_CHANGES -> ask(socket, "SENTINEL", "SET", unique, "quorum", 1);
            case ABANDONED_CHANGES -> abandon(target, "PING\r\nSENTINEL REMOVE " + unique + "\r\n");
            case MANY_SUBSCRIPTIONS -> {
                var command = random.nextBoolean() ? "SUBSCRIBE" : "PSUBSCRIBE";
                ask(socket, command, unique.repeat(1 << random.nextInt(10)));
            }
            case SLOW_PATTERNS -> ask(socket, "PSUBSCRIBE", "*[" + unique.repeat(20) + "]*?*?*!");
            case MANY_USERS -> ask(socket, "ACL", "SETUSER", reused, "reset", "&" + unique.repeat(100));
            case SHORT_LIVED_USERS -> {
                ask(socket, "ACL", "SETUSER", unique.repeat(100));
                ask(socket, "ACL", "DELUSER", unique.repeat(100), reused, "hostile");
            }
            case GROWING_USER -> ask(socket, "ACL", "SETUSER", "hostile", "&" + unique.repeat(100));
            case FAILED_LOGINS -> ask(socket, "AUTH", unique.repeat(500), "wrong");
        }
    }

    private static List<String> many(String word, RandomGenerator random) {
        return Collections.nCopies(1 << random.nextInt(8, 20), word);
    }

    private static List<String> command(RandomGenerator random) {
        var commands = COMMANDS.lines().toList();
        return List.of(commands.get(random.nextInt(commands.size())).split(" ", -1));
    }

    private static void monitor(Socket socket, String name, String host, int port) throws IOException {
        ask(socket, "SENTINEL", "MONITOR", name, host, port, 1);
    }

    /// Sends requests on several connections, and closes them when the replies begin.
    private static void abandon(Target target, String requests) throws IOException {
        try (var sockets = new Sockets(target.host(), target.port())) {
            for (int i = 0; i < 20; i++) {
                var socket = sockets.open();
                socket.getOutputStream().write(Sockets.latin(requests));
                socket.getInputStream().skipNBytes(1);
            }
        }
    }
}
