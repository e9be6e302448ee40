package io.redpoll.node.journal;

import io.redpoll.node.memory.OutOfMemoryExit;
import io.redpoll.node.memory.SwappablePages;
import io.redpoll.platform.bytes.ResidentPages;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.atomic.AtomicLong;

/// Zeroed memory for chunks: freed explicitly, without an arena. Thread-safe.
final class ChunkMemory {
    private static final MethodHandle CALLOC = Linker.nativeLinker()
            .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("calloc"),
                    FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));
    private static final MethodHandle FREE = Linker.nativeLinker()
            .downcallHandle(
                    Linker.nativeLinker().defaultLookup().findOrThrow("free"),
                    FunctionDescriptor.ofVoid(ValueLayout.ADDRESS));

    private final AtomicLong allocatedBytes = new AtomicLong();

    /// Allocates zeroed memory. Ends the process if that fails, because other threads are waiting for the new chunk.
    long allocate(long bytes) {
        try {
            long address = ResidentPages.needsLimitCheck(bytes)
                    ? SwappablePages.reserveAddresses(bytes)
                    : ((MemorySegment) CALLOC.invokeExact(1L, bytes)).address();
            if (address == 0) {
                OutOfMemoryExit.endProcess(bytes);
            }
            allocatedBytes.addAndGet(bytes);
            return address;
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable impossible) {
            throw new AssertionError(impossible);
        }
    }

    /// Called before the record that fills a whole chunk is written. Slow, so the caller holds no lock.
    static void prefaultPages(long address, long bytes) {
        if (ResidentPages.needsLimitCheck(bytes)) {
            SwappablePages.prefaultOrBackWithFile(address, bytes);
        }
    }

    void free(long address, long bytes) {
        try {
            if (ResidentPages.needsLimitCheck(bytes)) {
                SwappablePages.unmap(address, bytes);
            } else {
                FREE.invokeExact(MemorySegment.ofAddress(address));
            }
        } catch (RuntimeException | Error e) {
            throw e;
        } catch (Throwable impossible) {
            throw new AssertionError(impossible);
        }
        allocatedBytes.addAndGet(-bytes);
    }

    /// Bytes allocated and not freed.
    long allocatedBytes() {
        return allocatedBytes.get();
    }
}
