package io.redpoll.lua;

/// Stands for a Java object of this size among the values that a [HostFunction] keeps.
public record KeptBytes(long bytes) {}
