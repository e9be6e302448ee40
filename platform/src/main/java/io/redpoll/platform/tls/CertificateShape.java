package io.redpoll.platform.tls;

import io.redpoll.platform.net.IndefiniteLengths;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/// Limits the depth and the number of the DER elements in a certificate (X.690), without parsing their values.
///
/// The JDK has no such limits. Algorithms can have algorithms as parameters, and it needs quadratic memory or
/// exponential time for them. If an element is malformed, the check skips the rest of its parent, because the JDK
/// cannot read beyond it either.
final class CertificateShape {
    /// The deepest real element, the hash of the mask function of an RSA-PSS key, is at level 9.
    static final int DEPTH_MAX = 10;

    /// The JDK parses no algorithms in the values of extensions, which are deeper.
    static final int EXTENSION_DEPTH_MAX = 24;

    /// A usual certificate has about 100, and one more for each host name.
    static final int ELEMENTS_MAX = 2_000;

    /// The OIDs of the algorithms whose parameters are algorithms: ECDSA, RSA-PSS and RSA-OAEP. They are searched in
    /// all bytes, because the JDK descends into parameters whatever their tag is.
    private static final Pattern NESTING_ALGORITHM_OIDS =
            Pattern.compile("\\x2a\\x86\\x48(\\xce\\x3d\\x04\\x03|\\x86\\xf7\\x0d\\x01\\x01[\\x07\\x0a])");

    /// A real certificate has up to three, and some more if it lists the capabilities of S/MIME.
    private static final int NESTING_ALGORITHMS_MAX = 8;

    /// The limit for an attribute of a name that is not ASCII. The JDK needs quadratic time to change the case of a
    /// Greek sigma. RFC 5280 allows 64 characters for most attributes, and 128 for a locality.
    private static final int NON_ASCII_NAME_BYTES_MAX = 256;

    private static final int OCTET_STRING = 0x04;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int UTF8_STRING = 0x0c;
    private static final int PRINTABLE_STRING = 0x13;
    private static final int SEQUENCE = 0x30;
    private static final int CONSTRUCTED_BIT = 0x20;
    private static final int CONTEXT_SPECIFIC_BIT = 0x80;
    private static final int INDEFINITE_LENGTH = 0x80;
    private static final int LENGTH_BYTES_MAX = 4;

    /// The level of the value of an extension.
    private static final int EXTENSION_VALUE_DEPTH = 6;

    private final byte[] encoded;
    private int elementCount;

    private CertificateShape(byte[] encoded) {
        this.encoded = encoded;
    }

    /// @throws CertificateException if the certificate exceeds a limit, or is not DER
    static void check(byte[] encoded) throws CertificateException {
        if (encoded.length == 0 || encoded[0] != SEQUENCE) {
            throw new CertificateException("the certificate is not DER");
        }
        var lengths = new IndefiniteLengths();
        for (byte next : encoded) {
            if (lengths.addAndCheckIfTooMany(next)) {
                throw new CertificateException("the certificate is not DER");
            }
        }
        new CertificateShape(encoded).checkElements(0, encoded.length, 1, DEPTH_MAX);
        var bytes = new String(encoded, StandardCharsets.ISO_8859_1);
        if (NESTING_ALGORITHM_OIDS.matcher(bytes).results().count() > NESTING_ALGORITHMS_MAX) {
            throw new CertificateException("the certificate is nested too deeply");
        }
    }

    private void checkElements(int start, int end, int depth, int depthMax) throws CertificateException {
        int at = start;
        int previousTag = 0;
        while (end - at >= 2) {
            int tag = encoded[at++] & 0xff;
            long length = encoded[at++] & 0xff;
            // The JDK joins the parts of a constructed string, so they could hide any elements.
            if ((length == INDEFINITE_LENGTH && (tag & CONSTRUCTED_BIT) != 0)
                    || tag == (CONSTRUCTED_BIT | OCTET_STRING)) {
                throw new CertificateException("the certificate is not DER");
            }
            if (length >= INDEFINITE_LENGTH) {
                int lengthBytes = (int) length - INDEFINITE_LENGTH;
                if (lengthBytes > Math.min(LENGTH_BYTES_MAX, end - at)) {
                    return;
                }
                length = 0;
                for (int i = 0; i < lengthBytes; i++) {
                    length = length << 8 | (encoded[at++] & 0xff);
                }
            }
            if (length > end - at) {
                return;
            }
            if (depth > depthMax) {
                throw new CertificateException("the certificate is nested too deeply");
            }
            if (++elementCount > ELEMENTS_MAX) {
                throw new CertificateException("the certificate has more than " + ELEMENTS_MAX + " elements");
            }
            if (previousTag == OBJECT_IDENTIFIER && (tag == UTF8_STRING || tag == PRINTABLE_STRING)) {
                checkNameAttributeLength(at, at + (int) length);
            }
            previousTag = tag;
            checkContent(tag, at, at + (int) length, depth, depthMax);
            at += (int) length;
        }
    }

    private void checkNameAttributeLength(int start, int end) throws CertificateException {
        if (end - start > NON_ASCII_NAME_BYTES_MAX
                && IntStream.range(start, end).anyMatch(at -> encoded[at] < 0)) {
            throw new CertificateException("a name in the certificate is too long");
        }
    }

    private void checkContent(int tag, int start, int end, int depth, int depthMax) throws CertificateException {
        // In the parameters of algorithms, the JDK also descends into tagged elements that claim to be primitive.
        boolean isParameter = depthMax == DEPTH_MAX && (tag & CONTEXT_SPECIFIC_BIT) != 0;
        if ((tag & CONSTRUCTED_BIT) != 0 || isParameter) {
            checkElements(start, end, depth + 1, depthMax);
        } else if (tag == OCTET_STRING && depth == EXTENSION_VALUE_DEPTH && start < end && encoded[start] == SEQUENCE) {
            checkElements(start, end, depth + 1, EXTENSION_DEPTH_MAX);
        }
    }
}
