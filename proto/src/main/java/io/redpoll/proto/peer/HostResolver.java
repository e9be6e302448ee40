package io.redpoll.proto.peer;

import io.grpc.EquivalentAddressGroup;
import io.grpc.InsecureChannelCredentials;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import io.grpc.netty.NettyChannelBuilder;
import io.redpoll.platform.net.HostLookups;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Resolves the host of a gRPC channel with [HostLookups]. Runs in the channel's synchronization context.
///
/// gRPC's own resolver takes a thread for each channel. It also refuses names that are not allowed in a URI, such as
/// `redis_master`, which services in Compose files often have.
final class HostResolver extends NameResolver {
    private static final String URI_SCHEME = "host-lookups";
    private static final Args.Key<Target> TARGET_ARGUMENT_KEY = Args.Key.create("target");
    private static final Pattern URI_SAFE_HOST_PATTERN = Pattern.compile("[-A-Za-z0-9.:%\\[\\]]*");

    /// The authority of a host that is not valid in a URI.
    private static final String FALLBACK_AUTHORITY = "peer";

    static {
        NameResolverRegistry.getDefaultRegistry().register(new Provider());
    }

    private record Target(InetSocketAddress address, Function<String, HostLookups> lookupsForHost) {}

    private final String host;
    private final int port;
    private final Function<String, HostLookups> lookupsForHost;
    private final SynchronizationContext synchronizationContext;
    private @Nullable Listener2 listener;
    private @Nullable CompletableFuture<List<InetAddress>> runningLookup;

    /// The addresses that the channel has; null if it has none.
    private @Nullable List<InetAddress> reportedAddresses;

    private HostResolver(Target target, SynchronizationContext synchronizationContext) {
        this.host = target.address().getHostString();
        this.port = target.address().getPort();
        this.lookupsForHost = target.lookupsForHost();
        this.synchronizationContext = synchronizationContext;
    }

    /// A builder for a channel without gRPC's TLS that uses this resolver.
    ///
    /// @param lookupsForHost called with the host for each lookup
    /// @param port may come from a peer; if it is out of range, each connection is refused
    static NettyChannelBuilder newChannelBuilder(String host, int port, Function<String, HostLookups> lookupsForHost) {
        var address = InetSocketAddress.createUnresolved(host, port < 0 || port > 0xffff ? 0 : port);
        return NettyChannelBuilder.forTarget(URI_SCHEME + ":///peer", InsecureChannelCredentials.create())
                .setNameResolverArg(TARGET_ARGUMENT_KEY, new Target(address, lookupsForHost));
    }

    @Override
    public String getServiceAuthority() {
        try {
            return URI_SAFE_HOST_PATTERN.matcher(host).matches()
                    ? new URI(null, null, host, port, null, null, null).getAuthority()
                    : FALLBACK_AUTHORITY;
        } catch (URISyntaxException invalid) {
            return FALLBACK_AUTHORITY;
        }
    }

    @Override
    public void start(Listener2 newListener) {
        listener = newListener;
        refresh();
    }

    @Override
    public void refresh() {
        if (listener != null && runningLookup == null) {
            runningLookup = lookupsForHost.apply(host).resolveAsync(host);
            var _ = runningLookup.whenComplete(
                    (found, failure) -> synchronizationContext.execute(() -> reportLookupResult(found, failure)));
        }
    }

    private void reportLookupResult(@Nullable List<InetAddress> foundAddresses, @Nullable Throwable failure) {
        runningLookup = null;
        if (listener == null || (foundAddresses != null && foundAddresses.equals(reportedAddresses))) {
            return;
        }
        reportedAddresses = foundAddresses;
        StatusOr<List<EquivalentAddressGroup>> addresses = foundAddresses == null
                ? StatusOr.fromStatus(Status.UNAVAILABLE
                        .withDescription("Unable to resolve host " + host)
                        .withCause(failure))
                : StatusOr.fromValue(foundAddresses.stream()
                        .map(address -> new EquivalentAddressGroup(new InetSocketAddress(address, port)))
                        .toList());
        var _ = listener.onResult2(
                ResolutionResult.newBuilder().setAddressesOrError(addresses).build());
    }

    @Override
    public void shutdown() {
        listener = null;
        if (runningLookup != null) {
            runningLookup.cancel(false);
        }
    }

    private static final class Provider extends NameResolverProvider {
        @Override
        protected boolean isAvailable() {
            return true;
        }

        /// Below that of gRPC's resolver, which stays the default for other channels.
        @Override
        protected int priority() {
            return 4;
        }

        @Override
        public String getDefaultScheme() {
            return URI_SCHEME;
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
            return new HostResolver(
                    Objects.requireNonNull(arguments.getArg(TARGET_ARGUMENT_KEY)),
                    arguments.getSynchronizationContext());
        }
    }
}
