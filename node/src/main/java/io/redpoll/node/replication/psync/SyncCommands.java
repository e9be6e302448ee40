package io.redpoll.node.replication.psync;

import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.ALLOW_BUSY;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.NO_ASYNC_LOADING;
import static io.redpoll.node.command.Flag.NO_MULTI;
import static io.redpoll.node.command.Flag.STALE;

import com.google.common.base.Ascii;
import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandTable;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.replication.stream.LocalData;
import io.redpoll.node.session.ReplicaIntroduction;
import io.redpoll.node.shard.MasterState;
import io.redpoll.platform.bytes.Slice;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Redis's own replication protocol, in which a redis-server, redis-cli or a tool follows this node.
public final class SyncCommands implements Family {
    /// An option of REPLCONF that only a Redpoll node knows. It replies with OK, or with the error
    /// [#NO_KEYS_ERROR].
    static final String HAS_KEYS_OPTION = "redpoll-keys";

    static final String NO_KEYS_ERROR = "This node has no keys";

    private static final Slice UPGRADE_COMMAND_NAME = Slice.of("upgrade");

    /// The maximum size of a host name including the terminating NUL, as in Redis (anet.h, NET_HOST_STR_LEN).
    private static final int HOST_BYTES_MAX = 256;

    private final PsyncReplicas psyncReplicas;
    private final LocalData localDataset;
    private final Supplier<CommandTable> commandTable;
    private final MasterState masterState;
    private final BooleanSupplier isMasterOrConnectedReplica;

