package io.redpoll.node.server;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFactory;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollServerDomainSocketChannel;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.socket.SocketProtocolFamily;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.unix.DomainSocketAddress;
import io.netty.channel.unix.IntegerUnixChannelOption;
import io.netty.channel.unix.Socket;
import io.netty.channel.unix.UnixChannel;
import io.redpoll.node.config.ConfigException;
import io.redpoll.platform.net.TcpSocketBudget;
import io.redpoll.platform.process.MemoryCeiling;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The listening sockets for clients, with or without TLS: one for each address of `bind`, and the Unix socket.
///
/// Connections are accepted on a separate thread, so that CONFIG SET can wait on its own event loop until a new address
/// is bound. Safe for any thread.
final class Listeners implements AutoCloseable {
    private static final Logger LOG = Logger.getLogger(Listeners.class.getName());

    /// Redis's names for all addresses of IPv4 and of IPv6.
    private static final Map<String, String> ADDRESS_BY_WILDCARD = Map.of("*", "0.0.0.0", "::*", "::");

    /// The numbers are Linux's IPPROTO_IPV6 and IPV6_V6ONLY.
    private static final ChannelOption<Integer> IPV6_V6ONLY = new IntegerUnixChannelOption("IPV6_V6ONLY", 41, 26);

    /// The numbers are Linux's SOL_SOCKET and SO_PASSRIGHTS.
    private static final ChannelOption<Integer> SO_PASSRIGHTS = new IntegerUnixChannelOption("SO_PASSRIGHTS", 1, 83);

    /// The limit of Linux for `sun_path`.
    private static final int UNIX_PATH_BYTES_MAX = 107;

    /// As in Redis. Each address takes a file descriptor.
    private static final int BIND_ADDRESSES_MAX = 16;

    private static final List<PosixFilePermission> PERMISSIONS_BY_MODE_BIT = List.of(
            PosixFilePermission.OTHERS_EXECUTE,
            PosixFilePermission.OTHERS_WRITE,
            PosixFilePermission.OTHERS_READ,
            PosixFilePermission.GROUP_EXECUTE,
            PosixFilePermission.GROUP_WRITE,
            PosixFilePermission.GROUP_READ,
            PosixFilePermission.OWNER_EXECUTE,
            PosixFilePermission.OWNER_WRITE,
            PosixFilePermission.OWNER_READ);

    /// @param addresses in the format of `bind`
    /// @param port 0 for none
    record Binding(List<String> addresses, int port) {}

    private final EventLoopGroup acceptorLoops;
    private final EventLoopGroup clientLoops;
    private final AcceptedSockets acceptedSockets;
    private final String portDirectiveName;
    private final Consumer<Channel> onAccept;
    private List<Channel> serverChannels = new ArrayList<>();
    private Binding binding = new Binding(List.of(), 0);
    private String unixSocketPath = "";
    private boolean isBindRetryScheduled;

    /// @param acceptorLoops the event loop that accepts connections
    /// @param clientLoops the event loops that serve the accepted connections
    /// @param portDirectiveName the name of the directive that sets the port
    /// @param onAccept called for each new connection, on its event loop
    Listeners(
            EventLoopGroup acceptorLoops,
            EventLoopGroup clientLoops,
            AcceptedSockets acceptedSockets,
            String portDirectiveName,
            Consumer<Channel> onAccept) {
        this.acceptorLoops = acceptorLoops;
        this.clientLoops = clientLoops;
        this.acceptedSockets = acceptedSockets;
        this.portDirectiveName = portDirectiveName;
        this.onAccept = onAccept;
    }

    /// Begins to accept clients.
    ///
    /// @throws IOException if an address cannot be bound, unless a leading hyphen marks it as optional
    synchronized void listen(Binding newBinding, int backlog) throws IOException {
        binding = newBinding;
        serverChannels.addAll(bindAll(newBinding, backlog));
    }

    /// Begins to accept clients at a Unix socket.
    ///
    /// @param permissionBits its permissions; 0 for the default
    /// @throws IOException if the socket cannot be created
    synchronized void listenUnix(String path, int permissionBits, String ownerGroup, int backlog) throws IOException {
        unixSocketPath = path;
        serverChannels.add(bindUnix(Path.of(path), permissionBits, ownerGroup, backlog));
    }

    /// The configured addresses and port.
    synchronized Binding binding() {
        return binding;
    }

    synchronized boolean isListening() {
        return !serverChannels.isEmpty();
    }

