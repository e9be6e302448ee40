package io.redpoll.node.config;

/// A set of event classes: the value of `notify-keyspace-events`.
///
/// @param enabledClassBits see [EventClass#bitMask()]
public record EventClasses(int enabledClassBits) {
    public static final EventClasses NONE = new EventClasses(0);

    private static final char ALL_EVENTS_LETTER = 'A';

    /// Whether the set has a class.
    public boolean has(EventClass eventClass) {
        return (enabledClassBits & eventClass.bitMask()) != 0;
    }

    /// Whether events of the class are published at all.
    public boolean publishes(EventClass eventClass) {
        return has(eventClass) && hasChannels();
    }

    /// Whether the set has any kind of channel.
    public boolean hasChannels() {
        return has(EventClass.KEYSPACE) || has(EventClass.KEYEVENT) || hasSubkeyChannels();
    }

    /// Whether the set has a kind of channel that tells the fields of hashes.
    public boolean hasSubkeyChannels() {
        return has(EventClass.SUBKEYSPACE)
                || has(EventClass.SUBKEYEVENT)
                || has(EventClass.SUBKEYSPACE_ITEM)
                || has(EventClass.SUBKEYSPACE_EVENT);
    }

    /// Shortens a result of [#toString()] as servers without arrays do, which show `A` even if `a` is missing.
    public static String abbreviateWithoutArrays(String letters) {
        return letters.replace("g$lshzxetd", "A");
    }

    static SettingType<EventClasses> settingType() {
        return SettingType.of(EventClasses::parse, EventClasses::toString);
    }

    private static EventClasses parse(String word) throws ConfigException {
        int bits = 0;
        for (int i = 0; i < word.length(); i++) {
            int letterBits = bitsOfLetter(word.charAt(i));
            if (letterBits == 0) {
                throw new ConfigException("Invalid event class character. Use 'Ag$lshzxeKEtmdn'.");
            }
            bits |= letterBits;
        }
        return new EventClasses(bits);
    }

    private static int bitsOfLetter(char character) {
        int bits = 0;
        for (var eventClass : EventClass.values()) {
            if (eventClass.configLetter() == character
                    || (character == ALL_EVENTS_LETTER && eventClass.isIncludedInAllEventsFlag())) {
                bits |= eventClass.bitMask();
            }
        }
        return bits;
    }

    /// As in Redis: the classes in a fixed order, and most of them as `A` (notify.c, keyspaceEventsFlagsToString).
    /// Unlike Redis, which omits `n` after `A`, we show all classes that are set: see docs/differences.md.
    @Override
    public String toString() {
        var text = new StringBuilder();
        boolean hasAllEvents = (enabledClassBits & bitsOfLetter(ALL_EVENTS_LETTER)) == bitsOfLetter(ALL_EVENTS_LETTER);
        if (hasAllEvents) {
            text.append(ALL_EVENTS_LETTER);
        }
        for (var eventClass : EventClass.values()) {
            if (has(eventClass) && !(hasAllEvents && eventClass.isIncludedInAllEventsFlag())) {
                text.append(eventClass.configLetter());
            }
        }
        return text.toString();
    }
}
