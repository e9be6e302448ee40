package io.redpoll.proto.error;

import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http2.Http2Exception;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.FileSystemException;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Puts an exception into words for a log line or an error reply: without names of classes, and without a stack trace.
public final class ErrorText {
    /// The prefix that Netty puts before the system's reason.
    private static final Pattern SYSTEM_CALL_PREFIX_PATTERN =
            Pattern.compile("^\\w+\\([\\w.]*\\) failed( with error\\(-?\\d+\\))?: ");

    private static final String TIMEOUT_TEXT = "no answer in time";

    private ErrorText() {}

    /// The reason of a failure. Exceptions that only wrap another one are skipped.
    public static String of(Throwable failure) {
        var cause = failure.getCause();
        var message = failure.getMessage();
        if (cause != null && (message == null || message.equals(cause.toString()) || isGrpcStatus(failure))) {
            return of(cause);
        }
        if (isGrpcStatus(failure)) {
            return of(Status.fromThrowable(failure));
        }
        return switch (failure) {
            case FileSystemException file when file.getReason() == null -> message + ": " + classNameAsWords(failure);
            case UnknownHostException _ -> "cannot resolve " + message;
            case ClosedChannelException _ -> "the connection or file is closed";
            case TimeoutException _ -> TIMEOUT_TEXT;
            default ->
                message == null
                        ? classNameAsWords(failure)
                        : SYSTEM_CALL_PREFIX_PATTERN.matcher(message).replaceFirst("");
        };
    }

    private static String of(Status status) {
        if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            return TIMEOUT_TEXT;
        }
        var codeAsWords = status.getCode().name().replace('_', ' ').toLowerCase(Locale.ROOT);
        return Objects.requireNonNullElse(status.getDescription(), codeAsWords);
    }

    private static boolean isGrpcStatus(Throwable failure) {
        return failure instanceof StatusRuntimeException || failure instanceof StatusException;
    }

    /// The words in the name of the class, such as `no such file`.
    private static String classNameAsWords(Throwable failure) {
        return failure.getClass()
                .getSimpleName()
                .replaceFirst("Exception$", "")
                .replaceAll("(?<=[a-z])(?=[A-Z])", " ")
                .toLowerCase(Locale.ROOT);
    }

    /// Whether the network, a peer or the disk has caused a failure. Anything else is a bug, and needs a stack trace.
    public static boolean isIoOrPeerFailure(Throwable failure) {
        return Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
                .anyMatch(cause -> isGrpcStatus(cause)
                        || cause instanceof IOException
                        || cause instanceof TimeoutException
                        || cause instanceof UnresolvedAddressException
                        || cause instanceof DecoderException
                        || cause instanceof Http2Exception);
    }
}
