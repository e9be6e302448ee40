package io.redpoll.lua;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/// Finds the names of positions, functions and variables for error messages.
final class DebugInfo {
    private static final int SHORT_CHUNK_NAME_LENGTH_MAX = 60;
    /// The longest name of a source in syntax errors.
    static final int LONG_CHUNK_NAME_LENGTH_MAX = 80;

    /// A variable in an error message: `local 'x'`, `field 'y'`.
    record Name(String variableKind, LuaString text) {
        /// Truncated, because the copies in an error message are not charged to the script.
        String excerpt() {
            return toLatin1(text, LuaString.EXCERPT_BYTES_MAX);
        }
    }

    private DebugInfo() {}

    /// `name:line: ` of an instruction.
    static String sourcePosition(Prototype prototype, int pc) {
        return formatChunkName(prototype.chunkName, SHORT_CHUNK_NAME_LENGTH_MAX) + ":" + prototype.sourceLinesByPc[pc]
                + ": ";
    }

    /// The name of a chunk in messages: the text after `@` or `=`, otherwise the first line of the source in brackets.
    static String formatChunkName(LuaString chunkName, int charactersMax) {
        byte[] bytes = chunkName.bytes();
        String text = LuaNumbers.latin1Text(bytes, 0, Math.min(bytes.length, charactersMax));
        text = text.split("\0", 2)[0]; // as in C
        if (text.startsWith("=")) {
            return text.substring(1);
        }
        if (text.startsWith("@")) {
            int nameLengthMax = charactersMax - " '...' ".length() - 1;
            String name = text.substring(1);
            int length = text.length() < charactersMax ? text.length() : bytes.length;
            return name.length() > nameLengthMax
                    ? "..." + LuaNumbers.latin1Text(bytes, length - nameLengthMax, length)
                    : name;
        }
        int firstLineLength = 0;
        while (firstLineLength < text.length()
                && text.charAt(firstLineLength) != '\n'
                && text.charAt(firstLineLength) != '\r') {
            firstLineLength++;
        }
        int textLengthMax = charactersMax - " [string \"...\"] ".length() - 1;
        boolean hasMoreLines = firstLineLength < text.length();
        int shownLength = Math.min(firstLineLength, textLengthMax);
        return "[string \"" + text.substring(0, shownLength)
                + (hasMoreLines || shownLength < firstLineLength ? "..." : "") + "\"]";
    }

    /// Converts bytes to characters one by one, so that a name's bytes are preserved in a message. Ends at a zero byte,
    /// like strings in C.
    static String toLatin1(LuaString text) {
        return toLatin1(text, text.length());
    }

    private static String toLatin1(LuaString text, int bytesMax) {
        int length = 0;
        while (length < Math.min(text.length(), bytesMax) && text.byteAt(length) != 0) {
            length++;
        }
        return new String(text.bytes(), 0, length, StandardCharsets.ISO_8859_1);
    }

    static LuaString fromLatin1(String text) {
        return LuaString.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /// The name of the function that the instruction at `pc` calls; null if unknown.
    static @Nullable Name calleeName(Prototype prototype, int pc) {
        int instruction = prototype.instructions[pc];
        return switch (Op.opcodeOf(instruction)) {
            case Op.CALL, Op.TAILCALL, Op.TFORLOOP -> variableName(prototype, pc, Op.operandA(instruction));
            default -> null;
        };
    }

    /// The name of the value that a register holds at an instruction; null if unknown.
    static @Nullable Name variableName(Prototype prototype, int pc, int register) {
        var localName = prototype.localName(register + 1, pc);
        if (localName != null) {
            return new Name("local", localName);
        }
        int instruction = prototype.instructions[lastSetterPc(prototype, pc, register)];
        return switch (Op.opcodeOf(instruction)) {
            case Op.GETGLOBAL ->
                new Name("global", constantName(prototype, Op.operandBx(instruction) + Op.FIRST_CONSTANT_OPERAND));
            case Op.MOVE ->
                Op.operandB(instruction) < Op.operandA(instruction)
                        ? variableName(prototype, pc, Op.operandB(instruction))
                        : null;
            case Op.GETTABLE -> new Name("field", constantName(prototype, Op.operandC(instruction)));
            case Op.GETUPVAL -> new Name("upvalue", prototype.upvalueNames[Op.operandB(instruction)]);
            case Op.SELF -> new Name("method", constantName(prototype, Op.operandC(instruction)));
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
        int[] code = prototype.instructions;
        int setterPc = code.length - 1;
        for (int pc = 0; pc < pcEnd; pc++) {
            int instruction = code[pc];
            int opcode = Op.opcodeOf(instruction);
            int operandA = Op.operandA(instruction);
            if (Op.writesRegisterA(opcode) && operandA == register) {
                setterPc = pc;
            }
            switch (opcode) {
                case Op.LOADNIL ->
                    setterPc = operandA <= register && register <= Op.operandB(instruction) ? pc : setterPc;
                case Op.SELF -> setterPc = register == operandA + 1 ? pc : setterPc;
                case Op.TFORLOOP -> setterPc = register >= operandA + 2 ? pc : setterPc;
                case Op.CALL, Op.TAILCALL -> setterPc = register >= operandA ? pc : setterPc;
                case Op.JMP, Op.FORLOOP, Op.FORPREP -> {
                    int targetPc = pc + 1 + Op.jumpOffset(instruction);
                    if (pc < targetPc && targetPc <= pcEnd) {
                        pc = targetPc - 1;
                    }
                }
                case Op.SETLIST -> pc += Op.operandC(instruction) == 0 ? 1 : 0;
                case Op.CLOSURE -> pc += prototype.nestedFunctions[Op.operandBx(instruction)].upvalueNames.length;
                default -> {}
            }
        }
        return setterPc;
    }
}
