package io.redpoll.node.changes;

import io.redpoll.node.pubsub.Notifications;
import io.redpoll.node.pubsub.Notifier;
import io.redpoll.node.store.Event;
import io.redpoll.node.store.FieldNames;
import io.redpoll.node.store.Removal;
import io.redpoll.platform.bytes.Slice;

/// Publishes keyspace notifications for the changes of one thread.
final class NotificationObserver implements KeyspaceObserver {
    private final Notifications keyspaceNotifications;
    private final Notifier eventPublisher;
    private boolean isBlockingCommand;

    NotificationObserver(Notifications keyspaceNotifications) {
        this.keyspaceNotifications = keyspaceNotifications;
        this.eventPublisher = new Notifier(keyspaceNotifications);
    }

    /// See [ChangeNotifier#setBlockingCommand(boolean)].
    void setBlockingCommand(boolean isBlocking) {
        this.isBlockingCommand = isBlocking;
    }

    @Override
    public boolean isActive() {
        return keyspaceNotifications.isEnabled();
    }

    @Override
    public void onWrite(int database, Slice key, Event event) {
        onEvent(database, key, event);
    }

    @Override
    public void onEvent(int database, Slice key, Event event) {
        if (isActive()) {
            eventPublisher.publishEvent(database, key, event, /* isMatchingCostDeclared= */ !isBlockingCommand);
        }
    }

    /// See [ChangeNotifier#onFieldsOfEvent].
    void onFieldsOfEvent(int database, Slice key, Event event, FieldNames fields) {
        eventPublisher.publishFields(database, key, event, fields, /* isMatchingCostDeclared= */ true);
    }

    @Override
    public void beforeRemoval(int database, Slice key, Removal cause) {
        publishRemoval(database, key, cause == Removal.EXPIRED ? Event.EXPIRED : Event.EVICTED);
    }

    @Override
    public void beforeFieldExpiry(int database, Slice key, FieldNames fields, boolean removesKey) {
        publishRemoval(database, key, Event.HEXPIRED);
        eventPublisher.publishFields(database, key, Event.HEXPIRED, fields, /* isMatchingCostDeclared= */ false);
        if (removesKey) {
            publishRemoval(database, key, Event.DEL);
        }
    }

    private void publishRemoval(int database, Slice key, Event event) {
        if (isActive()) {
            eventPublisher.publishEvent(database, key, event, /* isMatchingCostDeclared= */ false);
        }
    }

    /// Frees its buffer.
    void release() {
        eventPublisher.release();
    }
}
