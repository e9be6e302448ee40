package io.redpoll.chaos.simulation;

import io.redpoll.chaos.history.AppendHistory;
import io.redpoll.chaos.history.Outcome;
import io.redpoll.chaos.history.RegisterHistory;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// A client that sends one command at a time. It appends to a list that only it uses, and reads and writes registers
/// that all clients share.
final class Client {
    /// The first client's index in the [Network]. The other clients have the following indexes.
    static final int FIRST_NETWORK_INDEX = 12;

    private static final double LARGE = 0.1;

    private static final long ANSWER_MS_MAX = 200;

    /// The share of reads among the commands of each client. The third client only reads, so it is the last to
    /// notice that its master has stepped down.
    private static final double[] READS = {0.1, 0.3, 1};

    /// The probability that a writing client pauses after a command. Without new writes, a former master has the same
    /// data as its replicas, and this special case must be tested, too.
    private static final double PAUSE_PROBABILITY = 0.15;

    private static final double CHANGED = 0.05;

    /// How long a register is used before the next one replaces it. Checking a long history takes too much time.
    private static final long REGISTER_NS = TimeUnit.MILLISECONDS.toNanos(500);

    private final World world;
    private final Network network;
    private final Cluster cluster;
    private final AppendHistory appends;
    private final RegisterHistory registers;
    private final int number;
    private final int place;
    private final Set<String> elementsRead = new HashSet<>();
    private String list;
    private int target;
    private int count;
    private boolean isStopped;

    Client(
            int number,
            World world,
            Network network,
            Cluster cluster,
            AppendHistory appends,
            RegisterHistory registers) {
        this.world = world;
        this.network = network;
        this.cluster = cluster;
        this.appends = appends;
        this.registers = registers;
        this.number = number;
        this.place = FIRST_NETWORK_INDEX + number;
        this.list = "list-" + number;
        world.after(world.milliseconds(1, 20), this::next);
    }

    void stop() {
        isStopped = true;
    }

    /// How many commands this client has sent.
    int count() {
        return count;
    }

    /// The elements of lists that this client has seen in replies.
    Set<String> elementsRead() {
        return elementsRead;
    }

    private void next() {
        if (isStopped) {
            return;
        }
        count++;
        var unique = number + "-" + count + (world.happens(LARGE) ? "-".repeat(1_000) : "");
        var register = "register-" + world.nowNs() / REGISTER_NS;
        if (world.happens(READS[number])) {
            read(register);
        } else if (world.happens(0.5)) {
            append(unique);
        } else {
            var operation = registers.write(register, unique);
            send(new ClientCommand("SET", register, unique), reply -> operation.acknowledged(), isRefused -> {
                if (isRefused) {
                    operation.withdrawn();
                }
            });
        }
    }

    private void read(String register) {
        var operation = registers.read(register);
        send(
                new ClientCommand("GET", register, ""),
                reply -> {
                    operation.answered(reply.value());
                    elementsRead.addAll(reply.lastElements());
                },
                isRefused -> operation.withdrawn());
    }

    private void append(String element) {
        var own = list;
        send(
                new ClientCommand("RPUSH", own, element),
                reply -> appends.add(own, element, Outcome.REPLICATED),
                isRefused -> {
                    appends.add(own, element, isRefused ? Outcome.REFUSED : Outcome.UNKNOWN);
                    if (!isRefused) {
                        // The append may still run later, after newer ones, so switch to a new list.
                        list = element;
                    }
                });
    }

    /// @param failed receives true if the command was refused, and false if it may or may not have run
    private void send(ClientCommand command, Consumer<ClientReply> answered, Consumer<Boolean> failed) {
        var request = new Request(failed);
        var machine = cluster.machines().get(target);
        network.send(place, machine.place, 0, () -> {
            var process = machine.process();
            if (process == null) {
                network.send(machine.place, place, 0, () -> request.fail(true));
                return;
            }
            machine.arriveFromClient(
                    place,
                    process,
                    () -> process.run(
                            command,
                            reply -> machine.reply(place, () -> request.end(() -> answered.accept(reply))),
                            isRefused -> machine.send(place, () -> request.fail(isRefused))));
        });
        world.after(world.milliseconds(ANSWER_MS_MAX / 4, ANSWER_MS_MAX), () -> request.fail(false));
    }

    private void chooseMachine() {
        target = world.random().nextInt(cluster.machines().size());
    }

    private final class Request {
        private final Consumer<Boolean> failed;
        private boolean isOver;

        Request(Consumer<Boolean> failed) {
            this.failed = failed;
        }

        void end(Runnable outcome) {
            if (!isOver) {
                isOver = true;
                outcome.run();
                if (world.happens(CHANGED)) {
                    chooseMachine();
                }
                boolean pauses = READS[number] < 1 && world.happens(PAUSE_PROBABILITY);
                world.after(pauses ? world.milliseconds(50, 600) : world.microseconds(500, 15_000), Client.this::next);
            }
        }

        void fail(boolean isRefused) {
            end(() -> {
                failed.accept(isRefused);
                if (isRefused || world.happens(0.5)) {
                    chooseMachine();
                }
            });
        }
    }
}
