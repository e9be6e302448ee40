package io.redpoll.chaos.scenario;

import io.redpoll.chaos.cluster.Breakpoint;

/// The steps of an atomic slot migration in their order, each with the method that a process calls at that moment.
enum MigrationStep {
    /// The source is about to ask the sentinels for a transfer.
    PLANNED(Party.SOURCE, "SlotMigrations", "propose", 1),
    /// The transfer is in the sentinels' Raft log, and the source has no reply yet.
    BEGIN_LOGGED(Party.SENTINEL_LEADER, "SlotTransferChange", "begin", 1),
    /// The target knows the transfer, and has no keys yet.
    BEGUN(Party.TARGET, "SlotReceiver$Receiving", "begin", 1),
    /// The target has stored some keys, and is about to store more.
    COPYING(Party.TARGET, "SlotReceiver$Receiving", "run", 2),
    /// The target has the first copy of all keys, but its replica may not.
    COPIED(Party.TARGET, "SlotReceiver$Receiving", "confirm", 1),
    /// The source is about to hold back commands.
    FREEZING(Party.SOURCE, "SlotMigrations", "tryFreeze", 1),
    /// Commands are held back. The target has the last changes, but its replica may not.
    FROZEN(Party.TARGET, "SlotReceiver$Receiving", "confirm", 2),
    /// The target has confirmed all keys, and the source is about to ask the sentinels for the change of owner.
    CONFIRMED(Party.SOURCE, "SlotMigrations", "commit", 1),
    /// The change of owner is in the Raft log, and the source has no reply yet.
    COMMIT_LOGGED(Party.SENTINEL_LEADER, "SlotTransferChange", "commit", 1),
    /// The source knows the new owner, and still holds back commands.
    COMMITTED(Party.SOURCE, "SlotSender", "close", 1),
    /// The source has deleted some of its old copies.
    CLEANING(Party.SOURCE, "StaleKeyCleaner", "tryUnlink", 3);

    /// A process that takes part in a migration.
    enum Party {
        SOURCE,
        TARGET,
        SENTINEL_LEADER
    }

    /// A sentinel also applies a change as a trial, before it writes it to the Raft log. Only this class applies the
    /// log.
    private static final String LOG_APPLIER = "io.redpoll.sentinel.raft.ControlMachine";

    /// The process that calls the method.
    final Party party;

    private final String type;
    private final String method;
    private final int call;

    MigrationStep(Party party, String type, String method, int call) {
        this.party = party;
        this.type = type;
        this.method = method;
        this.call = call;
    }

    /// @throws IllegalArgumentException if the method does not exist any more
    Breakpoint.Place place() {
        return party == Party.SENTINEL_LEADER
                ? new Breakpoint.Place("io.redpoll.sentinel.state." + type, method, call, LOG_APPLIER)
                : new Breakpoint.Place("io.redpoll.node.migration." + type, method, call, "");
    }
}
