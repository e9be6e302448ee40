package io.redpoll.node.security;

import io.redpoll.node.command.CommandTable;
import java.util.Set;
import java.util.regex.Pattern;

/// Commands and categories of Redis and Valkey that a process may lack. ACL rules can name them, so that the files of
/// those servers load. Other unknown names are errors, because a misspelled `-flushall` must not go unnoticed.
final class AbsentCommands {
    /// The subcommands of CLUSTER are here because some exist only in cluster mode, and those of CLIENT because a
    /// sentinel lacks them.
    private static final Set<String> COMMAND_NAMES = Set.of("""
            increx trimslots
            vadd vcard vdim vemb vgetattr vinfo vismember vlinks vrandmember vrange vrem vsetattr vsim
            client|caching client|getredir client|pause client|tracking client|trackinginfo client|unpause
            cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|cancelslotmigrations cluster|delslots
            cluster|delslotsrange cluster|failover cluster|flushslot cluster|flushslots cluster|forget
            cluster|getslotmigrations cluster|meet cluster|migrateslots cluster|migration cluster|replicate
            cluster|saveconfig cluster|set-config-epoch cluster|setslot cluster|slot-stats cluster|syncslots
            sentinel sentinel|ckquorum sentinel|config sentinel|debug sentinel|failover sentinel|flushconfig
            sentinel|get-master-addr-by-name sentinel|get-primary-addr-by-name sentinel|help sentinel|info-cache
            sentinel|is-master-down-by-addr sentinel|is-primary-down-by-addr sentinel|master sentinel|masters
            sentinel|monitor sentinel|myid sentinel|pending-scripts sentinel|primaries sentinel|primary sentinel|remove
            sentinel|replicas sentinel|reset sentinel|sentinels sentinel|set sentinel|simulate-failure
            sentinel|slaves""".split("\\s+", -1));

    /// The commands and categories of all modules that come with Redis 8.
    private static final Pattern MODULE_COMMAND_PATTERN =
            Pattern.compile("(bf|cf|cms|_?ft|json|search|tdigest|timeseries|topk|ts)\\.[\\w|-]{1,64}"
                    + "|@(bloom|cms|cuckoo|json|search|tdigest|timeseries|topk)");

    private AbsentCommands() {}

    /// Whether a name that the table does not offer is one of these, or was removed by `rename-command`.
    ///
    /// @param name in lower case; a category has its at sign
    static boolean contains(String name, CommandTable table) {
        return COMMAND_NAMES.contains(name)
                || MODULE_COMMAND_PATTERN.matcher(name).matches()
                || table.allCommands().stream().anyMatch(command -> command.name.equals(name));
    }
}
