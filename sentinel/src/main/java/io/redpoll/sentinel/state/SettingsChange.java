package io.redpoll.sentinel.state;

import io.redpoll.proto.rpc.Configure;
import io.redpoll.proto.rpc.ControlSnapshot;
import io.redpoll.proto.rpc.NamedSettings;
import io.redpoll.proto.rpc.Settings;

/// Merges directives from files and from SENTINEL SET.
///
/// Each sentinel proposes its file at every start. An unchanged file must not undo a later SENTINEL SET, but an edited
/// file must take effect. So the state stores the last values from files (the seed), and applies only values that
/// differ from them.
record SettingsChange(ControlSnapshot.Builder state) {
    void apply(Configure configure) {
        int index = 0;
        while (index < state.getSettingsCount()
                && state.getSettings(index).getName().compareTo(configure.getName()) < 0) {
            index++;
        }
        boolean known = index < state.getSettingsCount()
                && state.getSettings(index).getName().equals(configure.getName());
        var old = known
                ? state.getSettings(index)
                : NamedSettings.newBuilder().setName(configure.getName()).build();
        var changed = mergedSettings(old, configure);
        if (known) {
            state.setSettings(index, changed);
        } else {
            state.addSettings(index, changed);
        }
    }

    private static NamedSettings mergedSettings(NamedSettings old, Configure configure) {
        var given = configure.getSettings();
        if (configure.getIfAbsent()) {
            return old.toBuilder()
                    .setCurrent(given.toBuilder().mergeFrom(old.getCurrent()))
                    .build();
        }
        if (!configure.getFromFile()) {
            return old.toBuilder().mergeCurrent(given).build();
        }
        var editedValues = Settings.newBuilder();
        given.getAllFields().forEach((field, value) -> {
            if (!value.equals(old.getSeed().getField(field))) {
                editedValues.setField(field, value);
            }
        });
        return old.toBuilder()
                .mergeCurrent(editedValues.build())
                .mergeSeed(given)
                .build();
    }
}