    /// Changes the port or the addresses. Connected clients stay connected.
    ///
    /// @throws ConfigException if the new ones cannot be bound; the old ones then remain in use
    synchronized void rebind(Binding newBinding, int backlog) throws ConfigException {
        if (newBinding.equals(binding)) {
            return;
        }
        if (newBinding.addresses().size()
                > Math.max(BIND_ADDRESSES_MAX, binding.addresses().size())) {
            throw new ConfigException("bind", "Too many bind addresses specified.");
        }
        var formerTcpChannels = serverChannels.stream()
                .filter(channel -> channel.localAddress() instanceof InetSocketAddress)
                .toList();
        boolean isSamePort = newBinding.port() == binding.port();
        if (isSamePort) {
            // The old sockets are closed first, because a specific address and the wildcard address cannot be bound to
            // the same port at the same time.
            formerTcpChannels.forEach(channel -> channel.close().awaitUninterruptibly());
            serverChannels.removeAll(formerTcpChannels);
        }
        try {
            var newChannels = bindAll(newBinding, backlog);
            formerTcpChannels.forEach(channel -> channel.close().awaitUninterruptibly());
            serverChannels.removeAll(formerTcpChannels);
            serverChannels.addAll(newChannels);
            binding = newBinding;
        } catch (IOException e) {
            if (isSamePort) {
                restoreFormerBinding(backlog);
            }
            LOG.log(Level.WARNING, "Cannot listen on the new address or port, the old one stays: {0}", e.getMessage());
            throw isSamePort
                    ? new ConfigException("bind", "Failed to bind to specified addresses.")
                    : new ConfigException(portDirectiveName, "Unable to listen on this port. Check server logs.");
        }
    }

    private void restoreFormerBinding(int backlog) throws ConfigException {
        try {
            serverChannels.addAll(bindAll(binding, backlog));
        } catch (IOException e) {
            LOG.log(Level.SEVERE, "Cannot listen on the former address, retrying every second: {0}", e.getMessage());
            scheduleBindRetry(backlog);
            throw new ConfigException("Failed to bind to the former addresses: " + e.getMessage());
        }
    }

    private void scheduleBindRetry(int backlog) {
        if (!isBindRetryScheduled) {
            isBindRetryScheduled = true;
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(() -> retryBind(backlog));
        }
    }

    /// Takes the port back from another process that has bound it during a [#rebind(Binding, int)].
    private synchronized void retryBind(int backlog) {
        boolean isRetryNeeded = isBindRetryScheduled && port() == 0;
        isBindRetryScheduled = false;
        try {
            if (isRetryNeeded) {
                serverChannels.addAll(bindAll(binding, backlog));
            }
        } catch (IOException stillInUse) {
            scheduleBindRetry(backlog);
        }
    }

    /// Binds all addresses, or none.
    private List<Channel> bindAll(Binding wantedBinding, int backlog) throws IOException {
        if (wantedBinding.port() == 0) {
            return new ArrayList<>();
        }
        // As in Redis, IPv6 addresses are skipped on a system without IPv6. Without epoll, the socket for all IPv4
        // addresses serves IPv6 as well, so a second one would conflict.
        boolean skipsIpv6 = Epoll.isAvailable()
                ? !Socket.isIPv6Preferred()
                : wantedBinding.addresses().contains("*")
                        || wantedBinding.addresses().contains("0.0.0.0");
        // An optional address must not take the port from a required one.
        var addressesRequiredFirst = wantedBinding.addresses().stream()
                .sorted(Comparator.comparing(address -> address.startsWith("-")))
                .toList();
        var boundChannels = new ArrayList<Channel>();
        try {
            for (var address : addressesRequiredFirst) {
                boolean isOptional = address.startsWith("-");
                var host = isOptional ? address.substring(1) : address;
                if (skipsIpv6 && host.contains(":")) {
                    continue;
                }
                try {
                    boundChannels.add(
                            bindTcp(ADDRESS_BY_WILDCARD.getOrDefault(host, host), wantedBinding.port(), backlog));
                } catch (IOException e) {
                    if (!isOptional) {
                        throw e;
                    }
                }
            }
            return boundChannels;
        } catch (IOException e) {
            boundChannels.forEach(channel -> channel.close().awaitUninterruptibly());
            throw e;
        }
    }

    private Channel bindTcp(String host, int tcpPort, int backlog) throws IOException {
        var address = new InetSocketAddress(host, tcpPort);
        var bootstrap = newBootstrap(backlog, this::acceptTcp)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childOption(ChannelOption.TCP_NODELAY, true);
        if (!Epoll.isAvailable()) {
            bootstrap.channel(NioServerSocketChannel.class);
        } else if (address.getAddress() instanceof Inet6Address) {
            bootstrap.channel(EpollServerSocketChannel.class).option(IPV6_V6ONLY, 1);
        } else {
            ChannelFactory<ServerChannel> ipv4ChannelFactory =
                    () -> new EpollServerSocketChannel(SocketProtocolFamily.INET);
            bootstrap.channelFactory(ipv4ChannelFactory);
        }
        return bind(bootstrap, address, "TCP listening socket " + host + ":" + tcpPort);
    }

    private void acceptTcp(Channel channel) {
        TcpSocketBudget.PROCESS.trackUntilClosed(channel);
        onAccept.accept(channel);
    }

