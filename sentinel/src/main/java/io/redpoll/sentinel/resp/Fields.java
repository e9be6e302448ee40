package io.redpoll.sentinel.resp;

import io.redpoll.proto.resp.RespWriter;
import java.util.LinkedHashMap;
import java.util.Map;

/// A map of names and values in the order that clients expect; every value is sent as a string.
final class Fields {
    private final Map<String, String> values = new LinkedHashMap<>();

    Fields with(String name, String value) {
        values.put(name, value);
        return this;
    }

    Fields with(String name, long value) {
        return with(name, Long.toString(value));
    }

    /// Replaces the hosts in the description of a node or sentinel with what clients get.
    Fields withAnnouncedHosts(AnnouncedHosts hosts) {
        values.computeIfPresent("name", (field, name) -> hosts.replaceHostsIn(name));
        values.computeIfPresent("ip", (field, host) -> hosts.hostForClients(host));
        values.computeIfPresent("master-host", (field, host) -> hosts.hostForClients(host));
        return this;
    }

    void writeTo(RespWriter reply) {
        reply.map(values.size());
        values.forEach((name, value) -> {
            reply.bulk(name);
            reply.bulk(value);
        });
    }
}
