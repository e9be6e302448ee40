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
    private static final int LINE_BYTES = 64;

    /// Refusals need no rights, so they must not fill the disk. This is enough for about 800 usual lines.
    static final int REFUSAL_CHARACTERS_PER_MINUTE_MAX = 128 << 10;

    /// Marks the end of the queue, for the writing thread.
    private static final String END = "";

    private final Clock clock;
    private final BlockingQueue<String> lines = new LinkedBlockingQueue<>();
    private final HeapAccount heap = HeapBudget.LOGS.openAccount(RecentEntries.BYTES_MAX);
    private final AtomicLong droppedLines = new AtomicLong();
    private final @Nullable Thread thread;

    // Separate, so that a client without a login cannot hide what users were refused.
    private final LogThrottle refusedLogins = new LogThrottle(MonotonicClock.SYSTEM, REFUSAL_CHARACTERS_PER_MINUTE_MAX);
    private final LogThrottle refusals = new LogThrottle(MonotonicClock.SYSTEM, REFUSAL_CHARACTERS_PER_MINUTE_MAX);

    private final LogThrottle writeErrors = new LogThrottle(MonotonicClock.SYSTEM);

    /// Whether the file ends within a line. Used by the writing thread.
    private boolean endsInPartialLine;

    /// An audit log that writes nothing.
    public AuditLog() {
        clock = Clock.SYSTEM;
        thread = null;
    }

    /// @param path file to append to; created if it does not exist
    /// @throws IOException if the file cannot be opened
    public AuditLog(Path path, Clock clock) throws IOException {
        this.clock = clock;
        var file = PrivateFiles.open(path, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        thread = Thread.ofPlatform().name("audit-log").daemon().start(() -> write(file));
    }

    public boolean isOn() {
        return thread != null;
    }

    /// Logs an attempt to log in.
    void login(Session client, String user, boolean isAdmitted) {
        if (isOn()) {
            var entry = entry(isAdmitted ? "login" : "login-refused", client);
            entry.addProperty("user", text(user));
            if (isAdmitted) {
                add(entry.toString());
            } else {
                addIfAllowed(entry.toString(), refusedLogins);
            }
        }
    }

    /// Logs that a user was refused a command, key, channel or database.
    void refused(Session client, Denial denial) {
        if (isOn()) {
            var entry = entry("refusal", client);
            entry.addProperty("reason", denial.reason().word());
            entry.addProperty("object", text(denial.object()));
            addIfAllowed(entry.toString(), refusals);
        }
    }

    /// Logs an administrative command that has run.
    ///
    /// @param words the name and the arguments, without secrets
    public void ran(Session client, List<byte[]> words) {
        if (isOn()) {
            var entry = entry("command", client);
            var command = new JsonArray();
            words.forEach(word -> command.add(new String(word, StandardCharsets.UTF_8)));
            entry.add("command", command);
            add(entry.toString());
        }
    }

    private JsonObject entry(String event, Session client) {
        var entry = new JsonObject();
        entry.addProperty("time", Instant.ofEpochMilli(clock.nowMs()).toString());
        entry.addProperty("event", event);
        entry.addProperty("user", text(client.user().name()));
        entry.addProperty("client", client.connection().remoteAddress());
        entry.addProperty("client-id", client.id());
        return entry;
    }

    private static String text(String latin) {
        return new String(latin.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    private void addIfAllowed(String line, LogThrottle throttle) {
        if (throttle.tryAcquire(line.length())) {
            add(line);
        } else {
            droppedLines.incrementAndGet();
        }
    }

    private void add(String line) {
        if (heap.tryCharge(bytesOf(line))) {
            lines.add(line);
        } else {
            droppedLines.incrementAndGet();
        }
    }

    private static long bytesOf(String line) {
        return LINE_BYTES + 2L * line.length();
    }

    private void write(FileChannel file) {
        try (file) {
            for (var line = lines.take(); !line.equals(END); line = lines.take()) {
                heap.release(bytesOf(line));
                writeLostCount(file);
                if (!tryWrite(file, line)) {
                    droppedLines.incrementAndGet();
                }
            }
            writeLostCount(file);
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "Cannot close the audit log: {0}", e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void writeLostCount(FileChannel file) {
        long missing = droppedLines.get();
        if (missing > 0 && tryWrite(file, "{\"event\":\"lost\",\"lines\":" + missing + "}")) {
            droppedLines.addAndGet(-missing);
        }
    }

    private boolean tryWrite(FileChannel file, String line) {
        var bytes = StandardCharsets.UTF_8.encode((endsInPartialLine ? "\n" : "") + line + "\n");
        try {
            while (bytes.hasRemaining()) {
                file.write(bytes);
            }
        } catch (IOException e) {
            if (writeErrors.tryAcquire()) {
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
        if (thread == null) {
            return;
        }
        try {
            lines.add(END);
            thread.join();
            lines.clear(); // clients may have added more after the end
            heap.release(heap.usedBytes());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
