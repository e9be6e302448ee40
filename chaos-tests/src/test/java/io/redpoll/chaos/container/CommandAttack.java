package io.redpoll.chaos.container;

import static io.redpoll.chaos.container.Sockets.ask;
import static io.redpoll.chaos.container.Sockets.latin;
import static io.redpoll.chaos.container.Sockets.send;
import static java.util.Collections.nCopies;

import java.io.IOException;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// Attacks on a node by commands. Sizes are random, so that some are just below a limit and others above it.
enum CommandAttack implements Attack {
    UNFINISHED_REQUESTS {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            int bytes = size(random, 30_000_000);
            var request = latin(
                    random.nextBoolean()
                            ? "*2\r\n$4\r\nECHO\r\n$90000000\r\n" + "x".repeat(bytes)
                            : "*1000000\r\n" + "$1\r\nx\r\n".repeat(bytes / 40));
            for (int i = 0; i < Math.min(1_000, 300_000_000 / bytes); i++) {
                var socket = sockets.open();
                send(socket, "CLIENT", "NO-EVICT", "on");
                socket.getOutputStream().write(request);
            }
        }
    },
    UNREAD_REPLIES {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            int bytes = size(random, 10_000_000);
            ask(sockets.open(), "SET", "read", "x".repeat(bytes));
            var gets = "GET read\r\n".repeat(10_000_000 / bytes);
            var requests = latin("CLIENT NO-EVICT on\r\n" + gets + (random.nextBoolean() ? "QUIT\r\n" : ""));
            for (int i = 0; i < 60; i++) {
                sockets.open().getOutputStream().write(requests);
                ask(sockets.open(), "PING");
            }
        }
    },
    SUBSCRIPTIONS {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var names = names(random, "*", 1_000_000);
            for (int i = 0; i < 30; i++) {
                ask(sockets.open(), pick(random, "SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE", "WATCH"), names);
            }
            ask(sockets.open(), "PUBLISH", names.getFirst(), "x");
        }
    },
    UNREAD_MESSAGES {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            for (int i = 0; i < 100; i++) {
                ask(sockets.open(), i == 0 ? List.of("MONITOR") : List.of("PSUBSCRIBE", "new*"));
            }
            var message = "x".repeat(size(random, 32_000_000));
            var publisher = sockets.open();
            for (int sent = 0; sent < 10_000_000; sent += message.length()) {
                ask(publisher, "PUBLISH", "news", message);
            }
        }
    },
    TRACKING {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var reader = sockets.open();
            ask(reader, "CLIENT", "TRACKING", "on");
            for (int i = 0; i < 30; i++) {
                ask(reader, "EXISTS", names(random, "tracked" + i, 2_000_000));
                ask(sockets.open(), "CLIENT", "TRACKING", "on", "BCAST", "PREFIX", i + "p".repeat(60_000));
            }
        }
    },
    SCRIPTS {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var script = "local n, t = tonumber(ARGV[1]), {} local s = string.rep('x', n) "
                    + pick(
                            random,
                            "error(s)",
                            "return {err = s}",
                            "for i = 1, 20 do t[i] = s end return t",
                            "for i = 1, n do t[i] = {} end",
                            "for i = 1, n do t[i] = i + 0.5 end",
                            "for i = 1, 99 do t[i] = s .. i end",
                            "for i = 1, 20 do t[i] = s end return redis.call('RPUSH', KEYS[1], unpack(t))",
                            "for i = 1, 20 do redis.call('SET', KEYS[1], s) end",
                            "return #cjson.decode('[' .. string.rep('[[]],', n / 5) .. '1]')",
                            "return #loadstring(string.rep('a=function()end ', n / 16))",
                            "redis.call('SADD', 'one', 1) return #redis.call('SRANDMEMBER', 'one', -n)");
            int bytes = size(random, 8_000_000) * pick(random, 1, 1, 7);
            for (int i = 0; i < 5; i++) {
                send(sockets.open(), "EVAL", script, 1, "script" + i, bytes);
            }
            ask(sockets.open(), "EVAL", script, 1, "script", bytes);
        }
    },
    LOADED_CODE {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var socket = sockets.open();
            for (int i = 0; i < 15; i++) {
                var name = "f" + random.nextInt(200);
                var code = "local function g() " + "a={} a=function()end ".repeat(size(random, 45_000)) + "end ";
                ask(socket, "SCRIPT", "LOAD", code + "--" + name);
                var keeper = "local kept redis.register_function('" + name
                        + "', function(_, a) kept = {g, string.rep('x', a[1])} end)";
                ask(socket, "FUNCTION", "LOAD", "REPLACE", "#!lua name=" + name + "\n" + code + keeper);
                ask(socket, "FCALL", name, 0, size(random, 50_000_000));
            }
            ask(socket, "FUNCTION", pick(random, "DUMP", "DUMP", "FLUSH"));
            ask(socket, "SCRIPT", "FLUSH");
        }
    },
    USERS {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var socket = sockets.open();
            for (int i = 0; i < 100; i++) {
                var user = "u".repeat(size(random, 60_000));
                var selector = "(" + String.join(" ", names(random, "~", 16_000)) + ")";
                ask(socket, "ACL", "SETUSER", user, nCopies(size(random, 100), selector));
                ask(socket, "AUTH", user, "wrong");
            }
            ask(socket, "ACL", pick(random, "LIST", "LOG"));
        }
    },
    MANY_ARGUMENTS {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var names = names(random, "", 8_000_000);
            var command = pick(random, "ZUNION " + names.size(), "INFO", "SADD set", "MGET", "XDEL stream", "BLPOP");
            for (int i = 0; i < 8; i++) {
                send(sockets.open(), List.of(command.split(" ", -1)), names);
            }
            ask(sockets.open(), "PING");
        }
    },
    LARGE_VALUES {
        @Override
        void run(Sockets sockets, RandomGenerator random) throws IOException {
            var socket = sockets.open();
            ask(socket, "SADD", "set", names(random, random.nextInt(9) + ":", 8_000_000));
            ask(socket, "SET", "string", "x".repeat(size(random, 40_000_000)));
            ask(socket, pick(random, "MULTI", "BGSAVE", "BGREWRITEAOF"));
            for (int i = 0; i < 12; i++) {
                var command = pick(
                        random,
                        "SETRANGE K " + size(random, 90_000_000) + " x",
                        "COPY string K REPLACE",
                        "COPY set K REPLACE",
                        "SUNIONSTORE K set",
                        "ZUNIONSTORE K 1 set",
                        "SORT set ALPHA STORE K",
                        "BITOP NOT K string",
                        "EXPIRE K 9999",
                        "DUMP K");
                ask(socket, List.of(command.replace(" K", " large" + i).split(" ", -1)));
            }
            ask(socket, "EXEC");
        }
    };

    abstract void run(Sockets sockets, RandomGenerator random) throws IOException;

    @Override
    public void run(Target target, RandomGenerator random) throws IOException {
        try (var sockets = new Sockets(target.host(), target.port())) {
            run(sockets, random);
        }
    }

    /// Between a 256th of `max` and all of it; each power of two is equally likely.
    private static int size(RandomGenerator random, int max) {
        return 1 + (int) ((max - 1) / Math.pow(2, random.nextDouble(8)));
    }

    /// Many short names or a few long ones, of at most this size together.
    private static List<String> names(RandomGenerator random, String prefix, int bytes) {
        var padding = "0".repeat(Math.min(bytes / 2, pick(random, 0, 0, 500, 60_000)));
        return IntStream.range(0, size(random, bytes / (20 + padding.length())))
                .mapToObj(i -> prefix + padding + i)
                .toList();
    }

    @SafeVarargs
    private static <T> T pick(RandomGenerator random, T... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
