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

    private static int parseFirstFieldIndex(Call call, Options fields) {
        if (!fields.hasArgumentsLeft(3)) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var count = fields.value();
        if (!count.isLong() || count.toLong() < 1 || count.toLong() > Integer.MAX_VALUE) {
            throw CommandException.NUMFIELDS_TO_SET_NOT_POSITIVE;
        }
        int first = fields.argumentIndex() + 1;
        if (call.count() - first != 2 * count.toLong()) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        return first;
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
        var record = call.journalAs(4 + (keepsExpiry ? 1 : 0) + (hasExpiry() ? 2 : 0) + call.count() - firstFieldIndex);
        record.bulk(JournalKeywords.HSETEX);
        record.bulk(call.at(1));
        if (keepsExpiry) {
            record.bulk(JournalKeywords.KEEPTTL);
        }
        if (hasExpiry()) {
            record.bulk(JournalKeywords.PXAT);
            record.bulk(expiresAtMs);
        }
        record.bulk(JournalKeywords.FIELDS);
        record.bulk((call.count() - firstFieldIndex) / 2);
        for (int i = firstFieldIndex; i < call.count(); i++) {
            record.bulk(call.at(i));
        }
    }

    private void journalHdel() {
        var record = call.journalAs(2 + (call.count() - firstFieldIndex) / 2);
        record.bulk(JournalKeywords.HDEL);
        record.bulk(call.at(1));
        for (int i = firstFieldIndex; i < call.count(); i += 2) {
            record.bulk(call.at(i));
        }
    }
}
