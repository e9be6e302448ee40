package io.redpoll.cli;

import io.grpc.Grpc;
import io.grpc.InsecureServerCredentials;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.AdviceReply;
import io.redpoll.proto.rpc.AdviceRequest;
import io.redpoll.proto.rpc.ClusterMap;
import io.redpoll.proto.rpc.ControlGrpc;
import io.redpoll.proto.rpc.GetMapRequest;
import io.redpoll.proto.rpc.HandOverReply;
import io.redpoll.proto.rpc.HandOverRequest;
import io.redpoll.proto.rpc.Proposal;
import io.redpoll.proto.rpc.ProposalReply;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// A fake sentinel, with the parts that the tool uses. A test sets the cluster map, and the replies to proposed
/// changes.
public final class FakeSentinel extends ControlGrpc.ControlImplBase implements AutoCloseable {
    final FakeResp resp;
    final Server rpc;
    public volatile ClusterMap map = ClusterMap.getDefaultInstance();
    /// This many requests are answered as if there were no cluster yet.
    final AtomicInteger emptyMaps = new AtomicInteger();

    /// All commands that were sent before an UPGRADE, or instead of one.
    final Set<List<String>> commands = ConcurrentHashMap.newKeySet();

    /// Why the user may not read the map; empty if the user may.
    public volatile String refusal = "";

    volatile AdviceReply advice = AdviceReply.getDefaultInstance();
    volatile Function<Proposal, ProposalReply> onProposal = proposal -> ProposalReply.getDefaultInstance();
    volatile Function<HandOverRequest, HandOverReply> onHandOver = request -> HandOverReply.getDefaultInstance();

    public FakeSentinel() throws IOException {
        rpc = Grpc.newServerBuilderForPort(0, InsecureServerCredentials.create())
                .addService(this)
                .build()
                .start();
        resp = new FakeResp(rpc.getPort(), words -> {
            commands.add(words);
            return "OK";
        });
    }

    public HostAndPort address() {
        return new HostAndPort("127.0.0.1", resp.port());
    }

    @Override
    public void getMap(GetMapRequest request, StreamObserver<ClusterMap> reply) {
        if (!refusal.isEmpty()) {
            reply.onError(Status.PERMISSION_DENIED.withDescription(refusal).asRuntimeException());
            return;
        }
        reply.onNext(emptyMaps.getAndUpdate(left -> Math.max(0, left - 1)) > 0 ? ClusterMap.getDefaultInstance() : map);
        reply.onCompleted();
    }

    @Override
    public void advise(AdviceRequest request, StreamObserver<AdviceReply> reply) {
        reply.onNext(advice);
        reply.onCompleted();
    }

    @Override
    public void propose(Proposal proposal, StreamObserver<ProposalReply> reply) {
        reply.onNext(onProposal.apply(proposal));
        reply.onCompleted();
    }

    @Override
    public void handOver(HandOverRequest request, StreamObserver<HandOverReply> reply) {
        reply.onNext(onHandOver.apply(request));
        reply.onCompleted();
    }

    @Override
    public void close() throws IOException {
        resp.close();
        rpc.shutdownNow();
    }
}
