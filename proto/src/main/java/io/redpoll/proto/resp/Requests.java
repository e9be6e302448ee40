package io.redpoll.proto.resp;

import io.redpoll.platform.process.MeasuredHeap;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.Arrays;

/// The complete requests in a read buffer, as addresses and lengths of their arguments.
///
/// One object per event loop, reused for each read. Nothing is copied, and nothing is allocated once the arrays are
/// large enough for usual requests. The addresses are those of the buffer that was read, and are valid as long as it
/// is. Only arguments of inline commands are copies, which are valid until [#clear()].
public final class Requests {
    private static final long HEAP_BYTES_PER_ARGUMENT = Long.BYTES + Integer.BYTES;
    private static final long HEAP_BYTES_PER_REQUEST = 2 * Long.BYTES + 1 + Integer.BYTES;
    private static final int ARGUMENTS_BEFORE_HEAP_CHECK = 4_096;

    /// The most heap that a parsed argument takes, while the arrays double.
    public static final long PEAK_HEAP_BYTES_PER_ARGUMENT = 3 * HEAP_BYTES_PER_ARGUMENT;

    private static final int INLINE_BUFFER_BYTES_MIN = 4 * 1024;

    /// [#clearAndShrinkIfLarge()] frees arrays that have room for more arguments than this, because only very
    /// large requests need them.
    private static final int RETAINED_ARGUMENTS_MAX = 16 * 1024;

    private int count;
    private int[] firstArgumentIndexes = new int[65];
    private long[] startAddresses = new long[64];
    private long[] endAddresses = new long[64];
    private boolean[] inlineFlags = new boolean[64];

    private int totalArgumentCount;
    private long[] argumentAddresses = new long[256];
    private int[] argumentLengths = new int[256];

    // Copies of the arguments of inline commands. The garbage collector unmaps the memory when a larger block replaces
    // it.
    private MemorySegment inlineCommandBuffer = MemorySegment.NULL;
    private long inlineBufferUsedBytes;

    public void clear() {
        count = 0;
        totalArgumentCount = 0;
    }

    /// Like [#clear()], before requests of a known size are read. If they are large, this allocates exactly the arrays
    /// that they need.
    ///
    /// @return false if the heap has no room for that
    public boolean tryClearAndReserve(int requestCount, int argumentCount) {
        clear();
        if (argumentCount <= ARGUMENTS_BEFORE_HEAP_CHECK) {
            return true;
        }
        synchronized (Requests.class) { // so that several threads do not find the same room
            if (!MeasuredHeap.hasRoom(
                    HEAP_BYTES_PER_REQUEST * requestCount + HEAP_BYTES_PER_ARGUMENT * argumentCount)) {
                return false;
            }
            if (argumentCount > argumentAddresses.length) {
                argumentAddresses = new long[argumentCount];
                argumentLengths = new int[argumentCount];
            }
            if (requestCount > startAddresses.length) {
                allocateRequestArrays(requestCount);
            }
        }
        return true;
    }

    private void allocateRequestArrays(int requestCapacity) {
        startAddresses = new long[requestCapacity];
        endAddresses = new long[requestCapacity];
        inlineFlags = new boolean[requestCapacity];
        firstArgumentIndexes = new int[requestCapacity + 1];
    }

    /// Frees arrays that are only needed for very large requests. All requests are removed.
    public void clearAndShrinkIfLarge() {
        if (argumentAddresses.length > RETAINED_ARGUMENTS_MAX) {
            clear();
            argumentAddresses = new long[256];
            argumentLengths = new int[256];
        }
        if (startAddresses.length > RETAINED_ARGUMENTS_MAX) {
            clear();
            allocateRequestArrays(64);
        }
    }

    /// Number of complete requests.
    public int count() {
        return count;
    }

    /// Number of arguments of a request, including the command's name; at least 1.
    public int argumentCount(int requestIndex) {
        return firstArgumentIndexes[requestIndex + 1] - firstArgumentIndexes[requestIndex];
    }

    public long argumentAddress(int requestIndex, int argumentIndex) {
        return argumentAddresses[firstArgumentIndexes[requestIndex] + argumentIndex];
    }

    public int argumentLength(int requestIndex, int argumentIndex) {
        return argumentLengths[firstArgumentIndexes[requestIndex] + argumentIndex];
    }

    /// The address of the request's first byte.
    public long startAddress(int requestIndex) {
        return startAddresses[requestIndex];
    }

    /// The address after the request's last byte.
    public long endAddress(int requestIndex) {
        return endAddresses[requestIndex];
    }

    /// Whether it is an inline command, so that its bytes are not RESP.
    public boolean isInline(int requestIndex) {
        return inlineFlags[requestIndex];
    }

    // The following methods are for RespReader: it adds the arguments of a request first, and closes the request when
    // it is complete.

    void addArgument(long argumentAddress, int argumentLength) {
        if (totalArgumentCount == argumentAddresses.length) {
            argumentAddresses = Arrays.copyOf(argumentAddresses, totalArgumentCount * 2);
            argumentLengths = Arrays.copyOf(argumentLengths, totalArgumentCount * 2);
        }
        argumentAddresses[totalArgumentCount] = argumentAddress;
        argumentLengths[totalArgumentCount] = argumentLength;
        totalArgumentCount++;
    }

    void finishRequest(long startAddress, long endAddress, boolean isInline) {
        if (count == startAddresses.length) {
            startAddresses = Arrays.copyOf(startAddresses, count * 2);
            endAddresses = Arrays.copyOf(endAddresses, count * 2);
            inlineFlags = Arrays.copyOf(inlineFlags, count * 2);
            firstArgumentIndexes = Arrays.copyOf(firstArgumentIndexes, count * 2 + 1);
        }
        startAddresses[count] = startAddress;
        endAddresses[count] = endAddress;
        inlineFlags[count] = isInline;
        count++;
        firstArgumentIndexes[count] = totalArgumentCount;
    }

    /// Memory for `bytes` bytes, valid until the next [#clear()]; 0 if there is not enough left.
    long reserveInlineCopy(long bytes) {
        if (count == 0) {
            inlineBufferUsedBytes = 0;
        }
        if (inlineBufferUsedBytes + bytes >= inlineCommandBuffer.byteSize()) {
            if (count > 0) {
                return 0;
            }
            // Doubled, because the replaced blocks may wait long for a garbage collection.
            inlineCommandBuffer = Arena.ofAuto().allocate(Math.max(INLINE_BUFFER_BYTES_MIN, 2 * bytes));
        }
        long copyAddress = inlineCommandBuffer.address() + inlineBufferUsedBytes;
        inlineBufferUsedBytes += bytes;
        return copyAddress;
    }

    /// Number of arguments of the incomplete request.
    int pendingArgumentCount() {
        return totalArgumentCount - firstArgumentIndexes[count];
    }

    long pendingArgumentAddress(int argumentIndex) {
        return argumentAddresses[firstArgumentIndexes[count] + argumentIndex];
    }

    int pendingArgumentLength(int argumentIndex) {
        return argumentLengths[firstArgumentIndexes[count] + argumentIndex];
    }

    /// How many arguments fit before the arrays grow.
    int argumentCapacity() {
        return argumentAddresses.length;
    }

    void dropPendingArguments() {
        totalArgumentCount = firstArgumentIndexes[count];
    }
}
