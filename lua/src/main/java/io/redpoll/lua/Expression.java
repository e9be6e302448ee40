package io.redpoll.lua;

/// An expression whose code is not complete yet, so that its target register can still be chosen.
final class Expression {
    /// Ordered so that variables, from LOCAL to INDEXED, can be recognized by a comparison.
    enum Kind {
        VOID,
        NIL,
        TRUE,
        FALSE,
        /// `registerOrIndex` is the index of the constant.
        CONSTANT,
        NUMBER,
        /// `registerOrIndex` is the register of the variable.
        LOCAL,
        /// `registerOrIndex` is the index of the upvalue.
        UPVALUE,
        /// `registerOrIndex` is the index of the constant that holds the variable's name.
        GLOBAL,
        /// `registerOrIndex` is the register of the table, and `keyOperand` is the register or constant of the
        /// key.
        INDEXED,
        /// `registerOrIndex` is the index of the jump instruction.
        JUMP,
        /// `registerOrIndex` is the index of an instruction whose target register can still be chosen.
        RELOCATABLE,
        /// `registerOrIndex` is the register that holds the value.
        FIXED,
        /// `registerOrIndex` is the index of the CALL instruction.
        CALL,
        /// `registerOrIndex` is the index of the VARARG instruction.
        VARARG
    }

    Kind kind = Kind.VOID;
    int registerOrIndex;
    int keyOperand;
    double numberValue;
    /// The lists of jumps that leave the expression when it is true, and when it is false.
    int jumpListIfTrue = CodeBuffer.NO_JUMP;

    int jumpListIfFalse = CodeBuffer.NO_JUMP;

    Expression set(Kind newKind, int newRegisterOrIndex) {
        kind = newKind;
        registerOrIndex = newRegisterOrIndex;
        jumpListIfTrue = CodeBuffer.NO_JUMP;
        jumpListIfFalse = CodeBuffer.NO_JUMP;
        return this;
    }

    void set(Expression other) {
        kind = other.kind;
        registerOrIndex = other.registerOrIndex;
        keyOperand = other.keyOperand;
        numberValue = other.numberValue;
        jumpListIfTrue = other.jumpListIfTrue;
        jumpListIfFalse = other.jumpListIfFalse;
    }

    boolean hasJumps() {
        return jumpListIfTrue != jumpListIfFalse;
    }

    boolean isNumberLiteral() {
        return kind == Kind.NUMBER && jumpListIfTrue == CodeBuffer.NO_JUMP && jumpListIfFalse == CodeBuffer.NO_JUMP;
    }

    boolean mayHaveMultipleResults() {
        return kind == Kind.CALL || kind == Kind.VARARG;
    }
}
