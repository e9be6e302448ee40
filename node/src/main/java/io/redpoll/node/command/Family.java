package io.redpoll.node.command;

import java.util.Set;

/// Commands that belong together: a final class with a [Command] field and a method of the same name for each.
///
/// [CommandTable#of] collects the fields.
public interface Family {
    /// The group of the command reference that these commands belong to. It determines their ACL category.
    default Group group() {
        return Group.GENERIC;
    }

    /// A family without some of its commands.
    record Without(Family fullFamily, Set<String> excludedNames) implements Family {
        @Override
        public Group group() {
            return fullFamily.group();
        }
    }
}
