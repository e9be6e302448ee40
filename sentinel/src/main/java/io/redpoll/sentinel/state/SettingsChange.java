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
        boolean hasExistingSettings = index < state.getSettingsCount()
                && state.getSettings(index).getName().equals(configure.getName());
        var oldSettings = hasExistingSettings
                ? state.getSettings(index)
                : NamedSettings.newBuilder().setName(configure.getName()).build();
        var newSettings = mergedSettings(oldSettings, configure);
        if (hasExistingSettings) {
            state.setSettings(index, newSettings);
        } else {
            state.addSettings(index, newSettings);
        }
    }

    private static NamedSettings mergedSettings(NamedSettings oldSettings, Configure configure) {
        var requestedSettings = configure.getSettings();
        if (configure.getIfAbsent()) {
            return oldSettings.toBuilder()
                    .setCurrent(requestedSettings.toBuilder().mergeFrom(oldSettings.getCurrent()))
                    .build();
        }
        if (!configure.getFromFile()) {
            return oldSettings.toBuilder().mergeCurrent(requestedSettings).build();
        }
        var editedValues = Settings.newBuilder();
        requestedSettings.getAllFields().forEach((field, value) -> {
            if (!value.equals(oldSettings.getSeed().getField(field))) {
                editedValues.setField(field, value);
            }
        });
        return oldSettings.toBuilder()
                .mergeCurrent(editedValues.build())
                .mergeSeed(requestedSettings)
                .build();
    }
}
