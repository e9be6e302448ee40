package io.redpoll.platform.net;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import org.jspecify.annotations.Nullable;

/// Second descriptors for the sockets of channels. Any thread can use one, even after its channel is closed.
public final class SocketDuplicate {
    private static final Linker LINKER = Linker.nativeLinker();
    private static final MethodHandle DUP_SYSCALL =
            LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow("dup"), FunctionDescriptor.of(JAVA_INT, JAVA_INT));

    private SocketDuplicate() {}

    /// Null if the channel is closed, or no descriptor is free. The caller must [close][#close(Socket)] the result.
    public static @Nullable Socket of(UnixChannel channel) {
        int duplicateDescriptor = duplicate(channel.fd().intValue());
        if (duplicateDescriptor < 0) {
            return null;
        }
        var duplicate = new Socket(duplicateDescriptor);
        if (!channel.fd().isOpen()) {
            close(duplicate); // the channel's number may belong to another file by now
            return null;
        }
        return duplicate;
    }

    public static void close(Socket duplicate) {
        try {
            duplicate.close();
        } catch (IOException failed) {
            // Linux frees the descriptor anyway.
        }
    }

    private static int duplicate(int descriptor) {
        try {
            return (int) DUP_SYSCALL.invokeExact(descriptor);
        } catch (Throwable failed) {
            throw new IllegalStateException("dup cannot be called", failed);
        }
    }
}
