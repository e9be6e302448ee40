package io.redpoll.proto.resp;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.util.Arrays;

/// Receives an RDB file as a master sends it to a replica.
///
/// ```
/// $1234\r\n        followed by 1234 bytes
/// $EOF:<mark>\r\n  followed by the bytes and the mark, which has 40 characters
/// ```
///
/// After the mark, the master sends nothing until the replica has acknowledged the file.
public final class SnapshotTransfer {
    private static final int EOF_MARK_BYTES = 40;
    private static final String EOF_MARK_PREFIX = "$EOF:";
    private static final int LINE_BYTES_MAX = 1024;
    private static final int COPY_BUFFER_BYTES = 64 << 10;

    private SnapshotTransfer() {}

    /// Reads the next line that is not empty, because a master sends empty lines while it prepares a file.
    ///
    /// @throws IOException if it is too long for a line of a master
    public static String readNonEmptyLine(InputStream in) throws IOException {
        var replies = new ReplyReader(in);
        try {
            String line;
            do {
                line = replies.readLine(LINE_BYTES_MAX + 1); // with its carriage return
            } while (line.isEmpty());
            return line;
        } catch (EOFException e) {
            throw new EOFException("the master closed the connection");
        } catch (ProtocolException e) {
            throw new IOException("the master does not speak the replication protocol");
        }
    }

    /// Copies the file. Begins with the line that contains its length or its mark.
    public static void copy(InputStream in, OutputStream out) throws IOException {
        var announced = readNonEmptyLine(in);
        if (announced.startsWith(EOF_MARK_PREFIX) && announced.length() == EOF_MARK_PREFIX.length() + EOF_MARK_BYTES) {
            copyUntilEofMark(in, announced.substring(EOF_MARK_PREFIX.length()).getBytes(US_ASCII), out);
        } else if (announced.matches("\\$[0-9]{1,18}")) {
            copy(in, Long.parseLong(announced.substring(1)), out);
        } else {
            throw new IOException("the master did not send an RDB file but: " + announced);
        }
    }

    private static void copy(InputStream in, long length, OutputStream out) throws IOException {
        var part = new byte[COPY_BUFFER_BYTES];
        for (long left = length; left > 0; ) {
            int read = in.read(part, 0, (int) Math.min(part.length, left));
            if (read < 0) {
                throw new EOFException("the master closed the connection " + left + " bytes before the file's end");
            }
            out.write(part, 0, read);
            left -= read;
        }
    }

    /// Copies the file up to the mark. The last bytes are held back, because they may be the mark.
    private static void copyUntilEofMark(InputStream in, byte[] mark, OutputStream out) throws IOException {
        var part = new byte[EOF_MARK_BYTES + COPY_BUFFER_BYTES];
        int held = 0;
        while (held < EOF_MARK_BYTES || !Arrays.equals(part, held - EOF_MARK_BYTES, held, mark, 0, EOF_MARK_BYTES)) {
            if (held > EOF_MARK_BYTES) {
                out.write(part, 0, held - EOF_MARK_BYTES);
                System.arraycopy(part, held - EOF_MARK_BYTES, part, 0, EOF_MARK_BYTES);
                held = EOF_MARK_BYTES;
            }
            int read = in.read(part, held, part.length - held);
            if (read < 0) {
                throw new EOFException("the master closed the connection before the file's end");
            }
            held += read;
        }
        out.write(part, 0, held - EOF_MARK_BYTES);
    }
}
