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
    private final SentinelRewrite file;
    private Map<String, List<String>> last;

    ChangedUsers(Users users, SentinelRewrite file) {
        this.users = users;
        this.file = file;
        this.last = rules();
    }

    synchronized void record() {
        var now = rules();
        var names = new HashSet<>(last.keySet());
        names.addAll(now.keySet());
        for (var name : names) {
            var rules = now.getOrDefault(name, List.of());
            if (!rules.equals(last.get(name))) {
                file.set(List.of("user", name), rules);
            }
        }
        last = now;
    }

    private Map<String, List<String>> rules() {
        var rules = new HashMap<String, List<String>>();
        users.configLines().forEach(line -> rules.put(line.getFirst(), line.subList(1, line.size())));
        return rules;
    }
}
