package io.redpoll.node.replication.psync;

import static io.redpoll.node.replication.psync.ReplicaVersion.REDIS_7_4;

import io.redpoll.platform.bytes.Slice;

/// Writes the newer commands on hashes for older replicas. Only commands that have changed something are in the
/// journal, so their conditions are left out.
record HashTranslation(CommandOutput out, ReplicaVersion version, TranslationLog log) {
    private static final int FIELDS_PER_SCRIPT_MAX = 1_000;

    /// `HGETDEL key FIELDS numfields field …`
    void hgetdel(JournalledCommand command) {
        out.begin("HDEL", command.count() - 3).word(command.at(1)).words(command, 4, command.count());
    }

    /// `HPERSIST key FIELDS numfields field …`
    void hpersist(JournalledCommand command) {
        writeInBatches(Fallback.SKIP, command, 4, 1, 1, "HPERSIST");
    }

    /// `HPEXPIREAT key time FIELDS numfields field …`
    void hpexpireat(JournalledCommand command) {
        log.warnOfFieldExpiry();
        writeInBatches(Fallback.SKIP, command, 5, 1, 1, "HPEXPIREAT", command.keywordAt(2));
    }

    /// `HSETEX key [KEEPTTL|PXAT time] FIELDS numfields field value …`
    void hsetex(JournalledCommand command) {
        int fieldsIndex = command.indexOf("FIELDS", 2, command.count());
        int firstFieldIndex = fieldsIndex + 2;
        if (command.indexOf("KEEPTTL", 2, fieldsIndex) > 0) {
            writeInBatches(Fallback.HSETEX_KEEPTTL, command, firstFieldIndex, 2, 2, "HSETEX", "KEEPTTL");
            return;
        }
        out.begin("HSET", 1 + command.count() - firstFieldIndex)
                .word(command.at(1))
                .words(command, firstFieldIndex, command.count());
        int pxatIndex = command.indexOf("PXAT", 2, fieldsIndex);
        if (pxatIndex > 0) {
            if (version.isBefore(REDIS_7_4)) {
                log.warnOfFieldExpiry();
            }
            writeInBatches(
                    Fallback.SKIP, command, firstFieldIndex, 2, 1, "HPEXPIREAT", command.keywordAt(pxatIndex + 1));
        }
    }

    /// Sets the expiry time of one field.
    void expireField(Slice key, Slice field, long expiresAtMs) {
        if (version.isBefore(REDIS_7_4)) {
            log.warnOfFieldExpiry();
        }
        begin(Fallback.SKIP, key, "HPEXPIREAT", 6)
                .word(expiresAtMs)
                .word("FIELDS")
                .word(1)
                .word(field);
    }

    /// Writes `name key options FIELDS numfields …` as often as the number of fields requires.
    ///
    /// @param wordsPerField 2 if the command has values
    /// @param copiedWordsPerField 2 to copy the values
    private void writeInBatches(
            Fallback fallback,
            JournalledCommand command,
            int firstFieldIndex,
            int wordsPerField,
            int copiedWordsPerField,
            String name,
            String... options) {
        var key = command.at(1);
        for (int index = firstFieldIndex; index < command.count(); ) {
            int fieldCount = Math.min(FIELDS_PER_SCRIPT_MAX, (command.count() - index) / wordsPerField);
            begin(fallback, key, name, 4 + options.length + fieldCount * copiedWordsPerField);
            for (var option : options) {
                out.word(option);
            }
            out.word("FIELDS").word(fieldCount);
            for (int i = 0; i < fieldCount; i++, index += wordsPerField) {
                out.words(command, index, index + copiedWordsPerField);
            }
        }
    }

    private CommandOutput begin(Fallback fallback, Slice key, String name, int wordCount) {
        if (fallback == Fallback.SKIP && !version.isBefore(REDIS_7_4)) {
            return out.begin(name, wordCount - 1).word(key);
        }
        return out.beginFallback(fallback, key, name, wordCount).word(name).word(key);
    }
}
