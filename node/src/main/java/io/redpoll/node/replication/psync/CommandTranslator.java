package io.redpoll.node.replication.psync;

import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_7_0;
import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_7_4;
import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_8_0;
import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_8_6;
import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_8_8;

import com.google.common.base.Splitter;
import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableSet;
import io.redpoll.node.journal.Frame;
import io.redpoll.node.journal.RecordText;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Writes the records of the journal as commands that all Redis and Valkey replicas of a stream understand.
///
/// Not thread-safe.
final class CommandTranslator {
    // A replica skips a command that it does not know, and with it the whole transaction. But Redis does not tell
    // its version, and replicas of different versions share one stream. So a newer command is replaced by older
    // ones only if that is exact on every version. Otherwise it is wrapped in a script, a `Fallback`, and each
    // replica decides for itself. Translating here, not in the commands, keeps the journal short and also serves
    // the Redis replicas of a replica.

    /// The commands of Redis 7.0 that the journal can have. Any other one is translated, or causes a warning.
    private static final ImmutableSet<String> REDIS_7_0_COMMANDS =
            ImmutableSet.copyOf(Splitter.onPattern("\\s").omitEmptyStrings().split("""
            APPEND BITFIELD BITOP BLMOVE BLMPOP BLPOP BRPOP BRPOPLPUSH BZMPOP BZPOPMAX BZPOPMIN COPY DECR DECRBY DEL
            EXPIRE EXPIREAT FLUSHALL FLUSHDB FUNCTION GEOADD GEORADIUS GEORADIUSBYMEMBER GEOSEARCHSTORE GETDEL GETEX
            GETSET HDEL HINCRBY HINCRBYFLOAT HMSET HSET HSETNX INCR INCRBY INCRBYFLOAT LINSERT LMOVE LMPOP LPOP LPUSH
            LPUSHX LREM LSET LTRIM MOVE MSET MSETNX PERSIST PEXPIRE PEXPIREAT PFADD PFDEBUG PFMERGE PSETEX RENAME
            RENAMENX RESTORE RESTORE-ASKING RPOP RPOPLPUSH RPUSH RPUSHX SADD SDIFFSTORE SELECT SET SETBIT SETEX SETNX
            SETRANGE SINTERSTORE SMOVE SORT SPOP SREM SUNIONSTORE SWAPDB UNLINK XACK XADD XAUTOCLAIM XCLAIM XDEL XGROUP
            XREADGROUP XSETID XTRIM ZADD ZDIFFSTORE ZINCRBY ZINTERSTORE ZMPOP ZPOPMAX ZPOPMIN ZRANGESTORE ZREM
            ZREMRANGEBYLEX ZREMRANGEBYRANK ZREMRANGEBYSCORE ZUNIONSTORE
            """));

    private static final Set<String> OLD_BIT_OPERATIONS = Set.of("AND", "OR", "XOR", "NOT");

    private final RecordText recordText = new RecordText();
    private final TranslationLog log = new TranslationLog();
    private final CommandOutput out;
    private ReplicaVersion version = ReplicaVersion.REDPOLL;

    CommandTranslator(RecordText.Sink sink) {
        this.out = new CommandOutput(sink);
    }

    /// Makes all further commands fit this replica, too. That stays so after it has left, because it may resume.
    void includeReplica(ReplicaVersion replicaVersion) {
        version = Comparators.min(version, replicaVersion);
        log.reset();
    }

    /// See [RecordText#resetSelectedDb()].
    void resetSelectedDb() {
        recordText.resetSelectedDb();
    }

    /// Writes one frame; writes nothing if it is not a command.
    void writeRecord(long frameAddress) {
        if (version == ReplicaVersion.REDPOLL) {
            recordText.writeAsCommands(frameAddress, out.sink());
            return;
        }
        boolean isTransaction = (Frame.flags(frameAddress) & Frame.FLAG_TRANSACTION) != 0;
        recordText.writeAsCommands(frameAddress, new RecordText.Sink() {
            @Override
            public void put(byte[] framingCommand) {
                out.sink().put(framingCommand);
            }

            @Override
            public void put(long payloadAddress, int length) {
                for (long address = payloadAddress; address < payloadAddress + length; ) {
                    var command = new JournalledCommand(address);
                    writeCommand(command, isTransaction);
                    address += command.length();
                }
            }
        });
    }

    private void writeCommand(JournalledCommand command, boolean isInTransaction) {
        var translation = findTranslation(command);
        if (translation == null) {
            out.copy(command);
        } else if (isInTransaction || !maySplit(command)) {
            translation.accept(command);
        } else {
            out.begin("MULTI", 0);
            translation.accept(command);
            out.begin("EXEC", 0);
        }
    }

