package io.redpoll.node.migration;

import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.error.CommandException.SYNTAX;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Category;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.command.KeyPositions;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.process.HeapAccount;
import io.redpoll.platform.process.HeapBudget;
import io.redpoll.proto.cluster.HostAndPort;
import io.redpoll.proto.resp.Arguments;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.logging.Level;
import java.util.logging.Logger;

/// MIGRATE, which moves keys to another server.
public final class MigrateCommands implements Family {
    private static final Logger LOG = Logger.getLogger(MigrateCommands.class.getName());
    private static final int KEY_ARGUMENT_INDEX = 3;
    private static final int FIRST_OPTION_INDEX = 6;
    private static final int PORT_MAX = 65_535;
    private static final long DEFAULT_TIMEOUT_MS = 1000;

    /// A migration outlasts its client, and nothing else ends one whose target is silent.
    private static final long TIMEOUT_MS_MAX = TimeUnit.MINUTES.toMillis(5);

    /// The approximate heap memory of a migration, without the names of its keys.
    private static final int HEAP_BYTES_PER_MIGRATION = 256 << 10;

    private final KeyMigrator keyMigrator;
    private final LongSupplier masterGeneration;

    /// Migrations continue if their clients disconnect, so nothing else limits them.
    private final HeapAccount heapAccount = HeapBudget.MIGRATIONS.openAccount();

    /// @param masterGeneration supplies the number of this node's period as master
    public MigrateCommands(KeyMigrator keyMigrator, LongSupplier masterGeneration) {
        this.keyMigrator = keyMigrator;
        this.masterGeneration = masterGeneration;
    }

    final Command migrate = writes("migrate host port key destination-db:integer timeout:integer"
                    + " [COPY] [REPLACE] [AUTH password] [AUTH2 username password] [KEYS key [key ...]]")
            .does("Moves keys to another server.")
            .since("2.6.0", "O(N) where N is the size of the values, here and on the other server")
            .tips("nondeterministic_output")
            .arity(-6)
            .keysAtEndAfter("KEYS")
            .keysFoundBy(MigrateCommands::findMigrateKeys)
            .keyAccess(KeyAccess.TAKES, KeyAccess.TAKES)
            .extraCategories(Category.DANGEROUS)
            .staysOnEventLoop()
            .by(this::migrate);

    /// Replies with OK when the other server has the keys and they are deleted here; with NOKEY if none of them exists;
    /// with an error that begins with IOERR if the other server cannot be reached in time. Journalled as DEL.
    ///
    /// Other clients need not wait: a key that they change before it is deleted is sent again.
    void migrate(Call call) {
        long heapBytes = HEAP_BYTES_PER_MIGRATION + call.requireArgumentsFitHeap(1);
        var options = parseOptions(call);
        if (!call.mayBlockSession()) {
            throw CommandException.error("MIGRATE is not allowed in transactions and scripts");
        }
        if (!anyKeyExists(call)) {
            call.reply().simple("NOKEY");
            return;
        }
        if (!heapAccount.tryCharge(heapBytes)) {
            throw CommandException.error("too many keys are being migrated, try again later");
        }
        var session = call.session();
        long masterGenerationAtStart = masterGeneration.getAsLong();
        session.beginWait(() -> {});
        MigrationThreads.POOL.execute(() -> {
            var outcome = runMigration(options);
            session.connection().execute(() -> {
                heapAccount.release(heapBytes);
                session.replyDependencies()
                        .noteLastWritePosition(Math.max(
                                session.replyDependencies().lastWritePosition(), outcome.lastWriteJournalPosition()));
                session.replyDependencies().noteDataRead(masterGenerationAtStart);
                session.replyAndWake(reply -> {
                    if (outcome.error() == null) {
                        reply.simple(outcome.anyKeyExisted() ? "OK" : "NOKEY");
                    } else {
                        reply.error(outcome.error());
                    }
                });
            });
        });
    }

