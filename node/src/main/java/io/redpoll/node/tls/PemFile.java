package io.redpoll.node.tls;

import io.redpoll.proto.process.HeapBudget;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/// Reads the blocks of one kind from a PEM file. As in OpenSSL, other blocks and text between them are skipped.
final class PemFile extends PEMParser {
    /// The largest file that is read: much larger than any chain of certificates.
    private static final long FILE_BYTES_MAX = Math.min(16 << 20, HeapBudget.COMMANDS.bytesMax() / 12);

    /// Finds a control character, a length of RESP or a log line. Clients can put blocks into files with these,
    /// and a forged key or certificate can take any time and memory to parse.
    private static final Pattern DATA_OR_LOG =
            Pattern.compile("[\\x00-\\x08\\x0e-\\x19]|^\\$\\d+\\r|^\\d+:[MSXC] ", Pattern.MULTILINE);

    private final String kind;

    /// @param kind the end of the blocks' labels, such as `PRIVATE KEY`
    PemFile(Path file, String kind) throws IOException {
        super(new StringReader(text(file)));
        this.kind = kind;
    }

    private static String text(Path file) throws IOException {
        long size = Files.size(file);
        if (!Files.isRegularFile(file)) { // a device or a pipe may never end
            throw new IOException("it is not a regular file");
        }
        if (size > FILE_BYTES_MAX) {
            throw new IOException("the file is too large");
        }
        try (var in = Files.newInputStream(file)) {
            var text = new String(in.readNBytes((int) size), StandardCharsets.UTF_8).replace("\uFEFF", "");
            if (DATA_OR_LOG
                    .matcher(text)
                    .region(0, text.lastIndexOf("-----END") + 1)
                    .find()) {
                throw new IOException("it is a data file or a log, not a PEM file");
            }
            return text;
        }
    }

    /// The next block; null at the end of the file.
    @Override
    public @Nullable PemObject readPemObject() throws IOException {
        try {
            var block = super.readPemObject();
            while (block != null && !block.getType().endsWith(kind)) {
                block = super.readPemObject();
            }
            return block;
        } catch (DecoderException e) {
            throw new IOException("the file is damaged", e);
        }
    }
}
