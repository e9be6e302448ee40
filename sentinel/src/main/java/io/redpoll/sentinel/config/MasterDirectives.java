package io.redpoll.sentinel.config;

import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.rpc.Settings;
import org.jspecify.annotations.Nullable;

/// The directives of a configuration file about one master.
///
/// @param name the name that clients use, or `*` for every shard of the cluster
/// @param address of `sentinel monitor`; null if the file only sets directives for a master that is defined elsewhere
public record MasterDirectives(String name, @Nullable HostAndPort address, Settings settings) {}
