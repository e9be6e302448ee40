package io.redpoll.lua;

/// The instructions and how they are packed: operation in 6 bits, then A in 8, C in 9 and B in 9; or Bx in 18 in place
/// of C and B.
///
/// Registers are numbered from a function's base. An operand RK is a register below 256, else a constant. The
/// instructions are those of the reference implementation (lopcodes.h). They must be the same, because error messages
/// find the names of variables from the instructions that computed them.
final class Op {
    static final int MOVE = 0;
    static final int LOADK = 1;
    static final int LOADBOOL = 2;
    static final int LOADNIL = 3;
    static final int GETUPVAL = 4;
    static final int GETGLOBAL = 5;
    static final int GETTABLE = 6;
    static final int SETGLOBAL = 7;
    static final int SETUPVAL = 8;
    static final int SETTABLE = 9;
    static final int NEWTABLE = 10;
    static final int SELF = 11;
    static final int ADD = 12;
    static final int SUB = 13;
    static final int MUL = 14;
    static final int DIV = 15;
    static final int MOD = 16;
    static final int POW = 17;
    static final int UNM = 18;
    static final int NOT = 19;
    static final int LEN = 20;
    static final int CONCAT = 21;
    static final int JMP = 22;
    static final int EQ = 23;
    static final int LT = 24;
    static final int LE = 25;
    static final int TEST = 26;
    static final int TESTSET = 27;
    static final int CALL = 28;
    static final int TAILCALL = 29;
    static final int RETURN = 30;
    static final int FORLOOP = 31;
    static final int FORPREP = 32;
    static final int TFORLOOP = 33;
    static final int SETLIST = 34;
    static final int CLOSE = 35;
    static final int CLOSURE = 36;
    static final int VARARG = 37;

    static final int OPERAND_A_MAX = 255;
    static final int OPERAND_C_MAX = 511;
    static final int OPERAND_BX_MAX = (1 << 18) - 1;
    static final int JUMP_OFFSET_MAX = OPERAND_BX_MAX >> 1;
    /// An RK operand of this value or higher refers to a constant, not to a register.
    static final int FIRST_CONSTANT_OPERAND = 256;
    /// Means no register.
    static final int NO_REGISTER = OPERAND_A_MAX;

    /// The instructions that set register A. Includes TEST, as in the reference implementation, although it sets
    /// nothing.
    private static final long OPCODES_WRITING_REGISTER_A = maskOf(
            MOVE, LOADK, LOADBOOL, LOADNIL, GETUPVAL, GETGLOBAL, GETTABLE, NEWTABLE, SELF, ADD, SUB, MUL, DIV, MOD, POW,
            UNM, NOT, LEN, CONCAT, TEST, TESTSET, CALL, TAILCALL, FORLOOP, FORPREP, CLOSURE, VARARG);
    private static final long TEST_OPCODES_MASK = maskOf(EQ, LT, LE, TEST, TESTSET, TFORLOOP);

    private Op() {}

    private static long maskOf(int... opcodes) {
        long bits = 0;
        for (int operation : opcodes) {
            bits |= 1L << operation;
        }
        return bits;
    }

    static int encodeAbc(int opcode, int operandA, int operandB, int operandC) {
        return opcode | operandA << 6 | operandC << 14 | operandB << 23;
    }

    static int encodeAbx(int opcode, int operandA, int operandBx) {
        return opcode | operandA << 6 | operandBx << 14;
    }

    static int opcodeOf(int instruction) {
        return instruction & 0x3f;
    }

    static int operandA(int instruction) {
        return instruction >>> 6 & 0xff;
    }

    static int operandB(int instruction) {
        return instruction >>> 23;
    }

    static int operandC(int instruction) {
        return instruction >>> 14 & 0x1ff;
    }

    static int operandBx(int instruction) {
        return instruction >>> 14;
    }

    static int jumpOffset(int instruction) {
        return (instruction >>> 14) - JUMP_OFFSET_MAX;
    }

    static int withOperandA(int instruction, int operandA) {
        return (instruction & ~(0xff << 6)) | operandA << 6;
    }

    static int withOperandB(int instruction, int operandB) {
        return (instruction & ~(0x1ff << 23)) | operandB << 23;
    }

    static int withOperandC(int instruction, int operandC) {
        return (instruction & ~(0x1ff << 14)) | operandC << 14;
    }

    static int withJumpOffset(int instruction, int jumpOffset) {
        return (instruction & 0x3fff) | (jumpOffset + JUMP_OFFSET_MAX) << 14;
    }

    /// Whether the instruction sets register A.
    static boolean writesRegisterA(int opcode) {
        return (OPCODES_WRITING_REGISTER_A >> opcode & 1) != 0;
    }

    /// Whether the instruction may skip the next one, which is a jump.
    static boolean isTest(int opcode) {
        return (TEST_OPCODES_MASK >> opcode & 1) != 0;
    }

    /// Packs a size into one byte, rounded up: three bits of mantissa, five of exponent.
    static int packTableSize(int size) {
        int exponent = 0;
        int mantissa = size;
        while (mantissa >= 16) {
            mantissa = (mantissa + 1) >> 1;
            exponent++;
        }
        return mantissa < 8 ? mantissa : (exponent + 1) << 3 | (mantissa - 8);
    }

    static int unpackTableSize(int packed) {
        int exponent = packed >> 3 & 31;
        return exponent == 0 ? packed : ((packed & 7) + 8) << (exponent - 1);
    }
}
