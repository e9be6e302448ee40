package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Hashes;
import io.redpoll.node.store.Type;
import io.redpoll.platform.bytes.Slice;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The syntax of Redis: options may come before and after the fields. The type of the key is checked first, except in
/// HSETEX.
///
/// A master or a file may also have what only Valkey accepts: repeated options, several conditions, later times, and
/// any word in place of FIELDS in a command without options.
enum FreeOrderFieldSyntax implements FieldSyntax {
    INSTANCE;

    @Override
    public FieldArguments parseHexpire(Call call, ExpiryForm form) {
        try {
            parseUnixMs(call, form, 2);
            return parseConditionsAndFields(call, form);
        } catch (CommandException e) {
            throw unlessWrongType(call, e);
        }
    }

    private static FieldArguments parseConditionsAndFields(Call call, ExpiryForm form) {
        var conditions = EnumSet.noneOf(FieldOption.class);
        FieldRange fields = null;
        for (int i = 3; i < call.count(); ) {
            if (!call.at(i).is("FIELDS")) {
                conditions.add(requireOption(call.at(i++), FieldOption.OF_HEXPIRE));
                continue;
            }
            if (fields == null && i + 2 >= call.count()) {
                throw CommandException.error("FIELDS requires at least numfields and one field argument");
            }
            fields = parseFieldsAfter(call, i, 1, fields, CommandException.NUMFIELDS_TO_EXPIRE_NOT_POSITIVE);
            i = fields.endIndex();
        }
        var arguments = new FieldArguments(requireFields(fields), conditions, form, 2);
        if (conditions.size() > 1 && !call.cannotBeRefused()) {
            throw CommandException.error("Multiple condition flags specified");
        }
        return arguments;
    }

    @Override
    public FieldArguments parseHgetex(Call call) {
        try {
            return parseOptionsAndFields(call, FieldOption.OF_HGETEX, 1, CommandException.HGETEX_EXPIRY_CONFLICT);
        } catch (CommandException e) {
            throw unlessWrongType(call, e);
        }
    }

    @Override
    public FieldArguments parseHsetex(Call call) {
        return parseOptionsAndFields(call, FieldOption.OF_HSETEX, 2, CommandException.FIELD_EXPIRY_OPTIONS_CONFLICT);
    }

    private FieldArguments parseOptionsAndFields(
            Call call, Set<FieldOption> allowedOptions, int argumentsPerField, CommandException errorIfSecondExpiry) {
        var given = EnumSet.noneOf(FieldOption.class);
        FieldRange fields = null;
        ExpiryForm form = null;
        int timeIndex = 0;
        boolean hasExpiryOption = false;
        for (var options = call.optionsFrom(2); options.next(); ) {
            if (options.is("FIELDS")) {
                fields = parseFieldsAfter(
                        call,
                        options.argumentIndex(),
                        argumentsPerField,
                        fields,
                        CommandException.NUMFIELDS_TO_SET_NOT_POSITIVE);
                options = call.optionsFrom(fields.endIndex());
                continue;
            }
            var option = ExpiryParser.isExpiryOption(options)
                    ? null
                    : requireOption(options.currentArgument(), allowedOptions);
            boolean isExpiryOption = option == null || option.excludesExpiryTime();
            if (isExpiryOption && hasExpiryOption && !call.cannotBeRefused()) {
                throw errorIfSecondExpiry;
            }
            hasExpiryOption |= isExpiryOption;
            if (option != null) {
                addOption(call, option, given);
                continue;
            }
            form = ExpiryForm.fromCurrentOption(options);
            if (!options.next()) {
                throw CommandException.MISSING_EXPIRE;
            }
            timeIndex = options.argumentIndex();
            if (!call.cannotBeRefused()) {
                parseUnixMs(call, form, timeIndex);
            }
        }
        return new FieldArguments(requireFields(fields), given, form, timeIndex);
    }

    private static FieldOption requireOption(Slice word, Set<FieldOption> allowedOptions) {
        var option = FieldOption.find(word, allowedOptions);
        if (option == null) {
            throw CommandException.quoting("ERR unknown argument: %s", word);
        }
        return option;
    }

    private static void addOption(Call call, FieldOption option, Set<FieldOption> given) {
        if ((given.contains(option) || given.contains(option.opposite())) && !call.cannotBeRefused()) {
            throw option == FieldOption.FNX || option == FieldOption.FXX
                    ? CommandException.FXX_FNX_CONFLICT
                    : CommandException.SYNTAX;
        }
        given.add(option);
    }

    /// @param earlierFields null unless the call has had FIELDS before
    private static FieldRange parseFieldsAfter(
            Call call,
            int keywordIndex,
            int argumentsPerField,
            @Nullable FieldRange earlierFields,
            CommandException errorIfNotPositive) {
        if (earlierFields != null) {
            throw CommandException.error("FIELDS keyword specified multiple times");
        }
        if (keywordIndex + 1 == call.count()) {
            throw CommandException.wrongNumberOfArguments(call.command().name);
        }
        var numfields = call.at(keywordIndex + 1);
        long count = numfields.isLong() ? numfields.toLong() : 0;
        if (count < 1 || count > Integer.MAX_VALUE) {
            throw errorIfNotPositive;
        }
        if (keywordIndex + 2 + count * argumentsPerField > call.count()) {
            throw CommandException.error("wrong number of arguments");
        }
        return new FieldRange(call, keywordIndex + 2, (int) count, argumentsPerField);
    }

    private static FieldRange requireFields(@Nullable FieldRange fields) {
        if (fields == null) {
            throw CommandException.error("missing FIELDS argument");
        }
        return fields;
    }

    @Override
    public FieldRange parseFields(Call call) {
        if (!call.at(2).is("FIELDS") && !call.cannotBeRefused()) {
            throw unlessWrongType(call, CommandException.FIELDS_KEYWORD_MISSING);
        }
        var numfields = call.at(3);
        if (!numfields.isLong() || numfields.toLong() < 1) {
            throw unlessWrongType(call, CommandException.NUMFIELDS_NOT_POSITIVE);
        }
        if (numfields.toLong() != call.count() - 4) {
            throw unlessWrongType(call, CommandException.NUMFIELDS_MISMATCH);
        }
        return new FieldRange(call, 4, call.count() - 4, 1);
    }

    /// The error for a key of another type if there is one, otherwise the given error.
    private static CommandException unlessWrongType(Call call, CommandException error) {
        int type = call.keys().type(call.at(1));
        return type == Type.NONE || type == Type.HASH ? error : CommandException.WRONG_TYPE;
    }

    @Override
    public long parseUnixMs(Call call, ExpiryForm form, int timeIndex) {
        long timeValue = call.longAt(timeIndex);
        if (timeValue < 0) {
            throw CommandException.NEGATIVE_EXPIRE;
        }
        long expiresAtMs = ExpiryParser.toUnixMs(call, timeValue, form);
        if (expiresAtMs > Hashes.FIELD_EXPIRY_MS_MAX && !call.cannotBeRefused()) {
            throw CommandException.invalidExpireTime(call.command().name);
        }
        return Math.min(expiresAtMs, Hashes.FIELD_EXPIRY_MS_MAX);
    }
}