    /// @param isMasterOrConnectedReplica whether this node is the master, or a replica that is connected to the
    ///     master
    public SyncCommands(
            PsyncReplicas psyncReplicas,
            LocalData localDataset,
            Supplier<CommandTable> commandTable,
            MasterState masterState,
            BooleanSupplier isMasterOrConnectedReplica) {
        this.psyncReplicas = psyncReplicas;
        this.localDataset = localDataset;
        this.commandTable = commandTable;
        this.masterState = masterState;
        this.isMasterOrConnectedReplica = isMasterOrConnectedReplica;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command sync = runs("sync", ADMIN, NO_ASYNC_LOADING, NO_MULTI, NOSCRIPT)
            .does("Sends all data and then every write: the older form of PSYNC.")
            .since("1.0.0", "O(N) where N is the number of keys")
            .by(this::sync);

    /// Replies with an RDB file as a bulk string without the trailing CRLF, and then with the stream of commands. Empty
    /// lines may precede the file. Sends nothing if the client is already a replica.
    void sync(Call call) {
        if (!call.session().isReplica()) {
            requireMasterOrConnectedReplica();
            psyncReplicas.handleSync(call.session());
        }
    }

    final Command psync = runs("psync replicationid offset", ADMIN, NO_ASYNC_LOADING, NO_MULTI, NOSCRIPT)
            .does("Sends every write after an offset, or all data first.")
            .since("2.8.0", "O(N) where N is the number of keys")
            .arity(-3)
            .by(this::psync);

    /// Replies with CONTINUE, followed by the stream of commands; or with FULLRESYNC, an id and an offset, followed by
    /// the same data as [#sync(Call)].
    void psync(Call call) {
        if (call.session().isReplica()) {
            return;
        }
        if (call.count() > 3 && call.at(3).is("failover")) {
            throw masterState.isMaster()
                    ? CommandException.FAILOVER_SENT_TO_MASTER
                    : CommandException.FAILOVER_REPLID_MISMATCH;
        }
        requireMasterOrConnectedReplica();
        long offset = call.longAt(2);
        psyncReplicas.handlePsync(call.session(), call.at(1).toString(), offset);
    }

    private void requireMasterOrConnectedReplica() {
        if (!isMasterOrConnectedReplica.getAsBoolean()) {
            throw CommandException.NO_MASTER_LINK;
        }
    }

    final Command replconf = runs("replconf", ADMIN, LOADING, NOSCRIPT, STALE, ALLOW_BUSY, Flag.SYSTEM)
            .does("Used by replicas to announce their properties and to acknowledge writes.")
            .since("3.0.0", "O(1)")
            .arity(-1)
            .by(this::replconf);

    /// Replies with OK; ACK and GETACK have no reply.
    void replconf(Call call) {
        if (call.count() % 2 == 0) {
            throw CommandException.SYNTAX;
        }
        var introduction = call.session().replicaIntroduction();
        for (int i = 1; i < call.count(); i += 2) {
            var value = call.at(i + 1);
            switch (Ascii.toLowerCase(call.at(i).toString())) {
                case "listening-port" -> introduction.setListeningPort((int) call.longAt(i + 1));
                case "ip-address" -> {
                    var host = parseHost(value);
                    call.session()
                            .chargeHeap(
                                    2L * (host.length() - introduction.host().length()));
                    introduction.setAnnouncedHost(host);
                }
                case "capa" -> introduction.addCapability(value.toString());
                case "rdb-only" -> introduction.setWantsOnlySnapshot(parseZeroOrOne(call, i + 1));
                case "rdb-filter-only" -> applyRdbFilter(introduction, value.toString());
                case "version" -> introduction.setValkey9OrLater(isValkey9OrLater(value));
                case HAS_KEYS_OPTION -> requireNonEmptyKeyspace(call, i);
                case "ack" -> {
                    handleAck(call, i);
                    return;
                }
                case "getack" -> {
                    return;
                }
                default -> throw unrecognizedOptionError(call, i);
            }
        }
        call.reply().ok();
    }

    private static CommandException unrecognizedOptionError(Call call, int argumentIndex) {
        return CommandException.error("Unrecognized REPLCONF option: " + call.at(argumentIndex));
    }

    /// If `rename-command` has hidden UPGRADE, this node replies like Redis, so that the replica stays with PSYNC.
    private void requireNonEmptyKeyspace(Call call, int argumentIndex) {
        if (commandTable.get().find(UPGRADE_COMMAND_NAME) == null) {
            throw unrecognizedOptionError(call, argumentIndex);
        }
        if (localDataset.servingState().hasRestriction(ServingState.LOADING) || localDataset.keyCount() == 0) {
            throw CommandException.error(NO_KEYS_ERROR);
        }
    }

    /// Whether the replica is Valkey 9 or later. Only Valkey sends its version; Redis does not.
    private static boolean isValkey9OrLater(Slice version) {
        var majorVersion = version.toString().split("\\.", 2)[0];
        return majorVersion.matches("[0-9]{1,4}") && Integer.parseInt(majorVersion) >= 9;
    }

    private static String parseHost(Slice value) {
        if (value.length() >= HOST_BYTES_MAX) {
            throw CommandException.error(
                    "REPLCONF ip-address provided by replica instance is too long: " + value.length() + " bytes");
        }
        return value.toString();
    }

    private static boolean parseZeroOrOne(Call call, int argumentIndex) {
        long value = call.longAt(argumentIndex);
        if (value < 0 || value > 1) {
            throw CommandException.NOT_ZERO_OR_ONE;
        }
        return value == 1;
    }

    private static void applyRdbFilter(ReplicaIntroduction introduction, String filterWords) {
        boolean includesFunctions = false;
        for (var part : filterWords.split(" ", -1)) {
            if (part.equalsIgnoreCase("functions")) {
                includesFunctions = true;
            } else if (!part.isEmpty()) {
                throw CommandException.error("Unsupported rdb-filter-only option: " + part);
            }
        }
        introduction.excludeFromSnapshot(true, !includesFunctions);
    }

    /// Parses `ACK offset [FACK offset]`; the second offset is the one that the replica has on disk.
    private void handleAck(Call call, int argumentIndex) {
        var offset = call.at(argumentIndex + 1);
        if (!call.session().isReplica() || !offset.isLong()) {
            return;
        }
        boolean hasFsyncOffset = call.count() > argumentIndex + 3
                && call.at(argumentIndex + 2).is("fack")
                && call.at(argumentIndex + 3).isLong();
        psyncReplicas.onAck(
                call.session(),
                offset.toLong(),
                hasFsyncOffset ? call.at(argumentIndex + 3).toLong() : 0);
    }
}
