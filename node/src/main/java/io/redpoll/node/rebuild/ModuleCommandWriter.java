package io.redpoll.node.rebuild;

import io.redpoll.node.module.CommandOutput;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.RespWriter;

/// Writes the commands that rebuild the value of a module type in RESP.
final class ModuleCommandWriter implements CommandOutput {
    private final Slice key;
    private final RespWriter text;
    private final Runnable between;
    private boolean isFirst = true;

    /// @param between called between two commands
    ModuleCommandWriter(Slice key, RespWriter text, Runnable between) {
        this.key = key;
        this.text = text;
        this.between = between;
    }

    @Override
    public void command(String name, int arguments) {
        if (!isFirst) {
            between.run();
        }
        isFirst = false;
        text.array(2 + arguments);
        text.bulk(name);
        text.bulk(key);
    }

    @Override
    public void addArgument(long value) {
        text.bulk(value);
    }

    @Override
    public void addArgument(byte[] value) {
        text.bulk(value);
    }

    @Override
    public void addArgument(Slice value) {
        text.bulk(value);
    }
}
