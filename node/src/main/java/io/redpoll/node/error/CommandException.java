package io.redpoll.node.error;

import com.google.common.base.Ascii;
import io.redpoll.node.store.NotAnIntegerException;
import io.redpoll.node.store.OverflowException;
import io.redpoll.node.store.StoreException;
import io.redpoll.node.store.ValueTooLongException;
import io.redpoll.node.store.WrongTypeException;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/// An error reply to the client, with the exact text that is sent. All such errors are defined in this file.
///
/// Handlers and admission checks throw it before anything was changed. The dispatcher catches it in one place and
/// replies with [#wireBytes()]. It has no stack trace, so errors with a fixed text are constants.
@SuppressWarnings("StaticAssignmentOfThrowable") // without a stack trace, one instance is enough
public final class CommandException extends RuntimeException {
    /// A command failed because of a bug in the server.
    public static final CommandException INTERNAL_ERROR =
            error("internal error: the command failed, the server's log says why");

    public static final CommandException SYNTAX = error("syntax error");
    public static final CommandException NOT_AN_INTEGER = error("value is not an integer or out of range");
    public static final CommandException OUT_OF_INT32_RANGE =
            error("value is out of range, value must between -2147483648 and 2147483647");
    public static final CommandException NOT_A_FLOAT = error("value is not a valid float");
    public static final CommandException HASH_VALUE_NOT_AN_INTEGER = error("hash value is not an integer");
    public static final CommandException HASH_VALUE_NOT_A_FLOAT = error("hash value is not a float");
    public static final CommandException FIELDS_KEYWORD_MISSING =
            error("Mandatory argument FIELDS is missing or not at the right position");
    public static final CommandException NUMFIELDS_TO_EXPIRE_NOT_POSITIVE =
            error("Parameter `numFields` should be greater than 0");
    public static final CommandException NUMFIELDS_NOT_POSITIVE = error("Number of fields must be a positive integer");
    public static final CommandException NUMFIELDS_TO_SET_NOT_POSITIVE = error("invalid number of fields");
    public static final CommandException NUMFIELDS_MISMATCH =
            error("The `numfields` parameter must match the number of arguments");
    public static final CommandException NUMFIELDS_INVALID =
            error("numfields should be greater than 0 and match the provided number of fields");
    public static final CommandException HGETEX_EXPIRY_CONFLICT =
            error("Only one of EX, PX, EXAT, PXAT or PERSIST arguments can be specified");
    public static final CommandException NX_WITH_OTHER_CONDITION =
            error("NX and XX, GT or LT options at the same time are not compatible");
    public static final CommandException GT_LT_CONFLICT =
            error("GT and LT options at the same time are not compatible");
    public static final CommandException NEGATIVE_EXPIRE = error("invalid expire time, must be >= 0");
    public static final CommandException MISSING_EXPIRE = error("missing expire time");
    public static final CommandException FXX_FNX_CONFLICT = error("Only one of FXX or FNX arguments can be specified");
    public static final CommandException FIELD_EXPIRY_OPTIONS_CONFLICT =
            error("Only one of EX, PX, EXAT, PXAT or KEEPTTL arguments can be specified");
    public static final CommandException INVALID_SCORE_RANGE = error("min or max is not a float");
    public static final CommandException INVALID_LEX_RANGE = error("min or max not valid string range item");
    public static final CommandException LIMIT_NEEDS_BYSCORE_OR_BYLEX =
            error("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    public static final CommandException WITHSCORES_WITH_BYLEX =
            error("syntax error, WITHSCORES not supported in combination with BYLEX");
    public static final CommandException NX_XX_CONFLICT =
            error("XX and NX options at the same time are not compatible");
    public static final CommandException GT_LT_NX_CONFLICT =
            error("GT, LT, and/or NX options at the same time are not compatible");
    public static final CommandException INCR_NEEDS_SINGLE_PAIR =
            error("INCR option supports a single increment-element pair");
    public static final CommandException RESULTING_SCORE_IS_NAN = error("resulting score is not a number (NaN)");
    public static final CommandException WEIGHT_NOT_A_FLOAT = error("weight value is not a float");
    public static final CommandException COUNT_NOT_POSITIVE = error("count should be greater than 0");
    public static final CommandException UNKNOWN_DISTANCE_UNIT =
            error("unsupported unit provided. please use M, KM, FT, MI");
    public static final CommandException NO_SUCH_GEO_MEMBER = error("could not decode requested zset member");
    public static final CommandException RADIUS_NOT_A_NUMBER = error("need numeric radius");
    public static final CommandException NEGATIVE_RADIUS = error("radius cannot be negative");
    public static final CommandException WIDTH_NOT_A_NUMBER = error("need numeric width");
    public static final CommandException HEIGHT_NOT_A_NUMBER = error("need numeric height");
    public static final CommandException NEGATIVE_BOX_SIZE = error("height or width cannot be negative");
    public static final CommandException INVALID_VERTEX_COUNT = error("invalid number of vertices");
    public static final CommandException TOO_FEW_VERTICES = error("GEOSEARCH BYPOLYGON must have at least 3 vertices");
    public static final CommandException TOO_MANY_VERTICES =
            error("GEOSEARCH BYPOLYGON must have at most 1000 vertices");
    public static final CommandException GEO_COUNT_NOT_POSITIVE = error("COUNT must be > 0");
    public static final CommandException ANY_WITHOUT_COUNT = error("the ANY argument requires COUNT argument");
    public static final CommandException INCREMENT_OVERFLOW = error("increment or decrement would overflow");
    public static final CommandException RESULT_NAN_OR_INFINITY = error("increment would produce NaN or Infinity");
    public static final CommandException VALUE_NAN_OR_INFINITY = error("value is NaN or Infinity");
    public static final CommandException OUT_OF_RANGE = error("value is out of range");
    public static final CommandException NOT_POSITIVE = error("value is out of range, must be positive");
    public static final CommandException OFFSET_OUT_OF_RANGE = error("offset is out of range");
    public static final CommandException BIT_OFFSET_OUT_OF_RANGE =
            error("bit offset is not an integer or out of range");
    public static final CommandException BIT_OUT_OF_RANGE = error("bit is not an integer or out of range");
    public static final CommandException INVALID_BITFIELD_TYPE =
            error("Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.");
    public static final CommandException INVALID_COMPARE_CONDITION =
            error("Invalid condition. Use IFEQ, IFNE, IFDEQ, or IFDNE");
    public static final CommandException INVALID_DIGEST_LENGTH = error("must be exactly 16 hexadecimal characters");
    public static final CommandException NOT_A_HYPERLOGLOG =
            new CommandException("WRONGTYPE Key is not a valid HyperLogLog string value.");
    public static final CommandException CORRUPTED_HYPERLOGLOG =
            new CommandException("INVALIDOBJ Corrupted HLL object detected");
    public static final CommandException INDEX_OUT_OF_RANGE = error("index out of range");
    public static final CommandException DB_INDEX_OUT_OF_RANGE = error("DB index is out of range");
    public static final CommandException TOO_MANY_DATABASES =
            new CommandException("OOM the memory limit of the server allows no further database");
    public static final CommandException NO_SUCH_KEY = error("no such key");
    public static final CommandException SAME_SOURCE_AND_DESTINATION =
            error("source and destination objects are the same");
    public static final CommandException LFU_POLICY_SELECTED = error(
            "An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.");
    public static final CommandException LFU_POLICY_NOT_SELECTED = error(
            "An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust.");
    public static final CommandException SORT_SCORE_NOT_A_NUMBER =
            error("One or more scores can't be converted into double");
    public static final CommandException INVALID_TTL = error("Invalid TTL value, must be >= 0");
    public static final CommandException INVALID_IDLETIME = error("Invalid IDLETIME value, must be >= 0");
    public static final CommandException INVALID_FREQ = error("Invalid FREQ value, must be >= 0 and <= 255");
    public static final CommandException BAD_PAYLOAD_CHECKSUM = error("DUMP payload version or checksum are wrong");
    public static final CommandException BAD_DUMP_PAYLOAD = error("Bad data format");
    public static final CommandException BUSY_KEY = new CommandException("BUSYKEY Target key name already exists.");
    public static final CommandException FIRST_DB_INDEX_INVALID = error("invalid first DB index");
    public static final CommandException SECOND_DB_INDEX_INVALID = error("invalid second DB index");
    public static final CommandException STRING_TOO_LONG =
            error("string exceeds maximum allowed size (proto-max-bulk-len)");
    public static final CommandException REPLY_TOO_LONG = error("the reply is longer than 2 GB");
    public static final CommandException NUMKEYS_NOT_POSITIVE = error("numkeys should be greater than 0");
    public static final CommandException COUNT_OUT_OF_RANGE =
            error("value is out of range, value must between -9223372036854775807 and 9223372036854775807");
    public static final CommandException LIMIT_NEGATIVE = error("LIMIT can't be negative");
    public static final CommandException INVALID_STREAM_ID =
            error("Invalid stream ID specified as stream command argument");
    public static final CommandException INVALID_INTERVAL_START = error("invalid start ID for the interval");
    public static final CommandException INVALID_INTERVAL_END = error("invalid end ID for the interval");
    public static final CommandException STREAM_ID_ZERO = error("The ID specified in XADD must be greater than 0-0");
    public static final CommandException STREAM_ID_TOO_SMALL =
            error("The ID specified in XADD is equal or smaller than the target stream top item");
    public static final CommandException STREAM_IDS_EXHAUSTED =
            error("The stream has exhausted the last possible ID, unable to add more items");
    public static final CommandException ELEMENTS_TOO_LARGE = error("Elements are too large to be stored");
    public static final CommandException NEGATIVE_MAXLEN = error("The MAXLEN argument must be >= 0.");
    public static final CommandException NEGATIVE_TRIM_LIMIT = error("The LIMIT argument must be >= 0.");
    public static final CommandException MAXLEN_MINID_CONFLICT =
            error("syntax error, MAXLEN and MINID options at the same time are not compatible");
    public static final CommandException LIMIT_WITHOUT_TRIMMING =
            error("syntax error, LIMIT cannot be used without specifying a trimming strategy");
    public static final CommandException LIMIT_NEEDS_APPROXIMATE_TRIM =
            error("syntax error, LIMIT cannot be used without the special ~ option");
    public static final CommandException MISSING_TRIM_STRATEGY =
            error("syntax error, XTRIM must be called with a trimming strategy");
    public static final CommandException NUMIDS_NOT_POSITIVE = error("Number of IDs must be a positive integer");
    public static final CommandException NUMIDS_MISMATCH =
            error("The `numids` parameter must match the number of arguments");
    public static final CommandException NEGATIVE_ENTRIES_ADDED = error("entries_added must be positive");
    public static final CommandException SETID_BELOW_GIVEN_DELETED_ID =
            error("The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    public static final CommandException SETID_BELOW_STORED_DELETED_ID =
            error("The ID specified in XSETID is smaller than current max_deleted_entry_id");
    public static final CommandException SETID_BELOW_LAST_ID =
            error("The ID specified in XSETID is smaller than the target stream top item");
    public static final CommandException ENTRIES_ADDED_TOO_SMALL =
            error("The entries_added specified in XSETID is smaller than the target stream length");
    public static final CommandException GROUP_WITHOUT_XREADGROUP =
            error("The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
    public static final CommandException NOACK_WITHOUT_XREADGROUP =
            error("The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
    public static final CommandException CLAIM_WITHOUT_XREADGROUP =
            error("The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
    public static final CommandException MIN_IDLE_NOT_AN_INTEGER =
            error("min-idle-time is not an integer or out of range");
    public static final CommandException NEGATIVE_MIN_IDLE = error("min-idle-time must be a positive integer");
    public static final CommandException MISSING_GROUP_OPTION = error("Missing GROUP option for XREADGROUP");
    public static final CommandException DOLLAR_ID_IN_XREADGROUP = error(
            "The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just return an empty result set.");
    public static final CommandException PLUS_ID_IN_XREADGROUP = error(
            "The + ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, or use the > ID to get new messages. The + ID would just return an empty result set.");
    public static final CommandException NEW_ID_WITHOUT_XREADGROUP =
            error("The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.");
    public static final CommandException XGROUP_WITHOUT_KEY = error(
            "The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option to create an empty stream automatically.");
    public static final CommandException BUSY_GROUP =
            new CommandException("BUSYGROUP Consumer Group name already exists");
    public static final CommandException NEGATIVE_ENTRIES_READ = error("value for ENTRIESREAD must be positive or -1");
    public static final CommandException CLAIM_COUNT_NOT_POSITIVE = error("COUNT must be > 0");
    public static final CommandException INVALID_CURSOR = error("invalid cursor");
    public static final CommandException NUMKEYS_EXCEEDS_ARGUMENTS =
            error("Number of keys can't be greater than number of args");
    public static final CommandException RANK_IS_ZERO = error(
            "RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to start from the end of the list");
    public static final CommandException COUNT_IS_NEGATIVE = error("COUNT can't be negative");
    public static final CommandException MAXLEN_IS_NEGATIVE = error("MAXLEN can't be negative");
    public static final CommandException NO_KEY_ARGUMENTS = error("The command has no key arguments");
    public static final CommandException INVALID_COMMAND = error("Invalid command specified");
    public static final CommandException INVALID_COMMAND_ARITY =
            error("Invalid number of arguments specified for command");
    public static final CommandException INVALID_COMMAND_ARGUMENTS = error("Invalid arguments specified for command");

    public static final CommandException REWRITE_IN_PROGRESS =
            error("Background append only file rewriting already in progress");
    public static final CommandException WAIT_ON_REPLICA = error(
            "WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.");
    public static final CommandException WAITAOF_ON_REPLICA = error(
            "WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.");
    public static final CommandException WAITAOF_WITHOUT_APPENDONLY =
            error("WAITAOF cannot be used when numlocal is set but appendonly is disabled.");
    public static final CommandException NEGATIVE_TIMEOUT = error("timeout is negative");
    public static final CommandException TIMEOUT_NOT_AN_INTEGER = error("timeout is not an integer or out of range");
    public static final CommandException TIMEOUT_OUT_OF_RANGE = error("timeout is out of range");
    public static final CommandException TIMEOUT_NOT_A_FLOAT = error("timeout is not a float or out of range");
    public static final CommandException UNBLOCKED_BY_ROLE_CHANGE = new CommandException(
            "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)");
    public static final CommandException UNBLOCKED_BY_CLIENT =
            new CommandException("UNBLOCKED client unblocked via CLIENT UNBLOCK");
    public static final CommandException INVALID_MASTER_PORT = error("Invalid master port");
    public static final CommandException REPLICAOF_IN_CLUSTER = error("REPLICAOF not allowed in cluster mode.");

    public static final CommandException WRONG_TYPE =
            new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");
    public static final CommandException OUT_OF_MEMORY =
            new CommandException("OOM command not allowed when used memory > 'maxmemory'.");

    /// This error and the next two do not exist in Redis: see docs/differences.md.
    public static final CommandException TRANSACTION_TOO_LONG =
            error("a transaction or script cannot change more than 512 MB at once");

    public static final CommandException REPLY_EXCEEDS_OUTPUT_LIMIT =
            error("the reply is longer than the client's output buffer limit");

    public static final CommandException ARGUMENT_TOO_LONG = error("argument is too long for this command");
    public static final CommandException ARGUMENTS_TOO_LONG_IN_TOTAL =
            error("the arguments are too long together for this command");

    public static final CommandException CLIENT_HOLDS_TOO_MUCH_MEMORY =
            new CommandException("OOM command not allowed when clients hold too much memory and this one holds most");

    public static final CommandException NEEDS_TOO_MUCH_MEMORY =
            new CommandException("OOM the command needs more memory for its work than clients may take");

    public static final CommandException READ_ONLY =
            new CommandException("READONLY You can't write against a read only replica.");
    public static final CommandException LOADING =
            new CommandException("LOADING Redis is loading the dataset in memory");
    public static final CommandException NO_MASTER_LINK =
            new CommandException("NOMASTERLINK Can't SYNC while not connected with my master");
    public static final CommandException FAILOVER_SENT_TO_MASTER = error("PSYNC FAILOVER can't be sent to a master.");
    public static final CommandException FAILOVER_REPLID_MISMATCH =
            error("PSYNC FAILOVER replid must match my replid.");
    public static final CommandException NOT_ZERO_OR_ONE = error("value is out of range, value must between 0 and 1");
    public static final CommandException MASTER_DOWN =
            new CommandException("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
    public static final CommandException BUSY_SCRIPT = new CommandException(
            "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.");
    public static final CommandException BUSY_FUNCTION = new CommandException(
            "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE.");
    public static final CommandException SCRIPT_AT_MEMORY_LIMIT =
            new CommandException("OOM the script was stopped because the server is at its memory limit");
    public static final CommandException NO_SCRIPT =
            new CommandException("NOSCRIPT No matching script. Please use EVAL.");
    public static final CommandException NO_SCRIPT_RUNNING =
            new CommandException("NOTBUSY No scripts in execution right now.");
    public static final CommandException SCRIPT_UNKILLABLE = new CommandException(
            "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the"
                    + " script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.");
    public static final CommandException SCRIPT_UNKNOWN_COMMAND = error("Unknown Redis command called from script");
    public static final CommandException SCRIPT_WRONG_ARITY =
            error("Wrong number of args calling Redis command from script");
    public static final CommandException NOT_ALLOWED_IN_SCRIPT = error("This Redis command is not allowed from script");
    public static final CommandException WRITE_FROM_READ_ONLY_SCRIPT =
            error("Write commands are not allowed from read-only scripts.");
    public static final CommandException NO_CLUSTER_SCRIPT_IN_CLUSTER =
            error("Can not run script on cluster, 'no-cluster' flag is set.");
    public static final CommandException WRITE_SCRIPT_IN_RO_COMMAND =
            error("Can not execute a script with write flag using *_ro command.");
    public static final CommandException SCRIPT_ON_STALE_REPLICA =
            error("Can not execute the command on a stale replica");
    public static final CommandException SCRIPT_NON_LOCAL_KEY =
            error("Script attempted to access a non local key in a cluster node");
    public static final CommandException SCRIPT_CROSS_SLOT =
            error("Script attempted to access keys that do not hash to the same slot");
    public static final CommandException SCRIPT_WRITES_ON_REPLICA =
            new CommandException("READONLY Can not run script with write flag on readonly replica");

    /// This error does not exist in Redis: see docs/differences.md.
    public static final CommandException SCRIPT_UNDECLARED_KEY_LOCKED =
            error("Script has written and now needs an undeclared key that another command is using");
    public static final CommandException SCRIPT_WRITES_STOPPED =
            error("Writes were stopped while this script ran without declared keys");
    public static final CommandException SAVE_FAILED = new CommandException(
            "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist"
                    + " to disk. Commands that may modify the data set are disabled, because this instance is configured"
                    + " to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option)."
                    + " Please check the Redis logs for details about the RDB error.");
    public static final CommandException DISK_FULL =
            new CommandException("MISCONF Errors writing to the AOF file: No space left on device");
    public static final CommandException NO_SHUTDOWN_IN_PROGRESS = error("No shutdown in progress.");
    public static final CommandException SAVE_IN_PROGRESS = error("Background save already in progress");
    public static final CommandException SNAPSHOT_IN_PROGRESS =
            error("Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to"
                    + " schedule a BGSAVE whenever possible.");
    public static final CommandException NO_AUTH = new CommandException("NOAUTH Authentication required.");
    public static final CommandException WRONG_PASSWORD =
            new CommandException("WRONGPASS invalid username-password pair or user is disabled.");
    public static final CommandException NO_PASSWORD_SET = error(
            "AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?");
    public static final CommandException UNSUPPORTED_PROTOCOL =
            new CommandException("NOPROTO unsupported protocol version");
    public static final CommandException HELLO_WITHOUT_AUTH = new CommandException(
            "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time");
    public static final CommandException NO_QUORUM =
            new CommandException("NOREPLICAS Not enough replicas are connected for replication-mode strict.");

    public static final CommandException NO_REPLICAS =
            new CommandException("NOREPLICAS Not enough good replicas to write.");
    public static final CommandException EXEC_ABORTED =
            new CommandException("EXECABORT Transaction discarded because of previous errors.");
    public static final CommandException MULTI_NESTED = error("MULTI calls can not be nested");
    public static final CommandException EXEC_WITHOUT_MULTI = error("EXEC without MULTI");
    public static final CommandException DISCARD_WITHOUT_MULTI = error("DISCARD without MULTI");
    public static final CommandException WATCH_IN_MULTI = error("WATCH inside MULTI is not allowed");
    public static final CommandException NOT_ALLOWED_IN_MULTI = error("Command not allowed inside a transaction");
    public static final CommandException MONITOR_ACCESSES_KEYS = error("Replica can't interact with the keyspace");
    public static final CommandException COUNT_BELOW_MINUS_ONE = error("count should be greater than or equal to -1");
    public static final CommandException DEBUG_NOT_ALLOWED = error(
            "DEBUG command not allowed. If the enable-debug-command option is set to \"local\", you can run it from a local connection, otherwise you need to set this option in the configuration file, and then restart the server.");
    public static final CommandException CROSS_SLOT =
            new CommandException("CROSSSLOT Keys in request don't hash to the same slot");
    public static final CommandException CLUSTER_DOWN = new CommandException("CLUSTERDOWN The cluster is down");
    public static final CommandException CLUSTER_READ_ONLY =
            new CommandException("CLUSTERDOWN The cluster is down and only accepts read commands");
    public static final CommandException SLOT_NOT_SERVED = new CommandException("CLUSTERDOWN Hash slot not served");
    public static final CommandException SLOT_OWNER_UNKNOWN =
            new CommandException("CLUSTERDOWN The sentinels have not confirmed who owns a migrating slot");
    public static final CommandException KEYS_MOVING_TRY_AGAIN =
            new CommandException("TRYAGAIN Multiple keys request during rehashing of slot");
    public static final CommandException CLUSTER_DISABLED = error("This instance has cluster support disabled");

    private static final long serialVersionUID = 1;

    private final transient byte[] wireBytes;
    private final boolean isCountedInStats;

    /// Creates an error with any error code.
    ///
    /// @param text the error code and the message, without the leading `-` and the trailing CRLF
    public CommandException(String text) {
        this(replaceLineBreaks(text).getBytes(StandardCharsets.UTF_8), false);
    }

    private CommandException(byte[] wireBytes, boolean isCountedInStats) {
        super(new String(wireBytes, StandardCharsets.UTF_8), null, false, false);
        this.wireBytes = wireBytes;
        this.isCountedInStats = isCountedInStats;
    }

    /// An error whose text may be any bytes.
    ///
    /// @param text the error code and the message in Latin-1: one character for each byte
    public static CommandException ofLatin1(String text) {
        return fromScriptError(text, false);
    }

    /// An error that repeats arguments byte for byte. As in Redis, an argument ends at its first zero byte.
    ///
    /// @param format the error code and the message in ASCII, with `%s` for each argument
    @SuppressWarnings("AnnotateFormatMethod") // the arguments are converted first
    public static CommandException quoting(String format, Slice... arguments) {
        return ofLatin1(format.formatted(Arrays.stream(arguments)
                .map(argument -> quote(argument, Slice.TEXT_BYTES_MAX))
                .toArray()));
    }

    /// The start of an argument in Latin-1, up to its first zero byte.
    private static String quote(Slice argument, int bytesMax) {
        var text = new StringBuilder();
        for (int i = 0; i < Math.min(argument.length(), bytesMax) && argument.at(i) != 0; i++) {
            text.append((char) (argument.at(i) & 0xff));
        }
        return text.toString();
    }

    /// EXPIRE or a similar command does not have this option.
    public static CommandException unsupportedOption(Slice option) {
        return quoting("ERR Unsupported option %s", option);
    }

    /// The error of a script, whose text may be any bytes.
    ///
    /// @param text the error code and the message in Latin-1: one character for each byte
    /// @param isCounted whether INFO errorstats has counted the error already
    public static CommandException fromScriptError(String text, boolean isCounted) {
        return new CommandException(replaceLineBreaks(text).getBytes(StandardCharsets.ISO_8859_1), isCounted);
    }

    /// Whether INFO errorstats has counted it already, because it arose within a script.
    public boolean isCountedInStats() {
        return isCountedInStats;
    }

    /// The error code and the message, without the leading `-` and the trailing CRLF. The caller must not change the
    /// array.
    public byte[] wireBytes() {
        return wireBytes;
    }

    /// The error code, which is the first word: `ERR`, `WRONGTYPE`…
    public String errorCode() {
        var text = String.valueOf(getMessage());
        int codeEndIndex = text.indexOf(' ');
        return codeEndIndex < 0 ? text : text.substring(0, codeEndIndex);
    }

    /// The message after the error code.
    public String messageWithoutCode() {
        return String.valueOf(getMessage()).substring(errorCode().length()).strip();
    }

    /// Translates an error of the store into one for the client.
    public static CommandException fromStoreException(StoreException storeException) {
        return switch (storeException) {
            case WrongTypeException e -> WRONG_TYPE;
            case NotAnIntegerException e -> NOT_AN_INTEGER;
            case OverflowException e -> INCREMENT_OVERFLOW;
            case ValueTooLongException e -> STRING_TOO_LONG;
        };
    }

    /// An error with the code `ERR`.
    public static CommandException error(String text) {
        return new CommandException("ERR " + text);
    }

    /// The call does not have the command's arity.
    ///
    /// @param commandName full name, `config|get` for a subcommand
    public static CommandException wrongNumberOfArguments(String commandName) {
        return error("wrong number of arguments for '" + commandName + "' command");
    }

    /// The call has the command's arity, but more arguments than this node accepts.
    public static CommandException tooManyArguments(String commandName, int argumentsMax) {
        return error("too many arguments for '" + commandName + "': " + argumentsMax + " at most");
    }

    /// A subcommand got options that it does not have.
    public static CommandException wrongSubcommandOptions(String parentCommand, String subcommand) {
        return error("unknown subcommand or wrong number of arguments for '" + truncate(subcommand, 128) + "'. Try "
                + Ascii.toUpperCase(parentCommand) + " HELP.");
    }

    /// A stream has no such group.
    public static CommandException noSuchGroup(Slice key, Slice group) {
        return quoting("NOGROUP No such consumer group '%s' for key name '%s'", group, key);
    }

    /// There is no such stream, or it has no such group.
    public static CommandException noSuchKeyOrGroup(Slice key, Slice group) {
        return quoting("NOGROUP No such key '%s' or consumer group '%s'", key, group);
    }

    /// Like [#noSuchKeyOrGroup(Slice, Slice)], with the text for XREADGROUP.
    public static CommandException noGroupInXreadgroup(Slice key, Slice group) {
        return quoting("NOGROUP No such key '%s' or consumer group '%s' in XREADGROUP with GROUP option", key, group);
    }

    /// XREAD or XREADGROUP has more streams than ids, or fewer.
    ///
    /// @param specialId the special id that the command accepts instead of a normal one
    public static CommandException unbalancedStreams(String command, String specialId) {
        return error("Unbalanced '" + command + "' list of streams: for each stream key an ID or '" + specialId
                + "' must be specified.");
    }

    /// The value of an option of XCLAIM or XAUTOCLAIM is not a number.
    ///
    /// @param argumentName the argument as Redis names it in this error
    public static CommandException invalidClaimArgument(String argumentName, String command) {
        return error("Invalid " + argumentName + " argument for " + command);
    }

    /// EXEC is refused; the error contains the reason.
    public static CommandException execAborted(CommandException reason) {
        var text = String.valueOf(reason.getMessage());
        return new CommandException(
                "EXECABORT Transaction discarded because of: " + (text.startsWith("ERR ") ? text.substring(4) : text));
    }

    /// As in Redis: the name and the first arguments, cut at 128 characters (server.c, processCommand).
    public static CommandException unknownCommand(Arguments call) {
        var argumentsPreview = new StringBuilder();
        for (int i = 1; i < call.count() && argumentsPreview.length() < 128; i++) {
            argumentsPreview
                    .append('\'')
                    .append(quote(call.at(i), 128 - argumentsPreview.length()))
                    .append("' ");
        }
        return ofLatin1(
                "ERR unknown command '" + quote(call.at(0), 128) + "', with args beginning with: " + argumentsPreview);
    }

    /// The container has no subcommand of that name.
    ///
    /// @param parentCommand its name in lower case
    public static CommandException unknownSubcommand(String parentCommand, Slice subcommand) {
        return ofLatin1("ERR unknown subcommand '" + quote(subcommand, 128) + "'. Try "
                + Ascii.toUpperCase(parentCommand) + " HELP.");
    }

    /// The subcommand exists, but not with these arguments.
    ///
    /// @param parentCommand its name in lower case
    public static CommandException subcommandSyntaxError(String parentCommand, String subcommand) {
        return error("unknown subcommand or wrong number of arguments for '" + truncate(subcommand, 128) + "'. Try "
                + Ascii.toUpperCase(parentCommand) + " HELP.");
    }

    public static CommandException invalidExpireTime(String commandName) {
        return error("invalid expire time in '" + commandName + "' command");
    }

    /// The longitude or latitude is out of range.
    public static CommandException invalidCoordinates(String longitude, String latitude) {
        return error("invalid longitude,latitude pair " + longitude + "," + latitude);
    }

    /// A geo search that stores its result was given WITHDIST, WITHHASH or WITHCOORD, which apply only to replies.
    public static CommandException storeConflictsWithOptions(String storeName) {
        return error(storeName + " is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
    }

    /// Exactly one of several options is required, but none or more than one was given.
    ///
    /// @param commandName the name of the command, as the client sent it
    public static CommandException exactlyOneOptionRequired(String options, String commandName) {
        return error("exactly one of " + options + " can be specified for " + commandName);
    }

    /// A subscribed client may not send this command over RESP2.
    ///
    /// @param commandName the name of the command
    public static CommandException notAllowedWhileSubscribed(String commandName) {
        return error("Can't execute '" + commandName
                + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
    }

    /// The slot is served by another node.
    ///
    /// @param address host and port of the slot's owner
    public static CommandException moved(int slot, String address) {
        return new CommandException("MOVED " + slot + " " + address);
    }

    /// Outside a cluster: the master is elsewhere. For clients that said CLIENT CAPA redirect.
    ///
    /// @param address host and port of the master
    public static CommandException redirect(String address) {
        return new CommandException("REDIRECT " + address);
    }

    /// The key may already be on the node to which its slot is moving.
    ///
    /// @param address host and port of the node that imports the slot
    public static CommandException ask(int slot, String address) {
        return new CommandException("ASK " + slot + " " + address);
    }

    private static String truncate(String text, int lengthMax) {
        return text.length() <= lengthMax ? text : text.substring(0, lengthMax);
    }

    private static String replaceLineBreaks(String text) {
        return text.replace('\r', ' ').replace('\n', ' ');
    }
}
