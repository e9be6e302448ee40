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
    private static final int UNCHECKED_ARGUMENTS_MAX = 4_096;

    /// The most heap that a parsed argument takes, while the arrays double.
    public static final long ARGUMENT_HEAP_BYTES = 3 * ARGUMENT_BYTES;

    private static final int COPY_BYTES = 4 * 1024;

    /// [#shrink()] frees arrays that have room for more arguments than this, because only very large requests need
    /// them.
    private static final int ARGUMENTS_KEPT_MAX = 16 * 1024;

    private int count;
    private int[] firstArgument = new int[65];
    private long[] start = new long[64];
    private long[] end = new long[64];
    private boolean[] inline = new boolean[64];

    private int argumentTotal;
    private long[] address = new long[256];
    private int[] length = new int[256];

    // Copies of the arguments of inline commands. The garbage collector unmaps the memory when a larger block replaces
    // it.
    private MemorySegment copies = MemorySegment.NULL;
    private long copied;

    public void clear() {
        count = 0;
        argumentTotal = 0;
    }

    /// Like [#clear()], before requests of a known size are read. If they are large, this allocates exactly the arrays
    /// that they need.
    ///
    /// @return false if the heap has no room for that
    public boolean tryClearFor(int requests, int arguments) {
        clear();
        if (arguments <= UNCHECKED_ARGUMENTS_MAX) {
            return true;
        }
        synchronized (Requests.class) { // so that several threads do not find the same room
            if (!MeasuredHeap.hasRoom(REQUEST_BYTES * requests + ARGUMENT_BYTES * arguments)) {
                return false;
            }
            if (arguments > address.length) {
                address = new long[arguments];
                length = new int[arguments];
            }
            if (requests > start.length) {
                allocateRequests(requests);
            }
        }
        return true;
    }

    private void allocateRequests(int requests) {
        start = new long[requests];
        end = new long[requests];
        inline = new boolean[requests];
        firstArgument = new int[requests + 1];
    }

    /// Frees arrays that are only needed for very large requests. All requests are removed.
    public void shrink() {
        if (address.length > ARGUMENTS_KEPT_MAX) {
            clear();
            address = new long[256];
            length = new int[256];
        }
        if (start.length > ARGUMENTS_KEPT_MAX) {
            clear();
            allocateRequests(64);
        }
    }

    /// Number of complete requests.
    public int count() {
        return count;
    }

    /// Number of arguments of a request, including the command's name; at least 1.
    public int arguments(int request) {
        return firstArgument[request + 1] - firstArgument[request];
    }

    public long address(int request, int argument) {
        return address[firstArgument[request] + argument];
    }

    public int length(int request, int argument) {
        return length[firstArgument[request] + argument];
    }

    /// The address of the request's first byte.
    public long start(int request) {
        return start[request];
    }

    /// The address after the request's last byte.
    public long end(int request) {
        return end[request];
    }

    /// Whether it is an inline command, so that its bytes are not RESP.
    public boolean isInline(int request) {
        return inline[request];
    }

    // The following methods are for RespReader: it adds the arguments of a request first, and closes the request when
    // it is complete.

    void add(long argumentAddress, int argumentLength) {
        if (argumentTotal == address.length) {
            address = Arrays.copyOf(address, argumentTotal * 2);
            length = Arrays.copyOf(length, argumentTotal * 2);
        }
        address[argumentTotal] = argumentAddress;
        length[argumentTotal] = argumentLength;
        argumentTotal++;
    }

    void close(long startAddress, long endAddress, boolean isInline) {
        if (count == start.length) {
            start = Arrays.copyOf(start, count * 2);
            end = Arrays.copyOf(end, count * 2);
            inline = Arrays.copyOf(inline, count * 2);
            firstArgument = Arrays.copyOf(firstArgument, count * 2 + 1);
        }
        start[count] = startAddress;
        end[count] = endAddress;
        inline[count] = isInline;
        count++;
        firstArgument[count] = argumentTotal;
    }

    /// Memory for `bytes` bytes, valid until the next [#clear()]; 0 if there is not enough left.
    long room(long bytes) {
        if (count == 0) {
            copied = 0;
        }
        if (copied + bytes >= copies.byteSize()) {
            if (count > 0) {
                return 0;
            }
            // Doubled, because the replaced blocks may wait long for a garbage collection.
            copies = Arena.ofAuto().allocate(Math.max(COPY_BYTES, 2 * bytes));
        }
        long room = copies.address() + copied;
        copied += bytes;
        return room;
    }

    /// Number of arguments of the incomplete request.
    int open() {
        return argumentTotal - firstArgument[count];
    }

    long openAddress(int argument) {
        return address[firstArgument[count] + argument];
    }

    int openLength(int argument) {
        return length[firstArgument[count] + argument];
    }

    /// How many arguments fit before the arrays grow.
    int argumentCapacity() {
        return address.length;
    }

    void dropOpen() {
        argumentTotal = firstArgument[count];
    }
}
