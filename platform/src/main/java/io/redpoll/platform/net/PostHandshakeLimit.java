package io.redpoll.platform.net;

import javax.net.ssl.SSLException;

/// Limits the TLS records without data that arrive after the handshake. Used by one thread at a time.
///
/// The JDK keeps every session ticket and every request for new keys in the heap until the connection is closed.
/// So the limit is for the whole connection, and data in between does not reset it. It counts bytes, because the
/// type of a record is encrypted, and one record can hold hundreds of messages.
final class PostHandshakeLimit {
    /// Enough for 95 to 150 requests for new keys.
    static final int FROM_CLIENT_BYTES_MAX = 4 << 10;

    /// Enough for two session tickets, each of which may contain the longest chain of this process.
    static final int FROM_SERVER_BYTES_MAX = 40 << 10;

    /// The limit grows by one byte for this much traffic. A real peer changes its keys after 2^24 records at the
    /// earliest (RFC 8446, section 5.5). These have at least 368 MiB, and the request has 27 to 43 bytes.
    static final int DATA_BYTES_PER_CONTROL_BYTE = 8 << 20;

    /// More than a record with nothing but a Finished.
    private static final int FINISHED_RECORD_BYTES_MAX = 256;

    private final int controlRecordBytesMax;
    private long applicationDataBytes;
    private long controlRecordBytes;

    PostHandshakeLimit(int controlRecordBytesMax) {
        this.controlRecordBytesMax = controlRecordBytesMax;
    }

    /// Counts data that was sent or received.
    void countApplicationData(int bytes) {
        applicationDataBytes += bytes;
    }

    /// Counts a record that the JDK has processed.
    ///
    /// @throws SSLException if the connection must be closed
    void countAndCheckRecord(int bytes, boolean hasApplicationData) throws SSLException {
        if (hasApplicationData) {
            countApplicationData(bytes);
            return;
        }
        controlRecordBytes += bytes;
        long excessBytes = controlRecordBytes - applicationDataBytes / DATA_BYTES_PER_CONTROL_BYTE;
        if (excessBytes > controlRecordBytesMax) {
            throw new SSLException("the TLS messages after the handshake exceed " + controlRecordBytesMax + " bytes");
        }
        requireFreeHeap();
    }

    /// Checks the last record of the handshake, because the JDK accepts further messages behind its Finished.
    ///
    /// @throws SSLException if the connection must be closed
    static void checkLastHandshakeRecord(int bytes) throws SSLException {
        if (bytes > FINISHED_RECORD_BYTES_MAX) {
            requireFreeHeap();
        }
    }

    /// Throws if the heap is so full that no further connection may keep such messages.
    static void requireFreeHeap() throws SSLException {
        if (!OutgoingCharge.hasHeapForHandshake()) {
            throw new SSLException("no memory for TLS messages after the handshake");
        }
    }
}