    private KeyMigrator.Outcome runMigration(KeyMigrator.MigrateOptions options) {
        try {
            return keyMigrator.migrate(options);
        } catch (RuntimeException | AssertionError bug) {
            LOG.log(Level.SEVERE, "MIGRATE failed", bug);
            return new KeyMigrator.Outcome(CommandException.INTERNAL_ERROR.getMessage(), false, 0);
        }
    }

    /// Finds the keys of MIGRATE: the key argument or, if that is empty, the arguments after KEYS.
    private static boolean findMigrateKeys(Arguments call, KeyPositions into) {
        int keysOptionIndex = indexOfKeysOption(call);
        if (!call.at(KEY_ARGUMENT_INDEX).isEmpty()) {
            into.add(KEY_ARGUMENT_INDEX, KeyAccess.TAKES);
            return true;
        }
        for (int i = keysOptionIndex + 1; keysOptionIndex > 0 && i < call.count(); i++) {
            into.add(i, KeyAccess.TAKES);
        }
        return true;
    }

    /// The index of the word KEYS, 0 if it is missing. The arguments of AUTH are not options.
    private static int indexOfKeysOption(Arguments call) {
        for (int i = FIRST_OPTION_INDEX; i < call.count(); i++) {
            if (call.at(i).is("AUTH")) {
                i++;
            } else if (call.at(i).is("AUTH2")) {
                i += 2;
            } else if (call.at(i).is("KEYS")) {
                return i;
            }
        }
        return 0;
    }

    private static boolean anyKeyExists(Call call) {
        var positions = new KeyPositions();
        findMigrateKeys(call, positions);
        for (int i = 0; i < positions.count(); i++) {
            if (call.keys().exists(call.at(positions.positionOf(i)))) {
                return true;
            }
        }
        return false;
    }

    private static KeyMigrator.MigrateOptions parseOptions(Call call) {
        boolean keepsSourceKeys = false;
        boolean replacesTargetKeys = false;
        List<byte[]> credentials = List.of();
        var keys = new ArrayList<>(List.of(call.at(KEY_ARGUMENT_INDEX).toBytes()));
        for (int i = FIRST_OPTION_INDEX; i < call.count(); i++) {
            var word = call.at(i);
            int remainingArgumentCount = call.count() - 1 - i;
            if (word.is("COPY")) {
                keepsSourceKeys = true;
            } else if (word.is("REPLACE")) {
                replacesTargetKeys = true;
            } else if (word.is("AUTH") && remainingArgumentCount >= 1) {
                call.markSecret(i + 1);
                credentials = List.of(call.at(++i).toBytes());
            } else if (word.is("AUTH2") && remainingArgumentCount >= 2) {
                call.markSecret(i + 1);
                call.markSecret(i + 2);
                credentials = List.of(call.at(++i).toBytes(), call.at(++i).toBytes());
            } else if (word.is("KEYS")) {
                if (!call.at(KEY_ARGUMENT_INDEX).isEmpty()) {
                    throw CommandException.error(
                            "When using MIGRATE KEYS option, the key argument must be set to the empty string");
                }
                keys.clear();
                for (i++; i < call.count(); i++) {
                    keys.add(call.at(i).toBytes());
                }
            } else {
                throw SYNTAX;
            }
        }
        long timeoutMs = call.longAt(5);
        int targetDatabase = call.intAt(4);
        var host = new String(call.at(1).toBytes(), StandardCharsets.UTF_8);
        long port = call.at(2).isLong() ? call.at(2).toLong() : 0;
        if (port <= 0 || port > PORT_MAX) {
            throw CommandException.error("Can't connect to target node: " + call.at(2) + " is no port");
        }
        return new KeyMigrator.MigrateOptions(
                new HostAndPort(host, (int) port),
                call.session().db(),
                targetDatabase,
                timeoutMs <= 0 ? DEFAULT_TIMEOUT_MS : Math.min(timeoutMs, TIMEOUT_MS_MAX),
                keepsSourceKeys,
                replacesTargetKeys,
                credentials,
                List.copyOf(keys));
    }
}
