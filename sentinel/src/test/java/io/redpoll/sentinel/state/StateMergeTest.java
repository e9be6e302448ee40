package io.redpoll.sentinel.state;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.Merge;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class StateMergeTest {
    private static final String NEW = """
            monitored { shard { name: "m" master: "a" epoch: 9 } nodes { id: "a" } }
            settings { name: "m" current { quorum: 2 down_after_ms: 100 } seed { quorum: 2 down_after_ms: 100 } }
            """;

    private static final String STRICT = """
            monitored {
              shard { name: "m" master: "a" replicas: "b" epoch: 8 strict_replicas: 1 voters_version: 4 }
              nodes { id: "a" } nodes { id: "b" }
            }
            settings { name: "m" current { quorum: 3 down_after_ms: 500 parallel_syncs: 7 } seed { quorum: 2 down_after_ms: 500 } }
            """;

    private static ControlState merge(String own, String other) throws IOException {
        var entry = ControlEntry.newBuilder().setMerge(TextFormat.parse(other, Merge.class));
        return new ControlState(TextFormat.parse(own, ControlSnapshot.class))
                .apply(entry.build())
                .state();
    }

    @Test
    void strictModeVotersAreKeptFromEitherGroup() throws IOException {
        var strict = TextFormat.parse(STRICT, Merge.class).getMonitoredList();
        assertEquals(strict, merge(NEW, STRICT).snapshot().getMonitoredList());
        assertEquals(strict, merge(STRICT, NEW).snapshot().getMonitoredList());
    }

    @Test
    void editedFileTakesEffectAndUndoesNoOtherSetting() throws IOException {
        var settings = merge(STRICT, NEW).settingsOfShard("m");
        assertEquals(100, settings.getDownAfterMs());
        assertEquals(3, settings.getQuorum());
        assertEquals(7, settings.getParallelSyncs());
    }

    @Test
    void anotherMasterWithTheSameNameChangesNothing() throws IOException {
        var other = STRICT.replace("\"a\"", "\"c\"");
        assertEquals(
                TextFormat.parse(NEW, ControlSnapshot.class), merge(NEW, other).snapshot());
    }
}
