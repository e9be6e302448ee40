package io.redpoll.node.server;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_AUTH;
import static io.redpoll.node.command.Flag.STALE;
import static io.redpoll.node.error.CommandException.NO_PASSWORD_SET;
import static io.redpoll.node.error.CommandException.SYNTAX;
import static io.redpoll.node.error.CommandException.UNSUPPORTED_PROTOCOL;
import static io.redpoll.node.error.CommandException.WRONG_PASSWORD;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.security.Users;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Commands about the connection itself: PING, AUTH, HELLO and so on. Every process with a RESP port has them.
public final class ConnectionCommands implements Family {
    private static final Slice DEFAULT_USER_NAME = Slice.of(Users.DEFAULT_USER_NAME);

    private final Users users;
    private final Consumer<Session> onSessionReset;
    private final HelloInfo helloInfo;

    /// @param onSessionReset resets further state of the session for RESET
    public ConnectionCommands(Users users, Consumer<Session> onSessionReset, HelloInfo helloInfo) {
        this.users = users;
        this.onSessionReset = onSessionReset;
        this.helloInfo = helloInfo;
    }

    @Override
    public Group group() {
        return Group.CONNECTION;
    }

    final Command ping = runs("ping [message]", FAST)
            .does("Replies with PONG.")
            .since("1.0.0", "O(1)")
            .tips("request_policy:all_shards", "response_policy:all_succeeded")
            .by(this::ping);

    /// Replies with PONG or the message. A RESP2 client with subscriptions gets it in the format of a published
    /// message.
    void ping(Call call) {
        if (call.count() > 2) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var reply = call.reply();
        if (call.session().subscriptions().isSubscriber() && reply.protocol() < 3) {
            reply.array(2);
            reply.bulk("pong");
            if (call.count() == 2) {
                reply.bulk(call.at(1));
            } else {
                reply.bulk("");
            }
        } else if (call.count() == 2) {
            reply.bulk(call.at(1));
        } else {
            reply.simple("PONG");
        }
    }

    final Command echo = runs("echo message", LOADING, STALE, FAST)
            .does("Returns its argument.")
            .since("1.0.0", "O(1)")
            .by(this::echo);

    /// Replies with the message.
    void echo(Call call) {
        call.reply().bulk(call.at(1));
    }

    final Command quit = runs("quit", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
            .does("Closes the connection.")
            .since("1.0.0", "O(1)")
            .arity(-1)
            .by(this::quit);

    /// Replies with OK, then closes.
    void quit(Call call) {
        call.reply().ok();
        call.session().markClosing();
    }

    final Command reset = runs("reset", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
            .does("Resets the connection to the state of a new one.")
            .since("6.2.0", "O(1)")
            .by(this::reset);

    /// Replies with RESET, in RESP2.
    void reset(Call call) {
        call.control().discardTransaction(call.session());
        onSessionReset.accept(call.session());
        call.session().reset(users.defaultUser());
        call.reply().simple("RESET");
    }

    final Command auth = runs("auth [username] password", NOSCRIPT, LOADING, STALE, FAST, NO_AUTH, ALLOW_BUSY)
            .does("Authenticates the connection.")
            .since("1.0.0", "O(1)")
            .by(this::auth);

    /// Replies with OK. After an error, the user stays the same.
    void auth(Call call) {
        if (call.count() > 3) {
            throw SYNTAX;
        }
        call.markSecret(1);
        call.markSecret(2);
        if (call.count() == 2 && users.defaultUser().needsNoPassword()) {
            throw NO_PASSWORD_SET;
        }
        authenticate(call.session(), call.count() == 3 ? call.at(1) : DEFAULT_USER_NAME, call.at(call.count() - 1));
        call.reply().ok();
    }

    private void authenticate(Session session, Slice userName, Slice password) {
        if (!users.tryLogin(session, userName, password)) {
            throw WRONG_PASSWORD;
        }
    }

    final Command hello = runs(
                    "hello [protover:integer [AUTH username password] [SETNAME clientname]]",
                    NOSCRIPT,
                    LOADING,
                    STALE,
                    FAST,
                    NO_AUTH,
                    ALLOW_BUSY)
            .does("Chooses the protocol version, and returns properties of the server.")
            .since("6.0.0", "O(1)")
            .by(this::hello);

    /// Replies with a map about the server, in the requested protocol.
    void hello(Call call) {
        var session = call.session();
        int respVersion = call.count() > 1
                ? parseProtocolVersion(call.at(1))
                : call.reply().protocol();
        Slice clientName = null;
        int userNameIndex = 0;
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (options.is("AUTH") && options.hasArgumentsLeft(2)) {
                userNameIndex = options.argumentIndex() + 1;
                call.markSecret(userNameIndex);
                call.markSecret(userNameIndex + 1);
                options.value();
                options.value();
            } else if (options.is("SETNAME") && options.hasArgumentsLeft(1)) {
                clientName = ClientNames.requireValid(options.value());
            } else {
                throw CommandException.error("Syntax error in HELLO option '" + options.currentArgument() + "'");
            }
        }
        if (userNameIndex > 0) {
            authenticate(session, call.at(userNameIndex), call.at(userNameIndex + 1));
        }
        if (!session.isAuthenticated()) {
            throw CommandException.HELLO_WITHOUT_AUTH;
        }
        if (clientName != null) {
            session.setName(clientName);
        }
        call.reply().setProtocol(respVersion);
        replyHelloInfo(call, helloInfo.role());
    }

    private static int parseProtocolVersion(Slice version) {
        if (!version.isLong()) {
            throw CommandException.error("Protocol version is not an integer or out of range");
        }
        if (version.toLong() < 2 || version.toLong() > 3) {
            throw UNSUPPORTED_PROTOCOL;
        }
        return (int) version.toLong();
    }

    private void replyHelloInfo(Call call, @Nullable String role) {
        var reply = call.reply();
        var availabilityZone = helloInfo.availabilityZone();
        reply.map(6 + (role == null ? 0 : 1) + (availabilityZone.isEmpty() ? 0 : 1));
        reply.bulk("server");
        reply.bulk(call.reportedDialect().serverName());
        reply.bulk("version");
        reply.bulk(call.reportedDialect().serverVersion());
        reply.bulk("proto");
        reply.integer(reply.protocol());
        reply.bulk("id");
        reply.integer(call.session().id());
        reply.bulk("mode");
        reply.bulk(helloInfo.serverMode());
        if (role != null) {
            reply.bulk("role");
            reply.bulk(role);
        }
        reply.bulk("modules");
        reply.array(0);
        if (!availabilityZone.isEmpty()) {
            reply.bulk("availability_zone");
            reply.bulk(availabilityZone);
        }
    }
}
