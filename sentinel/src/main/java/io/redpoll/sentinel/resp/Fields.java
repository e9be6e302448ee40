package io.redpoll.sentinel.resp;

import io.redpoll.proto.resp.RespWriter;
import java.util.LinkedHashMap;
import java.util.Map;

/// A map of names and values in the order that clients expect; every value is sent as a string.
final class Fields {
    private final Map<String, String> valueByName = new LinkedHashMap<>();

    Fields with(String name, String value) {
        valueByName.put(name, value);
        return this;
    }

    Fields with(String name, long value) {
        return with(name, Long.toString(value));
    }

    /// Replaces the hosts in the description of a node or sentinel with what clients get.
    Fields withClientFacingHosts(AnnouncedHosts hosts) {
        valueByName.computeIfPresent("name", (field, name) -> hosts.withClientFacingHosts(name));
        valueByName.computeIfPresent("ip", (field, host) -> hosts.hostForClients(host));
        valueByName.computeIfPresent("master-host", (field, host) -> hosts.hostForClients(host));
        return this;
    }

    void writeTo(RespWriter reply) {
        reply.map(valueByName.size());
        valueByName.forEach((name, value) -> {
            reply.bulk(name);
            reply.bulk(value);
        });
    }
}
