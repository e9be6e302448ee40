package io.redpoll.sentinel.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.GroupRequest;
import io.redpoll.sentinel.TestChannels;
import io.redpoll.sentinel.channel.RpcChannels;
import io.redpoll.sentinel.state.ControlState;
import io.redpoll.testing.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class SurveyTest {
    private final RpcChannels channels = TestChannels.anonymous();
    private final List<ServerSocket> listeners = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        channels.close();
        for (var listener : listeners) {
            listener.close();
        }
    }

    @Test
    void silentCandidatesAreAskedAFewAtATime() throws Exception {
        var candidates = new ArrayList<HostAndPort>();
        for (int i = 0; i < 8; i++) {
            candidates.add(silentServer());
        }

        var survey = Survey.askSentinels(List.of(), candidates, ControlState.empty(), channels, _ -> {});

        assertEquals(
                Set.copyOf(candidates.subList(0, RpcChannels.NON_MEMBER_CONNECTIONS_MAX - 1)),
                survey.failuresByAddress().keySet());
    }

    @Test
    void allRequiredAddressesAreAsked() throws InterruptedException {
        var required = Stream.generate(() -> new HostAndPort("127.0.0.1", Ports.take()))
                .limit(10)
                .toList();

        var survey = Survey.askSentinels(required, List.of(), ControlState.empty(), channels, _ -> {});

        assertEquals(Set.copyOf(required), survey.failuresByAddress().keySet());
    }

    /// Each request holds its connection until its deadline, so the time shows how many had one at once.
    @Test
    void allCallersShareTheConnectionLimitForNonMembers() throws IOException {
        var server = silentServer();
        int turnCount = 8;
        int deadlineMs = 200;
        long beganNs = System.nanoTime();
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int i = 0; i < turnCount * RpcChannels.NON_MEMBER_CONNECTIONS_MAX; i++) {
                threads.execute(() -> assertThrows(
                        StatusRuntimeException.class,
                        () -> channels.askForGroup(
                                server.host(), server.port(), GroupRequest.getDefaultInstance(), deadlineMs)));
            }
        }
        assertTrue(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beganNs) >= (long) turnCount * deadlineMs);
    }

    private HostAndPort silentServer() throws IOException {
        var listener = new ServerSocket(Ports.take(), 100, InetAddress.getLoopbackAddress());
        listeners.add(listener);
        return new HostAndPort("127.0.0.1", listener.getLocalPort());
    }
}
