package io.redpoll.node.config;

import java.util.List;

/// Directives of Redis and Valkey that have no effect here. We accept them so that existing configuration files and
/// tools work. They are validated as those servers validate them, and shown by CONFIG GET. If a file sets one to a
/// non-default value, that is logged once.
///
/// If ignoring a directive would be unsafe, any value other than its default is refused instead.
final class OtherDirectives {
    private static final int INT_MAX = Integer.MAX_VALUE;

    static final Settings ALL = new Settings();

    private OtherDirectives() {}

    static {
        declareObsoleteDirectives();
        declareMemoryDirectives();
        declareSnapshotDirectives();
        declareReplicationDirectives();
        declareClusterDirectives();
        declareProcessDirectives();
    }

    /// Declares the obsolete directives that other servers still accept in old files, and the module directives that
    /// appear in the file of a Redis 8 with modules.
    private static void declareObsoleteDirectives() {
        ALL.ignoreInFiles(
                "events-per-io-thread",
                "list-max-ziplist-entries",
                "list-max-ziplist-value",
                "lua-replicate-commands",
                "cf-*",
                "search-*",
                "ts-*");
        ALL.wordList("loadmodule")
                .immutable()
                .hidden()
                .unsupported("modules and their data types are not supported: remove the line");
    }

    private static void declareMemoryDirectives() {
        ignoredNumber("active-defrag-cycle-us", 500, 0, 100_000);
        ignoredNumber("active-defrag-max-scan-fields", 1000, 1, INT_MAX);
        ignoredNumber("active-expire-effort", 1, 1, 10);
        ignoredYesNo("activerehashing", true);
        ignoredText("hash-seed", "").immutable();
        ignoredYesNo("jemalloc-bg-thread", true);
        ignoredYesNo("key-memory-histograms", false);
        // These slow down operations, so that Redis's tests can observe them.
        ALL.number("key-load-delay", 0, Integer.MIN_VALUE, INT_MAX)
                .withoutEffect()
                .hidden();
        ALL.number("rdb-key-save-delay", 0, Integer.MIN_VALUE, INT_MAX)
                .withoutEffect()
                .hidden();
        ignoredYesNo("lazyfree-lazy-eviction", false);
        ignoredYesNo("lazyfree-lazy-expire", false);
        ignoredYesNo("lazyfree-lazy-server-del", false);
        ignoredYesNo("lazyfree-lazy-user-del", false);
        ignoredYesNo("lazyfree-lazy-user-flush", false);
        ignoredNumber("list-compress-depth", 0, 0, INT_MAX);
        ignoredNumber("prefetch-batch-max-size", 16, 0, 128);
        ignoredYesNo("vset-force-single-threaded-execution", false);
    }

    private static void declareSnapshotDirectives() {
        ignoredYesNo("aof-disable-auto-gc", false);
        ignoredBytes("aof-load-corrupt-tail-max-size", 0, 0);
        ignoredYesNo("aof-rewrite-incremental-fsync", true);
        ignoredNumber("loading-process-events-interval-bytes", 2 << 20, 1024, INT_MAX)
                .hidden();
        ignoredYesNo("rdb-del-sync-files", false);
        ignoredYesNo("rdb-save-incremental-fsync", true);
        ignoredChoice("rdb-version-check", "strict", "strict", "relaxed");
        ignoredChoice("sanitize-dump-payload", "no", "no", "yes", "clients");
    }

    private static void declareReplicationDirectives() {
        ignoredYesNo("dual-channel-replication-enabled", false);
        ignoredYesNo("repl-disable-tcp-nodelay", false);
        ignoredChoice("repl-diskless-load", "disabled", "disabled", "on-empty-db", "swapdb");
        ignoredYesNo("repl-diskless-sync", true);
        ignoredNumber("repl-diskless-sync-delay", 5, 0, INT_MAX);
        ignoredNumber("repl-diskless-sync-max-replicas", 0, 0, INT_MAX);
        ignoredYesNo("repl-mptcp", false).immutable();
        ignoredYesNo("repl-rdb-channel", true).hidden();
        ignoredBytes("replica-full-sync-buffer-limit", 0, 0);
        ignoredYesNo("replica-ignore-disk-write-errors", false);
        ignoredYesNo("replica-ignore-maxmemory", true).withAliases("slave-ignore-maxmemory");
        ignoredYesNo("replica-read-only", true).withAliases("slave-read-only");
        ignoredYesNo("replica-lazy-flush", false).withAliases("slave-lazy-flush");
        ignoredChoice("propagation-error-behavior", "ignore", "ignore", "panic", "panic-on-replicas");
    }

