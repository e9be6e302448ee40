package io.redpoll.node.family;

import static io.redpoll.node.command.Command.reads;
import static io.redpoll.node.command.Command.runs;
import static io.redpoll.node.command.Command.writes;
import static io.redpoll.node.command.Flag.ADMIN;
import static io.redpoll.node.command.Flag.FAST;
import static io.redpoll.node.command.Flag.GROWS;
import static io.redpoll.node.command.Flag.MAY_REPLICATE;

import io.redpoll.node.command.Call;
import io.redpoll.node.command.Command;
import io.redpoll.node.command.Family;
import io.redpoll.node.command.Flag;
import io.redpoll.node.command.Group;
import io.redpoll.node.command.Handler;
import io.redpoll.node.command.KeyAccess;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.store.InvalidHyperLogLogException;

/// HyperLogLogs: estimate the number of different elements in little memory.
public final class HyperLogLogCommands implements Family {
    private static final int REGISTER_COUNT = 16384;
    private static final int STEPS_PER_MERGED_KEY = 100;

    @Override
    public Group group() {
        return Group.HYPERLOGLOG;
    }

    final Command pfadd = writes("pfadd key [element ...]", GROWS, FAST)
            .does("Adds elements to a HyperLogLog, and creates it if necessary.")
            .since("2.8.9", "O(1) for each element")
            .keyAccess(KeyAccess.INSERTS)
            .by(withErrorTranslation(this::pfadd));

    /// Replies with 1 if the estimate may have changed or the key is new, else 0.
    void pfadd(Call call) {
        var hyperLogLogs = call.hyperLogLogs();
        openHyperLogLog(call);
        call.expectWork(hyperLogLogs.estimateRegisterUpdateWork(call.count() - 2));
        for (int i = 2; i < call.count(); i++) {
            hyperLogLogs.add(call.at(i));
        }
        call.reply().integer(hyperLogLogs.finishAdding(call.at(1)) ? 1 : 0);
        journalAsSetIfNeeded(call);
    }

    private static void openHyperLogLog(Call call) {
        call.hyperLogLogs().openForAdding(call.at(1));
        if (call.isFromJournal()) {
            call.hyperLogLogs().useReplaySparseLimit();
        }
    }

    /// Journals the result as SET if `hll-sparse-max-bytes` has changed it, because string commands can read it.
    private static void journalAsSetIfNeeded(Call call) {
        var value = call.hyperLogLogs().valueIfReplayWouldDiffer();
        if (value != null) {
            StringCommands.journalKeepingExpiry(call, call.at(1), value);
        }
    }

    final Command pfcount = reads("pfcount key [key ...]", MAY_REPLICATE)
            .does("Estimates the number of different elements in one or several HyperLogLogs.")
            .since("2.8.9", "O(1) if the estimate is cached, else O(N) for N keys, with a large factor")
            .keyAccess(KeyAccess.KEEPS)
            .by(withErrorTranslation(this::pfcount));

    /// Replies with the estimate; 0 if there is no key. A master caches the estimate for a single key in the
    /// value, and journals that as SETRANGE.
    void pfcount(Call call) {
        var hyperLogLogs = call.hyperLogLogs();
        if (call.count() == 2) {
            // A Redis master sends PFCOUNT itself.
            boolean mayCache = call.dataAccess().mayReadChangeData() || call.cannotBeRefused();
            call.reply().integer(mayCache ? hyperLogLogs.countAndCache(call.at(1)) : hyperLogLogs.count(call.at(1)));
            return;
        }
        call.expectWork((long) STEPS_PER_MERGED_KEY * call.count());
        hyperLogLogs.beginUnion();
        for (int i = 1; i < call.count(); i++) {
            hyperLogLogs.addToUnion(call.at(i), false);
        }
        call.reply().integer(hyperLogLogs.countUnion());
    }

    final Command pfmerge = writes("pfmerge destkey:key [sourcekey:key ...]", GROWS)
            .does("Merges HyperLogLogs into one.")
            .since("2.8.9", "O(N) where N is the number of keys, with a large factor")
            .keyAccess(KeyAccess.MERGES, KeyAccess.READS)
            .by(withErrorTranslation(this::pfmerge));

    /// Replies with OK.
    void pfmerge(Call call) {
        var hyperLogLogs = call.hyperLogLogs();
        call.expectWork((long) STEPS_PER_MERGED_KEY * call.count());
        hyperLogLogs.beginUnion();
        for (int i = 1; i < call.count(); i++) {
            hyperLogLogs.addToUnion(call.at(i), true);
        }
        openHyperLogLog(call);
        call.expectWork(hyperLogLogs.estimateMergeWork());
        hyperLogLogs.mergeUnionInto(call.at(1));
        journalAsSetIfNeeded(call);
        call.reply().ok();
    }

    final Command pfdebug = writes("pfdebug subcommand key", GROWS, ADMIN, Flag.SYSTEM)
            .does("Shows how a HyperLogLog is encoded: GETREG, DECODE, ENCODING, TODENSE.")
            .since("2.8.9", "N/A")
            .keyAccess(KeyAccess.KEEPS)
            .by(withErrorTranslation(this::pfdebug));

    /// GETREG makes the HyperLogLog dense and replies with its registers, DECODE with the codes of a sparse one,
    /// ENCODING with `dense` or `sparse`, and TODENSE with 1 if it was sparse, else 0.
    void pfdebug(Call call) {
        var hyperLogLogs = call.hyperLogLogs();
        var subcommand = call.at(1);
        var key = call.at(2);
        if (!call.keys().exists(key)) {
            throw CommandException.error("The specified key does not exist");
        }
        boolean isDense = hyperLogLogs.isDense(key);
        if (subcommand.is("GETREG")) {
            hyperLogLogs.convertToDense(key);
            call.reply().array(REGISTER_COUNT);
            for (int i = 0; i < REGISTER_COUNT; i++) {
                call.reply().integer(hyperLogLogs.denseRegister(key, i));
            }
        } else if (subcommand.is("DECODE")) {
            if (isDense) {
                throw CommandException.error("HLL encoding is not sparse");
            }
            call.reply().bulk(hyperLogLogs.describeSparseCodes(key));
        } else if (subcommand.is("ENCODING")) {
            call.reply().simple(isDense ? "dense" : "sparse");
        } else if (subcommand.is("TODENSE")) {
            call.reply().integer(hyperLogLogs.convertToDense(key) ? 1 : 0);
        } else {
            throw CommandException.error("Unknown PFDEBUG subcommand '" + subcommand + "'");
        }
    }

    final Command pfselftest = runs("pfselftest", ADMIN, Flag.SYSTEM)
            .does("Runs a self-test of the HyperLogLog code.")
            .since("2.8.9", "N/A")
            .by(this::pfselftest);

    /// Replies with OK, or with a description of the error.
    void pfselftest(Call call) {
        call.expectWork(Long.MAX_VALUE);
        var failureMessage = call.hyperLogLogs().selfTest();
        if (failureMessage != null) {
            throw CommandException.error("TESTFAILED " + failureMessage);
        }
        call.reply().ok();
    }

    /// Wraps a handler, to convert the store's exception for an invalid HyperLogLog to the error that clients expect.
    private static Handler withErrorTranslation(Handler handler) {
        return call -> {
            try {
                handler.run(call);
            } catch (InvalidHyperLogLogException e) {
                throw e == InvalidHyperLogLogException.CORRUPTED
                        ? CommandException.CORRUPTED_HYPERLOGLOG
                        : CommandException.NOT_A_HYPERLOGLOG;
            }
        };
    }
}
