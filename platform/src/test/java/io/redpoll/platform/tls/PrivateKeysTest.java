package io.redpoll.platform.tls;

import static io.redpoll.testing.Need.OTHER_PROGRAMS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.redpoll.testing.Needs;
import io.redpoll.testing.OpenSslTool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.interfaces.ECPrivateKey;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/// Keys in each format of OpenSSL.
@Needs(OTHER_PROGRAMS)
class PrivateKeysTest {
    @TempDir
    Path directory;

    private Path openssl(String arguments) throws IOException, InterruptedException {
        return OpenSslTool.run(directory, arguments);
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
            var error = assertThrows(Exception.class, () -> PrivateKeys.read(file, ""));
            assertTrue(error instanceof IOException || error instanceof GeneralSecurityException, error.toString());
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "pkey -traditional -des3",
                "pkey -traditional -aes256",
                "pkcs8 -topk8 -v2 des3",
                "pkcs8 -topk8 -v1 PBE-SHA1-3DES",
                "pkcs8 -topk8 -scrypt"
            })
    void encryptedKeyIsDecryptedWithItsPassword(String encryption) throws Exception {
        var plain = openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out plain");
        Files.writeString(directory.resolve("password"), "sécret\n");
        var encrypted = openssl(encryption + " -in plain -passout file:password -out encrypted");

        assertEquals(secret(PrivateKeys.read(plain, "")), secret(PrivateKeys.read(encrypted, "sécret")));
        var error = assertThrows(GeneralSecurityException.class, () -> PrivateKeys.read(encrypted, "wrong"));
        assertTrue(String.valueOf(error.getMessage()).contains("tls-key-file-pass"), error.toString());
    }
}
