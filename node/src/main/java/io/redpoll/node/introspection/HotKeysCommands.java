package io.redpoll.node.introspection;

import static io.redpoll.node.command.Command.declareContainer;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.LOADING;
import static io.redpoll.node.command.Flag.NOSCRIPT;
import static io.redpoll.node.command.Flag.STALE;

import io.redpoll.node.cluster.ServingState;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.CommandHelp;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Options;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.metrics.Clock;
import io.redpoll.node.metrics.HotKeys;
import io.redpoll.node.metrics.HotKeys.Found;
import io.redpoll.node.metrics.HotKeys.Ranked;
import io.redpoll.node.metrics.HotKeys.Search;
import io.redpoll.platform.bytes.HashSlot;
import io.redpoll.proto.resp.RespWriter;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// HOTKEYS: finds the keys that use the most time or network traffic, as in Redis 8.6.
public final class HotKeysCommands implements Family {
    private static final int COUNT_DEFAULT = 10;
    private static final int COUNT_MAX = 64;
    private static final long DURATION_SECONDS_MAX = 1_000_000;

    private final AtomicReference<@Nullable HotKeys> currentSearch;
    private final ServingState servingState;
    private final Clock clock;

    /// @param currentSearch shared with all event loops; contains the running search
    public HotKeysCommands(AtomicReference<@Nullable HotKeys> currentSearch, ServingState servingState, Clock clock) {
        this.currentSearch = currentSearch;
        this.servingState = servingState;
        this.clock = clock;
    }

    @Override
    public Group group() {
        return Group.SERVER;
    }

    final Command hotkeys = declareContainer("hotkeys")
            .does("Commands that search for hot keys.")
            .since("8.6.0", "Depends on the subcommand.")
            .asContainer();

    final Command hotkeysStart = runs(
                    "hotkeys|start <METRICS count:integer [CPU] [NET]> [COUNT k:integer] [DURATION seconds:integer]"
                            + " [SAMPLE ratio:integer] [SLOTS <count:integer slot:integer [slot:integer ...]>]",
                    ADMIN,
                    NOSCRIPT)
            .does("Starts a search for the keys that use most processor time or network bytes.")
            .since("8.6.0", "O(1)")
            .tips("request_policy:special")
            .arity(-2)
            .by(this::hotkeysStart);

    /// Replies with OK.
    void hotkeysStart(Call call) {
        var searchOptions = parseSearch(call);
        var previousSearch = currentSearch.get();
        if (isRunning(previousSearch)
                || !currentSearch.compareAndSet(previousSearch, new HotKeys(searchOptions, clock.nowMs()))) {
            throw CommandException.error("hotkey tracking session already in progress");
        }
        if (previousSearch != null) {
            previousSearch.discardRankings();
        }
        call.reply().ok();
    }

    private static boolean isRunning(@Nullable HotKeys search) {
        return search != null && search.isRunning(System.nanoTime());
    }

    private Search parseSearch(Call call) {
        var options = call.optionsFrom(2);
        if (!options.next() || !options.is("METRICS")) {
            throw CommandException.error("METRICS parameter is required");
        }
        var metrics = parseMetrics(options);
        int topKeyCount = COUNT_DEFAULT;
        long durationSeconds = 0;
        long sampleRatio = 1;
        BitSet slots = null;
        while (options.next()) {
            if (options.is("COUNT")) {
                topKeyCount = (int) parseLongInRange(options, 1, COUNT_MAX, "COUNT must be between 1 and 64");
            } else if (options.is("DURATION")) {
                durationSeconds =
                        parseLongInRange(options, 1, DURATION_SECONDS_MAX, "DURATION must be between 1 and 1000000");
            } else if (options.is("SAMPLE")) {
                sampleRatio = parseLongInRange(options, 1, Long.MAX_VALUE, "SAMPLE ratio must be positive");
            } else if (options.is("SLOTS")) {
                if (slots != null) {
                    throw CommandException.error("SLOTS parameter already specified");
                }
                slots = parseSlots(options);
            } else {
                throw CommandException.SYNTAX;
            }
        }
        return new Search(metrics.ranksByTime, metrics.ranksByBytes, topKeyCount, durationSeconds, sampleRatio, slots);
    }

    private static long parseLongInRange(Options options, long min, long max, String errorMessage) {
        var value = options.value();
        long number = value.isLong() ? value.toLong() : min - 1;
        if (number < min || number > max) {
            throw CommandException.error(errorMessage);
        }
        return number;
    }

