package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.Wire;
import io.redpoll.chaos.history.TransferHistory;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/// Transfers between accounts in one hash slot, by MULTI and EXEC and by a script, and reads of all accounts.
record TransferRequests(TransferHistory history, Random random) {
    private static final String FEES = "{bank}:fees";
    private static final List<String> ACCOUNTS = List.of("{bank}:a", "{bank}:b", "{bank}:c", "{bank}:d");
    private static final String[] READ_ALL =
            Stream.concat(Stream.of("MGET", FEES), ACCOUNTS.stream()).toArray(String[]::new);
    private static final int AMOUNT_MAX = 1000;
    private static final String SCRIPT = """
            redis.call('DECRBY', KEYS[1], ARGV[1] + 1)
            redis.call('INCRBY', KEYS[2], ARGV[1])
            return redis.call('INCR', KEYS[3])
            """;

    List<PinnedClients.Request> all() {
        return List.of(this::transferByTransaction, this::transferByScript, this::read);
    }

    private int transferByTransaction(Wire wire) throws IOException {
        int amount = random.nextInt(AMOUNT_MAX);
        if (!"OK".equals(wire.ask("MULTI"))) {
            return 0;
        }
        // If one of these commands is refused, EXEC must be refused, too.
        wire.ask("DECRBY", account(), "" + (amount + 1));
        wire.ask("INCRBY", account(), "" + amount);
        wire.ask("INCR", FEES);
        var transfer = history.transfer();
        var reply = wire.ask("EXEC");
        return CounterRequests.end(transfer, reply instanceof List<?> replies ? replies.getLast() : reply);
    }

    private int transferByScript(Wire wire) throws IOException {
        var transfer = history.transfer();
        var amount = "" + random.nextInt(AMOUNT_MAX);
        return CounterRequests.end(transfer, wire.ask("EVAL", SCRIPT, "3", account(), account(), FEES, amount));
    }

    private String account() {
        return ACCOUNTS.get(random.nextInt(ACCOUNTS.size()));
    }

    int read(Wire wire) throws IOException {
        var read = history.read();
        if (!(wire.ask(READ_ALL) instanceof List<?> balances)) {
            return 0;
        }
        history.answered(read, balances.stream().map(CounterRequests::number).toList());
        return 1;
    }
}
