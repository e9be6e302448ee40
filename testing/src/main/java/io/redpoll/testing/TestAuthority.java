package io.redpoll.testing;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Collections;
import java.util.HexFormat;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/// A certificate authority for tests of TLS: issues certificates for this machine as PEM files.
///
/// Certificates have elliptic keys on P-256 and the extensions that clients check (RFC 5280): the names `localhost` and
/// `127.0.0.1`, and whether they may sign others.
public final class TestAuthority {
    private static final int SEQUENCE = 0x30;
    private static final int SET = 0x31;
    private static final int INTEGER = 0x02;
    private static final int BIT_STRING = 0x03;
    private static final int OCTET_STRING = 0x04;
    private static final int UTF8_STRING = 0x0c;
    private static final int GENERALIZED_TIME = 0x18;
    private static final byte[] ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");
    private static final byte[] COMMON_NAME_OID = hex("0603550403");
    private static final byte[] ALTERNATIVE_NAMES_OID = hex("0603551d11");
    private static final byte[] CA_EXTENSION = hex("300f0603551d130101ff040530030101ff");

    /// The names `localhost` and `127.0.0.1`.
    private static final byte[] LOCALHOST_EXTENSION =
            hex("301a0603551d1104133011" + "82096c6f63616c686f7374" + "87047f000001");

    /// The extended key usage `serverAuth`.
    private static final byte[] SERVER_AUTH_EXTENSION = hex("30130603551d25040c300a06082b06010505070301");

    private static final DateTimeFormatter TIME_FORMAT =
            DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'").withZone(ZoneOffset.UTC);

    private final Path directory;
    private final String name;
    private final KeyPair keys = generateKeyPair();
    private final AtomicInteger nextSerialNumber = new AtomicInteger(1);

    /// @param directory the directory for the files of the authority and of the certificates that it issues
    public TestAuthority(Path directory, String name) {
        this.directory = directory;
        this.name = name;
        write(name + ".crt", "CERTIFICATE", buildCertificate(name, keys, CA_EXTENSION, Duration.ofDays(1)));
    }

    /// A certificate and its key, in files.
    public record Identity(Path certificate, Path key, PrivateKey privateKey) {}

    /// The authority's own certificate.
    public Path certificate() {
        return directory.resolve(name + ".crt");
    }

    /// Issues a certificate, and writes it and its key to `subject.crt` and `subject.key`, replacing existing files.
    public Identity issue(String subject) {
        return issue(subject, Duration.ofDays(1));
    }

    /// Like [#issue(String)].
    ///
    /// @param validity how long the certificate is valid from now; negative for an expired certificate
    public Identity issue(String subject, Duration validity) {
        return issue(subject, LOCALHOST_EXTENSION, validity);
    }

    /// Issues a certificate that no client can use, like those of public authorities. It has no host names.
    public Identity issueOnlyForServers(String subject) {
        return issue(subject, SERVER_AUTH_EXTENSION, Duration.ofDays(1));
    }

    /// Issues a certificate whose list of host names has about this many bytes.
    public Identity issueWithManyNames(String subject, int bytes) {
        var name = derElement(0x82, "node.example".getBytes(StandardCharsets.US_ASCII));
        var names = derElement(
                SEQUENCE, Collections.nCopies(bytes / name.length, name).toArray(byte[][]::new));
        return issue(
                subject,
                derElement(SEQUENCE, ALTERNATIVE_NAMES_OID, derElement(OCTET_STRING, names)),
                Duration.ofDays(1));
    }

    private Identity issue(String subject, byte[] extension, Duration validity) {
        var own = generateKeyPair();
        return new Identity(
                write(subject + ".crt", "CERTIFICATE", buildCertificate(subject, own, extension, validity)),
                write(subject + ".key", "PRIVATE KEY", own.getPrivate().getEncoded()),
                own.getPrivate());
    }

    /// The TLS context of a client that trusts this authority.
    ///
    /// @param identity the client's certificate; null for none
    public SSLContext clientContext(@Nullable Identity identity) {
        try {
            var trusted = KeyStore.getInstance("PKCS12");
            trusted.load(null, null);
            trusted.setCertificateEntry("authority", readCertificate(certificate()));
            var trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(trusted);
            var own = KeyStore.getInstance("PKCS12");
            own.load(null, null);
            if (identity != null) {
                var chain = new Certificate[] {readCertificate(identity.certificate())};
                own.setKeyEntry("client", identity.privateKey(), new char[0], chain);
            }
            var keyManagers = KeyManagerFactory.getInstance("PKIX");
            keyManagers.init(own, new char[0]);
            var context = SSLContext.getInstance("TLS");
            context.init(keyManagers.getKeyManagers(), trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException | IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Certificate readCertificate(Path file) throws GeneralSecurityException, IOException {
        try (var bytes = Files.newInputStream(file)) {
            return CertificateFactory.getInstance("X.509").generateCertificate(bytes);
        }
    }

    private byte[] buildCertificate(String subject, KeyPair subjectKeys, byte[] extension, Duration validity) {
        var now = Instant.now();
        var content = derElement(
                SEQUENCE,
                derElement(0xa0, derElement(INTEGER, new byte[] {2})),
                derElement(INTEGER, new byte[] {(byte) nextSerialNumber.getAndIncrement()}),
                ECDSA_WITH_SHA256,
                derName(name),
                derElement(SEQUENCE, derTime(now.minus(Duration.ofDays(2))), derTime(now.plus(validity))),
                derName(subject),
                subjectKeys.getPublic().getEncoded(),
                derElement(0xa3, derElement(SEQUENCE, extension)));
        return derElement(
                SEQUENCE,
                content,
                ECDSA_WITH_SHA256,
                derElement(BIT_STRING, new byte[1], sign(keys.getPrivate(), content)));
    }

    private static byte[] derName(String commonName) {
        var value = derElement(UTF8_STRING, commonName.getBytes(StandardCharsets.UTF_8));
        return derElement(SEQUENCE, derElement(SET, derElement(SEQUENCE, COMMON_NAME_OID, value)));
    }

    private static byte[] derTime(Instant at) {
        return derElement(GENERALIZED_TIME, TIME_FORMAT.format(at).getBytes(StandardCharsets.US_ASCII));
    }

    private static byte[] derElement(int type, byte[]... parts) {
        var content = new ByteArrayOutputStream();
        for (var part : parts) {
            content.writeBytes(part);
        }
        int length = content.size();
        var all = new ByteArrayOutputStream();
        all.write(type);
        if (length >= 0x100) {
            all.write(0x82);
            all.write(length >> 8);
        } else if (length >= 0x80) {
            all.write(0x81);
        }
        all.write(length);
        all.writeBytes(content.toByteArray());
        return all.toByteArray();
    }

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    private static KeyPair generateKeyPair() {
        try {
            var generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] sign(PrivateKey key, byte[] content) {
        try {
            var signature = Signature.getInstance("SHA256withECDSA");
            signature.initSign(key);
            signature.update(content);
            return signature.sign();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private Path write(String file, String label, byte[] der) {
        var text = "-----BEGIN " + label + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der) + "\n-----END " + label + "-----\n";
        try {
            return Files.writeString(directory.resolve(file), text);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
