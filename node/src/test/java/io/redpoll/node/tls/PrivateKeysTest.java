package io.redpoll.node.tls;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Keys in each format of OpenSSL.
@Needs(OTHER_PROGRAMS)
class PrivateKeysTest {
    @TempDir
    Path directory;

    private Path openssl(String arguments) throws IOException, InterruptedException {
        var words = new ArrayList<>(List.of("openssl"));
        words.addAll(List.of(arguments.split(" ", -1)));
        var process = new ProcessBuilder(words)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
        return directory.resolve(words.getLast());
    }

    @ParameterizedTest
    @CsvSource({
        "RSA, genpkey -algorithm RSA",
        "EC, genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-384",
        "EdDSA, genpkey -algorithm ED25519",
    })
    void everyFormatHoldsTheSameKey(String algorithm, String command) throws Exception {
        var key = PrivateKeys.read(openssl(command + " -out pkcs8"), "");
        assertEquals(algorithm, key.getAlgorithm());
        var encrypted = openssl("pkcs8 -topk8 -in pkcs8 -passout pass:secret -out encrypted");
        assertEquals(secret(key), secret(PrivateKeys.read(encrypted, "secret")));
        for (var password : new String[] {"", "wrong"}) {
            var error = assertThrows(GeneralSecurityException.class, () -> PrivateKeys.read(encrypted, password));
            assertTrue(String.valueOf(error.getMessage()).contains("tls-key-file-pass"), error.toString());
        }
        if (!algorithm.equals("EdDSA")) {
            var old = openssl("pkey -in pkcs8 -traditional -out old");
            assertTrue(Files.readString(old).contains("BEGIN " + algorithm + " PRIVATE KEY"));
            assertEquals(secret(key), secret(PrivateKeys.read(old, "")));
        }
    }

    /// The part of a key to compare. For an elliptic-curve key this is only the private number, because the other data
    /// differs between formats.
    private static Object secret(PrivateKey key) {
        return key instanceof ECPrivateKey elliptic ? elliptic.getS() : key;
    }

    /// The output of `openssl ecparam -genkey`: the curve comes first, in a separate block.
    @Test
    void textBeforeTheKeyIsSkipped() throws Exception {
        var key = PrivateKeys.read(openssl("ecparam -name prime256v1 -genkey -out key"), "");
        assertEquals("EC", key.getAlgorithm());
    }

    @Test
    void damagedKeyIsAnError() throws Exception {
        var text = Files.readString(openssl("ecparam -name prime256v1 -genkey -noout -out key"));
        for (int length = 1; length < 120; length++) {
            var lines = text.lines().toList();
            var cut = String.join("", lines.subList(1, lines.size() - 1)).substring(0, length);
            var file = Files.writeString(
                    directory.resolve("cut"), lines.getFirst() + "\n" + cut + "\n" + lines.getLast() + "\n");
            assertThrows(Exception.class, () -> PrivateKeys.read(file, ""));
        }
    }
}
