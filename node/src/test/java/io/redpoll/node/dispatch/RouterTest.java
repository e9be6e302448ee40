package io.redpoll.node.dispatch;

import io.redpoll.node.TestDispatch;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.cluster.SlotMap;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.config.JournalConfig;
import io.redpoll.node.config.KeyspaceConfig;
import io.redpoll.node.family.StringCommands;
import io.redpoll.node.journal.Journal;
import io.redpoll.node.memory.Slab;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.store.Keyspace;
import io.redpoll.testing.Await;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class RouterTest {
    /// A map can take megabytes, and a node can have over a hundred dispatchers.
    @Test
    void idleDispatcherDoesNotKeepAnOldMap() throws Exception {
        var slab = new Slab(1L << 34);
        var state = new ServingState(true, TwoNodes.SELF);
        var keyspace = new Keyspace(new KeyspaceConfig(), slab, Clock.SYSTEM);
        try {
            var journal = new Journal(JournalConfig.defaults(Path.of(".")));
            var dispatch = new TestDispatch(state, keyspace, journal, slab, Clock.SYSTEM);
            dispatch.commands(CommandTable.of(new StringCommands(() -> 512L << 20)));
            try (var _ = dispatch.internalClients().open()) {
                var old = new WeakReference<>(state.slotMap());

                state.setSlotMap(SlotMap.empty(TwoNodes.SELF));

                Await.until("the old map is collected", () -> {
                    System.gc();
                    return old.get() == null;
                });
            }
        } finally {
            keyspace.close();
        }
    }
}
