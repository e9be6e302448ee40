package io.redpoll.proto.error;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ErrorTextTest {
    @Test
    void failedCallShowsThePeerOrSystemReason() {
        var refused = new ConnectException("finishConnect(..) failed with error(-111): Connection refused");
        assertEquals("Connection refused", text(Status.UNAVAILABLE.withCause(refused)));
        assertEquals("cannot resolve db", text(Status.UNAVAILABLE.withCause(new UnknownHostException("db"))));
        assertEquals("it is starting", text(Status.UNAVAILABLE.withDescription("it is starting")));
        assertEquals("no answer in time", text(Status.DEADLINE_EXCEEDED.withDescription("[closed=[], open=[]]")));
        assertEquals("resource exhausted", text(Status.RESOURCE_EXHAUSTED));
    }

    private static String text(Status status) {
        return ErrorText.of(new CompletionException(status.asRuntimeException()));
    }

    @Test
    void exceptionWithoutAMessageIsDescribedByItsClassName() {
        assertEquals("/a: no such file", ErrorText.of(new UncheckedIOException(new NoSuchFileException("/a"))));
        assertEquals("unresolved address", ErrorText.of(new UnresolvedAddressException()));
    }

    @Test
    void exceptionMessageIsPreferredToItsCause() {
        assertEquals("cannot save", ErrorText.of(new IOException("cannot save", new IOException("Broken pipe"))));
    }
}
