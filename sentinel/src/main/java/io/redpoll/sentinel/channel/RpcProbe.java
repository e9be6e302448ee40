package io.redpoll.sentinel.channel;

import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.peer.PeerErrors;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// A probe over one gRPC stream that stays open and carries a reply for each request. This costs much less than a
/// separate call for each request.
///
/// @param <Q> the type of the request
/// @param <R> the type of the reply
final class RpcProbe<Q, R> implements Probe {
    private static final Logger LOG = Logger.getLogger(RpcProbe.class.getName());

    /// A node may also send a few messages of its own. More of them would keep the event loop busy.
    private static final int REPLIES_PER_REQUEST_MAX = 32;

    private static final int REPLY_BURST_MAX = 1_000;

    private final Supplier<ManagedChannel> currentChannel;
    private final BiFunction<ManagedChannel, StreamObserver<R>, StreamObserver<Q>> streamOpener;
    private final Supplier<Q> requestFactory;
    private final Listener<R> listener;
    private @Nullable Stream currentStream;
    private boolean hasLoggedMisconfiguration;

    /// @param currentChannel returns the channel for each request; a new one if the last one is shut down
    /// @param streamOpener opens the stream, whose callbacks run on the event loop
    /// @param requestFactory creates each request
    RpcProbe(
            Supplier<ManagedChannel> currentChannel,
            BiFunction<ManagedChannel, StreamObserver<R>, StreamObserver<Q>> streamOpener,
            Supplier<Q> requestFactory,
            Listener<R> listener) {
        this.currentChannel = currentChannel;
        this.streamOpener = streamOpener;
        this.requestFactory = requestFactory;
        this.listener = listener;
    }

    @Override
    public void sendRequest() {
        var channel = currentChannel.get();
        if (currentStream != null && !currentStream.channel.equals(channel)) {
            close(); // the login has changed
        }
        if (currentStream != null && currentStream.call != null && !currentStream.call.isReady()) {
            close(); // the peer replies without reading, so that the requests would pile up
        }
        var openStream = currentStream;
        if (openStream == null) {
            openStream = new Stream(channel);
            currentStream = openStream;
            openStream.requestObserver = streamOpener.apply(openStream.channel, openStream);
        }
        if (openStream.requestObserver != null && currentStream == openStream) {
            openStream.remainingAllowedReplies =
                    Math.min(openStream.remainingAllowedReplies + REPLIES_PER_REQUEST_MAX, REPLY_BURST_MAX);
            openStream.requestObserver.onNext(requestFactory.get());
        }
    }

    /// Other calls of the channel are completed on the old connection. gRPC keeps it for at least 5 seconds, so
    /// resets must be less frequent than that.
    @Override
    public void resetConnection() {
        close();
        currentChannel.get().enterIdle();
    }

    @Override
    public void close() {
        var openStream = currentStream;
        currentStream = null;
        if (openStream != null && openStream.call != null) {
            openStream.call.cancel("no longer needed", null);
        }
    }

    /// Logs a warning once if the configuration is wrong, because only an operator can change that.
    private void warnIfMisconfigured(ManagedChannel channel, Throwable failure) {
        if (PeerErrors.isMisconfigured(failure) && !hasLoggedMisconfiguration) {
            hasLoggedMisconfiguration = true;
            LOG.log(Level.WARNING, "Cannot connect to {0}: {1}", new Object[] {
                channel.authority(), PeerErrors.describe(failure)
            });
        }
    }

    /// One stream of the probe. Its events are ignored once the probe has closed it.
    private final class Stream implements ClientResponseObserver<Q, R> {
        private final ManagedChannel channel;
        private @Nullable StreamObserver<Q> requestObserver;
        private @Nullable ClientCallStreamObserver<Q> call;
        private long remainingAllowedReplies;

        Stream(ManagedChannel channel) {
            this.channel = channel;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<Q> startingCall) {
            call = startingCall;
        }

        @Override
        public void onNext(R reply) {
            if (currentStream != this) {
                return;
            }
            if (--remainingAllowedReplies < 0) {
                close();
                listener.onDisconnect(false);
                return;
            }
            hasLoggedMisconfiguration = false;
            listener.onReply(reply);
        }

        @Override
        public void onError(Throwable failure) {
            if (currentStream == this) {
                currentStream = null;
                warnIfMisconfigured(channel, failure);
                if (PeerErrors.isMisconfigured(failure)) {
                    listener.onMisconfiguration(PeerErrors.describe(failure));
                }
                if (PeerErrors.isAccessDenied(failure)) {
                    // The next channel logs in again. An idle one would keep this connection for 5 seconds.
                    channel.shutdown();
                }
                listener.onDisconnect(RpcChannels.isConnectionRefused(failure));
            }
        }

        @Override
        public void onCompleted() {
            if (currentStream == this) {
                currentStream = null;
                listener.onDisconnect(false);
            }
        }
    }
}
