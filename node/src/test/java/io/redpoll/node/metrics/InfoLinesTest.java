package io.redpoll.node.metrics;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class InfoLinesTest {
    @Test
    void valueCannotInjectALine() {
        var lines = new ArrayList<String>();

        new InfoLines(lines::add).addField("master0", "name=a\r\nprocess_id:1");

        assertEquals(List.of("master0:name=a  process_id:1"), lines);
    }
}
