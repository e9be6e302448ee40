package io.redpoll.node.config;

import java.util.List;

/// Directives of Redis and Valkey that have no effect here. We accept them so that existing configuration files and
/// tools work. They are validated as those servers validate them, and shown by CONFIG GET. If a file sets one to a
/// non-default value, that is logged once.
///
/// If ignoring a directive would be unsafe, any value other than its default is refused instead.
final class OtherDirectives {
    private static final int MAX = Integer.MAX_VALUE;

    static final Settings ALL = new Settings();

    private OtherDirectives() {}

    static {
        obsolete();
        memory();
        snapshots();
        replication();
        cluster();
        process();
    }

    /// Declares the obsolete directives that other servers still accept in old files, and the module directives that
    /// appear in the file of a Redis 8 with modules.
    private static void obsolete() {
        ALL.skip(
                "events-per-io-thread",
                "list-max-ziplist-entries",
                "list-max-ziplist-value",
                "lua-replicate-commands",
                "cf-*",
                "search-*",
                "ts-*");
        ALL.words("loadmodule")
                .fixed()
                .hidden()
                .unsupported("modules and their data types are not supported: remove the line");
    }

    private static void memory() {
        number("active-defrag-cycle-us", 500, 0, 100_000);
        number("active-defrag-max-scan-fields", 1000, 1, MAX);
        number("active-expire-effort", 1, 1, 10);
        yesNo("activerehashing", true);
        text("hash-seed", "").fixed();
        yesNo("jemalloc-bg-thread", true);
        yesNo("key-memory-histograms", false);
        // These slow down operations, so that Redis's tests can observe them.
        ALL.number("key-load-delay", 0, Integer.MIN_VALUE, MAX).withoutEffect().hidden();
        ALL.number("rdb-key-save-delay", 0, Integer.MIN_VALUE, MAX)
                .withoutEffect()
                .hidden();
        yesNo("lazyfree-lazy-eviction", false);
        yesNo("lazyfree-lazy-expire", false);
        yesNo("lazyfree-lazy-server-del", false);
        yesNo("lazyfree-lazy-user-del", false);
        yesNo("lazyfree-lazy-user-flush", false);
        number("list-compress-depth", 0, 0, MAX);
        number("prefetch-batch-max-size", 16, 0, 128);
        yesNo("vset-force-single-threaded-execution", false);
    }

    private static void snapshots() {
        yesNo("aof-disable-auto-gc", false);
        bytes("aof-load-corrupt-tail-max-size", 0, 0);
        yesNo("aof-rewrite-incremental-fsync", true);
        number("loading-process-events-interval-bytes", 2 << 20, 1024, MAX).hidden();
        yesNo("rdb-del-sync-files", false);
        yesNo("rdb-save-incremental-fsync", true);
        choice("rdb-version-check", "strict", "strict", "relaxed");
        choice("sanitize-dump-payload", "no", "no", "yes", "clients");
    }

    private static void replication() {
        yesNo("dual-channel-replication-enabled", false);
        yesNo("repl-disable-tcp-nodelay", false);
        choice("repl-diskless-load", "disabled", "disabled", "on-empty-db", "swapdb");
        yesNo("repl-diskless-sync", true);
        number("repl-diskless-sync-delay", 5, 0, MAX);
        number("repl-diskless-sync-max-replicas", 0, 0, MAX);
        yesNo("repl-mptcp", false).fixed();
        yesNo("repl-rdb-channel", true).hidden();
        bytes("replica-full-sync-buffer-limit", 0, 0);
        yesNo("replica-ignore-disk-write-errors", false);
        yesNo("replica-ignore-maxmemory", true).formerly("slave-ignore-maxmemory");
        yesNo("replica-read-only", true).formerly("slave-read-only");
        yesNo("replica-lazy-flush", false).formerly("slave-lazy-flush");
        choice("propagation-error-behavior", "ignore", "ignore", "panic", "panic-on-replicas");
    }

    private static void cluster() {
        yesNo("cluster-allow-replica-migration", true);
        text("cluster-announce-human-nodename", "");
        number("cluster-blacklist-ttl", 60, 0, MAX);
        number("cluster-compatibility-sample-ratio", 0, 0, 100);
        choice("cluster-config-save-behavior", "sync", "sync", "best-effort");
        ALL.number("cluster-databases", 1, 1, MAX).fixedOfOurs().unsupported("a cluster has only one database");
        bytes("cluster-link-sendbuf-limit", 0, 0);
        number("cluster-manual-failover-timeout", 5000, 1, MAX);
        number("cluster-migration-barrier", 1, 0, MAX);
        bytes("cluster-slot-migration-handoff-max-lag-bytes", 1 << 20, 0);
        ALL.longNumber("cluster-slot-migration-log-max-len", 1000, 0, Long.MAX_VALUE)
                .withoutEffect();
        bytes("slot-migration-max-failover-repl-bytes", 0, -1);
    }

