package io.redpoll.node.rdb;

/// The opcodes of an RDB file: bytes that appear in place of a value's type and introduce other data (Redis's rdb.h).
public final class RdbOpcode {
    /// The numbers from here on are opcodes, known or not. Servers count them down from 255, and types up from 0.
    static final int OPCODE_MIN = 200;

    /// Followed by the data that modules have attached to the next key (Redis 8.6): a count, and for each class of
    /// data a descriptor of four bytes and [items][RdbModules].
    static final int MODULE_KEY_METADATA = 243;

    /// In a file of Valkey 9, followed by the name of a slot migration, a count, and that many ranges of slots.
    static final int SLOT_IMPORT = 243;
    /// Followed by three lengths: a slot, its number of keys, and how many of them expire (Redis 7.4, Valkey 8).
    static final int SLOT_INFO = 244;

    /// A library of functions, as a string.
    public static final int FUNCTION_LIBRARY = 245;

    /// A function in the format of release candidates of Redis 7.0.
    static final int FUNCTION_PRE_GA = 246;

    /// Followed by [data of a module][RdbModules] that belongs to no key.
    static final int MODULE_AUX = 247;

    /// Followed by a length: the idle time of the next key, in seconds.
    public static final int IDLE_SECONDS = 248;

    /// Followed by a byte: how often the next key is used (its LFU counter).
    public static final int LFU_FREQUENCY = 249;

    /// Followed by two strings: the name and the value of a metadata field of the file.
    public static final int AUX_FIELD = 250;

    /// Followed by two lengths: the number of keys in the database, and how many of them expire.
    public static final int RESIZE_DATABASE = 251;

    /// Followed by eight bytes: when the next key expires, in milliseconds since 1970.
    public static final int EXPIRES_MS = 252;

    /// Followed by four bytes: the time of expiry in seconds.
    static final int EXPIRES_SECONDS = 253;

    /// Followed by a length: the number of the database that the next keys belong to.
    public static final int SELECT_DATABASE = 254;

    /// The end of the file, except for its checksum.
    public static final int END_OF_FILE = 255;

    private RdbOpcode() {}
}
