package io.redpoll.proto.peer;

import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/// Resolves host names that gRPC refuses because they are not allowed in a URI, such as `redis_master`. Services in
/// Compose files often have such names, and the system's resolver accepts them.
final class UncheckedHostResolver extends NameResolver {
    private static final String SCHEME = "unchecked-host";
    private static final Pattern PLAIN_HOST = Pattern.compile("[-A-Za-z0-9.:%\\[\\]]*");

    static {
        NameResolverRegistry.getDefaultRegistry().register(new Provider());
    }

    private final InetSocketAddress address;
    private final Executor executor;

    private UncheckedHostResolver(InetSocketAddress address, Executor executor) {
        this.address = address;
        this.executor = executor;
    }

    static boolean isNeeded(String host) {
        return !PLAIN_HOST.matcher(host).matches();
    }

    /// The gRPC target string that makes a channel use this resolver for the host.
    static String target(String host, int port) {
        return SCHEME + ":///" + URLEncoder.encode(host, StandardCharsets.UTF_8) + ":" + port;
    }

    @Override
    public String getServiceAuthority() {
        return "peer"; // the name is not valid in a URI
    }

    @Override
    public void start(Listener2 listener) {
        executor.execute(() -> listener.onResult(
                ResolutionResult.newBuilder().setAddressesOrError(resolve()).build()));
    }

    private StatusOr<List<EquivalentAddressGroup>> resolve() {
        try {
            return StatusOr.fromValue(Arrays.stream(InetAddress.getAllByName(address.getHostString()))
                    .map(found -> new EquivalentAddressGroup(new InetSocketAddress(found, address.getPort())))
                    .toList());
        } catch (UnknownHostException e) {
            return StatusOr.fromStatus(
                    Status.UNAVAILABLE.withDescription("Unable to resolve host " + address.getHostString()));
        }
    }

    @Override
    public void shutdown() {}

    private static final class Provider extends NameResolverProvider {
        @Override
        protected boolean isAvailable() {
            return true;
        }

        @Override
        protected int priority() {
            return 5;
        }

        @Override
        public String getDefaultScheme() {
            return SCHEME;
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
            var text = target.getPath().substring(1);
            int colon = text.lastIndexOf(':');
            return new UncheckedHostResolver(
                    InetSocketAddress.createUnresolved(
                            text.substring(0, colon), Integer.parseInt(text.substring(colon + 1))),
                    Objects.requireNonNull(arguments.getOffloadExecutor()));
        }
    }
}
