package io.redpoll.node.journal;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Random;
import org.junit.jupiter.api.Test;

class NodeStateTest {
    private final MemoryDisk disk = new MemoryDisk();

    @Test
    void theStateOfANodeSurvivesAPowerLossAtAnyOperation() throws IOException {
        for (int failAt = 1; failAt < 40; failAt++) {
            var device = new MemoryDisk();
            device.failAt(failAt);
            long promised = 0;
            try {
                var state = NodeState.readOrCreate(AofNode.DIRECTORY, device, new Random(1));
                for (long epoch = 1; epoch < 5; epoch++) {
                    state = state.withShardId("shard 1").withPromise(epoch, "s" + epoch);
                    state.save(AofNode.DIRECTORY, device);
                    promised = epoch;
                }
            } catch (IOException e) {
                assertEquals("Input/output error", e.getMessage());
            }
            var state = NodeState.readOrCreate(AofNode.DIRECTORY, device.crash(new Random(failAt)), new Random(2));
            assertTrue(state.promisedEpoch() >= promised);
        }
    }

    @Test
    void aDamagedStateIsRefused() throws IOException {
        NodeState.readOrCreate(AofNode.DIRECTORY, disk, new Random(1))
                .withPromise(3, "x")
                .save(AofNode.DIRECTORY, disk);
        var path = AofNode.DIRECTORY.resolve(NodeState.FILE_NAME);
        var bytes = disk.bytes(path);
        assertArrayEquals(bytes, disk.copy().bytes(path));
        for (int bit = 0; bit < bytes.length * 8; bit++) {
            var damaged = bytes.clone();
            damaged[bit / 8] ^= (byte) (1 << bit % 8);
            disk.put(path, damaged);
            assertThrows(JournalException.class, () -> NodeState.readOrCreate(AofNode.DIRECTORY, disk, new Random(1)));
        }
    }
}
