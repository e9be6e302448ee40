package io.redpoll.sentinel;

import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlEntry;
import io.redpoll.proto.rpc.Monitor;
import io.redpoll.proto.rpc.Settings;
import io.redpoll.sentinel.config.FileUpdates;
import io.redpoll.sentinel.config.MasterDirectives;
import io.redpoll.sentinel.config.SentinelConfig;
import io.redpoll.sentinel.config.SentinelRewrite.Origin;
import io.redpoll.sentinel.event.Events;
import io.redpoll.sentinel.raft.ControlGroup;
import java.io.IOException;

/// Proposes the masters in the configuration file to the group, at each start. From then on, the file follows the
/// group.
///
/// A restart must not undo later changes, but an edit must take effect. What the sentinel itself has written into the
/// file therefore counts only if the group lacks it. For a file that was never rewritten, the group stores the last
/// content, so that reading it again changes nothing: see the state's `Configure` and `Monitor`.
record FileProposals(SentinelConfig config, Events events, FileUpdates fileUpdates) {
    void proposeConfiguredMasters(ControlGroup group) throws IOException {
        for (var master : config.masters()) {
            // The settings come first, because they have the login that the first heartbeat needs.
            for (var origin : Origin.values()) {
                var settingsOfOrigin = config.configRewrite().settingsWithOrigin(master, origin);
                if (!settingsOfOrigin.equals(Settings.getDefaultInstance())) {
                    boolean isEditOfUnknownMaster =
                            origin != Origin.CONFIGURATION && group.state().isUnknownShardName(master.name());
                    var configureChange = Configure.newBuilder()
                            .setName(master.name())
                            .setSettings(settingsOfOrigin)
                            .setFromFile(origin == Origin.CONFIGURATION)
                            .setIfAbsent(origin == Origin.WRITTEN || isEditOfUnknownMaster);
                    proposeMasterChange(group, master, ControlEntry.newBuilder().setConfigure(configureChange));
                }
            }
            var address = master.address();
            if (address != null) {
                var monitorChange = Monitor.newBuilder()
                        .setName(master.name())
                        .setHost(address.host())
                        .setPort(address.port())
                        .setFromFile(true)
                        .setIfAbsent(config.configRewrite().addressOrigin(master.name(), address) == Origin.WRITTEN);
                proposeMasterChange(group, master, ControlEntry.newBuilder().setMonitor(monitorChange));
                group.state()
                        .shard(master.name())
                        .ifPresent(shard -> events.publish(
                                "+monitor",
                                shard,
                                shard.master(),
                                "quorum " + shard.directives().quorum()));
            }
        }
        fileUpdates.rewriteOnStateChanges(group);
    }

    private void proposeMasterChange(ControlGroup group, MasterDirectives master, ControlEntry.Builder entry)
            throws IOException {
        var outcome = group.commitAndAwaitApplied(entry);
        if (!outcome.getAccepted()) {
            events.logNotice("the file's " + master.name() + " is refused: " + outcome.getReason());
        }
    }
}
