package io.redpoll.node;

import java.lang.reflect.Proxy;

/// Handles signals in place of the JVM, whose own reaction to SIGTERM cannot be stopped once it has begun.
///
/// Uses `sun.misc.Signal` by reflection: javac warns about that class, and the warning cannot be switched off.
public final class Signals {
    private Signals() {}

    /// Runs the action, on a thread of the JVM, each time the signal arrives.
    ///
    /// @param signalName without SIG
    public static void registerHandler(String signalName, Runnable action) {
        try {
            var signalClass = Class.forName("sun.misc.Signal");
            var handlerInterface = Class.forName("sun.misc.SignalHandler");
            var proxy = Proxy.newProxyInstance(
                    handlerInterface.getClassLoader(), new Class<?>[] {handlerInterface}, (self, method, args) -> {
                        action.run();
                        return null;
                    });
            signalClass
                    .getMethod("handle", signalClass, handlerInterface)
                    .invoke(null, signalClass.getConstructor(String.class).newInstance(signalName), proxy);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("the JVM does not let SIG" + signalName + " be handled", e);
        }
    }
}
