package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.testing.Await;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class AofSwitchOffTest {
    @Test
    void closingWaitsForACommitInProgress() throws Exception {
        var closer = new AtomicReference<Thread>();
        var disk = new ForwardingDisk(new MemoryDisk()) {
            @Override
            public void rename(Path from, Path to) throws IOException {
                if (to.toString().contains(".base.")) {
                    var thread = Objects.requireNonNull(closer.get());
                    thread.start();
                    Await.until(
                            "closing waits or has ended",
                            () -> thread.getState() == Thread.State.BLOCKED || !thread.isAlive());
                }
                super.rename(from, to);
            }
        };
        var node = AofNode.on(disk);
        var closing = new FutureTask<>(() -> {
            node.close();
            return node.errors();
        });
        closer.set(new Thread(closing));
        node.set(0, "k", "v");

        node.rewrite();

        assertEquals(List.of(), closing.get());
    }
}
