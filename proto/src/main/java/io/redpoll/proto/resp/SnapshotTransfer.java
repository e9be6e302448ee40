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
        var replyReader = new ReplyReader(in);
        try {
            String line;
            do {
                line = replyReader.readLine(LINE_BYTES_MAX + 1); // with its carriage return
            } while (line.isEmpty());
            return line;
        } catch (EOFException e) {
            throw new EOFException("the master closed the connection");
        } catch (ProtocolException e) {
            throw new IOException("the master does not speak the replication protocol");
        }
    }

    /// Copies the file. Begins with the line that contains its length or its mark.
    public static void copySnapshot(InputStream in, OutputStream out) throws IOException {
        var headerLine = readNonEmptyLine(in);
        if (headerLine.startsWith(EOF_MARK_PREFIX)
                && headerLine.length() == EOF_MARK_PREFIX.length() + EOF_MARK_BYTES) {
            copyUntilEofMark(in, headerLine.substring(EOF_MARK_PREFIX.length()).getBytes(US_ASCII), out);
        } else if (headerLine.matches("\\$[0-9]{1,18}")) {
            copyExactly(in, Long.parseLong(headerLine.substring(1)), out);
        } else {
            throw new IOException("the master did not send an RDB file but: " + headerLine);
        }
    }

    private static void copyExactly(InputStream in, long length, OutputStream out) throws IOException {
        var buffer = new byte[COPY_BUFFER_BYTES];
        for (long remainingBytes = length; remainingBytes > 0; ) {
            int bytesRead = in.read(buffer, 0, (int) Math.min(buffer.length, remainingBytes));
            if (bytesRead < 0) {
                throw new EOFException(
                        "the master closed the connection " + remainingBytes + " bytes before the file's end");
            }
            out.write(buffer, 0, bytesRead);
            remainingBytes -= bytesRead;
        }
    }

    /// Copies the file up to the mark. The last bytes are held back, because they may be the mark.
    private static void copyUntilEofMark(InputStream in, byte[] eofMark, OutputStream out) throws IOException {
        var buffer = new byte[EOF_MARK_BYTES + COPY_BUFFER_BYTES];
        int bufferedBytes = 0;
        while (bufferedBytes < EOF_MARK_BYTES
                || !Arrays.equals(buffer, bufferedBytes - EOF_MARK_BYTES, bufferedBytes, eofMark, 0, EOF_MARK_BYTES)) {
            if (bufferedBytes > EOF_MARK_BYTES) {
                out.write(buffer, 0, bufferedBytes - EOF_MARK_BYTES);
                System.arraycopy(buffer, bufferedBytes - EOF_MARK_BYTES, buffer, 0, EOF_MARK_BYTES);
                bufferedBytes = EOF_MARK_BYTES;
            }
            int bytesRead = in.read(buffer, bufferedBytes, buffer.length - bufferedBytes);
            if (bytesRead < 0) {
                throw new EOFException("the master closed the connection before the file's end");
            }
            bufferedBytes += bytesRead;
        }
        out.write(buffer, 0, bufferedBytes - EOF_MARK_BYTES);
    }
}
