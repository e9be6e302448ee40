package io.redpoll.node;

import java.lang.reflect.Proxy;

/// Handles signals in place of the JVM, whose own reaction to SIGTERM cannot be stopped once it has begun.
///
/// Uses `sun.misc.Signal` by reflection: javac warns about that class, and the warning cannot be switched off.
public final class Signals {
    private Signals() {}

    /// Runs the action, on a thread of the JVM, each time the signal arrives.
    ///
    /// @param name without SIG
    public static void registerHandler(String name, Runnable action) {
        try {
            var signal = Class.forName("sun.misc.Signal");
            var handler = Class.forName("sun.misc.SignalHandler");
            var proxy =
                    Proxy.newProxyInstance(handler.getClassLoader(), new Class<?>[] {handler}, (self, method, args) -> {
                        action.run();
                        return null;
                    });
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance(name), proxy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the JVM does not let SIG" + name + " be handled", e);
        }
    }
}
