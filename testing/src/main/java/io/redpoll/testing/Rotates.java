package io.redpoll.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a slow test that CI runs for only some commits: see [Rotation]. It always runs in [Tier#FULL], and
/// if `-Dtest` names it.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
public @interface Rotates {}
