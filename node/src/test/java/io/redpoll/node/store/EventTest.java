package io.redpoll.node.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.redpoll.platform.bytes.Slice;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// The events that each change reports. An additional event for a change that was already reported is shown in
/// parentheses.
final class EventTest {
    private final TestStore store = new TestStore();
    private final List<String> heard = new ArrayList<>();

    @BeforeEach
    void registerListener() {
        store.access.setReportsChanges(true);
        store.access.setListener(new KeyChangeListener() {
            @Override
            public void onChanged(int database, Slice key, Event event) {
                heard.add(event.wireName + " " + key);
            }

            @Override
            public void onAdditionalEvent(int database, Slice key, Event event) {
                heard.add("(" + event.wireName + " " + key + ")");
            }

            @Override
            public void beforeRemoval(int database, Slice key, Removal why) {
                heard.add("[" + why + " " + key + "]");
            }

            @Override
            public void fieldsExpired(int database, Slice key, FieldNames fields, boolean all) {
                heard.add("[" + fields.count() + " fields of " + key + (all ? ", all]" : "]"));
            }
        });
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void hears(String... events) {
        assertEquals(List.of(events), heard);
        heard.clear();
    }

    @Test
    void setReportsNewKeyAndExpiry() {
        store.set("k", "1");
        hears("(new k)", "set k");
        store.set("k", "2", store.nowMs + 1);
        hears("(overwritten k)", "set k", "(expire k)");
        store.set("k", "3", Strings.KEEP_EXPIRY);
        hears("(overwritten k)", "set k");
        store.set("k", "4", store.nowMs);
        hears("del k");
        store.set("k", "5", store.nowMs);
        hears();
    }

    @Test
    void stringChangesReportTheirEvents() {
        store.with("k", key -> store.access.strings().increment(key, 2));
        hears("(new k)", "incrby k");
        store.with("k", key -> store.access.strings().append(key, Slice.of("0")));
        hears("append k");
        store.with("k", key -> store.access.strings().setRange(key, 1, Slice.of("1")));
        hears("setrange k");
    }

    @Test
    void expiryChangesReportTheirEvents() {
        store.set("k", "1");
        heard.clear();
        store.test("k", key -> store.access.keys().expireAt(key, store.nowMs + 1));
        hears("expire k");
        store.test("k", key -> store.access.keys().persist(key));
        hears("persist k");
        store.test("k", key -> store.access.keys().expireAt(key, store.nowMs));
        hears("del k");
    }

    @Test
    void renameReportsBothKeys() {
        store.set("a", "1");
        store.set("b", "1");
        heard.clear();
        store.rename("a", "b");
        hears("(new b)", "rename_from a", "rename_to b", "(overwritten b)");
        store.rename("b", "b");
        hears();
    }

    @Test
    void onlyReadCommandsReportKeyMisses() {
        store.get("k");
        hears();
        store.access.setReadCommand(true);
        store.get("k");
        hears("(keymiss k)");
        assertEquals(0, store.access.changeCount());
    }

    @Test
    void readRemovesExpiredKeyIfAllowed() {
        store.set("k", "1", store.nowMs + 1);
        heard.clear();
        store.nowMs++;
        assertEquals(null, store.get("k"));
        hears();
        store.access.setReadsRemoveExpiredKeys(true);
        assertEquals(null, store.get("k"));
        hears("[EXPIRED k]");
        assertEquals(0, store.keyspace.keyCount(0));
        assertEquals(0, store.access.changeCount());
    }
}
