package io.redpoll.node.rebuild;

import io.redpoll.node.module.CommandOutput;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Writes the commands that rebuild the value of a module type in RESP.
final class ModuleCommandWriter implements CommandOutput {
    private final Slice key;
    private final RespWriter out;
    private final Runnable betweenCommands;
    private boolean isFirstCommand = true;

    /// @param betweenCommands called between two commands
    ModuleCommandWriter(Slice key, RespWriter out, Runnable betweenCommands) {
        this.key = key;
        this.out = out;
        this.betweenCommands = betweenCommands;
    }

    @Override
    public void beginCommand(String name, int argumentsAfterKey) {
        if (!isFirstCommand) {
            betweenCommands.run();
        }
        isFirstCommand = false;
        out.array(2 + argumentsAfterKey);
        out.bulk(name);
        out.bulk(key);
    }

    @Override
    public void addArgument(long value) {
        out.bulk(value);
    }

    @Override
    public void addArgument(byte[] value) {
        out.bulk(value);
    }

    @Override
    public void addArgument(Slice value) {
        out.bulk(value);
    }
}