    private static void declareClusterDirectives() {
        ignoredYesNo("cluster-allow-replica-migration", true);
        ignoredText("cluster-announce-human-nodename", "");
        ignoredNumber("cluster-blacklist-ttl", 60, 0, INT_MAX);
        ignoredNumber("cluster-compatibility-sample-ratio", 0, 0, 100);
        ignoredChoice("cluster-config-save-behavior", "sync", "sync", "best-effort");
        ALL.number("cluster-databases", 1, 1, INT_MAX)
                .immutableButAllowSameValue()
                .unsupported("a cluster has only one database");
        ignoredBytes("cluster-link-sendbuf-limit", 0, 0);
        ignoredNumber("cluster-manual-failover-timeout", 5000, 1, INT_MAX);
        ignoredNumber("cluster-migration-barrier", 1, 0, INT_MAX);
        ignoredBytes("cluster-slot-migration-handoff-max-lag-bytes", 1 << 20, 0);
        ALL.longNumber("cluster-slot-migration-log-max-len", 1000, 0, Long.MAX_VALUE)
                .withoutEffect();
        ignoredBytes("slot-migration-max-failover-repl-bytes", 0, -1);
    }

    private static void declareProcessDirectives() {
        ignoredYesNo("always-show-logo", false).immutable();
        ignoredText("aof-rewrite-cpulist", "")
                .withAliases("aof_rewrite_cpulist")
                .immutable();
        ignoredText("bgsave-cpulist", "").withAliases("bgsave_cpulist").immutable();
        ignoredText("bind-source-addr", "");
        ignoredText("bio-cpulist", "").withAliases("bio_cpulist").immutable();
        ignoredYesNo("crash-log-enabled", true);
        ignoredYesNo("crash-memcheck-enabled", true);
        ignoredText("debug-context", "").hidden();
        ignoredYesNo("disable-thp", true).immutable();
        ignoredYesNo("dynamic-hz", true);
        ignoredChoice("enable-module-command", "no", "no", "yes", "local").immutable();
        ignoredYesNo("extended-redis-compatibility", false);
        ignoredYesNo("hide-user-data-from-log", false);
        ignoredNumber("hz", 10, 0, INT_MAX);
        ignoredText("ignore-warnings", "");
        ignoredYesNo("io-threads-always-active", false).hidden();
        ignoredYesNo("io-threads-do-reads", false).immutable();
        ignoredText("locale-collate", "");
        ignoredNumber("lookahead", 16, 1, INT_MAX);
        ignoredYesNo("lua-enable-deprecated-api", false).immutable().hidden();
        ignoredYesNo("lua-enable-insecure-api", false).immutable().hidden();
        ignoredNumber("max-new-connections-per-cycle", 10, 1, 1000);
        ignoredNumber("max-new-tls-connections-per-cycle", 1, 1, 1000);
        ignoredYesNo("mptcp", false).immutable();
        ignoredChoice("oom-score-adj", "no", "no", "yes", "relative", "absolute");
        ALL.add("oom-score-adj-values", oomScoreValuesType(), List.of("0", "200", "800"))
                .withoutEffect();
        ignoredText("proc-title-template", "{title} {listen-addr} {server-mode}");
        ignoredText("rdma-bind", "").immutable();
        ignoredNumber("rdma-completion-vector", -1, -1, INT_MAX).immutable();
        ALL.number("rdma-port", 0, 0, 65_535)
                .immutableButAllowSameValue()
                .unsupported("RDMA is not supported: remove the line");
        ignoredBytes("rdma-rx-size", 1 << 20, 1).immutable();
        ignoredText("server-cpulist", "").withAliases("server_cpulist").immutable();
        ignoredYesNo("set-proc-title", true).immutable();
        ignoredNumber("socket-mark-id", 0, 0, INT_MAX);
        ALL.yesNo("syslog-enabled", false).immutable().unsupported("logging to syslog is not supported; use logfile");
        ignoredChoice(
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
                .immutable();
        ignoredText("syslog-ident", "redis").immutable();
        ignoredNumber("tls-auto-reload-interval", 0, 0, INT_MAX);
        ignoredYesNo("use-exit-on-panic", false).hidden();
    }

    private static Setting<Boolean> ignoredYesNo(String name, boolean initial) {
        return ALL.yesNo(name, initial).withoutEffect();
    }

    private static Setting<Integer> ignoredNumber(String name, int initial, int min, int max) {
        return ALL.number(name, initial, min, max).withoutEffect();
    }

    private static Setting<Long> ignoredBytes(String name, long initial, long min) {
        return ALL.byteSize(name, initial, min, Long.MAX_VALUE).withoutEffect();
    }

    private static Setting<String> ignoredText(String name, String initial) {
        return ALL.text(name, initial).withoutEffect();
    }

    private static Setting<String> ignoredChoice(String name, String initial, String... choices) {
        return ALL.choice(name, initial, choices).withoutEffect();
    }

    private static SettingType<List<String>> oomScoreValuesType() {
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
        public String format(List<String> value) {
            return String.join(" ", value);
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }
    }
}
