package io.redpoll.testing;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a slow test that CI runs for only some commits: see [Rotation]. It always runs in [Tier#FULL], and in
/// [Tier#CI] if `-Dtest` names it. The default tier skips it.
@Target({ElementType.TYPE, ElementType.METHOD})
@Retention(RetentionPolicy.RUNTIME)
@Needs(Need.TIME)
public @interface Rotates {}
