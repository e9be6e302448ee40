package io.redpoll.chaos.cluster;

import io.redpoll.chaos.cluster.ClusterServer.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/// Gives each server a machine of its own: a host name, an address in a [VirtualNetwork], and a [VirtualDisk]. A test
/// can break each of them. Needs root on Linux.
public final class Machines implements Hosts {
    private final VirtualNetwork network = new VirtualNetwork();
    private final Map<ClusterServer, VirtualDisk> disks = new LinkedHashMap<>();
    private final Path hostsFile = Files.createTempFile("redpoll-", ".hosts");
    private boolean closed;

    public Machines() throws IOException {
        Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    }

    @Override
    public ClusterServer add(Kind kind) {
        var name = (kind == Kind.NODE ? "node-" : "sentinel-") + disks.size();
        return new ClusterServer(name, kind, HostNames.of(name), kind == Kind.NODE ? 6379 : 26379);
    }

    @Override
    public String bind() {
        return "0.0.0.0";
    }

    @Override
    public synchronized void prepare(ClusterServer server, Path home) throws IOException {
        disks.put(server, new VirtualDisk(home));
        network.add(server);
        publishNames();
    }

    @Override
    public List<String> command(ClusterServer server, List<String> command) {
        var words = new ArrayList<>(network.enter(server));
        words.addAll(
                List.of("env", "REDPOLL_JVM_OPTIONS=" + Programs.JVM_OPTIONS + " -Djdk.net.hosts.file=" + hostsFile));
        words.addAll(command);
        words.addAll(
                server.kind() == Kind.NODE
                        ? List.of("--cluster-announce-ip", server.host())
                        : List.of("--sentinel", "announce-ip", server.host()));
        return words;
    }

    public VirtualNetwork network() {
        return network;
    }

    public VirtualDisk disk(ClusterServer server) {
        var disk = disks.get(server);
        if (disk == null) {
            throw new IllegalArgumentException(server + " is none of these servers");
        }
        return disk;
    }

    /// Gives each machine the former address of another one. The host names stay. All servers must have ended.
    public void changeAddresses() throws IOException {
        network.rotateAddresses();
        publishNames();
    }

    private void publishNames() throws IOException {
        var lines = new ArrayList<>(List.of("127.0.0.1 localhost"));
        for (var server : disks.keySet()) {
            HostNames.add(server.host(), network.address(server));
            lines.add(network.address(server) + " " + server.host());
        }
        Files.write(hostsFile, lines);
    }

    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        disks.keySet().forEach(server -> HostNames.remove(server.host()));
        disks.values().forEach(VirtualDisk::close);
        network.close();
        hostsFile.toFile().delete();
    }
}
