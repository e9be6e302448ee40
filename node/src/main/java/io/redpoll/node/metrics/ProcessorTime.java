package io.redpoll.node.metrics;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// The processor time of the whole process since its start, including the JIT compiler and the garbage collector; in
/// milliseconds, with the kernel's precision of 10 ms.
///
/// @param userMs in the program
/// @param systemMs in the kernel
public record ProcessorTime(long userMs, long systemMs) {
    private static final Path PROC_STAT_PATH = Path.of("/proc/self/stat");

    /// Linux always reports these times to programs in hundredths of a second.
    private static final long MS_PER_CLOCK_TICK = 10;

    // Field indexes in `/proc/self/stat`, counted after the program's name, which is the only field that may contain
    // spaces (proc_pid_stat(5)).
    private static final int USER_TIME_FIELD_INDEX = 11;
    private static final int SYSTEM_TIME_FIELD_INDEX = 12;

    /// The time that was spent so far.
    ///
    /// @throws IOException if the kernel does not provide it
    public static ProcessorTime readCurrent() throws IOException {
        var statLine = Files.readString(PROC_STAT_PATH);
        var fields = statLine.substring(statLine.lastIndexOf(')') + 2).split(" ", -1);
        return new ProcessorTime(
                Long.parseLong(fields[USER_TIME_FIELD_INDEX]) * MS_PER_CLOCK_TICK,
                Long.parseLong(fields[SYSTEM_TIME_FIELD_INDEX]) * MS_PER_CLOCK_TICK);
    }
}
