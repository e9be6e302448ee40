package io.redpoll.sentinel.discovery;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.proto.cluster.HostAndPort;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SurveyOrderTest {
    private final SurveyOrder order = new SurveyOrder();
    private final HostAndPort real = new HostAndPort("real", 1);
    private final List<HostAndPort> dead = IntStream.range(1, 20)
            .mapToObj(port -> new HostAndPort("dead", port))
            .toList();

    @Test
    void theAddressThatHasWaitedLongestIsFirst() {
        order.recordRequest(dead.get(1));
        order.recordRequest(dead.get(0));

        assertEquals(
                List.of(real, dead.get(1), dead.get(0)),
                order.prioritize(List.of(dead.get(0), dead.get(1), real), List.of()));
    }

    @Test
    void announcedAndConfiguredAddressesDoNotCrowdEachOtherOut() {
        order.recordRequest(real);

        assertEquals(1, order.prioritize(dead, List.of(real)).indexOf(real));
        assertEquals(0, order.prioritize(List.of(real), dead).indexOf(real));
    }
}
