package io.redpoll.node.config;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/// Settings of users and their permissions.
///
/// @param userRuleLines a name and its rules for each line that defines a user
/// @param aclFile where users are kept instead; empty for none
/// @param allowsAllChannelsByDefault `acl-pubsub-default`: whether new users may use every channel
/// @param aclLogEntriesMax `acllog-max-len`
/// @param auditLogFile `audit-log`: the file for logins, refusals and administrative commands; empty for none; our own
///     directive
public record AclConfig(
        List<List<String>> userRuleLines,
        String aclFile,
        boolean allowsAllChannelsByDefault,
        int aclLogEntriesMax,
        String auditLogFile) {
    static final Settings ALL = new Settings();
    static final Setting<List<List<String>>> USER =
            ALL.add("user", new Users(), List.of()).immutable().onlyInFile();
    static final Setting<String> ACLFILE = ALL.text("aclfile", "").immutable();
    static final Setting<String> ACL_PUBSUB_DEFAULT =
            ALL.choice("acl-pubsub-default", "resetchannels", "allchannels", "resetchannels");
    static final Setting<Integer> ACLLOG_MAX_LEN = ALL.number("acllog-max-len", 128, 0, Integer.MAX_VALUE);
    static final Setting<String> AUDIT_LOG = ALL.text("audit-log", "").immutableButAllowSameValue();

    /// The settings as they are now.
    public static AclConfig of(Config config) {
        return new AclConfig(
                config.get(USER),
                config.get(ACLFILE),
                config.get(ACL_PUBSUB_DEFAULT).equals("allchannels"),
                config.get(ACLLOG_MAX_LEN),
                config.get(AUDIT_LOG));
    }

    /// Makes CONFIG REWRITE write the users as commands have changed them.
    public static void storeUsersForRewrite(Config config, List<List<String>> users) {
        config.setWithoutNotifying(USER, users);
    }

    /// Sorts the users by name, so that a start with thousands of them finds duplicates quickly.
    private static final class Users implements SettingType<List<List<String>>> {
        @Override
        public List<List<String>> parse(List<String> words) throws ConfigException {
            if (words.isEmpty()) {
                throw new ConfigException("wrong number of arguments");
            }
            return List.of(List.copyOf(words));
        }

        @Override
        public List<List<String>> applyLine(List<List<String>> previousUsers, List<String> words, boolean isFirstLine)
                throws ConfigException {
            var userLine = parse(words).getFirst();
            int searchResult = Collections.binarySearch(previousUsers, userLine, Comparator.comparing(List::getFirst));
            if (searchResult >= 0) {
                throw new ConfigException("Duplicate user '" + words.getFirst()
                        + "' found. A user can only be defined once in config files");
            }
            var sortedUsers = new ArrayList<>(previousUsers);
            sortedUsers.add(-searchResult - 1, userLine);
            return Collections.unmodifiableList(sortedUsers);
        }

        @Override
        public String format(List<List<String>> value) {
            return String.join(" ", configLines(value));
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }

        @Override
        public List<String> configLines(List<List<String>> value) {
            return value.stream()
                    .map(words -> String.join(
                            " ", words.stream().map(ConfigWords::quoteIfNeeded).toList()))
                    .toList();
        }
    }
}
