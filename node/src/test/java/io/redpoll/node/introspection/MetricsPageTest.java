package io.redpoll.node.introspection;

import static io.redpoll.testing.Need.PROCESS;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import io.redpoll.testing.SmallHeap;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class MetricsPageTest {
    @Test
    @Needs(PROCESS)
    void scrapeThatDoesNotFitIntoTheHeapIsRefused() throws Exception {
        SmallHeap.run(LargeScrape.class);
    }

    static final class LargeScrape {
        private LargeScrape() {}

        static void main() {
            try (var page = new MetricsPage()) {
                page.addCollector(() -> {
                    var scrape = new Scrape();
                    for (int i = 0; i < 1_000_000; i++) {
                        scrape.addSample("metric", "A metric.", true, "label", Integer.toString(i));
                    }
                    return scrape.toMetricSnapshots();
                });
                var refusal = assertThrows(IOException.class, () -> page.createPage(""));
                assertTrue(refusal.toString().contains("the heap is too full"), refusal.toString());
            }
        }
    }
}
