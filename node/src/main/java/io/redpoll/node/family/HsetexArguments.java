package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.JournalKeywords;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.Strings;

/// The arguments of HSETEX: fields and their values, when they expire, and the condition.
final class HsetexArguments {
    private final Call call;
    private boolean requiresMissingKey;
    private boolean requiresExistingKey;
    private boolean requiresMissingFields;
    private boolean requiresExistingFields;
    private boolean keepsExpiry;
    private long expiresAtMs = Strings.NO_EXPIRY;
    private final int firstFieldIndex;

    /// @throws CommandException if the arguments are not valid
    HsetexArguments(Call call) {
        this.call = call;
        var options = call.optionsFrom(2);
        while (options.next() && !options.is("FIELDS")) {
            if (options.is("NX") || options.is("XX")) {
                if (requiresMissingKey || requiresExistingKey) {
                    throw CommandException.SYNTAX;
                }
                requiresMissingKey = options.is("NX");
                requiresExistingKey = !requiresMissingKey;
            } else if (options.is("FNX") || options.is("FXX")) {
                if (requiresMissingFields || requiresExistingFields) {
                    throw CommandException.FXX_FNX_CONFLICT;
                }
                requiresMissingFields = options.is("FNX");
                requiresExistingFields = !requiresMissingFields;
            } else if (options.is("KEEPTTL") || ExpiryParser.isExpiryOption(options)) {
                if (keepsExpiry || hasExpiry()) {
                    throw CommandException.FIELD_EXPIRY_OPTIONS_CONFLICT;
                }
                keepsExpiry = options.is("KEEPTTL");
                expiresAtMs = keepsExpiry ? expiresAtMs : HashExpiryCommands.parseExpiryMs(call, options);
            } else {
                throw CommandException.error("unknown argument: " + options.currentArgument());
            }
        }
        firstFieldIndex = parseFirstFieldIndex(call, options);
    }

    private static int parseFirstFieldIndex(Call call, Options options) {
        if (!options.hasArgumentsLeft(3)) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var numfields = options.value();
        if (!numfields.isLong() || numfields.toLong() < 1 || numfields.toLong() > Integer.MAX_VALUE) {
            throw CommandException.NUMFIELDS_TO_SET_NOT_POSITIVE;
        }
        int firstIndex = options.argumentIndex() + 1;
        if (call.count() - firstIndex != 2 * numfields.toLong()) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        return firstIndex;
    }

    private boolean hasExpiry() {
        return expiresAtMs != Strings.NO_EXPIRY;
    }

    /// Whether the condition holds for the opened hash.
    boolean conditionHolds(Hashes hash, boolean keyExists) {
        if ((requiresMissingKey && keyExists) || (requiresExistingKey && !keyExists)) {
            return false;
        }
        for (int i = firstFieldIndex; (requiresMissingFields || requiresExistingFields) && i < call.count(); i += 2) {
            if (hash.has(call.at(i)) != requiresExistingFields) {
                return false;
            }
        }
        return true;
    }

    /// Sets the fields, journals the change and notifies other clients.
    void setFields(Hashes hash) {
        for (int i = firstFieldIndex; i < call.count(); i += 2) {
            if (keepsExpiry || hasExpiry()) {
                hash.putKeepingExpiry(call.at(i), call.at(i + 1));
            } else {
                hash.put(call.at(i), call.at(i + 1));
            }
        }
        if (!hasExpiry()) {
            hash.finishChanges(Event.HSET);
            journalHsetex();
            return;
        }
        for (int i = firstFieldIndex; i < call.count(); i += 2) {
            if (hash.has(call.at(i))) {
                HashExpiryCommands.expireOrDeleteField(call, hash, call.at(i), expiresAtMs);
            }
        }
        if (expiresAtMs <= call.nowMs()) {
            hash.finishChanges(Event.HSET, Event.HDEL);
            journalHdel();
        } else {
            hash.finishChanges(Event.HSET, Event.HEXPIRE);
            journalHsetex();
        }
    }

    private void journalHsetex() {
        var journalRecord =
                call.journalAs(4 + (keepsExpiry ? 1 : 0) + (hasExpiry() ? 2 : 0) + call.count() - firstFieldIndex);
        journalRecord.bulk(JournalKeywords.HSETEX);
        journalRecord.bulk(call.at(1));
        if (keepsExpiry) {
            journalRecord.bulk(JournalKeywords.KEEPTTL);
        }
        if (hasExpiry()) {
            journalRecord.bulk(JournalKeywords.PXAT);
            journalRecord.bulk(expiresAtMs);
        }
        journalRecord.bulk(JournalKeywords.FIELDS);
        journalRecord.bulk((call.count() - firstFieldIndex) / 2);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            journalRecord.bulk(call.at(i));
        }
    }

    private void journalHdel() {
        var journalRecord = call.journalAs(2 + (call.count() - firstFieldIndex) / 2);
        journalRecord.bulk(JournalKeywords.HDEL);
        journalRecord.bulk(call.at(1));
        for (int i = firstFieldIndex; i < call.count(); i += 2) {
            journalRecord.bulk(call.at(i));
        }
    }
}