    private record Metrics(boolean ranksByTime, boolean ranksByBytes) {}

    /// Names of unknown metrics are skipped, because later versions may have them.
    private static Metrics parseMetrics(Options options) {
        long metricCount = parseLongInRange(options, 1, Integer.MAX_VALUE, "METRICS count must be positive");
        boolean ranksByTime = false;
        boolean ranksByBytes = false;
        for (long i = 0; i < metricCount; i++) {
            if (!options.next()) {
                throw CommandException.error("METRICS count does not match number of metric types provided");
            }
            if (options.is("CPU")) {
                requireNotRepeated(ranksByTime, "CPU");
                ranksByTime = true;
            } else if (options.is("NET")) {
                requireNotRepeated(ranksByBytes, "NET");
                ranksByBytes = true;
            }
        }
        if (!ranksByTime && !ranksByBytes) {
            throw CommandException.error("METRICS no valid metrics passed. Supported: CPU, NET");
        }
        return new Metrics(ranksByTime, ranksByBytes);
    }

    private static void requireNotRepeated(boolean isAlreadyGiven, String metric) {
        if (isAlreadyGiven) {
            throw CommandException.error("METRICS " + metric + " defined more than once");
        }
    }

    private BitSet parseSlots(Options options) {
        if (!servingState.isClusterEnabled()) {
            throw CommandException.error("SLOTS parameter cannot be used in non-cluster mode");
        }
        long slotCount = parseLongInRange(options, 1, HashSlot.COUNT, "SLOTS count must be between 1 and 16384");
        if (!options.hasArgumentsLeft((int) slotCount)) {
            throw CommandException.error("not enough slot numbers provided");
        }
        var slots = new BitSet(HashSlot.COUNT);
        for (long i = 0; i < slotCount; i++) {
            int slot = (int) parseLongInRange(options, 0, HashSlot.COUNT - 1, "Invalid or out of range slot");
            if (slots.get(slot)) {
                throw CommandException.error("duplicate slot number " + slot);
            }
            if (!servingState.slotMap().belongsToOwnShard(slot)) {
                throw CommandException.error("slot " + slot + " not handled by this node");
            }
            slots.set(slot);
        }
        return slots;
    }

    final Command hotkeysStop = runs("hotkeys|stop", ADMIN, NOSCRIPT)
            .does("Ends the search, and keeps its results.")
            .since("8.6.0", "O(1)")
            .tips("request_policy:special")
            .by(this::hotkeysStop);

    /// Replies with OK, or nil if no search is running.
    void hotkeysStop(Call call) {
        var latestSearch = currentSearch.get();
        if (latestSearch == null || !isRunning(latestSearch)) {
            call.reply().nil();
            return;
        }
        latestSearch.stopSearch();
        call.reply().ok();
    }

    final Command hotkeysReset = runs("hotkeys|reset", ADMIN, NOSCRIPT)
            .does("Deletes the results of the search.")
            .since("8.6.0", "O(1)")
            .tips("request_policy:special")
            .by(this::hotkeysReset);

    /// Replies with OK; with an error if the search is still running.
    void hotkeysReset(Call call) {
        var latestSearch = currentSearch.get();
        if (isRunning(latestSearch)) {
            throw CommandException.error("hotkey tracking session in progress, stop tracking first");
        }
        if (latestSearch != null && currentSearch.compareAndSet(latestSearch, null)) {
            latestSearch.discardRankings();
        }
        call.reply().ok();
    }

    final Command hotkeysGet = runs("hotkeys|get", ADMIN, NOSCRIPT)
            .does("Returns the keys that used most processor time or network bytes.")
            .since("8.6.0", "O(K) where K is the number of keys returned.")
            .tips("nondeterministic_output", "request_policy:special", "response_policy:special")
            .by(this::hotkeysGet);

    /// Replies with an array of one map; nil if there was no search.
    void hotkeysGet(Call call) {
        var latestSearch = currentSearch.get();
        var reply = call.reply();
        if (latestSearch == null) {
            reply.nil();
            return;
        }
        reply.array(1);
        int replyStartIndex = reply.size();
        reply.insertMapHeader(replyStartIndex, writeResultFields(reply, latestSearch.results()));
    }

