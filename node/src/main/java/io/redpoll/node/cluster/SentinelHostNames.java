package io.redpoll.node.cluster;

import io.netty.util.NetUtil;
import io.redpoll.platform.file.DurableFile;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.SentinelEntry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;

/// The DNS names of the machines where sentinels run.
///
/// If all machines get other addresses at the same time, as containers do, the nodes find each other again by these
/// names. They are kept in the file `cluster.names`, with an address and its name in each line. Safe for any thread.
final class SentinelHostNames {
    private static final Logger LOG = Logger.getLogger(SentinelHostNames.class.getName());
    private static final String FILE_NAME = "cluster.names";

    private final Path file;
    private final AtomicReference<Map<String, String>> hostNameByIpAddress = new AtomicReference<>(Map.of());

    /// The addresses that were last looked up in DNS.
    private final AtomicReference<Set<String>> lastLookedUpIpAddresses = new AtomicReference<>(Set.of());

    /// Whether a thread waits for its turn to look up addresses.
    private final AtomicBoolean isLookupQueued = new AtomicBoolean();

    SentinelHostNames(Path directory) {
        file = directory.resolve(FILE_NAME);
    }

    /// Reads the names that were saved before a restart.
    void loadSavedNames() throws IOException {
        if (Files.exists(file)) {
            hostNameByIpAddress.set(Files.readAllLines(file).stream()
                    .map(line -> line.split(" ", 2))
                    .filter(words -> words.length == 2)
                    .collect(Collectors.toUnmodifiableMap(words -> words[0], words -> words[1])));
        }
    }

    /// Asks DNS for the names of addresses that are new in the map. Returns at once.
    void lookUpNewAddresses(ClusterMap map) {
        var addresses = map.getSentinelsList().stream()
                .map(SentinelEntry::getHost)
                .filter(host -> NetUtil.isValidIpV4Address(host) || NetUtil.isValidIpV6Address(host))
                .collect(Collectors.toSet());
        if (!addresses.isEmpty()
                && !addresses.equals(lastLookedUpIpAddresses.getAndSet(addresses))
                && !isLookupQueued.getAndSet(true)) {
            Thread.ofVirtual().name("machine names").start(this::lookUpAndSaveNames);
        }
    }

    private synchronized void lookUpAndSaveNames() {
        isLookupQueued.set(false);
        var hostNameByAddress = new TreeMap<String, String>();
        for (var address : lastLookedUpIpAddresses.get()) {
            var name = reverseLookUp(address);
            if (!name.equals(address)) {
                hostNameByAddress.put(address, name);
            }
        }
        // While DNS does not answer, the former names are better than none.
        if (hostNameByAddress.isEmpty()
                || hostNameByAddress.equals(hostNameByIpAddress.getAndSet(Map.copyOf(hostNameByAddress)))) {
            return;
        }
        var fileContent = hostNameByAddress.entrySet().stream()
                .map(entry -> entry.getKey() + " " + entry.getValue() + "\n")
                .collect(Collectors.joining());
        try {
            DurableFile.write(file, fileContent.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.log(Level.WARNING, "Cannot write the names of the sentinels to cluster.names: {0}", e.getMessage());
        }
    }

    /// The host name of an address by reverse DNS lookup; the address itself if no name resolves back to it.
    private static String reverseLookUp(String address) {
        try {
            return InetAddress.getByName(address).getCanonicalHostName();
        } catch (UnknownHostException impossible) {
            return address;
        }
    }

    /// The addresses to try for a sentinel: the given one, and the same port at its machine's host name.
    List<HostAndPort> candidateAddresses(HostAndPort sentinel) {
        var candidateAddresses = new ArrayList<>(List.of(sentinel));
        var name = hostNameByIpAddress.get().get(sentinel.host());
        if (name != null) {
            candidateAddresses.add(new HostAndPort(name, sentinel.port()));
        }
        return candidateAddresses;
    }
}
