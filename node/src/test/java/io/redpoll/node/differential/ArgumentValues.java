package io.redpoll.node.differential;

import io.redpoll.node.differential.CommandDocs.Argument;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;

/// Values for the arguments of random commands: typical ones from a table, and a few odd ones for every argument.
final class ArgumentValues {
    /// The values for each argument. An argument is looked up by command and name, then by group and name, then by
    /// name, then by type; the first match is used. A line with `=` gets no odd values, because they could block a
    /// client forever, ask for gigabytes or be a cursor that means something else on each server. `~…` stands for a
    /// method of this class. SET and MSETEX get no time in the past, because a server may keep such a key briefly.
    private static final String TABLE = """
            integer                 : 0 1 2 3 5 10 -1 -2 -5 100
            double                  : 0 1 1.5 -2 3 0.25 0.1 1e-7 1e3 -0.125 17179869184 inf -inf
            string                  : a b c d e f g 1 2 10 -5 1.5 ~text ~text
            pattern                 : * a* ?* *1 [a-c]* [^a]* \\* s[12]
            key                     : ~key
            unix-time               : ~second

            timeout                 = 0.001 0.001 0.001 0.001 -1 x
            xread milliseconds      = 1 1 1 -1 x
            xreadgroup milliseconds = 1 1 1 -1 x
            seconds                 : ~seconds ~seconds ~seconds 0 -1
            milliseconds            : ~milliseconds ~milliseconds ~milliseconds 0 -1
            unix-time-seconds       : ~second ~second ~second 0 1 -1
            unix-time-milliseconds  : ~moment ~moment ~moment 0 1 -1
            set unix-time-seconds : ~second ~second ~second -1
            set unix-time-milliseconds : ~moment ~moment ~moment -1
            msetex unix-time-seconds : ~second ~second ~second -1
            msetex unix-time-milliseconds : ~moment ~moment ~moment -1
            timestamp               : ~second ~second 1

            increx lowerbound       : -5 0 1 10 1.5
            increx upperbound       : 0 3 10 100 1.5
            increx unix-time-seconds : ~second ~second ~second 1
            ifdeq-digest            = 0123456789abcdef e6c632b61e964e1f
            ifdne-digest            = 0123456789abcdef e6c632b61e964e1f
            cursor                  = 0 0 0 0 0 0 x
            scan count              : 1000 1000 1000 0
            sscan count             : 1000 1000 1000 0
            hscan count             : 1000 1000 1000 0
            zscan count             : 1000 1000 1000 0
            scan type               : string list set zset hash stream nothing
            offset                  : 0 1 2 5 7 8 15 100 1000
            bitfield offset         : 0 1 5 8 64 100 #0 #1 #3
            bitfield_ro offset      : 0 1 5 8 64 100 #0 #1 #3
            encoding                : u1 u8 i8 i5 u16 i32 u63 i64 u64 i65 x8
            bit                     : 0 0 1 1 1 2
            setbit value            : 0 1 1 1 2
            db                      : 0 1 2 16
            destination-db          : 0 0 0 1 2 16

            sort pattern            : w* h*->a nosort s*
            sort by-pattern         : w* h*->a nosort s*
            sort get-pattern        : # w* h*->a s*
            sort_ro pattern         : w* h*->a nosort s*
            sort_ro by-pattern      : w* h*->a nosort s*
            sort_ro get-pattern     : # w* h*->a s*

            zrangebylex min         : - [a (b [c [1
            zrangebylex max         : + [e (f [c [2
            zrevrangebylex min      : - [a (b [c [1
            zrevrangebylex max      : + [e (f [c [2
            zlexcount min           : - [a (b [c [1
            zlexcount max           : + [e (f [c [2
            zremrangebylex min      : - [a (b [1
            zremrangebylex max      : + (c [b [2
            zrange start            : 0 1 -2 -inf (1 - [a
            zrange stop             : 1 -1 3 +inf (3 + (e
            zrangestore min         : 0 1 -2 -inf (1 - [a
            zrangestore max         : 1 -1 3 +inf (3 + (e
            sorted-set min          : -inf 0 1 (1 -2
            sorted-set max          : +inf 3 10 (3 1

            array index             : 0 1 2 3 5 8 12 100 4096 10000000 18446744073709551613 18446744073709551614
            array start             : 0 0 0 1 3 8 100 18446744073709551600
            array end               : 0 2 5 12 12 110 18446744073709551614
            array size              : 1 3 5 5 5 8 100 0
            array value             : a b A ab 1 2 -5 0.1 2.7 1e30 inf ~text ~text
            argrep start            : - - - + 0 3
            argrep end              : + + + - 5 100
            argrep string           : a b A 1 ~text
            argrep pattern          : a a* ?* [a-b] ^a$ b|1 \\d+\\.\\d (x{3})+$ ( a**

            geo longitude           : 13.361389 15.087269 2.35 -0.1278 179.9 181
            geo latitude            : 38.115556 37.502669 48.85 51.5074 -85 86
            geo radius              : 0 100 500 5000 100000
            geo width               : 100 500 5000
            geo height              : 100 500 5000

            xgroup lastid           : 0 ~id ~id
            xadd id                 : ~new-id ~new-id ~new-id ~new-id ~new-id ~new-id ~id 1-*
            stream id               : ~id ~id ~id ~id 0 0-1
            stream id-or-new        : ~id 0
            xread id                : 0 0 ~id $ +
            xreadgroup id           : > > > > > 0 ~id
            stream start            : - - ~id (1-1
            stream end              : + + ~id (9-1
            stream threshold        : 0 1 3 10 ~id
            stream last-id          : ~id ~new-id
            stream lastid           : ~id 0
            stream max-deleted-id   : 0-0 ~id
            stream max-deleted-entry-id : 0-0 ~id
            stream entries-added    = 0 5 1000000
            stream entriesread      = 0 1 -1
            stream entries-read     = 0 1 -1
            stream group            : ga ga ga gb
            stream consumer         : ca ca cb
            xreadgroup min-idle-time = ~milliseconds ~milliseconds ~milliseconds -1
            stream pid              : pa pb
            stream iid              : a b c
            stream duration         : 100 100 200 0 86401
            stream maxsize          : 100 100 200 0 10001
            stream min-idle-time    : 0 0 0 ~milliseconds
            xclaim count            = 0 1 5 -1 x
            stream ms               : 0 ~milliseconds
            """;