    private static void process() {
        yesNo("always-show-logo", false).fixed();
        text("aof-rewrite-cpulist", "").formerly("aof_rewrite_cpulist").fixed();
        text("bgsave-cpulist", "").formerly("bgsave_cpulist").fixed();
        text("bind-source-addr", "");
        text("bio-cpulist", "").formerly("bio_cpulist").fixed();
        yesNo("crash-log-enabled", true);
        yesNo("crash-memcheck-enabled", true);
        text("debug-context", "").hidden();
        yesNo("disable-thp", true).fixed();
        yesNo("dynamic-hz", true);
        choice("enable-module-command", "no", "no", "yes", "local").fixed();
        yesNo("extended-redis-compatibility", false);
        yesNo("hide-user-data-from-log", false);
        number("hz", 10, 0, MAX);
        text("ignore-warnings", "");
        yesNo("io-threads-always-active", false).hidden();
        yesNo("io-threads-do-reads", false).fixed();
        text("locale-collate", "");
        number("lookahead", 16, 1, MAX);
        yesNo("lua-enable-deprecated-api", false).fixed().hidden();
        yesNo("lua-enable-insecure-api", false).fixed().hidden();
        number("max-new-connections-per-cycle", 10, 1, 1000);
        number("max-new-tls-connections-per-cycle", 1, 1, 1000);
        yesNo("mptcp", false).fixed();
        choice("oom-score-adj", "no", "no", "yes", "relative", "absolute");
        ALL.add("oom-score-adj-values", threeNumbers(), List.of("0", "200", "800"))
                .withoutEffect();
        text("proc-title-template", "{title} {listen-addr} {server-mode}");
        text("rdma-bind", "").fixed();
        number("rdma-completion-vector", -1, -1, MAX).fixed();
        ALL.number("rdma-port", 0, 0, 65_535).fixedOfOurs().unsupported("RDMA is not supported: remove the line");
        bytes("rdma-rx-size", 1 << 20, 1).fixed();
        text("server-cpulist", "").formerly("server_cpulist").fixed();
        yesNo("set-proc-title", true).fixed();
        number("socket-mark-id", 0, 0, MAX);
        ALL.yesNo("syslog-enabled", false).fixed().unsupported("logging to syslog is not supported; use logfile");
        choice(
                        "syslog-facility",
                        "local0",
                        "user",
                        "local0",
                        "local1",
                        "local2",
                        "local3",
                        "local4",
                        "local5",
                        "local6",
                        "local7")
                .fixed();
        text("syslog-ident", "redis").fixed();
        number("tls-auto-reload-interval", 0, 0, MAX);
        yesNo("use-exit-on-panic", false).hidden();
    }

    private static Setting<Boolean> yesNo(String name, boolean initial) {
        return ALL.yesNo(name, initial).withoutEffect();
    }

    private static Setting<Integer> number(String name, int initial, int min, int max) {
        return ALL.number(name, initial, min, max).withoutEffect();
    }

    private static Setting<Long> bytes(String name, long initial, long min) {
        return ALL.memory(name, initial, min, Long.MAX_VALUE).withoutEffect();
    }

    private static Setting<String> text(String name, String initial) {
        return ALL.text(name, initial).withoutEffect();
    }

    private static Setting<String> choice(String name, String initial, String... choices) {
        return ALL.choice(name, initial, choices).withoutEffect();
    }

    private static SettingType<List<String>> threeNumbers() {
        return new WordList() {
            @Override
            public List<String> parse(List<String> words) throws ConfigException {
                if (words.size() != 3) {
                    throw new ConfigException("wrong number of arguments");
                }
                for (var word : words) {
                    if (!isBetween(word, -2000, 2000)) {
                        throw new ConfigException(
                                "Invalid oom-score-adj-values, elements must be between -2000 and 2000.");
                    }
                }
                return List.copyOf(words);
            }
        };
    }

    private static boolean isBetween(String word, int min, int max) {
        try {
            int value = Integer.parseInt(word);
            return value >= min && value <= max;
        } catch (NumberFormatException e) {
            return false;
        }
    }

    /// A list of words that are validated and then stored unchanged.
    private abstract static class WordList implements SettingType<List<String>> {
        @Override
        public String print(List<String> value) {
            return String.join(" ", value);
        }

        @Override
        public boolean takesWords() {
            return true;
        }
    }
}
