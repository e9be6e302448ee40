package io.redpoll.chaos.history;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/// Transactions that move amounts between accounts, and reads of all accounts. All balances start at 0. Each transfer
/// also pays a fee of 1 into the first account.
///
/// So the sum of all balances is always 0, unless a client sees a part of a transaction. And the first account is a
/// [counter][CounterHistory] of the transfers, which shows if a whole transaction is lost or runs twice. Safe for
/// several threads.
public final class TransferHistory {
    private final CounterHistory fees = new CounterHistory();
    private final List<String> violations = new CopyOnWriteArrayList<>();

    /// Begins a transfer. Its reply is the new balance of the first account.
    public CounterHistory.Operation transfer() {
        return fees.increment();
    }

    /// Begins a read of all accounts.
    public CounterHistory.Operation read() {
        return fees.read();
    }

    /// A read was answered with the balances of all accounts.
    public void answered(CounterHistory.Operation read, List<Long> balances) {
        read.answered(balances.getFirst());
        long sum = balances.stream().mapToLong(Long::longValue).sum();
        if (sum != 0) {
            violations.add("not atomic: the sum of the balances " + balances + " is " + sum);
        }
    }

    /// A sentence for each reply that a single server could not have given.
    public List<String> violations() {
        return Stream.concat(violations.stream(), fees.violations().stream()).toList();
    }
}
