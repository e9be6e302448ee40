package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.NUMFIELDS_INVALID;

import io.redpoll.node.command.Call;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.Hashes;
import java.util.EnumSet;
import java.util.Set;

/// The syntax of Valkey: options, then FIELDS with all remaining arguments. An option may be repeated. Arguments are
/// checked before the type of the key, except for the time of HGETEX and HSETEX.
enum FieldsLastSyntax implements FieldSyntax {
    INSTANCE;

    @Override
    public FieldArguments parseHexpire(Call call, ExpiryForm form) {
        int keywordIndex = findKeyword(call, 3);
        var conditions = EnumSet.noneOf(FieldOption.class);
        for (int i = 3; i < keywordIndex; i++) {
            var condition = FieldOption.find(call.at(i), FieldOption.OF_HEXPIRE);
            if (condition == null) {
                throw CommandException.unsupportedOption(call.at(i));
            }
            conditions.add(condition);
        }
        if (conditions.contains(FieldOption.NX) && conditions.size() > 1) {
            throw CommandException.NX_WITH_OTHER_CONDITION;
        }
        if (conditions.contains(FieldOption.GT) && conditions.contains(FieldOption.LT)) {
            throw CommandException.GT_LT_CONFLICT;
        }
        var fields = parseFieldsAfter(call, keywordIndex, 1, NUMFIELDS_INVALID);
        parseUnixMs(call, form, 2);
        return new FieldArguments(fields, conditions, form, 2);
    }

    @Override
    public FieldArguments parseHgetex(Call call) {
        return parseOptionsAndFields(call, FieldOption.OF_HGETEX, 1);
    }

    @Override
    public FieldArguments parseHsetex(Call call) {
        return parseOptionsAndFields(call, FieldOption.OF_HSETEX, 2);
    }

    private static FieldArguments parseOptionsAndFields(
            Call call, Set<FieldOption> allowedOptions, int argumentsPerField) {
        int keywordIndex = findKeyword(call, 2);
        var given = EnumSet.noneOf(FieldOption.class);
        ExpiryForm form = null;
        int timeIndex = 0;
        var options = call.optionsFrom(2);
        while (options.next() && options.argumentIndex() < keywordIndex) {
            var option = FieldOption.find(options.currentArgument(), allowedOptions);
            if (option != null && (option.opposite() == option || !given.contains(option.opposite()))) {
                given.add(option);
            } else if (ExpiryParser.isFirstOrSameExpiryOption(call, options, Math.max(0, timeIndex - 1))
                    && options.argumentIndex() + 1 < keywordIndex) {
                form = ExpiryForm.fromCurrentOption(options);
                options.next();
                timeIndex = options.argumentIndex();
            } else {
                throw CommandException.SYNTAX;
            }
        }
        if (form != null && given.stream().anyMatch(FieldOption::excludesExpiryTime)) {
            throw CommandException.SYNTAX;
        }
        return new FieldArguments(
                parseFieldsAfter(call, keywordIndex, argumentsPerField, NUMFIELDS_INVALID), given, form, timeIndex);
    }

    @Override
    public FieldRange parseFields(Call call) {
        var fields = parseFieldsAfter(call, 2, 1, call.command().isWrite ? NUMFIELDS_INVALID : CommandException.SYNTAX);
        if (!call.at(2).is("FIELDS")) {
            throw CommandException.SYNTAX;
        }
        return fields;
    }

    private static int findKeyword(Call call, int firstIndex) {
        for (int i = firstIndex; i < call.count() - 1; i++) {
            if (call.at(i).is("FIELDS")) {
                return i;
            }
        }
        throw NUMFIELDS_INVALID;
    }

    private static FieldRange parseFieldsAfter(
            Call call, int keywordIndex, int argumentsPerField, CommandException errorIfCountDiffers) {
        long count = call.longAt(keywordIndex + 1);
        int remainingCount = call.count() - keywordIndex - 2;
        if (count < 1 || count > remainingCount || count * argumentsPerField != remainingCount) {
            throw errorIfCountDiffers;
        }
        return new FieldRange(call, keywordIndex + 2, (int) count, argumentsPerField);
    }

    @Override
    public long parseUnixMs(Call call, ExpiryForm form, int timeIndex) {
        long timeValue = call.longAt(timeIndex);
        if (timeValue < 0) {
            throw CommandException.invalidExpireTime(call.command().name);
        }
        return Math.min(ExpiryParser.toUnixMs(call, timeValue, form), Hashes.FIELD_EXPIRY_MS_MAX);
    }
}
