package io.redpoll.proto.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.BindableService;
import io.grpc.ServerMethodDefinition;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Services that a [PeerServer] offers until this object is closed. Safe for use by any thread.
public final class PeerServices implements AutoCloseable {
    private final List<BindableService> services;
    private final Consumer<PeerServices> onClose;

    /// Made at the first call, because binding a service loads the classes of all its messages.
    @GuardedBy("this")
    private @Nullable Map<String, ServerMethodDefinition<?, ?>> methodsByName;

    PeerServices(List<BindableService> services, Consumer<PeerServices> onClose) {
        this.services = services;
        this.onClose = onClose;
    }

    synchronized @Nullable ServerMethodDefinition<?, ?> findMethod(String fullMethodName) {
        if (methodsByName == null) {
            methodsByName = services.stream()
                    .flatMap(service -> service.bindService().getMethods().stream())
                    .collect(Collectors.toMap(
                            method -> method.getMethodDescriptor().getFullMethodName(), method -> method));
        }
        return methodsByName.get(fullMethodName);
    }

    /// Refuses new calls, and closes the connections that have open streams. Other calls still get their replies.
    @Override
    public void close() {
        onClose.accept(this);
    }
}
