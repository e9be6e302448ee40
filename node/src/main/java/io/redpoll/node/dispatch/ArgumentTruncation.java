package io.redpoll.node.dispatch;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.node.command.Call;
import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;

/// How the arguments of a command are shortened for a log. As in Redis, a note says how much is missing.
///
/// @param argumentsMax counts the note about missing arguments, too
record ArgumentTruncation(int argumentsMax, long argumentBytesMax) {
    static final ArgumentTruncation DEFAULT = new ArgumentTruncation(32, 128);

    // Whatever is configured, one entry must fit into the heap.
    private static final int ENTRY_ARGUMENTS_MAX = 1024;
    private static final int ENTRY_BYTES_MAX = 64 << 10;

    private static final byte[] REDACTED = "(redacted)".getBytes(US_ASCII);

    List<byte[]> copyArguments(Call call) {
        int count = call.count();
        int kept = Math.min(count, Math.min(argumentsMax, ENTRY_ARGUMENTS_MAX));
        var arguments = new ArrayList<byte[]>(kept);
        long bytesLeft = ENTRY_BYTES_MAX;
        for (int i = 0; i < kept; i++) {
            if (kept < count && i == kept - 1) {
                arguments.add(("... (" + (count - kept + 1) + " more arguments)").getBytes(US_ASCII));
            } else {
                arguments.add(
                        call.isSecret(i) ? REDACTED : truncate(call.at(i), Math.clamp(bytesLeft, 0, argumentBytesMax)));
                bytesLeft -= arguments.getLast().length;
            }
        }
        return arguments;
    }

    private static byte[] truncate(Slice argument, long bytesMax) {
        if (argument.length() <= bytesMax) {
            return argument.toBytes();
        }
        int kept = (int) bytesMax;
        var note = ("... (" + (argument.length() - kept) + " more bytes)").getBytes(US_ASCII);
        var bytes = new byte[kept + note.length];
        for (int i = 0; i < kept; i++) {
            bytes[i] = argument.at(i);
        }
        System.arraycopy(note, 0, bytes, kept, note.length);
        return bytes;
    }
}
