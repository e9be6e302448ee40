package io.redpoll.node.replication.psync;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.io.Resources;
import io.redpoll.proto.resp.Arguments;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.stream.Collectors;

/// A script that runs a command if the replica knows it, and otherwise gets the same effect with older commands.
///
/// Its arguments are the name of a command that shows whether the replica is new enough, and then the command to
/// run.
public enum Fallback {
    SKIP(),
    SKIP_AND_LOG("skip-and-log"),
    HSETEX_KEEPTTL("hsetex-keepttl"),
    BITOP("bitop"),
    XDELEX_OR_XACKDEL("stream-references", "xdelex"),
    XTRIM("stream-references", "xtrim"),
    XNACK("xnack");

    /// Lua can pass about 8,000 arguments to a function.
    static final int ARGUMENTS_MAX = 7_000;

    /// The first line of each script, by which [#indexOfCommandIn] recognizes it.
    private static final String FIRST_LINE = "--redpoll\n";

    /// After EVAL, the script, the number of keys, the key and the probed command.
    private static final int WRAPPED_COMMAND_INDEX = 5;

    private final String source;

    Fallback(String... fileNames) {
        source = FIRST_LINE
                + read("try-command")
                + Arrays.stream(fileNames).map(Fallback::read).collect(Collectors.joining());
    }

    /// Leaves comments and indentation out, because the script is sent with each command.
    private static String read(String fileName) {
        try {
            return Resources.readLines(Resources.getResource(Fallback.class, fileName + ".lua"), UTF_8).stream()
                    .map(String::strip)
                    .filter(line -> !line.isEmpty() && !line.startsWith("--"))
                    .collect(Collectors.joining("\n", "", "\n"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// The index of the command that a fallback wraps, for a reader of the stream that knows all commands.
    ///
    /// @return 0 if the request is no fallback
    public static int indexOfCommandIn(Arguments request) {
        boolean isFallback = request.count() > WRAPPED_COMMAND_INDEX
                && request.at(0).is("EVAL")
                && request.at(1).prefixAsText(FIRST_LINE.length()).equals(FIRST_LINE);
        return isFallback ? WRAPPED_COMMAND_INDEX : 0;
    }

    String source() {
        return source;
    }
}
