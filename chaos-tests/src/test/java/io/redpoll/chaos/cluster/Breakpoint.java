package io.redpoll.chaos.cluster;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.IncompatibleThreadStateException;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import com.sun.jdi.request.EventRequest;
import io.redpoll.testing.Await;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/// Holds a thread of a server at the start of a method, through the JDK's debugger interface. So a test can inject a
/// fault at an exact step, and the servers need no code for that. The server's other threads keep running.
///
/// Used by one thread. A server can have one breakpoint at a time.
public final class Breakpoint implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final int EVENT_WAIT_MS = 100;

    /// A call of a method.
    ///
    /// @param type the binary name of the method's class
    /// @param call which call is held: 1 for the first
    /// @param caller only calls from within a class with this name count; empty for all calls
    public record Place(String type, String method, int call, String caller) {
        /// @throws IllegalArgumentException if a class or the method does not exist
        public Place {
            if (Arrays.stream(find(type).getDeclaredMethods())
                    .noneMatch(each -> each.getName().equals(method))) {
                throw new IllegalArgumentException("no breakpoint is possible: " + type + " has no method " + method);
            }
            if (!caller.isEmpty()) {
                find(caller);
            }
        }

        private static Class<?> find(String type) {
            try {
                return Class.forName(type, false, Place.class.getClassLoader());
            } catch (ClassNotFoundException e) {
                throw new IllegalArgumentException("no breakpoint is possible: there is no class " + type, e);
            }
        }
    }

    private final VirtualMachine server;
    private final Place place;
    private boolean isSet;
    private int calls;

    /// The option with which a JVM accepts a debugger on this port.
    static String jvmOption(int port) {
        return "-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,quiet=y,address=" + HOST + ":" + port;
    }

    Breakpoint(int port, Place place) {
        this.place = place;
        // After a debugger has left, the JVM needs a moment to listen again.
        server = Await.resultOf("the debugger port " + port, () -> attach(port));
        var loading = server.eventRequestManager().createClassPrepareRequest();
        loading.addClassFilter(place.type);
        loading.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
        loading.enable();
        server.classesByName(place.type).stream()
                .filter(ReferenceType::isPrepared)
                .forEach(this::set);
    }

    private static VirtualMachine attach(int port) throws IOException, IllegalConnectorArgumentsException {
        var connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                .filter(each -> each.name().equals("com.sun.jdi.SocketAttach"))
                .findFirst()
                .orElseThrow();
        var arguments = connector.defaultArguments();
        Objects.requireNonNull(arguments.get("hostname")).setValue(HOST);
        Objects.requireNonNull(arguments.get("port")).setValue(Integer.toString(port));
        return connector.attach(arguments);
    }

    private void set(ReferenceType type) {
        for (var method : type.methodsByName(place.method)) {
            if (!isSet && !method.isBridge()) {
                var request = server.eventRequestManager().createBreakpointRequest(method.location());
                request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
                request.enable();
                isSet = true;
            }
        }
    }

    /// Whether a thread is held at the place. Earlier calls of the method wait until this is called, so call it
    /// repeatedly.
    public boolean isReached() throws InterruptedException, IncompatibleThreadStateException {
        while (calls < place.call) {
            var events = server.eventQueue().remove(EVENT_WAIT_MS);
            if (events == null) {
                return false;
            }
            for (var event : events) {
                if (event instanceof ClassPrepareEvent loaded) {
                    set(loaded.referenceType());
                } else if (event instanceof BreakpointEvent hit && counts(hit.thread())) {
                    calls++;
                }
            }
            if (calls < place.call) {
                events.resume();
            }
        }
        return true;
    }

    private boolean counts(ThreadReference thread) throws IncompatibleThreadStateException {
        return place.caller.isEmpty()
                || thread.frames().stream()
                        .anyMatch(
                                frame -> frame.location().declaringType().name().equals(place.caller));
    }

    /// Removes the breakpoint and lets the thread continue. If the server is suspended by SIGSTOP, this waits until it
    /// is resumed.
    public void remove() {
        try {
            server.dispose();
        } catch (VMDisconnectedException gone) {
            // The server was killed, or the breakpoint was removed before.
        }
    }

    @Override
    public void close() {
        remove();
    }
}
