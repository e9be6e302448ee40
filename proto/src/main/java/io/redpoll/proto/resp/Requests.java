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
    private static final long ARGUMENT_BYTES = Long.BYTES + Integer.BYTES;
    private static final long REQUEST_BYTES = 2 * Long.BYTES + 1 + Integer.BYTES;
    private static final int HEAP_EXEMPT_ARGUMENTS_MAX = 4_096;

    /// The most heap that a parsed argument takes, while the arrays double.
    public static final long ARGUMENT_PEAK_HEAP_BYTES = 3 * ARGUMENT_BYTES;

    private static final int INLINE_COPY_BYTES_MIN = 4 * 1024;

    /// [#shrink()] frees arrays that have room for more arguments than this, because only very large requests need
    /// them.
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
    private MemorySegment inlineCopies = MemorySegment.NULL;
    private long inlineCopiedBytes;

    public void clear() {
        count = 0;
        totalArgumentCount = 0;
    }

    /// Like [#clear()], before requests of a known size are read. If they are large, this allocates exactly the arrays
    /// that they need.
    ///
    /// @return false if the heap has no room for that
    public boolean tryClearAndReserve(int requests, int arguments) {
        clear();
        if (arguments <= HEAP_EXEMPT_ARGUMENTS_MAX) {
            return true;
        }
        synchronized (Requests.class) { // so that several threads do not find the same room
            if (!MeasuredHeap.hasRoom(REQUEST_BYTES * requests + ARGUMENT_BYTES * arguments)) {
                return false;
            }
            if (arguments > argumentAddresses.length) {
                argumentAddresses = new long[arguments];
                argumentLengths = new int[arguments];
            }
            if (requests > startAddresses.length) {
                allocateRequests(requests);
            }
        }
        return true;
    }

    private void allocateRequests(int requests) {
        startAddresses = new long[requests];
        endAddresses = new long[requests];
        inlineFlags = new boolean[requests];
        firstArgumentIndexes = new int[requests + 1];
    }

    /// Frees arrays that are only needed for very large requests. All requests are removed.
    public void shrink() {
        if (argumentAddresses.length > RETAINED_ARGUMENTS_MAX) {
            clear();
            argumentAddresses = new long[256];
            argumentLengths = new int[256];
        }
        if (startAddresses.length > RETAINED_ARGUMENTS_MAX) {
            clear();
            allocateRequests(64);
        }
    }

    /// Number of complete requests.
    public int count() {
        return count;
    }

    /// Number of arguments of a request, including the command's name; at least 1.
    public int argumentCount(int request) {
        return firstArgumentIndexes[request + 1] - firstArgumentIndexes[request];
    }

    public long address(int request, int argument) {
        return argumentAddresses[firstArgumentIndexes[request] + argument];
    }

    public int length(int request, int argument) {
        return argumentLengths[firstArgumentIndexes[request] + argument];
    }

    /// The address of the request's first byte.
    public long startAddress(int request) {
        return startAddresses[request];
    }

    /// The address after the request's last byte.
    public long endAddress(int request) {
        return endAddresses[request];
    }

    /// Whether it is an inline command, so that its bytes are not RESP.
    public boolean isInline(int request) {
        return inlineFlags[request];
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
            inlineCopiedBytes = 0;
        }
        if (inlineCopiedBytes + bytes >= inlineCopies.byteSize()) {
            if (count > 0) {
                return 0;
            }
            // Doubled, because the replaced blocks may wait long for a garbage collection.
            inlineCopies = Arena.ofAuto().allocate(Math.max(INLINE_COPY_BYTES_MIN, 2 * bytes));
        }
        long room = inlineCopies.address() + inlineCopiedBytes;
        inlineCopiedBytes += bytes;
        return room;
    }

    /// Number of arguments of the incomplete request.
    int pendingArgumentCount() {
        return totalArgumentCount - firstArgumentIndexes[count];
    }

    long pendingArgumentAddress(int argument) {
        return argumentAddresses[firstArgumentIndexes[count] + argument];
    }

    int pendingArgumentLength(int argument) {
        return argumentLengths[firstArgumentIndexes[count] + argument];
    }

    /// How many arguments fit before the arrays grow.
    int argumentCapacity() {
        return argumentAddresses.length;
    }

    void dropPendingArguments() {
        totalArgumentCount = firstArgumentIndexes[count];
    }
}
