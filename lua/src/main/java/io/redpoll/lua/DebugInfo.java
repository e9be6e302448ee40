package io.redpoll.lua;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Finds the names of positions, functions and variables for error messages.
final class DebugInfo {
    private static final int SOURCE_CHARACTERS_MAX = 60;
    /// The longest name of a source in syntax errors.
    static final int LONG_SOURCE_CHARACTERS_MAX = 80;

    /// A variable in an error message: `local 'x'`, `field 'y'`.
    record Name(String kind, LuaString text) {
        /// Truncated, because the copies in an error message are not charged to the script.
        String excerpt() {
            return toLatin1(text, LuaString.EXCERPT_BYTES_MAX);
        }
    }

    private DebugInfo() {}

    /// `name:line: ` of an instruction.
    static String sourcePosition(Prototype prototype, int pc) {
        return shortSource(prototype.chunkName, SOURCE_CHARACTERS_MAX) + ":" + prototype.lines[pc] + ": ";
    }

    /// The name of a chunk in messages: the text after `@` or `=`, otherwise the first line of the source in brackets.
    static String shortSource(LuaString source, int charactersMax) {
        byte[] bytes = source.bytes();
        String text = LuaNumbers.latin1Text(bytes, 0, Math.min(bytes.length, charactersMax));
        text = text.split("\0", 2)[0]; // as in C
        if (text.startsWith("=")) {
            return text.substring(1);
        }
        if (text.startsWith("@")) {
            int room = charactersMax - " '...' ".length() - 1;
            String name = text.substring(1);
            int length = text.length() < charactersMax ? text.length() : bytes.length;
            return name.length() > room ? "..." + LuaNumbers.latin1Text(bytes, length - room, length) : name;
        }
        int end = 0;
        while (end < text.length() && text.charAt(end) != '\n' && text.charAt(end) != '\r') {
            end++;
        }
        int room = charactersMax - " [string \"...\"] ".length() - 1;
        boolean isCut = end < text.length();
        int shown = Math.min(end, room);
        return "[string \"" + text.substring(0, shown) + (isCut || shown < end ? "..." : "") + "\"]";
    }

    /// Converts bytes to characters one by one, so that a name's bytes are preserved in a message. Ends at a zero byte,
    /// like strings in C.
    static String toLatin1(LuaString text) {
        return toLatin1(text, text.length());
    }

    private static String toLatin1(LuaString text, int bytesMax) {
        int end = 0;
        while (end < Math.min(text.length(), bytesMax) && text.byteAt(end) != 0) {
            end++;
        }
        return new String(text.bytes(), 0, end, StandardCharsets.ISO_8859_1);
    }

    static LuaString fromLatin1(String text) {
        return LuaString.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /// The name of the function that the instruction at `pc` calls; null if unknown.
    static @Nullable Name calleeName(Prototype prototype, int pc) {
        int instruction = prototype.code[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.CALL, Op.TAILCALL, Op.TFORLOOP -> variableName(prototype, pc, Op.a(instruction));
            default -> null;
        };
    }

    /// The name of the value that a register holds at an instruction; null if unknown.
    static @Nullable Name variableName(Prototype prototype, int pc, int register) {
        var local = prototype.localName(register + 1, pc);
        if (local != null) {
            return new Name("local", local);
        }
        int instruction = prototype.code[lastSetterPc(prototype, pc, register)];
        return switch (Op.opcodeOf(instruction)) {
            case Op.GETGLOBAL ->
                new Name("global", constantName(prototype, Op.bx(instruction) + Op.FIRST_CONSTANT_OPERAND));
            case Op.MOVE ->
                Op.b(instruction) < Op.a(instruction) ? variableName(prototype, pc, Op.b(instruction)) : null;
            case Op.GETTABLE -> new Name("field", constantName(prototype, Op.c(instruction)));
            case Op.GETUPVAL -> new Name("upvalue", prototype.upvalueNames[Op.b(instruction)]);
            case Op.SELF -> new Name("method", constantName(prototype, Op.c(instruction)));
            default -> null;
        };
    }

    private static LuaString constantName(Prototype prototype, int operand) {
        return operand >= Op.FIRST_CONSTANT_OPERAND
                        && prototype.constants[operand - Op.FIRST_CONSTANT_OPERAND] instanceof LuaString text
                ? text
                : LuaString.of("?");
    }

    /// The last instruction before `pcEnd` that has set a register. Forward jumps are followed unless they pass
    /// `pcEnd`. If there is none, the function's last instruction, which is a return.
    private static int lastSetterPc(Prototype prototype, int pcEnd, int register) {
        int[] code = prototype.code;
        int last = code.length - 1;
        for (int pc = 0; pc < pcEnd; pc++) {
            int instruction = code[pc];
            int operation = Op.opcodeOf(instruction);
            int a = Op.a(instruction);
            if (Op.setsA(operation) && a == register) {
                last = pc;
            }
            switch (operation) {
                case Op.LOADNIL -> last = a <= register && register <= Op.b(instruction) ? pc : last;
                case Op.SELF -> last = register == a + 1 ? pc : last;
                case Op.TFORLOOP -> last = register >= a + 2 ? pc : last;
                case Op.CALL, Op.TAILCALL -> last = register >= a ? pc : last;
                case Op.JMP, Op.FORLOOP, Op.FORPREP -> {
                    int target = pc + 1 + Op.jumpOffset(instruction);
                    if (pc < target && target <= pcEnd) {
                        pc = target - 1;
                    }
                }
                case Op.SETLIST -> pc += Op.c(instruction) == 0 ? 1 : 0;
                case Op.CLOSURE -> pc += prototype.nestedFunctions[Op.bx(instruction)].upvalueNames.length;
                default -> {}
            }
        }
        return last;
    }
}