    private static final List<String> ODD = List.of(
            "",
            "x",
            "-1",
            "0",
            "9223372036854775807",
            "9223372036854775808",
            "-9223372036854775809",
            "2.5",
            "nan",
            "0 ",
            "00",
            "inf",
            "1e400",
            "\u00ff\0\r\n");

    private static final Map<String, String> KEYS = Map.of(
            "string", "s",
            "bitmap", "s",
            "list", "l",
            "set", "t",
            "sorted-set", "z",
            "hash", "h",
            "stream", "x",
            "array", "a",
            "geo", "g",
            "hyperloglog", "p");

    /// The keys of sorted sets in which all scores are equal, as lexicographical commands require.
    static final List<String> NAMES_ONLY = List.of("y1", "y2", "y3");

    /// Coprime to [#TIMES], so that times do not repeat before all have been used.
    private static final int STEP = 7919;

    private static final int TIMES = 9973;

    private record Values(List<String> values, boolean mayBeOdd) {}

    private final Map<String, Values> byArgument = new HashMap<>();
    private final List<String> groups;
    private final Random random;
    private final long startMs;
    private int times;
    private int ids;
    private boolean hasOddValue;

    /// @param groups the groups of commands whose keys the generic commands use
    /// @param startMs the present time, to which all times are relative
    ArgumentValues(List<String> groups, Random random, long startMs) {
        this.groups = groups;
        this.random = random;
        this.startMs = startMs;
        this.times = random.nextInt(TIMES);
        TABLE.lines().filter(line -> !line.isBlank()).forEach(line -> {
            int sign = Math.max(line.indexOf(" : "), line.indexOf(" = "));
            byArgument.put(
                    line.substring(0, sign).strip(),
                    new Values(
                            List.of(line.substring(sign + 3).strip().split(" +", -1)), line.charAt(sign + 1) == ':'));
        });
    }

    /// Allows another odd value. A command gets at most one, because servers differ in which mistake they report first.
    void beginCommand() {
        hasOddValue = false;
    }

    String value(CommandDocs command, Argument argument) {
        var values = valuesOf(command, argument);
        if (values.mayBeOdd && !hasOddValue && !argument.type().equals("key") && random.nextInt(40) == 0) {
            hasOddValue = true;
            return pick(ODD);
        }
        var value = pick(values.values);
        return switch (value) {
            case "~key" -> key(command.group());
            case "~text" -> text();
            case "~id" -> Math.max(1, ids + 1 - random.nextInt(random.nextBoolean() ? 6 : ids + 1)) + "-1";
            case "~new-id" -> ++ids + "-" + (random.nextInt(8) == 0 ? 2 : 1);
            case "~seconds" -> Long.toString(time() + 600);
            case "~milliseconds" -> Long.toString(1000 * (time() + 600));
            case "~second" -> Long.toString(startMs / 1000 + time() + 400);
            case "~moment" -> Long.toString(startMs + 1000 * (time() + 400));
            default -> value;
        };
    }

    private Values valuesOf(CommandDocs command, Argument argument) {
        var name = argument.name().replace('_', '-').toLowerCase(Locale.ROOT);
        var words = argument.type().equals("key")
                ? List.of("key")
                : List.of(command.words().getFirst() + " " + name, command.group() + " " + name, name, argument.type());
        for (var word : words) {
            var found = byArgument.get(word);
            if (found != null) {
                return found;
            }
        }
        throw new IllegalArgumentException("no values for " + command.name() + " " + argument);
    }

    private String pick(List<String> values) {
        return values.get(random.nextInt(values.size()));
    }

    /// Usually returns one of three keys of the command's type, so that data accumulates there; sometimes a key of
    /// another type.
    private String key(String group) {
        if (random.nextInt(30) == 0) {
            return pick(List.of("s1", "l1", "t1", "h1", "x1"));
        }
        var own = KEYS.get(KEYS.containsKey(group) ? group : pick(groups));
        return own + pick(List.of("1", "1", "1", "2", "2", "3"));
    }

    /// A random text, which is sometimes too long to be packed, or to be shared between records.
    private String text() {
        return switch (random.nextInt(8)) {
            case 0 -> "";
            case 1 -> "x".repeat(63 + random.nextInt(3));
            case 2 -> "y".repeat(300);
            case 3 -> "\u00fe\0\r\n";
            case 4 -> "two words";
            case 5 -> Long.toString(random.nextLong());
            case 6 -> Integer.toString(random.nextInt(100_000));
            default -> Double.toString(random.nextInt(1000) / 8.0);
        };
    }

    /// A time in seconds after the start, always a multiple of 1000. So no two times are so close that the duration of
    /// a command decides which is later.
    private long time() {
        times = (times + STEP) % TIMES;
        return 1000L * (1 + times);
    }
}
