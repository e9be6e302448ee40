package io.redpoll.node.regex;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongConsumer;

/// The instructions of a nondeterministic automaton. A match is a path from the first instruction to the end.
///
/// An instruction is an `int`: the operand, and the operation in the lowest three bits. Jumps are relative, so that
/// instructions can be moved and copied.
final class Program {
    /// Consumes the byte that is the operand.
    static final int BYTE = 0;

    /// Consumes a byte of [#byteClass(int)].
    static final int CLASS = 1;

    /// Continues if [#anchor(int)] holds.
    static final int ANCHOR = 2;

    static final int JUMP = 3;

    /// Jumps, and also continues.
    static final int FORK = 4;

    static final int UNLIMITED = -1;

    /// Nested repetitions multiply the size.
    private static final int SIZE_MAX = 1 << 16;

    private static final int OPERATION_BITS = 3;
    private static final int HEAP_BYTES_PER_CLASS = 80;

    private static final List<Anchor> ANCHORS = List.of(Anchor.values());

    private final LongConsumer onWork;
    private final List<BitSet> byteClasses = new ArrayList<>();
    private int[] instructions = new int[16];
    private int size;

    /// @param onWork gets the number of instructions that are copied
    Program(LongConsumer onWork) {
        this.onWork = onWork;
    }

    int size() {
        return size;
    }

    int operation(int at) {
        return instructions[at] & ((1 << OPERATION_BITS) - 1);
    }

    int operand(int at) {
        return instructions[at] >> OPERATION_BITS;
    }

    BitSet byteClass(int at) {
        return byteClasses.get(operand(at));
    }

    Anchor anchor(int at) {
        return ANCHORS.get(operand(at));
    }

    long heapBytes() {
        return (long) Integer.BYTES * instructions.length + (long) HEAP_BYTES_PER_CLASS * byteClasses.size();
    }

    void add(int operation, int operand) throws RegexException {
        insert(size, operation, operand);
    }

    void addAnchor(Anchor anchor) throws RegexException {
        add(ANCHOR, ANCHORS.indexOf(anchor));
    }

    void addClass(BitSet bytes) throws RegexException {
        add(CLASS, byteClasses.size());
        byteClasses.add(bytes);
    }

    /// No jump may cross the position.
    void insert(int at, int operation, int operand) throws RegexException {
        grow(1);
        System.arraycopy(instructions, at, instructions, at + 1, size - 1 - at);
        instructions[at] = operand << OPERATION_BITS | operation;
        onWork.accept(size - at);
    }

    /// Makes the instruction at a position a jump to the current end.
    void jumpToEnd(int at) {
        instructions[at] = (size - at) << OPERATION_BITS | JUMP;
    }

    /// Repeats the instructions from a position on.
    ///
    /// @param max may be [#UNLIMITED]
    void repeat(int from, int min, int max) throws RegexException {
        int[] body = Arrays.copyOfRange(instructions, from, size);
        size = from;
        for (int i = 0; i < min; i++) {
            addAll(body);
        }
        for (int i = min; i < (max == UNLIMITED ? 1 : max); i++) {
            add(FORK, body.length + (max == UNLIMITED ? 2 : 1));
            addAll(body);
        }
        if (max == UNLIMITED) {
            add(FORK, -body.length);
        }
    }

    private void addAll(int[] more) throws RegexException {
        grow(more.length);
        System.arraycopy(more, 0, instructions, size - more.length, more.length);
        onWork.accept(1 + more.length);
    }

    private void grow(int count) throws RegexException {
        if (size + count > SIZE_MAX) {
            throw RegexException.tooLarge();
        }
        size += count;
        if (size > instructions.length) {
            instructions = Arrays.copyOf(instructions, Math.min(2 * size, SIZE_MAX));
        }
    }
}
