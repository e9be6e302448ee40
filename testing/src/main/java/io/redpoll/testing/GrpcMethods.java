package io.redpoll.testing;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/// Calls every gRPC method of Redpoll, to find out which ones a user may call.
///
/// The services are taken from the `.proto` files, so that a new one cannot be forgotten. The working directory must be
/// that of a module.
public final class GrpcMethods {
    private static final Path PROTO_DIRECTORY = Path.of("../proto/src/main/proto/redpoll");
    private static final Pattern SERVICE_PATTERN = Pattern.compile("(?m)^service (\\w+)");

    /// Field 2 has the value 99. In the requests of an election, this is an epoch that makes a master step down.
    private static final byte[] HARMFUL_REQUEST = {0x10, 99};

    /// Not a valid message, so the server ends the call before the method sees it.
    private static final byte[] MALFORMED_REQUEST = {(byte) 0xff};

    private GrpcMethods() {}

    /// The names of all methods, such as `Shard/Status`.
    public static Set<String> names() {
        return methodsByName().keySet();
    }

    /// Calls all methods, and lists the ones that do not behave as expected. A method that is not allowed must be
    /// refused without any reply. The calls of allowed methods have no valid request, and so change nothing.
    ///
    /// @param isDenied whether the failure of a call is a refusal of the login or of the user
    public static List<String> findAccessViolations(
            Channel channel, Set<String> allowed, Predicate<Throwable> isDenied) {
        var violations = new ArrayList<String>();
        methodsByName().forEach((name, method) -> {
            boolean isAllowed = allowed.contains(name);
            var status = call(channel, method, isAllowed);
            boolean isExpected = isAllowed ? hasPassedAccessCheck(status) : isDenied.test(status.asRuntimeException());
            if (!isExpected) {
                violations.add(name + ": " + status.getCode() + " " + status.getDescription());
            }
        });
        return violations;
    }

    private static boolean hasPassedAccessCheck(Status status) {
        return switch (status.getCode()) {
            case OK, INTERNAL, UNKNOWN -> true;
            case UNAVAILABLE -> String.valueOf(status.getDescription()).contains("does not offer this service");
            default -> false;
        };
    }

    private static SortedMap<String, MethodDescriptor<?, ?>> methodsByName() {
        var all = new TreeMap<String, MethodDescriptor<?, ?>>();
        try (var files = Files.newDirectoryStream(PROTO_DIRECTORY, "*.proto")) {
            for (var file : files) {
                for (var found = SERVICE_PATTERN.matcher(Files.readString(file)); found.find(); ) {
                    var service = (ServiceDescriptor) Class.forName("io.redpoll.proto.rpc." + found.group(1) + "Grpc")
                            .getMethod("getServiceDescriptor")
                            .invoke(null);
                    for (var method : service.getMethods()) {
                        all.put(found.group(1) + "/" + method.getBareMethodName(), method);
                    }
                }
            }
        } catch (IOException | ReflectiveOperationException e) {
            throw new IllegalStateException("cannot find the gRPC services", e);
        }
        return all;
    }

    /// @return OK if the server has sent any message
    private static Status call(Channel channel, MethodDescriptor<?, ?> method, boolean isAllowed) {
        var ended = new CompletableFuture<Status>();
        var call = channel.newCall(
                method.toBuilder(new RawBytes(), new RawBytes()).build(),
                CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] message) {
                        ended.complete(Status.OK);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ended.complete(status);
                    }
                },
                new Metadata());
        call.request(1);
        if (!isAllowed || !method.getType().clientSendsOneMessage()) {
            call.sendMessage(isAllowed ? MALFORMED_REQUEST : HARMFUL_REQUEST);
        }
        call.halfClose();
        var status = ended.join();
        call.cancel("the outcome is known", null);
        return status;
    }

    private static final class RawBytes implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            return new byte[0]; // replies are not looked at
        }
    }
}