    /// Writes the fields and returns how many.
    private static int writeResultFields(RespWriter reply, Found results) {
        var searchOptions = results.search();
        int fieldCount = 7;
        writeField(reply, "tracking-active", results.hasEnded() ? 0 : 1);
        writeField(reply, "sample-ratio", searchOptions.sampleRatio());
        reply.bulk("selected-slots");
        writeSlotRanges(reply, searchOptions.selectedSlots());
        if (searchOptions.selectedSlots() != null) {
            if (searchOptions.sampleRatio() > 1) {
                writeField(
                        reply,
                        "sampled-commands-selected-slots-us",
                        toMicros(results.sampledCommandsCost().durationNs()));
                fieldCount++;
            }
            writeField(
                    reply,
                    "all-commands-selected-slots-us",
                    toMicros(results.selectedSlotsCost().durationNs()));
            fieldCount++;
        }
        writeField(
                reply, "all-commands-all-slots-us", toMicros(results.totalCost().durationNs()));
        if (searchOptions.selectedSlots() != null) {
            if (searchOptions.sampleRatio() > 1) {
                writeField(
                        reply,
                        "net-bytes-sampled-commands-selected-slots",
                        results.sampledCommandsCost().networkBytes());
                fieldCount++;
            }
            writeField(
                    reply,
                    "net-bytes-all-commands-selected-slots",
                    results.selectedSlotsCost().networkBytes());
            fieldCount++;
        }
        writeField(
                reply, "net-bytes-all-commands-all-slots", results.totalCost().networkBytes());
        writeField(reply, "collection-start-time-unix-ms", results.startedAtMs());
        writeField(reply, "collection-duration-ms", results.durationMs());
        if (searchOptions.ranksByTime()) {
            writeField(reply, "total-cpu-time-user-ms", results.cpuTime().userMs());
            writeField(reply, "total-cpu-time-sys-ms", results.cpuTime().systemMs());
            fieldCount += 2;
        }
        if (searchOptions.ranksByBytes()) {
            writeField(reply, "total-net-bytes", results.totalCost().networkBytes());
            fieldCount++;
        }
        if (searchOptions.ranksByTime()) {
            writeRanking(reply, "by-cpu-time-us", results.topKeysByTime(), 1000);
            fieldCount++;
        }
        if (searchOptions.ranksByBytes()) {
            writeRanking(reply, "by-net-bytes", results.topKeysByBytes(), 1);
            fieldCount++;
        }
        return fieldCount;
    }

    private static long toMicros(long ns) {
        return TimeUnit.NANOSECONDS.toMicros(ns);
    }

    private static void writeField(RespWriter reply, String name, long value) {
        reply.bulk(name);
        reply.integer(value);
    }

    /// Writes an array for each range of slots: its first and last slot, or just one number for a single slot.
    private static void writeSlotRanges(RespWriter reply, @Nullable BitSet slots) {
        if (slots == null) {
            reply.array(1);
            writeSlotRange(reply, 0, HashSlot.COUNT - 1);
            return;
        }
        int replyStartIndex = reply.size();
        int rangeCount = 0;
        int lastSlot;
        for (int firstSlot = slots.nextSetBit(0); firstSlot >= 0; firstSlot = slots.nextSetBit(lastSlot + 1)) {
            lastSlot = slots.nextClearBit(firstSlot) - 1;
            writeSlotRange(reply, firstSlot, lastSlot);
            rangeCount++;
        }
        reply.insertArrayHeader(replyStartIndex, rangeCount);
    }

    private static void writeSlotRange(RespWriter reply, int firstSlot, int lastSlot) {
        reply.array(firstSlot == lastSlot ? 1 : 2);
        reply.integer(firstSlot);
        if (firstSlot != lastSlot) {
            reply.integer(lastSlot);
        }
    }

    private static void writeRanking(RespWriter reply, String name, List<Ranked> keys, long costDivisor) {
        reply.bulk(name);
        reply.array(keys.size() * 2);
        for (var rankedKey : keys) {
            reply.bulk(rankedKey.key);
            reply.integer(rankedKey.totalNsOrBytes / costDivisor);
        }
    }

    final Command hotkeysHelp = runs("hotkeys|help", LOADING, STALE)
            .does(CommandHelp.HELP_SUMMARY)
            .since("8.6.1", "O(1)")
            .by(CommandHelp::replyWithHelp);
}
