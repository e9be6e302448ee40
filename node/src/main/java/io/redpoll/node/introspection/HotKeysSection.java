package io.redpoll.node.introspection;

import io.redpoll.node.metrics.HotKeys;
import io.redpoll.node.metrics.InfoLines;
import io.redpoll.node.metrics.InfoSection;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// INFO hotkeys: the state of the search that HOTKEYS has started; empty if there is none.
public final class HotKeysSection implements InfoSection {
    private final AtomicReference<@Nullable HotKeys> search;

    public HotKeysSection(AtomicReference<@Nullable HotKeys> search) {
        this.search = search;
    }

    @Override
    public String title() {
        return "Hotkeys";
    }

    @Override
    public void writeFields(InfoLines to) {
        var current = search.get();
        if (current != null) {
            // The time that the search itself takes is not measured.
            to.addField("hotkeys-tracking-active", current.isRunning(System.nanoTime()))
                    .addField("hotkeys-cmd-cpu-time", 0);
        }
    }
}
