package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.store.Strings;

/// Parses the commands that have the keyword FIELDS. The dialects differ in the order of arguments, in their errors,
/// and in which mistake they report first.
///
/// All methods throw a `CommandException` for invalid arguments.
interface FieldSyntax {
    /// The syntax of the node's dialect. The commands of a master or a file are accepted in any dialect.
    static FieldSyntax of(Call call) {
        return call.dialect().has(Behavior.FIELDS_COME_LAST) && !call.cannotBeRefused()
                ? FieldsLastSyntax.INSTANCE
                : FreeOrderFieldSyntax.INSTANCE;
    }

    /// Parses HEXPIRE or a variant, and checks its time.
    FieldArguments parseHexpire(Call call, ExpiryForm form);

    FieldArguments parseHgetex(Call call);

    FieldArguments parseHsetex(Call call);

    /// Parses a command without options, such as HTTL.
    FieldRange parseFields(Call call);

    /// The argument at `timeIndex` in milliseconds since 1970.
    long parseUnixMs(Call call, ExpiryForm form, int timeIndex);

    /// The expiry time of a call in milliseconds since 1970, or [Strings#NO_EXPIRY].
    default long expiresAtMs(Call call, FieldArguments arguments) {
        var form = arguments.expiryForm();
        return form == null ? Strings.NO_EXPIRY : parseUnixMs(call, form, arguments.timeIndex());
    }
}
