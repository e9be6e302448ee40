package io.redpoll.lua;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.redpoll.testing.Seed;
import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// For any text, the compiler either creates a program or reports an error, and the program either returns results or
/// fails with an error.
final class ParserFuzzTest {
    private static final int TEXTS = 1_000;
    private static final String[] PIECES = {
        "and",
        "break",
        "do",
        "else",
        "elseif",
        "end",
        "false",
        "for",
        "function",
        "if",
        "in",
        "local",
        "nil",
        "not",
        "or",
        "repeat",
        "return",
        "then",
        "true",
        "until",
        "while",
        "..",
        "...",
        "==",
        ">=",
        "<=",
        "~=",
        "=",
        "<",
        ">",
        "+",
        "-",
        "*",
        "/",
        "%",
        "^",
        "#",
        "(",
        ")",
        "{",
        "}",
        "[",
        "]",
        ";",
        ":",
        ",",
        ".",
        "x",
        "y",
        "z",
        "'s'",
        "1",
        "0x1F",
        "1e5",
        "[[long]]",
        "--c\n",
        "[==[",
        "]==]",
        "\"",
        "\\",
        "\n",
        "goto",
        "$",
        "\u0000",
        "--[[",
        "]]"
    };

    @ParameterizedTest
    @ValueSource(longs = {1, 2})
    void randomTokensDoNotCrashTheEngine(long round) {
        var random = new Random(Seed.of(round));
        for (int i = 0; i < TEXTS; i++) {
            var text = new StringBuilder();
            for (int n = random.nextInt(40); n > 0; n--) {
                text.append(PIECES[random.nextInt(PIECES.length)]).append(' ');
            }
            assertRunsOrFails(LuaString.of(text.toString()));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {3, 4})
    void mutatedProgramsDoNotCrashTheEngine(long round) {
        var random = new Random(Seed.of(round));
        for (int i = 0; i < TEXTS / 10; i++) {
            byte[] text =
                    LuaString.of(RandomProgram.of(Seed.of(round * TEXTS + i))).toByteArray();
            for (int n = 1 + random.nextInt(5); n > 0; n--) {
                text[random.nextInt(text.length)] = (byte) random.nextInt(256);
            }
            assertRunsOrFails(LuaString.wrap(text));
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {5, 6})
    void randomBytesDoNotCrashTheEngine(long round) {
        var random = new Random(Seed.of(round));
        for (int i = 0; i < TEXTS; i++) {
            byte[] text = new byte[random.nextInt(60)];
            random.nextBytes(text);
            assertRunsOrFails(LuaString.wrap(text));
        }
    }

    /// The run is stopped at once, so that no program loops for ever.
    private static void assertRunsOrFails(LuaString text) {
        var run = Scripts.run();
        run.stop();
        try {
            assertNotNull(Scripts.evalBytes(run, text, Scripts.Form.COMPILED));
        } catch (LuaStopped _) {
            // The program had a loop or a call, at which it was stopped.
        }
    }
}
