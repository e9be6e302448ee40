package io.redpoll.node.config;

import java.util.List;

/// The one list of the directives of Redis and Valkey that have no effect here. We accept them so that existing
/// configuration files and tools work. They are validated as those servers validate them, and shown by CONFIG GET. The
/// log has a warning if CONFIG SET names one, or if one does not have its default at the start.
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
        declareIgnoredNumber("active-defrag-cycle-us", 500, 0, 100_000);
        declareIgnoredNumber("active-defrag-max-scan-fields", 1000, 1, INT_MAX);
        declareIgnoredNumber("active-expire-effort", 1, 1, 10);
        declareIgnoredYesNo("activerehashing", true);
        declareIgnoredNumber("array-sparse-kmin", 5, 0, 256);
        declareIgnoredText("hash-seed", "").immutable();
        declareIgnoredYesNo("jemalloc-bg-thread", true);
        // These slow down operations, so that Redis's tests can observe them.
        ALL.number("key-load-delay", 0, Integer.MIN_VALUE, INT_MAX)
                .withoutEffect()
                .hidden();
        ALL.number("rdb-key-save-delay", 0, Integer.MIN_VALUE, INT_MAX)
                .withoutEffect()
                .hidden();
        declareIgnoredYesNo("lazyfree-lazy-eviction", false);
        declareIgnoredYesNo("lazyfree-lazy-expire", false);
        declareIgnoredYesNo("lazyfree-lazy-server-del", false);
        declareIgnoredYesNo("lazyfree-lazy-user-del", false);
        declareIgnoredYesNo("lazyfree-lazy-user-flush", false);
        declareIgnoredNumber("list-compress-depth", 0, 0, INT_MAX);
        declareIgnoredNumber("prefetch-batch-max-size", 16, 0, 128);
        declareIgnoredYesNo("vset-force-single-threaded-execution", false);
    }

    private static void declareSnapshotDirectives() {
        declareIgnoredYesNo("aof-disable-auto-gc", false);
        declareIgnoredByteSize("aof-load-corrupt-tail-max-size", 0, 0);
        declareIgnoredYesNo("aof-rewrite-incremental-fsync", true);
        declareIgnoredNumber("loading-process-events-interval-bytes", 2 << 20, 1024, INT_MAX)
                .hidden();
        declareIgnoredYesNo("rdb-del-sync-files", false);
        declareIgnoredYesNo("rdb-save-incremental-fsync", true);
        declareIgnoredChoice("rdb-version-check", "strict", "strict", "relaxed");
        declareIgnoredChoice("sanitize-dump-payload", "no", "no", "yes", "clients");
    }

    private static void declareReplicationDirectives() {
        declareIgnoredYesNo("dual-channel-replication-enabled", false);
        declareIgnoredYesNo("repl-disable-tcp-nodelay", false);
        declareIgnoredChoice(
                "repl-diskless-load", "disabled", "disabled", "on-empty-db", "swapdb", "flushdb", "flush-before-load");
        declareIgnoredYesNo("repl-diskless-sync", true);
        declareIgnoredNumber("repl-diskless-sync-delay", 5, 0, INT_MAX);
        declareIgnoredNumber("repl-diskless-sync-max-replicas", 0, 0, INT_MAX);
        declareIgnoredYesNo("repl-mptcp", false).immutable();
        declareIgnoredYesNo("repl-rdb-channel", true).hidden();
        declareIgnoredByteSize("replica-full-sync-buffer-limit", 0, 0);
        declareIgnoredYesNo("replica-ignore-disk-write-errors", false);
        declareIgnoredYesNo("replica-ignore-maxmemory", true).withAliases("slave-ignore-maxmemory");
        declareIgnoredYesNo("replica-lazy-flush", false).withAliases("slave-lazy-flush");
        declareIgnoredChoice("propagation-error-behavior", "ignore", "ignore", "panic", "panic-on-replicas");
    }

    private static void declareClusterDirectives() {
        declareIgnoredYesNo("cluster-allow-replica-migration", true);
        declareIgnoredText("cluster-announce-human-nodename", "");
        declareIgnoredNumber("cluster-blacklist-ttl", 60, 0, INT_MAX);
        declareIgnoredNumber("cluster-compatibility-sample-ratio", 0, 0, 100);
        declareIgnoredChoice("cluster-config-save-behavior", "sync", "sync", "best-effort");
        ALL.number("cluster-databases", 1, 1, INT_MAX)
                .immutableButAllowSameValue()
                .unsupported("a cluster has only one database");
        declareIgnoredByteSize("cluster-link-sendbuf-limit", 0, 0);
        declareIgnoredNumber("cluster-manual-failover-timeout", 5000, 1, INT_MAX);
        declareIgnoredNumber("cluster-migration-barrier", 1, 0, INT_MAX);
        declareIgnoredByteSize("cluster-slot-migration-handoff-max-lag-bytes", 1 << 20, 0);
        ALL.longNumber("cluster-slot-migration-log-max-len", 1000, 0, Long.MAX_VALUE)
                .withoutEffect();
        ALL.add(
                        "slot-migration-max-failover-repl-bytes",
                        SettingType.of(
                                word -> word.equals("-1")
                                        ? -1
                                        : SettingType.byteSize(0, Long.MAX_VALUE)
                                                .parse(List.of(word)),
                                String::valueOf),
                        0L)
                .withoutEffect();
    }

    private static void declareProcessDirectives() {
        declareIgnoredYesNo("always-show-logo", false).immutable();
        declareIgnoredText("aof-rewrite-cpulist", "")
                .withAliases("aof_rewrite_cpulist")
                .immutable();
        declareIgnoredText("bgsave-cpulist", "").withAliases("bgsave_cpulist").immutable();
        declareIgnoredText("bio-cpulist", "").withAliases("bio_cpulist").immutable();
        declareIgnoredYesNo("crash-log-enabled", true);
        declareIgnoredYesNo("crash-memcheck-enabled", true);
        declareIgnoredText("debug-context", "").hidden();
        declareIgnoredYesNo("disable-thp", true).immutable();
        declareIgnoredYesNo("dynamic-hz", true);
        declareIgnoredChoice("enable-module-command", "no", "no", "yes", "local")
                .immutable();

        declareIgnoredYesNo("hide-user-data-from-log", false);
        declareIgnoredNumber("hz", 10, 0, INT_MAX);
        declareIgnoredText("ignore-warnings", "");
        declareIgnoredYesNo("io-threads-always-active", false).hidden();
        declareIgnoredYesNo("io-threads-do-reads", false).immutable();
        declareIgnoredText("locale-collate", "");
        declareIgnoredNumber("lookahead", 16, 1, INT_MAX);
        declareIgnoredYesNo("lua-enable-deprecated-api", false).immutable().hidden();
        declareIgnoredYesNo("lua-enable-insecure-api", false).immutable().hidden();
        declareIgnoredNumber("max-new-connections-per-cycle", 10, 1, 1000);
        declareIgnoredNumber("max-new-tls-connections-per-cycle", 1, 1, 1000);
        declareIgnoredYesNo("mptcp", false).immutable();
        declareIgnoredText("proc-title-template", "{title} {listen-addr} {server-mode}");
        declareIgnoredText("rdma-bind", "").immutable();
        declareIgnoredNumber("rdma-completion-vector", -1, -1, INT_MAX).immutable();
        ALL.number("rdma-port", 0, 0, 65_535)
                .immutableButAllowSameValue()
                .unsupported("RDMA is not supported: remove the line");
        declareIgnoredByteSize("rdma-rx-size", 1 << 20, 1).immutable();
        declareIgnoredText("server-cpulist", "").withAliases("server_cpulist").immutable();
        declareIgnoredYesNo("set-proc-title", true).immutable();
        declareIgnoredNumber("socket-mark-id", 0, 0, INT_MAX).immutable();
        declareIgnoredNumber("tls-auto-reload-interval", 0, 0, INT_MAX);
        declareIgnoredText("tls-dh-params-file", ""); // elliptic curves need no parameters
        declareIgnoredYesNo("use-exit-on-panic", false).hidden();
    }

    private static Setting<Boolean> declareIgnoredYesNo(String name, boolean defaultValue) {
        return ALL.yesNo(name, defaultValue).withoutEffect();
    }

    private static Setting<Integer> declareIgnoredNumber(String name, int defaultValue, int min, int max) {
        return ALL.number(name, defaultValue, min, max).withoutEffect();
    }

    private static Setting<Long> declareIgnoredByteSize(String name, long defaultValue, long min) {
        return ALL.byteSize(name, defaultValue, min, Long.MAX_VALUE).withoutEffect();
    }

    private static Setting<String> declareIgnoredText(String name, String defaultValue) {
        return ALL.text(name, defaultValue).withoutEffect();
    }

    private static Setting<String> declareIgnoredChoice(String name, String defaultValue, String... choices) {
        return ALL.choice(name, defaultValue, choices).withoutEffect();
    }
}
