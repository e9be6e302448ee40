package io.redpoll.cli.console;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.cli.console.ClientList.Reading;
import io.redpoll.proto.cluster.HostAndPort;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClientListTest {
    private static final HostAndPort NODE = new HostAndPort("n", 1);

    private static String line(int id, String host, long commands) {
        return "id=%d addr=%s:%d name= user=default idle=0 cmd=get tot-cmds=%d\n".formatted(id, host, id, commands);
    }

    @Test
    void listIsSortedByConnectionCountAndIncludesTheBusiestClient() {
        var before = new StringBuilder();
        for (int id = 0; id < 200; id++) {
            before.append(line(id, "10.0.1." + id, 0)).append(line(1000 + id, "10.0.1." + id, 0));
        }
        var now = new StringBuilder(before).append(line(5000, "busy", 7000));
        for (int id = 10_000; id < 20_000; id++) {
            now.append(line(id, "flood", 1));
        }
        var shown = ClientList.toJson(
                List.of(Reading.of(NODE, 0, before.toString())),
                List.of(Reading.of(NODE, 2_000_000_000, now.toString())));
        assertEquals(10_401, shown.get("total").asInt());
        var first = shown.get("clients").get(0);
        assertEquals("flood", first.get("address").asString());
        assertEquals(10_000, first.get("connections").asInt());
        assertEquals(5000, first.get("commands").asDouble());
        var last = shown.get("clients").get(shown.get("clients").size() - 1);
        assertEquals("busy:5000", last.get("address").asString());
        assertEquals(3500, last.get("commands").asDouble());
    }
}
