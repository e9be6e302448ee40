package io.redpoll.node.scripting;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The scripts and functions in progress, at most one on each thread. Safe for any thread.
final class RunningScripts {
    private final List<Slot> threadSlots = new CopyOnWriteArrayList<>();

    /// The script that one thread runs. Only that thread sets it.
    static final class Slot {
        private final Thread thread = Thread.currentThread();
        private volatile @Nullable RunningScript runningScript;

        private Slot() {}

        void begin(RunningScript startedScript) {
            runningScript = startedScript;
        }

        void end() {
            runningScript = null;
        }
    }

    /// Creates a slot for the current thread, and removes those of threads that have ended.
    Slot newThreadSlot() {
        threadSlots.removeIf(former -> !former.thread.isAlive());
        var slot = new Slot();
        threadSlots.add(slot);
        return slot;
    }

    /// Calls the action for each script.
    ///
    /// @return whether there was any
    boolean forEachAndReportAny(Consumer<RunningScript> action) {
        boolean isAnyRunning = false;
        for (var slot : threadSlots) {
            var script = slot.runningScript;
            if (script != null) {
                isAnyRunning = true;
                action.accept(script);
            }
        }
        return isAnyRunning;
    }

    boolean isEmpty() {
        return !forEachAndReportAny(_ -> {});
    }

    List<RunningScript> all() {
        var all = new ArrayList<RunningScript>();
        forEachAndReportAny(all::add);
        return all;
    }
}
