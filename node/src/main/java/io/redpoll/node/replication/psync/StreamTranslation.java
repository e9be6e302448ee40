package io.redpoll.node.replication.psync;

import io.redpoll.platform.bytes.Slice;

/// Writes the newer commands on streams for older replicas. Redis 8.2 has added the policies KEEPREF,
/// DELREF and ACKED for the entries that consumer groups refer to.
record StreamTranslation(CommandOutput out) {
    private static final int IDS_PER_SCRIPT_MAX = 1_000;
    private static final String KEEPREF = "KEEPREF";

    /// A replica that knows this command knows the policies.
    static final String REDIS_8_2_COMMAND = "XDELEX";

    /// The options of XADD or XTRIM.
    ///
    /// @param policy empty if none is given
    /// @param strategy MAXLEN, MINID, or empty
    /// @param limit empty if none applies
    /// @param endIndex the index after the options
    record TrimOptions(
            String policy, String strategy, boolean isApproximate, Slice threshold, String limit, int endIndex) {
        static TrimOptions parse(JournalledCommand command) {
            var policy = "";
            var strategy = "";
            boolean isApproximate = false;
            var threshold = new Slice();
            var limit = "";
            int index = 2;
            options:
            for (; index < command.count(); index++) {
                var word = command.keywordAt(index);
                switch (word) {
                    case KEEPREF, "DELREF", "ACKED" -> policy = word;
                    case "MAXLEN", "MINID" -> {
                        strategy = word;
                        threshold = command.at(++index);
                        isApproximate = threshold.is("~");
                        if (isApproximate || threshold.is("=")) {
                            threshold = command.at(++index);
                        }
                    }
                    case "LIMIT" -> limit = command.keywordAt(++index);
                    case "NOMKSTREAM" -> {}
                    default -> {
                        break options;
                    }
                }
            }
            return new TrimOptions(policy, strategy, isApproximate, threshold, isApproximate ? limit : "", index);
        }

        boolean hasPolicy() {
            return !policy.isEmpty();
        }
    }

    /// Leaves out ENTRIESREAD, which Redis 6.2 does not know.
    void xgroup(JournalledCommand command) {
        boolean createsStream = command.indexOf("MKSTREAM", 5, command.count()) > 0;
        int wordCount = Math.min(5, command.count());
        out.beginWords(wordCount + (createsStream ? 1 : 0)).words(command, 0, wordCount);
        if (createsStream) {
            out.word("MKSTREAM");
        }
    }

    /// Leaves out the options, which Redis 6.2 does not know.
    void xsetid(JournalledCommand command) {
        out.beginWords(3).words(command, 0, 3);
    }

    void xadd(JournalledCommand command) {
        var options = TrimOptions.parse(command);
        out.begin("XADD", 1 + command.count() - options.endIndex)
                .word(command.at(1))
                .words(command, options.endIndex, command.count());
        if (!options.strategy.isEmpty()) {
            xtrim(command);
        }
    }

    /// Writes the trim of XTRIM or XADD.
    void xtrim(JournalledCommand command) {
        var options = TrimOptions.parse(command);
        var key = command.at(1);
        int limitWordCount = options.limit.isEmpty() ? 0 : 2;
        if (options.policy.equals(KEEPREF)) {
            out.begin("XTRIM", 4 + limitWordCount).word(key);
        } else {
            out.beginFallback(Fallback.XTRIM, key, REDIS_8_2_COMMAND, 6 + limitWordCount)
                    .word("XTRIM")
                    .word(key)
                    .word(options.policy);
        }
        out.word(options.strategy).word(options.isApproximate ? "~" : "=").word(options.threshold);
        if (limitWordCount > 0) {
            out.word("LIMIT").word(options.limit);
        }
    }

    /// `XDELEX key [policy] IDS numids id …`, or XACKDEL, which has a group after the key. The policy may also
    /// follow the ids.
    void xdelexOrXackdel(JournalledCommand command) {
        boolean hasGroup = command.name().equals("XACKDEL");
        int optionsIndex = hasGroup ? 3 : 2;
        var policy = KEEPREF;
        int firstIdIndex = 0;
        int idsEndIndex = 0;
        for (int i = optionsIndex; i < command.count(); i++) {
            if (command.at(i).is("IDS")) {
                firstIdIndex = i + 2;
                idsEndIndex = firstIdIndex + (int) command.at(i + 1).toLong();
                i = idsEndIndex - 1;
            } else {
                policy = command.keywordAt(i);
            }
        }
        var name = command.name();
        var key = command.at(1);
        if (!hasGroup && policy.equals(KEEPREF)) {
            out.begin("XDEL", 1 + idsEndIndex - firstIdIndex).word(key).words(command, firstIdIndex, idsEndIndex);
            return;
        }
        var group = hasGroup ? command.at(2) : null;
        for (int index = firstIdIndex; index < idsEndIndex; index += IDS_PER_SCRIPT_MAX) {
            int idCount = Math.min(IDS_PER_SCRIPT_MAX, idsEndIndex - index);
            out.beginFallback(Fallback.XDELEX_OR_XACKDEL, key, REDIS_8_2_COMMAND, optionsIndex + 3 + idCount)
                    .word(name)
                    .word(key);
            if (group != null) {
                out.word(group);
            }
            out.word(policy).word("IDS").word(idCount).words(command, index, index + idCount);
        }
    }
}
