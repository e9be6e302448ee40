package io.redpoll.node.family;

import static io.redpoll.node.command.Command.runs;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import io.redpoll.node.server.Info;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class LongInfoTest {
    private static final int LINES = 2_000;
    private static final String VALUE = "x".repeat(10_000);

    @Test
    void longInfoReplyIsNotBuiltOnTheHeap() {
        var section = new LongSection();

        var reply = new Asked(new InfoCommand(section)).reply("INFO");

        assertEquals(LINES, reply.chars().filter(c -> c == ':').count());
        assertTrue(section.retainedBytes < LINES * VALUE.length() / 2, section.retainedBytes + " bytes");
    }

    public static final class InfoCommand implements Family {
        final Command info;

        InfoCommand(InfoSection section) {
            info = runs("info")
                    .does("Returns the section.")
                    .since("1.0.0", "O(1)")
                    .by(new Info(List.of(section))::replyWithRequestedSections);
        }
    }

    private static final class LongSection implements InfoSection {
        long retainedBytes;

        @Override
        public String title() {
            return "Long";
        }

        @Override
        public void writeFields(InfoLines to) {
            long beforeBytes = liveHeapBytes();
            for (int i = 0; i < LINES; i++) {
                to.addField("field", VALUE);
            }
            retainedBytes = liveHeapBytes() - beforeBytes;
        }

        private static long liveHeapBytes() {
            var memory = ManagementFactory.getMemoryMXBean();
            memory.gc();
            return memory.getHeapMemoryUsage().getUsed();
        }
    }
}
