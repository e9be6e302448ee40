package io.redpoll.sentinel.config;

import io.redpoll.proto.error.ErrorText;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import java.io.IOException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/// Rewrites sentinel.conf in the background whenever the group's state changes.
public final class FileUpdates implements AutoCloseable {
    private final SentinelRewrite configRewrite;
    private final String ownSentinelId;
    private final Events events;
    private final ExecutorService writerExecutor = Executors.newSingleThreadExecutor(
            Thread.ofVirtual().name("sentinel.conf").factory());
    private final AtomicBoolean isWriteScheduled = new AtomicBoolean();

    /// Whether the last attempt failed. Used only by the writer.
    private boolean hasLastWriteFailed;

    /// @param ownSentinelId the id of this sentinel
    public FileUpdates(SentinelRewrite configRewrite, String ownSentinelId, Events events) {
        this.configRewrite = configRewrite;
        this.ownSentinelId = ownSentinelId;
        this.events = events;
    }

    /// Begins to follow a group. Call it after the group has got the content of the file, which would otherwise be
    /// overwritten.
    public void rewriteOnStateChanges(ControlGroup group) {
        if (configRewrite.path() == null) {
            return;
        }
        group.addListener((before, after, entry) -> {
            if (entry.hasUnmonitor()) {
                configRewrite.removeMaster(entry.getUnmonitor().getName());
            }
            scheduleRewrite(group);
        });
        scheduleRewrite(group);
    }

    private void scheduleRewrite(ControlGroup group) {
        synchronized (this) {
            configRewrite.updateMasters(group.state(), ownSentinelId);
        }
        try {
            if (!isWriteScheduled.getAndSet(true)) {
                writerExecutor.execute(this::rewriteFile);
            }
        } catch (RejectedExecutionException closed) {
            // The group is still applying entries while everything is being closed.
        }
    }

    private void rewriteFile() {
        isWriteScheduled.set(false);
        try {
            configRewrite.writeFile();
            hasLastWriteFailed = false;
        } catch (IOException e) {
            if (!hasLastWriteFailed) {
                events.logNotice("Cannot rewrite " + configRewrite.path()
                        + ", so it may name a former master. Failovers are not" + " affected: " + ErrorText.of(e));
            }
            hasLastWriteFailed = true;
        }
    }

    /// Waits until the last change is written.
    @Override
    public void close() {
        writerExecutor.close();
    }
}
