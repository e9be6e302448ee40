package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.redpoll.platform.bytes.LosslessUtf8;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// Encodes a command as a client sends it: an array of bulk strings.
public final class CommandEncoder {
    private CommandEncoder() {}

    /// The bytes of a command, with its arguments in [LosslessUtf8].
    public static byte[] encode(String... arguments) {
        var request = new StringBuilder("*" + arguments.length + "\r\n");
        for (var word : arguments) {
            request.append("$" + LosslessUtf8.encode(word).length + "\r\n" + word + "\r\n");
        }
        return LosslessUtf8.encode(request.toString());
    }

    /// The words of AUTH.
    ///
    /// @param user empty for the default user
    public static String[] authCommand(String user, String password) {
        return user.isEmpty() ? new String[] {"AUTH", password} : new String[] {"AUTH", user, password};
    }

    /// Writes a command in several pieces, so `out` should be buffered.
    public static void write(OutputStream out, List<byte[]> arguments) throws IOException {
        writeLine(out, "*" + arguments.size());
        writeArguments(out, arguments);
    }

    /// Writes some arguments of a command whose header has been written.
    public static void writeArguments(OutputStream out, List<byte[]> arguments) throws IOException {
        for (var word : arguments) {
            writeLine(out, "$" + word.length);
            out.write(word);
            out.write('\r');
            out.write('\n');
        }
    }

    /// Writes ASCII text, such as the header `*3`, and CRLF.
    public static void writeLine(OutputStream out, String line) throws IOException {
        out.write((line + "\r\n").getBytes(US_ASCII));
    }
}
