package io.redpoll.proto.resp;

import io.redpoll.platform.bytes.Slice;
import io.redpoll.platform.process.HeapBudget;

/// The limits for the requests of a client.
///
/// @param argumentsMax number of arguments in a request
/// @param argumentBytesMax size of an argument
/// @param inlineCommandBytesMax size of an inline command, and of a line with the length of an array or a string
/// @param isAuthenticated false if errors must say that the limits apply because the client has not authenticated
public record RespLimits(int argumentsMax, long argumentBytesMax, int inlineCommandBytesMax, boolean isAuthenticated) {
    /// The most arguments of any request, including the command's name. Each needs some bytes of heap, even if it is
    /// empty.
    public static final int ARGUMENTS_MAX = 1024 * 1024;

    private static final int INLINE_COMMAND_BYTES_MAX = 64 * 1024;

    /// Servers send no long inline commands. Their arguments would take more heap than is expected for their size.
    private static final int MASTER_INLINE_BYTES_MAX = 256;

    /// Before authentication: 10 arguments of 16 KiB, as in Redis (networking.c, processMultibulkBuffer).
    public static final RespLimits UNAUTHENTICATED = new RespLimits(10, 16 * 1024, INLINE_COMMAND_BYTES_MAX, false);

    /// Any number of arguments, and Redis's default of `proto-max-bulk-len`.
    public static final RespLimits DEFAULT =
            new RespLimits(Integer.MAX_VALUE, 512L << 20, INLINE_COMMAND_BYTES_MAX, true);

    /// The limits for requests that this process or another node has written, for instance in the journal. They
    /// allow everything that can be stored, regardless of `proto-max-bulk-len`. The number of arguments is
    /// unlimited, because a command may write a large result to the journal as one request.
    public static final RespLimits INTERNAL =
            new RespLimits(Integer.MAX_VALUE, Slice.VALUE_BYTES_MAX, Integer.MAX_VALUE, true);

    /// For the stream of a master. It allows half as many arguments again as a client may use with the same heap.
    public static final RespLimits FROM_MASTER = new RespLimits(
            Math.clamp(HeapBudget.COMMANDS.bytesMax() / 42, 1, Integer.MAX_VALUE),
            Slice.VALUE_BYTES_MAX,
            MASTER_INLINE_BYTES_MAX,
            true);

    /// For a client that has authenticated.
    ///
    /// @param argumentBytesMax `proto-max-bulk-len`
    public static RespLimits ofClient(long argumentBytesMax) {
        return new RespLimits(ARGUMENTS_MAX, argumentBytesMax, INLINE_COMMAND_BYTES_MAX, true);
    }
}
