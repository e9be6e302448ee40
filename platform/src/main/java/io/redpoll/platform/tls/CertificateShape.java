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
    static final int NESTING_DEPTH_MAX = 10;

    /// The JDK parses no algorithms in the values of extensions, which are deeper.
    static final int EXTENSION_DEPTH_MAX = 24;

    /// A usual certificate has about 100, and one more for each host name.
    static final int DER_ELEMENTS_MAX = 2_000;

    /// The OIDs of the algorithms whose parameters are algorithms: ECDSA, RSA-PSS and RSA-OAEP. They are searched in
    /// all bytes, because the JDK descends into parameters whatever their tag is.
    private static final Pattern NESTING_ALGORITHM_OIDS =
            Pattern.compile("\\x2a\\x86\\x48(\\xce\\x3d\\x04\\x03|\\x86\\xf7\\x0d\\x01\\x01[\\x07\\x0a])");

    /// A real certificate has up to three, and some more if it lists the capabilities of S/MIME.
    private static final int NESTING_ALGORITHMS_MAX = 8;

    /// The limit for an attribute of a name that is not ASCII. The JDK needs quadratic time to change the case of a
    /// Greek sigma. RFC 5280 allows 64 characters for most attributes, and 128 for a locality.
    private static final int NON_ASCII_NAME_BYTES_MAX = 256;

    private static final int OCTET_STRING_TAG = 0x04;
    private static final int OBJECT_IDENTIFIER_TAG = 0x06;
    private static final int UTF8_STRING_TAG = 0x0c;
    private static final int PRINTABLE_STRING_TAG = 0x13;
    private static final int SEQUENCE_TAG = 0x30;
    private static final int CONSTRUCTED_BIT = 0x20;
    private static final int CONTEXT_SPECIFIC_BIT = 0x80;
    private static final int INDEFINITE_LENGTH = 0x80;
    private static final int LENGTH_FIELD_BYTES_MAX = 4;

    /// The level of the value of an extension.
    private static final int EXTENSION_VALUE_DEPTH = 6;

    private final byte[] derBytes;
    private int elementCount;

    private CertificateShape(byte[] derBytes) {
        this.derBytes = derBytes;
    }

    /// @throws CertificateException if the certificate exceeds a limit, or is not DER
    static void check(byte[] encoded) throws CertificateException {
        if (encoded.length == 0 || encoded[0] != SEQUENCE_TAG) {
            throw new CertificateException("the certificate is not DER");
        }
        var indefiniteLengthCheck = new IndefiniteLengths();
        for (byte next : encoded) {
            if (indefiniteLengthCheck.addAndCheckIfTooMany(next)) {
                throw new CertificateException("the certificate is not DER");
            }
        }
        new CertificateShape(encoded).checkElements(0, encoded.length, 1, NESTING_DEPTH_MAX);
        var latin1Text = new String(encoded, StandardCharsets.ISO_8859_1);
        if (NESTING_ALGORITHM_OIDS.matcher(latin1Text).results().count() > NESTING_ALGORITHMS_MAX) {
            throw new CertificateException("the certificate is nested too deeply");
        }
    }

    private void checkElements(int startOffset, int endOffset, int depth, int depthMax) throws CertificateException {
        int offset = startOffset;
        int previousTag = 0;
        while (endOffset - offset >= 2) {
            int tag = derBytes[offset++] & 0xff;
            long length = derBytes[offset++] & 0xff;
            // The JDK joins the parts of a constructed string, so they could hide any elements.
            if ((length == INDEFINITE_LENGTH && (tag & CONSTRUCTED_BIT) != 0)
                    || tag == (CONSTRUCTED_BIT | OCTET_STRING_TAG)) {
                throw new CertificateException("the certificate is not DER");
            }
            if (length >= INDEFINITE_LENGTH) {
                int lengthFieldBytes = (int) length - INDEFINITE_LENGTH;
                if (lengthFieldBytes > Math.min(LENGTH_FIELD_BYTES_MAX, endOffset - offset)) {
                    return;
                }
                length = 0;
                for (int i = 0; i < lengthFieldBytes; i++) {
                    length = length << 8 | (derBytes[offset++] & 0xff);
                }
            }
            if (length > endOffset - offset) {
                return;
            }
            if (depth > depthMax) {
                throw new CertificateException("the certificate is nested too deeply");
            }
            if (++elementCount > DER_ELEMENTS_MAX) {
                throw new CertificateException("the certificate has more than " + DER_ELEMENTS_MAX + " elements");
            }
            if (previousTag == OBJECT_IDENTIFIER_TAG && (tag == UTF8_STRING_TAG || tag == PRINTABLE_STRING_TAG)) {
                checkNameAttributeLength(offset, offset + (int) length);
            }
            previousTag = tag;
            checkContent(tag, offset, offset + (int) length, depth, depthMax);
            offset += (int) length;
        }
    }

    private void checkNameAttributeLength(int startOffset, int endOffset) throws CertificateException {
        if (endOffset - startOffset > NON_ASCII_NAME_BYTES_MAX
                && IntStream.range(startOffset, endOffset).anyMatch(at -> derBytes[at] < 0)) {
            throw new CertificateException("a name in the certificate is too long");
        }
    }

    private void checkContent(int tag, int startOffset, int endOffset, int depth, int depthMax)
            throws CertificateException {
        // In the parameters of algorithms, the JDK also descends into tagged elements that claim to be primitive.
        boolean isAlgorithmParameter = depthMax == NESTING_DEPTH_MAX && (tag & CONTEXT_SPECIFIC_BIT) != 0;
        if ((tag & CONSTRUCTED_BIT) != 0 || isAlgorithmParameter) {
            checkElements(startOffset, endOffset, depth + 1, depthMax);
        } else if (tag == OCTET_STRING_TAG
                && depth == EXTENSION_VALUE_DEPTH
                && startOffset < endOffset
                && derBytes[startOffset] == SEQUENCE_TAG) {
            checkElements(startOffset, endOffset, depth + 1, EXTENSION_DEPTH_MAX);
        }
    }
}
