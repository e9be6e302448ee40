package io.redpoll.sentinel;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.platform.file.DurableFile;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.peer.PeerServer;
import io.redpoll.proto.rpc.AttachmentGrpc;
import io.redpoll.proto.rpc.EnterReply;
import io.redpoll.proto.rpc.EnterRequest;
import io.redpoll.proto.rpc.ReleaseReply;
import io.redpoll.proto.rpc.ReleaseRequest;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.Peer;
import io.redpoll.sentinel.raft.RaftDirectory;
import io.redpoll.sentinel.state.StateLimits;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The group that `cluster-cli sentinels attach` has assigned to this sentinel. It overrides the configuration.
///
/// Stored in the file `sentinel.assigned` of the data directory: one address per line, this sentinel's first. If the
/// file has no other address, the sentinel waits for `attach` and knows no masters.
///
/// @param otherMembers the members of the group, and sentinels that join it at the same time; empty while this
///     sentinel waits for `attach`
record AssignedGroup(HostAndPort ownAddress, List<HostAndPort> otherMembers) {
    private static final String FILE_NAME = "sentinel.assigned";

    AssignedGroup {
        otherMembers = List.copyOf(otherMembers);
    }

    /// Reads the assigned group; null if none was assigned, so that the configuration determines the group.
    static @Nullable AssignedGroup loadFrom(Path directory) throws IOException {
        var file = directory.resolve(FILE_NAME);
        if (!Files.exists(file)) {
            return null;
        }
        var members = Files.readAllLines(file).stream().map(HostAndPort::parse).toList();
        return new AssignedGroup(members.getFirst(), members.subList(1, members.size()));
    }

    /// This group with the addresses from the configuration, in case the machines' addresses have changed: `sentinel
    /// announce-ip` overrides this sentinel's address, and `sentinel peers` adds addresses of the other sentinels.
    AssignedGroup withConfiguredAddresses(SentinelConfig config) {
        var host = config.announceHost();
        if (host == null) {
            return this;
        }
        var announcedAddress =
                new HostAndPort(host, config.announcePort() > 0 ? config.announcePort() : config.peerPort());
        // A sentinel that waits for `attach` gets no peers, because it would stop waiting.
        var configuredPeers = otherMembers.isEmpty() ? List.<HostAndPort>of() : config.configuredPeers();
        return new AssignedGroup(
                announcedAddress,
                Stream.concat(otherMembers.stream(), configuredPeers.stream())
                        .filter(member -> !member.equals(announcedAddress))
                        .distinct()
                        .toList());
    }

    private void saveTo(Path directory) throws IOException {
        var lines = members().stream().map(member -> member + "\n").collect(Collectors.joining());
        DurableFile.write(directory.resolve(FILE_NAME), lines.getBytes(StandardCharsets.UTF_8));
    }

    /// The members of the group, this sentinel first.
    List<HostAndPort> members() {
        var allMembers = new ArrayList<>(List.of(ownAddress));
        allMembers.addAll(otherMembers);
        return allMembers;
    }

    /// Makes a stopped sentinel wait for a new group at its next start.
    static void saveEmptyAssignment(Path directory, HostAndPort self) throws IOException {
        new AssignedGroup(self, List.of()).saveTo(directory);
    }

    /// Deletes the data of the former group if this sentinel waits for a new one.
    void deleteFormerGroupData(Path directory) throws IOException {
        if (otherMembers.isEmpty()) {
            new RaftDirectory(directory.resolve("raft")).delete();
        }
    }

    /// Waits until `cluster-cli sentinels attach` assigns a group, if there is none yet.
    AssignedGroup awaitAssignment(Path directory, PeerServer server, Events events)
            throws IOException, InterruptedException {
        if (!otherMembers.isEmpty()) {
            return this;
        }
        events.logNotice(
                "waits for cluster-cli sentinels attach, which tells this sentinel the cluster that it belongs to."
                        + " To begin another group instead, stop it and remove " + directory.resolve(FILE_NAME));
        var assignmentFuture = new CompletableFuture<AssignedGroup>();
        var waitingService = new Waiting(ownAddress, others -> {
            var group = new AssignedGroup(ownAddress, others);
            group.saveTo(directory);
            assignmentFuture.complete(group);
        });
        var services = server.offerServices(waitingService);
        try {
            return assignmentFuture.get();
        } catch (ExecutionException impossible) {
            throw new IllegalStateException(impossible);
        } finally {
            services.close();
        }
    }

    /// Stores the assigned group.
    @FunctionalInterface
    private interface Assignment {
        void saveAssignedMembers(List<HostAndPort> others) throws IOException;
    }

    private static final class Waiting extends AttachmentGrpc.AttachmentImplBase {
        private final HostAndPort ownAddress;
        private final Assignment assignmentStore;
        private final ReentrantLock saveLock = new ReentrantLock();
        private List<HostAndPort> savedOtherMembers = List.of();

        Waiting(HostAndPort ownAddress, Assignment assignmentStore) {
            this.ownAddress = ownAddress;
            this.assignmentStore = assignmentStore;
        }

        @Override
        public void release(ReleaseRequest request, StreamObserver<ReleaseReply> replies) {
            replies.onNext(ReleaseReply.newBuilder()
                    .setSelf(new Peer("", ownAddress).toGroupPeer())
                    .build());
            replies.onCompleted();
        }

        @Override
        public void enter(EnterRequest request, StreamObserver<EnterReply> replies) {
            var others = request.getOthersList().stream()
                    .map(peer -> Peer.of(peer).address())
                    .filter(member -> !member.equals(ownAddress))
                    .toList();
            if (others.isEmpty()
                    || others.size() > StateLimits.SENTINELS_MAX
                    || !others.stream().allMatch(Peer::isValidAddress)) {
                replies.onError(Status.INVALID_ARGUMENT
                        .withDescription("the request has no address, too many, or an invalid one")
                        .asRuntimeException());
                return;
            }
            try {
                if (!tryAssignMembers(others)) {
                    replies.onError(Status.UNAVAILABLE
                            .withDescription("this sentinel is not waiting to be attached")
                            .asRuntimeException());
                    return;
                }
                replies.onNext(EnterReply.getDefaultInstance());
                replies.onCompleted();
            } catch (IOException failed) {
                replies.onError(Status.INTERNAL
                        .withDescription("the members of the group cannot be saved: " + failed.getMessage())
                        .asRuntimeException());
            }
        }

        /// Only the first request is saved, because the sentinel then goes on to use its directory.
        private boolean tryAssignMembers(List<HostAndPort> others) throws IOException {
            saveLock.lock();
            try {
                if (savedOtherMembers.isEmpty()) {
                    assignmentStore.saveAssignedMembers(others);
                    savedOtherMembers = others;
                }
                return savedOtherMembers.equals(others);
            } finally {
                saveLock.unlock();
            }
        }
    }
}