    /// Whether the translation may have several commands.
    private boolean maySplit(JournalledCommand command) {
        return switch (command.name()) {
            case "HPEXPIREAT", "HPERSIST", "HSETEX", "XADD", "XDELEX", "XACKDEL" -> true;
            case "RESTORE", "RESTORE-ASKING" -> (command.at(3).at(0) & 0xff) > version.payloadTypeMax;
            default -> false;
        };
    }

    /// Null if all replicas understand the command.
    private @Nullable Consumer<JournalledCommand> findTranslation(JournalledCommand command) {
        var name = command.name();
        return switch (name) {
            case "HPEXPIREAT" -> before(REDIS_7_4, hashes()::hpexpireat);
            case "HPERSIST" -> before(REDIS_7_4, hashes()::hpersist);
            case "HSETEX" -> before(REDIS_8_0, hashes()::hsetex);
            case "HGETDEL" -> before(REDIS_8_6, hashes()::hgetdel);
            case "BITOP" -> OLD_BIT_OPERATIONS.contains(command.keywordAt(1)) ? null : before(REDIS_8_6, this::bitop);
            case "XADD" -> hasReferencePolicy(command) ? before(REDIS_8_6, streams()::xadd) : null;
            case "XTRIM" -> hasReferencePolicy(command) ? before(REDIS_8_6, streams()::xtrim) : null;
            case "XDELEX", "XACKDEL" -> before(REDIS_8_6, streams()::xdelexOrXackdel);
            case "XCFGSET" -> before(REDIS_8_6, this::skipProducerIds);
            case "XIDMPRECORD" -> before(REDIS_8_8, this::skipProducerIds);
            case "XNACK" -> before(REDIS_8_8, this::xnack);
            case "ARDEL", "ARDELRANGE", "ARINSERT", "ARMSET", "ARRING", "ARSEEK", "ARSET" ->
                before(REDIS_8_8, this::skipIfUnknown);
            case "RESTORE", "RESTORE-ASKING" -> payloads()::restore;
            case "XGROUP" -> before(REDIS_7_0, streams()::xgroup);
            case "XSETID" -> before(REDIS_7_0, streams()::xsetid);
            case "FUNCTION" -> this::function;
            default -> REDIS_7_0_COMMANDS.contains(name) ? null : this::skipIfUnknown;
        };
    }

    private @Nullable Consumer<JournalledCommand> before(
            ReplicaVersion firstSupportingVersion, Consumer<JournalledCommand> translation) {
        return version.isBefore(firstSupportingVersion) ? translation : null;
    }

    private static boolean hasReferencePolicy(JournalledCommand command) {
        return StreamTranslation.TrimOptions.parse(command).hasPolicy();
    }

    private HashTranslation hashes() {
        return new HashTranslation(out, version, log);
    }

    private StreamTranslation streams() {
        return new StreamTranslation(out);
    }

    private RestoreTranslation payloads() {
        return new RestoreTranslation(out, version, log);
    }

    private void function(JournalledCommand command) {
        if (version.isBefore(REDIS_7_0)) {
            log.warn("functions", "lacks them; with rdb-version 9, no replica gets them");
        } else if (command.at(1).is("RESTORE")) {
            payloads().copyWithAcceptedFooter(command, 2);
        } else {
            out.copy(command);
        }
    }

    private void bitop(JournalledCommand command) {
        wrap(command, Fallback.BITOP, 2, StreamTranslation.REDIS_8_2_COMMAND);
    }

    private void skipProducerIds(JournalledCommand command) {
        log.warn("the ids of idempotent producers", "gets the entries, but does not detect duplicates if promoted");
        wrap(command, Fallback.SKIP, 1, command.name());
    }

    private void xnack(JournalledCommand command) {
        log.warn("XNACK", "gives the released entries to a consumer with an empty name");
        wrap(command, Fallback.XNACK, 1, command.name());
    }

    private void skipIfUnknown(JournalledCommand command) {
        log.warn(command.name(), "skips the command, and its data differs");
        wrap(command, Fallback.SKIP_AND_LOG, 1, command.name());
    }

    private void wrap(JournalledCommand command, Fallback fallback, int keyIndex, String probedCommand) {
        if (command.count() <= keyIndex || command.count() > Fallback.ARGUMENTS_MAX) {
            log.warn(
                    "this call of " + command.name() + ", which does not fit into a script",
                    "skips the command and its whole transaction, and its data differs");
            out.copy(command);
        } else {
            out.beginFallback(fallback, command.at(keyIndex), probedCommand, command.count())
                    .words(command, 0, command.count());
        }
    }
}
