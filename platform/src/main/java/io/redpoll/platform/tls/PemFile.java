package io.redpoll.platform.tls;

import io.redpoll.platform.process.HeapBudget;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.util.encoders.DecoderException;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/// Reads the blocks of one kind from a PEM file. As in OpenSSL, other blocks and text between them are skipped.
final class PemFile extends PEMParser {
    /// The largest file that is read: much larger than any chain of certificates.
    private static final long FILE_BYTES_MAX = Math.min(16 << 20, HeapBudget.COMMANDS.bytesMax() / 12);

    /// The names of the links that `openssl rehash` creates in a directory of certificates. OpenSSL ignores other
    /// files.
    static final String REHASH_LINK_NAME_REGEX = "[0-9a-f]{8}\\.[0-9]+";

    private final String wantedLabelSuffix;

    /// @param wantedLabelSuffix the end of the blocks' labels, such as `PRIVATE KEY`
    PemFile(Path file, String wantedLabelSuffix) throws IOException {
        super(new StringReader(readText(file)));
        this.wantedLabelSuffix = wantedLabelSuffix;
    }

    private static String readText(Path file) throws IOException {
        long fileBytes = Files.size(file);
        if (!Files.isRegularFile(file)) { // a device or a pipe may never end
            throw new IOException("it is not a regular file");
        }
        if (fileBytes > FILE_BYTES_MAX) {
            throw new IOException("the file is too large");
        }
        try (var in = Files.newInputStream(file)) {
            return new String(in.readNBytes((int) fileBytes), StandardCharsets.UTF_8).replace("\uFEFF", "");
        }
    }

    /// The next block; null at the end of the file.
    @Override
    public @Nullable PemObject readPemObject() throws IOException {
        try {
            var block = super.readPemObject();
            while (block != null && !block.getType().endsWith(wantedLabelSuffix)) {
                block = super.readPemObject();
            }
            return block;
        } catch (DecoderException e) {
            throw new IOException("the file is damaged", e);
        }
    }
}
