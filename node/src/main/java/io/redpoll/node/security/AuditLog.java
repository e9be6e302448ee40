package io.redpoll.node.security;

import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.RecentEntries;
import io.redpoll.node.session.Session;
import io.redpoll.platform.file.PrivateFiles;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.platform.time.LogThrottle;
import io.redpoll.platform.time.MonotonicClock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// The audit log: logins, refusals and administrative commands. Each line is a JSON object, without secrets.
///
/// Event loops only put lines into a queue, which one thread writes to the file. Lines are dropped if the disk is too
/// slow or fails, or if there are too many refusals; the next line has their number. Safe for any thread.
public final class AuditLog implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(AuditLog.class.getName());

    /// The heap size of a queued line, without its text.
    private static final int LINE_OVERHEAD_BYTES = 64;

    /// Refusals need no rights, so they must not fill the disk. This is enough for about 800 usual lines.
    static final int DENIAL_CHARS_PER_MINUTE_MAX = 128 << 10;

    /// Marks the end of the queue, for the writing thread.
    private static final String END_OF_QUEUE_MARKER = "";

    private final Clock clock;
    private final BlockingQueue<String> queuedLines = new LinkedBlockingQueue<>();
    private final HeapAccount heapAccount = HeapBudget.LOGS.openAccount(RecentEntries.HEAP_BYTES_MAX);
    private final AtomicLong droppedLineCount = new AtomicLong();
    private final @Nullable Thread writerThread;

    // Separate, so that a client without a login cannot hide what users were refused.
    private final LogThrottle refusedLoginThrottle =
            new LogThrottle(MonotonicClock.SYSTEM, DENIAL_CHARS_PER_MINUTE_MAX);
    private final LogThrottle denialThrottle = new LogThrottle(MonotonicClock.SYSTEM, DENIAL_CHARS_PER_MINUTE_MAX);

    private final LogThrottle writeErrorThrottle = new LogThrottle(MonotonicClock.SYSTEM);

    /// Whether the file ends within a line. Used by the writing thread.
    private boolean endsInPartialLine;

    /// An audit log that writes nothing.
    public AuditLog() {
        clock = Clock.SYSTEM;
        writerThread = null;
    }

    /// @param path file to append to; created if it does not exist
    /// @throws IOException if the file cannot be opened
    public AuditLog(Path path, Clock clock) throws IOException {
        this.clock = clock;
        var file = PrivateFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        writerThread = Thread.ofPlatform().name("audit-log").daemon().start(() -> runWriterLoop(file));
    }

    public boolean isEnabled() {
        return writerThread != null;
    }

    /// Logs an attempt to log in.
    void logLogin(Session client, String userName, boolean isSuccessful) {
        if (isEnabled()) {
            var entry = newEntry(isSuccessful ? "login" : "login-refused", client);
            entry.addProperty("user", decodeAsUtf8(userName));
            if (isSuccessful) {
                enqueue(entry.toString());
            } else {
                enqueueThrottled(entry.toString(), refusedLoginThrottle);
            }
        }
    }

    /// Logs that a user was refused a command, key, channel or database.
    void logDenial(Session client, Denial denial) {
        if (isEnabled()) {
            var entry = newEntry("refusal", client);
            entry.addProperty("reason", denial.reason().nameInAclLog());
            entry.addProperty("object", decodeAsUtf8(denial.deniedObject()));
            enqueueThrottled(entry.toString(), denialThrottle);
        }
    }

    /// Logs an administrative command that has run.
    ///
    /// @param words the name and the arguments, without secrets
    public void logCommand(Session client, List<byte[]> words) {
        if (isEnabled()) {
            var entry = newEntry("command", client);
            var command = new JsonArray();
            words.forEach(word -> command.add(new String(word, StandardCharsets.UTF_8)));
            entry.add("command", command);
            enqueue(entry.toString());
        }
    }

    private JsonObject newEntry(String event, Session client) {
        var entry = new JsonObject();
        entry.addProperty("time", Instant.ofEpochMilli(clock.nowMs()).toString());
        entry.addProperty("event", event);
        entry.addProperty("user", decodeAsUtf8(client.user().name()));
        entry.addProperty("client", client.connection().remoteAddress());
        entry.addProperty("client-id", client.id());
        return entry;
    }

    private static String decodeAsUtf8(String latin1Text) {
        return new String(latin1Text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private void enqueueThrottled(String line, LogThrottle throttle) {
        if (throttle.tryAcquire(line.length())) {
            enqueue(line);
        } else {
            droppedLineCount.incrementAndGet();
        }
    }

    private void enqueue(String line) {
        if (heapAccount.tryCharge(heapBytesOf(line))) {
            queuedLines.add(line);
        } else {
            droppedLineCount.incrementAndGet();
        }
    }

    private static long heapBytesOf(String line) {
        return LINE_OVERHEAD_BYTES + 2L * line.length();
    }

    private void runWriterLoop(FileChannel file) {
        try (file) {
            for (var line = queuedLines.take(); !line.equals(END_OF_QUEUE_MARKER); line = queuedLines.take()) {
                heapAccount.release(heapBytesOf(line));
                writeDroppedLineCount(file);
                if (!tryWrite(file, line)) {
                    droppedLineCount.incrementAndGet();
                }
            }
            writeDroppedLineCount(file);
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "Cannot close the audit log: {0}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeDroppedLineCount(FileChannel file) {
        long droppedCount = droppedLineCount.get();
        if (droppedCount > 0 && tryWrite(file, "{\"event\":\"lost\",\"lines\":" + droppedCount + "}")) {
            droppedLineCount.addAndGet(-droppedCount);
        }
    }

    private boolean tryWrite(FileChannel file, String line) {
        var bytes = StandardCharsets.UTF_8.encode((endsInPartialLine ? "\n" : "") + line + "\n");
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
        } catch (IOException e) {
            if (writeErrorThrottle.tryAcquire()) {
                LOG.log(Level.SEVERE, "Cannot write the audit log, so lines are lost: {0}", e.getMessage());
            }
        }
        if (bytes.position() > 0) {
            endsInPartialLine = bytes.get(bytes.position() - 1) != '\n';
        }
        return !bytes.hasRemaining();
    }

    /// Returns when all lines are written.
    @Override
    public void close() {
        if (writerThread == null) {
            return;
        }
        try {
            queuedLines.add(END_OF_QUEUE_MARKER);
            writerThread.join();
            queuedLines.clear(); // clients may have added more after the end
            heapAccount.release(heapAccount.usedBytes());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
