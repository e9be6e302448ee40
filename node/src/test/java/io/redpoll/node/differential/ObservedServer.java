package io.redpoll.node.differential;

import io.redpoll.node.differential.Outcome.Answer;
import io.redpoll.node.differential.Outcome.Event;
import io.redpoll.node.differential.Outcome.KeyState;
import io.redpoll.testing.Await;
import io.redpoll.testing.Reply;
import io.redpoll.testing.RespClient;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// The connections to one of the compared servers: one for commands, one for keyspace events, and some that block.
final class ObservedServer implements AutoCloseable {
    private static final int TIMEOUT_MS = 60_000;

    static final int BLOCKED_MAX = 4;

    /// Stands for the reply that a blocked client has not received yet.
    static final Reply BLOCKED = new Reply('+', "(blocked)");

    /// A message on this channel follows the last event of a step, so the test need not wait for further events.
    private static final Command END_OF_EVENTS = Command.of("PUBLISH", "__key_end", "");

    private static final Pattern CHANNEL = Pattern.compile("__key(space|event)@([0-9]+)__:(.*)", Pattern.DOTALL);

    private record Client(RespClient connection, String id) {}

    private record Waiting(Client client, Command command) {}

    private final RespClient main;
    private final RespClient subscriber;
    private final Command readData;
    private final List<Client> clients = new ArrayList<>();
    private final Deque<Client> idle = new ArrayDeque<>();
    private final List<Waiting> waiting = new ArrayList<>();

    ObservedServer(int port) throws IOException {
        main = connect(port);
        subscriber = connect(port);
        subscriber.askReply("PSUBSCRIBE", "__key*");
        readData = Command.of(
                "EVALSHA_RO", main.askReply("SCRIPT", "LOAD", DataReader.SCRIPT).text(), "0");
        for (int i = 0; i < BLOCKED_MAX; i++) {
            var connection = connect(port);
            clients.add(
                    new Client(connection, connection.askReply("CLIENT", "ID").text()));
        }
        idle.addAll(clients);
    }

    /// Empties the server.
    ///
    /// @param protocol 2 or 3
    /// @param events the value of `notify-keyspace-events`
    void reset(int protocol, String events) throws IOException {
        unblockAll();
        require("FLUSHALL");
        require("CONFIG", "SET", "notify-keyspace-events", events);
        require("HELLO", Integer.toString(protocol));
        for (var client : clients) {
            client.connection.askReply("HELLO", Integer.toString(protocol));
        }
    }

    /// Sends a command that must not fail.
    Reply require(String... words) throws IOException {
        var reply = main.askReply(words);
        if (reply.isError()) {
            throw new AssertionError(Command.of(words) + ": " + reply);
        }
        return reply;
    }

    int blockedCount() {
        return waiting.size();
    }

    /// Sends a step. The caller then calls [#receive(Step, List)].
    void send(Step step) throws IOException {
        if (step.form() == Step.Form.BLOCKING) {
            var client = idle.removeFirst();
            waiting.add(new Waiting(client, step.commands().getFirst()));
            send(client.connection, step.commands());
            awaitReplyOrBlock(client);
        } else if (step.form() == Step.Form.UNBLOCK) {
            require("CLIENT", "UNBLOCK", waiting.getFirst().client.id);
        }
        var requests = new ArrayList<>(step.requests());
        requests.add(readData);
        requests.add(END_OF_EVENTS);
        send(main, requests);
    }

    /// Waits until the server has replied to a client or has blocked it, and returns whether it has replied.
    private boolean awaitReplyOrBlock(Client client) throws IOException {
        if (!client.connection.hasData() && !isBlocked(client)) {
            Await.until("the client gets a reply or blocks", () -> client.connection.hasData() || isBlocked(client));
        }
        return client.connection.hasData();
    }

    private boolean isBlocked(Client client) throws IOException {
        return require("CLIENT", "LIST", "ID", client.id).text().contains(" flags=b ");
    }

    /// @param expected the answers of the real server, or none if this is the real server. A node may need a moment
    ///     to pass a reply to a client that was blocked, so it is given time for the replies that are expected.
    Outcome receive(Step step, List<Answer> expected) throws IOException {
        var replies = new ArrayList<Reply>();
        for (int i = step.requests().size(); i > 0; i--) {
            replies.add(main.readReply());
        }
        var answers = new ArrayList<>(step.answers(replies));
        var data = DataReader.parse(main.readReply());
        main.readReply();
        var events = readEvents();
        int at = expected.size() - waiting.size();
        for (var each : List.copyOf(waiting)) {
            boolean isExpected =
                    !expected.isEmpty() && !expected.get(at++).reply().equals(BLOCKED);
            boolean isServed = isExpected || awaitReplyOrBlock(each.client);
            answers.add(new Answer(each.command, isServed ? read(each) : BLOCKED));
        }
        return new Outcome(answers, events, data);
    }

    private Reply read(Waiting served) throws IOException {
        var reply = served.client.connection.readReply();
        waiting.remove(served);
        idle.add(served.client);
        return reply;
    }

    private List<Event> readEvents() throws IOException {
        var events = new ArrayList<Event>();
        while (true) {
            var message = subscriber.readReply().items();
            var channel = CHANNEL.matcher(message.get(2).text());
            if (!channel.matches()) {
                return events;
            }
            var payload = message.get(3).text();
            events.add(
                    channel.group(1).equals("space")
                            ? new Event(payload, new KeyState(channel.group(2), channel.group(3)))
                            : new Event(channel.group(3), new KeyState(channel.group(2), payload)));
        }
    }

    /// Waits until the replica has applied all writes.
    void awaitReplica() throws IOException {
        // WAIT covers only the writes up to this client's last one, so it needs one that changes no key.
        send(main, List.of(Command.of("FUNCTION", "FLUSH"), Command.of("WAIT", "1", "0")));
        main.readReply();
        main.readReply();
    }

    Map<KeyState, Reply> data() throws IOException {
        send(main, List.of(readData));
        return DataReader.parse(main.readReply());
    }

    /// Deletes keys, and discards the events that this causes. Clients are unblocked first, because the two servers may
    /// have served different ones.
    void delete(Iterable<KeyState> keys) throws IOException {
        unblockAll();
        for (var key : keys) {
            require("SELECT", key.database());
            require("DEL", key.name());
        }
        require("SELECT", "0");
        send(main, List.of(END_OF_EVENTS));
        main.readReply();
        readEvents();
    }

    private void unblockAll() throws IOException {
        for (var each : List.copyOf(waiting)) {
            require("CLIENT", "UNBLOCK", each.client.id);
            read(each);
        }
    }

    /// Connects to a server. Arguments and replies are in Latin-1: one character for each byte.
    static RespClient connect(int port) throws IOException {
        return RespClient.latin1(port, TIMEOUT_MS);
    }

    private static void send(RespClient connection, List<Command> commands) throws IOException {
        connection.sendAll(commands.stream().map(Command::words).toList());
    }

    @Override
    public void close() throws IOException {
        main.close();
        subscriber.close();
        for (var client : clients) {
            client.connection.close();
        }
    }
}
