package io.redpoll.node.introspection;

import io.redpoll.proto.resp.RespWriter;
import java.util.List;

/// The reply of DEBUG HELP. As in Redis, the subcommands of DEBUG are not commands of their own.
final class DebugHelp {
    private static final List<String> LINES = List.of(
            "DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
            "DICT-RESIZING <0|1>",
            "    Does nothing: tables grow in small steps.",
            "DIGEST",
            "    Returns a digest of all data.",
            "DIGEST-VALUE <key> [<key> ...]",
            "    Returns a digest of the value of each key.",
            "ERROR <string>",
            "    Replies an error.",
            "HTSTATS <dbid>",
            "    Counts keys and those that expire.",
            "HTSTATS-KEY <key>",
            "    Describes the hash table of a value.",
            "KEYSIZES-HIST-ASSERT <0|1>",
            "    Does nothing.",
            "LISTPACK <key>",
            "    Describes the listpack of a value.",
            "LOADAOF",
            "    Writes the append-only file and loads it again. On a replica, or in a container",
            "    with a memory limit, it does the same as RELOAD.",
            "LOG <message>",
            "    Writes a line into the log.",
            "OBJECT <key>",
            "    Shows how a value is stored.",
            "PAUSE-CRON <0|1>",
            "    Does nothing: there is no periodic resizing to stop.",
            "POPULATE <count> [<prefix>] [<size>]",
            "    Makes keys with strings.",
            "PROTOCOL <type>",
            "    Replies a value of a type: string, integer, double, bignum, null, array, set, map, attrib, push,"
                    + " verbatim, true, false.",
            "QUICKLIST-PACKED-THRESHOLD <size>",
            "    Does nothing: elements of all sizes are stored in the same way.",
            "RELOAD [MERGE] [NOFLUSH]",
            "    Writes all data to disk and loads it again.",
            "REPLYBUFFER <PEAK-RESET-TIME|RESIZING> <value>",
            "    Does nothing: reply buffers are released after each flush.",
            "SET-ACTIVE-EXPIRE <0|1>",
            "    Switches the background removal of expired keys on or off.",
            "SET-DISABLE-DENY-SCRIPTS <0|1>",
            "    Allows DEBUG PROTOCOL in scripts.",
            "SET-SKIP-CHECKSUM-VALIDATION <0|1>",
            "    Does nothing yet.",
            "SLEEP <seconds>",
            "    Blocks the event loop for this many seconds.",
            "STRINGMATCH-LEN <pattern> <string>",
            "    Shows whether a pattern matches.",
            "STRUCTSIZE",
            "    Shows the sizes of some structures.",
            "HELP",
            "    Prints this help.");

    private DebugHelp() {}

    static void write(RespWriter reply) {
        reply.array(LINES.size());
        LINES.forEach(reply::simple);
    }
}
