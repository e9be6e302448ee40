package io.redpoll.platform.process;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/// The C library's heap, from which buffers and the JVM's compilers get their memory.
public final class NativeHeap {
    /// Null without glibc.
    private static final @Nullable MethodHandle MALLOC_TRIM = Linker.nativeLinker()
            .defaultLookup()
            .find("malloc_trim")
            .map(function -> Linker.nativeLinker()
                    .downcallHandle(function, FunctionDescriptor.of(ValueLayout.JAVA_INT, ValueLayout.JAVA_LONG)))
            .orElse(null);

    private NativeHeap() {}

    /// Returns its free pages to the system, which the JVM does only every few seconds. May take milliseconds.
    ///
    /// @return false if there were none
    public static boolean trim() {
        try {
            return MALLOC_TRIM != null && (int) MALLOC_TRIM.invokeExact(0L) != 0;
        } catch (Throwable e) {
            throw new AssertionError("malloc_trim", e);
        }
    }
}
