package io.redpoll.platform.tls;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.spec.InvalidKeySpecException;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.bc.BcPEMDecryptorProvider;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.pkcs.PKCSException;
import org.bouncycastle.pkcs.jcajce.JcePKCSPBEInputDecryptorProviderBuilder;

/// Reads private keys in the formats of OpenSSL. Bouncy Castle only parses and decrypts them: it is not installed as a
/// security provider, and the keys are the JDK's.
final class PrivateKeys {
    private PrivateKeys() {}

    /// @param password for an encrypted key; empty for none
    /// @throws IOException if the file cannot be read
    /// @throws GeneralSecurityException if it has no key that can be read with this password
    static PrivateKey read(Path file, String password) throws IOException, GeneralSecurityException {
        try (var pemFile = new PemFile(file, "PRIVATE KEY")) {
            var keyInfo = switch (pemFile.readObject()) {
                case null -> throw new InvalidKeySpecException("the file holds no private key");
                case PrivateKeyInfo pkcs8 -> pkcs8;
                case PEMKeyPair traditional -> traditional.getPrivateKeyInfo();
                case Object encrypted -> decrypt(encrypted, password);
            };
            return new JcaPEMKeyConverter().getPrivateKey(keyInfo);
        } catch (RuntimeException e) { // Bouncy Castle reports some kinds of damage this way
            throw new InvalidKeySpecException("the key is damaged", e);
        }
    }

    private static PrivateKeyInfo decrypt(Object encryptedKey, String password) throws InvalidKeySpecException {
        if (password.isEmpty()) {
            throw new InvalidKeySpecException("the key is encrypted: set tls-key-file-pass");
        }
        try {
            if (encryptedKey instanceof PEMEncryptedKeyPair traditionalKeyPair) {
                // This format takes one byte from each character.
                var passwordAsLatin1 =
                        new String(password.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
                return traditionalKeyPair
                        .decryptKeyPair(new BcPEMDecryptorProvider(passwordAsLatin1.toCharArray()))
                        .getPrivateKeyInfo();
            }
            var decryptor = new JcePKCSPBEInputDecryptorProviderBuilder()
                    .setProvider(new BouncyCastleProvider())
                    .build(password.toCharArray());
            return ((PKCS8EncryptedPrivateKeyInfo) encryptedKey).decryptPrivateKeyInfo(decryptor);
        } catch (IOException | PKCSException | RuntimeException e) {
            throw new InvalidKeySpecException("tls-key-file-pass does not open the key", e);
        }
    }
}
