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
        private volatile @Nullable RunningScript script;

        private Slot() {}

        void begin(RunningScript started) {
            script = started;
        }

        void end() {
            script = null;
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
    boolean forEach(Consumer<RunningScript> action) {
        boolean any = false;
        for (var slot : threadSlots) {
            var script = slot.script;
            if (script != null) {
                any = true;
                action.accept(script);
            }
        }
        return any;
    }

    boolean isEmpty() {
        return !forEach(_ -> {});
    }

    List<RunningScript> all() {
        var all = new ArrayList<RunningScript>();
        forEach(all::add);
        return all;
    }
}
