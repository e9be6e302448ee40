package io.redpoll.node.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.memory.Slab;
import io.redpoll.node.security.AclLog;
import io.redpoll.node.security.AuditLog;
import io.redpoll.node.security.Users;
import io.redpoll.node.server.ConfiguredLimits;
import io.redpoll.node.store.Keyspace;
import io.redpoll.node.store.Strings;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Directives whose effect a client could see only in minutes, or as a matter of speed. These tests follow a change
/// only as far as the part that uses the value, and not through a running node.
class IndirectDirectivesTest {
    private final Config config = NodeDirectives.defaults();
    private final KeyspaceConfig keyspaceConfig = KeyspaceDirectives.createLiveConfig(config);

    private void set(String name, String value) throws ConfigException {
        config.applyConfigSet(List.of(new Config.Assignment(name, value)));
    }

    @Test
    @EffectOf("lfu-decay-time")
    void counterDecaysMoreSlowly() throws ConfigException {
        var keyspace = new Keyspace(keyspaceConfig, new Slab(1L << 30), () -> 3 * 60_000);
        int markAtTimeZero = 100;
        assertEquals(97, keyspace.lfuCounter(markAtTimeZero));
        set("lfu-decay-time", "3");
        assertEquals(99, keyspace.lfuCounter(markAtTimeZero));
        keyspace.close();
    }

    @Test
    @EffectOf("maxmemory-eviction-tenacity")
    void oneWriteEvictsUntilThereIsRoom() throws ConfigException {
        var keyspace = new Keyspace(keyspaceConfig, new Slab(1L << 30), () -> 0);
        var access = keyspace.openAccess();
        access.beginCommand(0, 0);
        for (int i = 0; i < 5000; i++) {
            access.strings().set(Slice.of("key" + i), Slice.of("value"), Strings.NO_EXPIRY);
        }
        set("maxmemory-policy", "allkeys-random");
        set("maxmemory", "1");

        set("maxmemory-eviction-tenacity", "0");
        keyspace.evict(access);
        assertTrue(keyspace.keyCount(0) > 4900);
        set("maxmemory-eviction-tenacity", "100");
        keyspace.evict(access);
        assertTrue(keyspace.keyCount(0) < 100);
        keyspace.close();
    }

    /// With the defaults, 55 % of waste get 13 % of a processor.
    @ParameterizedTest
    @CsvSource({
        "active-defrag-threshold-upper, 55, 25",
        "active-defrag-cycle-min, 15, 20",
        "active-defrag-cycle-max, 99, 50"
    })
    @EffectOf({"active-defrag-threshold-upper", "active-defrag-cycle-min", "active-defrag-cycle-max"})
    void defragmentationGetsMoreTime(String directive, String value, int percent) throws ConfigException {
        set(directive, value);
        assertEquals(percent, keyspaceConfig.defragConfig().cpuEffortPercent(100, 155, 0));
    }

    @Test
    @EffectOf("busy-poll-microseconds")
    void eventLoopsGetThePollingTime() throws ConfigException {
        var users = new Users(new AclLog(() -> 0, _ -> "", () -> 0, new AuditLog()), () -> false);
        var limits = new ConfiguredLimits(config, keyspaceConfig, users);
        set("busy-poll-microseconds", "7");
        assertEquals(7, limits.busyPollUs());
    }

    @Test
    @EffectOf({"strict-reads", "tls-session-cache-size"})
    void subscribersAreNotified() throws ConfigException {
        var received = new ArrayList<Object>();
        config.subscribe(StrictConfig::of, next -> received.add(next.readMode()));
        config.subscribe(TlsDirectives::of, next -> received.add(next.cachedSessionsMax()));
        set("strict-reads", "lease");
        set("tls-session-cache-size", "7");
        assertEquals("[LEASE, 7]", received.toString());
    }
}
