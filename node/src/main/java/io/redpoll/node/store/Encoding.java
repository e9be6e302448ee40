package io.redpoll.node.store;

/// How the value of a record is encoded: the numbers in the records' headers.
final class Encoding {
    /// A string's bytes.
    static final int PLAIN = 0;

    /// A [Listpack] in the record.
    static final int LISTPACK = 1;

    /// An [Intset] in the record.
    static final int INTSET = 2;

    /// A [MemberTable]'s root in the record.
    static final int TABLE = 3;

    /// A [MemberTable]'s root, then a [CountedTree]'s.
    static final int SKIPLIST = 4;

    /// A chain of listpacks.
    static final int QUICKLIST = 5;

    /// A stream's root.
    static final int STREAM = 6;

    /// A [MemberTable]'s root in the record, with [expiry times][FieldTimes]: a hash with fields that expire.
    static final int TABLE_WITH_EXPIRY = 7;

    /// The bytes of a string that was changed in place. Redis stores such a string separately from its object, even if
    /// it is short, which OBJECT ENCODING shows.
    static final int EDITED_STRING = 8;

    /// The address of the root of a [module type's][ModuleValueType] value.
    static final int MODULE = 9;

    /// The bytes of a string that is the result of a floating-point addition. Redis stores it as text, even if it is a
    /// whole number, which OBJECT ENCODING shows.
    static final int FLOAT_STRING = 10;

    private static final int ENCODING_SHIFT = 4;

    private Encoding() {}

    /// Type and encoding as one number, which is stored in a record's header.
    static int kind(int type, int encoding) {
        return type | (encoding << ENCODING_SHIFT);
    }

    /// Whether values with this encoding point to blocks outside their record.
    static boolean hasExternalBlocks(int encoding) {
        return encoding >= TABLE && encoding != EDITED_STRING && encoding != FLOAT_STRING;
    }

    static int typeOfKind(int kind) {
        return kind & 15;
    }

    static int encodingOfKind(int kind) {
        return kind >>> ENCODING_SHIFT;
    }
}
