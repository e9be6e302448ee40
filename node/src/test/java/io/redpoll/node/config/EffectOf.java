package io.redpoll.node.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/// Marks a test that changes these directives with CONFIG SET and observes their effect. [DirectiveEffectsTest] finds
/// the marks in the sources.
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.SOURCE)
public @interface EffectOf {
    String[] value();
}
