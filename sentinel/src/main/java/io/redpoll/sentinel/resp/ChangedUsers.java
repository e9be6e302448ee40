package io.redpoll.sentinel.resp;

import io.redpoll.node.security.Users;
import io.redpoll.sentinel.config.SentinelRewrite;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;

/// Notes the users that ACL commands change, so that the next rewrite of sentinel.conf stores them.
///
/// Other users are not written. A line for the default user would override `requirepass` from then on.
final class ChangedUsers {
    private final Users users;
    private final SentinelRewrite configRewrite;
    private Map<String, List<String>> lastRulesByUser;

    ChangedUsers(Users users, SentinelRewrite configRewrite) {
        this.users = users;
        this.configRewrite = configRewrite;
        this.lastRulesByUser = rulesByUser();
    }

    synchronized void copyChangesToConfigRewrite() {
        var currentRulesByUser = rulesByUser();
        var userNames = new HashSet<>(lastRulesByUser.keySet());
        userNames.addAll(currentRulesByUser.keySet());
        for (var name : userNames) {
            var rules = currentRulesByUser.getOrDefault(name, List.of());
            if (!rules.equals(lastRulesByUser.get(name))) {
                configRewrite.setLine(List.of("user", name), rules);
            }
        }
        lastRulesByUser = currentRulesByUser;
    }

    private Map<String, List<String>> rulesByUser() {
        var rules = new HashMap<String, List<String>>();
        users.configLines().forEach(line -> rules.put(line.getFirst(), line.subList(1, line.size())));
        return rules;
    }
}
