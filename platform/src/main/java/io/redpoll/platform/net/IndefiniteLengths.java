package io.redpoll.platform.net;

/// Finds out whether bytes may contain many ASN.1 elements of indefinite length (X.690, section 8.1.3.6), wherever they
/// are. Used by one thread at a time.
///
/// For each such element in a certificate or a name, the JDK copies all bytes that follow it, so 32 KB can take 130 MB.
/// DER forbids them. Each begins with a constructed tag and `80`, and ends with `00 00`. Real data can have many of
/// the first pair, in keys, or many of the second, in addresses and padding, but not many of both.
public final class IndefiniteLengths {
    public static final int INDEFINITE_LENGTHS_MAX = 32;

    private static final int CONSTRUCTED_BIT = 0x20;
    private static final byte INDEFINITE_LENGTH = (byte) 0x80;

    /// Begins neither pair.
    private static final byte NON_MARKER_BYTE = 1;

    private byte previousByte = NON_MARKER_BYTE;
    private int startMarkerCount;
    private int endMarkerCount;

    /// Adds the next byte, and returns whether there may be too many such elements now.
    public boolean addAndCheckIfTooMany(byte nextByte) {
        boolean isEndMarker = previousByte == 0 && nextByte == 0;
        startMarkerCount += (previousByte & CONSTRUCTED_BIT) != 0 && nextByte == INDEFINITE_LENGTH ? 1 : 0;
        endMarkerCount += isEndMarker ? 1 : 0;
        previousByte = isEndMarker ? NON_MARKER_BYTE : nextByte;
        return Math.min(startMarkerCount, endMarkerCount) > INDEFINITE_LENGTHS_MAX;
    }
}
