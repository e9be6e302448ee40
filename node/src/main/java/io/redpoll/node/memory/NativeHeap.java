package io.redpoll.node.memory;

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
            .map(function ->
                    Linker.nativeLinker().downcallHandle(function, FunctionDescriptor.ofVoid(ValueLayout.JAVA_LONG)))
            .orElse(null);

    private NativeHeap() {}

    /// Returns its free pages to the system, which the JVM does only every few seconds. May take milliseconds.
    public static void trim() {
        try {
            if (MALLOC_TRIM != null) {
                MALLOC_TRIM.invokeExact(0L);
            }
        } catch (Throwable e) {
            throw new AssertionError("malloc_trim", e);
        }
    }
}