    private Channel bindUnix(Path path, int permissionBits, String ownerGroup, int backlog) throws IOException {
        if (!Epoll.isAvailable()) {
            throw new IOException("unixsocket needs Linux");
        }
        Files.deleteIfExists(path);
        Consumer<Channel> acceptHandler =
                MemoryCeiling.MEMORY_LIMIT_BYTES == 0 ? onAccept : this::acceptUnixIfWithinBudget;
        var bootstrap = newBootstrap(backlog, acceptHandler).channel(EpollServerDomainSocketChannel.class);
        var serverChannel = path.toString().getBytes(StandardCharsets.UTF_8).length <= UNIX_PATH_BYTES_MAX
                ? bind(bootstrap, new DomainSocketAddress(path.toString()), "Unix socket " + path)
                : bindThroughSymlink(bootstrap, path);
        disableDescriptorPassing(serverChannel);
        if (!ownerGroup.isEmpty()) {
            setFileGroup(path, ownerGroup);
        }
        if (permissionBits != 0) {
            Files.setPosixFilePermissions(path, permissionsOfMode(permissionBits));
        }
        return serverChannel;
    }

    /// An event loop would have to close the descriptors that a client sends, and that can block for as long as the
    /// client likes. Accepted sockets inherit the option.
    private static void disableDescriptorPassing(Channel serverChannel) {
        try {
            serverChannel.config().setOption(SO_PASSRIGHTS, 0);
        } catch (ChannelException unknownOption) {
            LOG.log(Level.FINE, "Only Linux 6.16 and later can refuse descriptors on a Unix socket", unknownOption);
        }
    }

    private void acceptUnixIfWithinBudget(Channel channel) {
        if (UnixSocketBudget.PROCESS_WIDE.tryAdmit((UnixChannel) channel)) {
            onAccept.accept(channel);
        } else {
            acceptedSockets.countRefusal();
            channel.close();
        }
    }

    /// For a path that is too long for the system. Redis binds a short relative path in any `dir`, because it changes
    /// its working directory, which Java cannot do.
    private static Channel bindThroughSymlink(ServerBootstrap bootstrap, Path path) throws IOException {
        var temporaryDirectory = Files.createTempDirectory("redpoll");
        var link = temporaryDirectory.resolve("dir");
        try {
            Files.createSymbolicLink(link, path.toAbsolutePath().getParent());
            var address =
                    new DomainSocketAddress(link.resolve(path.getFileName()).toString());
            return bind(bootstrap, address, "Unix socket " + path);
        } finally {
            Files.deleteIfExists(link);
            Files.delete(temporaryDirectory);
        }
    }

    private static void setFileGroup(Path path, String groupName) throws IOException {
        try {
            var group = path.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByGroupName(groupName);
            Files.getFileAttributeView(path, PosixFileAttributeView.class).setGroup(group);
        } catch (UserPrincipalNotFoundException e) {
            throw new IOException("unixsocketgroup: there is no group " + groupName, e);
        }
    }

    private static Set<PosixFilePermission> permissionsOfMode(int mode) {
        Set<PosixFilePermission> permissions = EnumSet.noneOf(PosixFilePermission.class);
        for (int bit = 0; bit < PERMISSIONS_BY_MODE_BIT.size(); bit++) {
            if ((mode & 1 << bit) != 0) {
                permissions.add(PERMISSIONS_BY_MODE_BIT.get(bit));
            }
        }
        return permissions;
    }

    private ServerBootstrap newBootstrap(int backlog, Consumer<Channel> acceptHandler) {
        return new ServerBootstrap()
                .group(acceptorLoops, clientLoops)
                .option(ChannelOption.SO_BACKLOG, backlog)
                .handler(acceptedSockets)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        acceptedSockets.onRegistered(channel);
                        channel.config().setRecvByteBufAllocator(new LoopReadBuffer());
                        acceptHandler.accept(channel);
                    }
                });
    }

    private static Channel bind(ServerBootstrap bootstrap, SocketAddress address, String description)
            throws IOException {
        var bindFuture = bootstrap.bind(address).awaitUninterruptibly();
        if (!bindFuture.isSuccess()) {
            throw new IOException(
                    "Could not create server " + description + ": "
                            + bindFuture.cause().getMessage(),
                    bindFuture.cause());
        }
        return bindFuture.channel();
    }

    /// The TCP port; 0 if there is none.
    synchronized int port() {
        for (var channel : serverChannels) {
            if (channel.localAddress() instanceof InetSocketAddress inetAddress) {
                return inetAddress.getPort();
            }
        }
        return 0;
    }

    /// Adds a line for the port and one for the Unix socket, if there are any, in the format of INFO.
    ///
    /// @param listenerType `tcp` or `tls`
    synchronized void addInfoLines(String listenerType, List<String> infoLines) {
        int port = port();
        if (port != 0) {
            infoLines.add(
                    "name=" + listenerType + ",bind=" + String.join(",bind=", binding.addresses) + ",port=" + port);
        }
        if (!unixSocketPath.isEmpty()) {
            infoLines.add("name=unix,bind=" + unixSocketPath);
        }
    }

    /// Stops accepting connections. Open connections stay.
    @Override
    public synchronized void close() {
        isBindRetryScheduled = false;
        for (var channel : serverChannels) {
            channel.close().awaitUninterruptibly();
        }
        serverChannels = new ArrayList<>();
        if (!unixSocketPath.isEmpty()) {
            Path.of(unixSocketPath).toFile().delete();
        }
    }
}
