package io.redpoll.node.config;

/// A set of event classes: the value of `notify-keyspace-events`.
///
/// @param bits see [EventClass#bit()]
public record EventClasses(int bits) {
    public static final EventClasses NONE = new EventClasses(0);

    private static final char ALL_CLASSES_ALIAS = 'A';

    /// Whether the set has a class.
    public boolean has(EventClass type) {
        return (bits & type.bit()) != 0;
    }

    /// Whether events of the class are published at all.
    public boolean publishes(EventClass type) {
        return has(type) && (has(EventClass.KEYSPACE) || has(EventClass.KEYEVENT));
    }

    static SettingType<EventClasses> settingType() {
        return SettingType.of(EventClasses::parse, EventClasses::toString);
    }

    private static EventClasses parse(String word) throws ConfigException {
        int bits = 0;
        for (int i = 0; i < word.length(); i++) {
            int found = bitsOf(word.charAt(i));
            if (found == 0) {
                throw new ConfigException("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
            }
            bits |= found;
        }
        return new EventClasses(bits);
    }

    private static int bitsOf(char character) {
        int bits = 0;
        for (var type : EventClass.values()) {
            if (type.character() == character || (character == ALL_CLASSES_ALIAS && type.isInAliasA())) {
                bits |= type.bit();
            }
        }
        return bits;
    }

    /// As in Redis: the classes in a fixed order, and most of them as `A` (notify.c, keyspaceEventsFlagsToString).
    /// Unlike Redis, which omits `n` after `A`, we show all classes that are set: see docs/differences.md.
    @Override
    public String toString() {
        var text = new StringBuilder();
        boolean all = (bits & bitsOf(ALL_CLASSES_ALIAS)) == bitsOf(ALL_CLASSES_ALIAS);
        if (all) {
            text.append(ALL_CLASSES_ALIAS);
        }
        for (var type : EventClass.values()) {
            if (has(type) && !(all && type.isInAliasA())) {
                text.append(type.character());
            }
        }
        return text.toString();
    }
}
