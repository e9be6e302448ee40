package io.redpoll.node.family;

import io.redpoll.node.command.Call;
import io.redpoll.node.config.BloomConfig;
import io.redpoll.node.error.CommandException;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;

/// Reads the parameters of a new Bloom filter. The two commands have different errors, as in Redis.
final class BloomArguments {
    private static final int RESERVE_ARGUMENTS_MAX = 7;

    /// The options of BF.INSERT.
    ///
    /// @param firstItemIndex the index of the argument after ITEMS
    record Insert(BloomConfig filterConfig, boolean mayCreate, int firstItemIndex) {}

    private BloomArguments() {}

    /// Like Redis, this skips unknown words.
    static BloomConfig parseReserve(Call call, BloomConfig defaults) {
        if (call.count() > RESERVE_ARGUMENTS_MAX) {
            throw CommandException.wrongNumberOfArguments("bf.reserve");
        }
        double errorRate = parseErrorRate(
                call.at(2), "ERR bad error rate", "ERR error rate must be in the range (0.000000, 1.000000)");
        long capacity =
                parseCapacity(call.at(3), "ERR bad capacity", "ERR capacity must be in the range [1, 1073741824]");
        boolean isScaling = true;
        long expansion = -1;
        var options = call.optionsFrom(4);
        while (options.next()) {
            if (options.is("NONSCALING")) {
                isScaling = false;
            } else if (options.is("EXPANSION")) {
                if (!options.hasArgumentsLeft(1)) {
                    throw CommandException.error("no expansion");
                }
                expansion = parseExpansion(
                        options.value(), "ERR bad expansion", "ERR expansion must be in the range [0, 32768]");
            }
        }
        if (!isScaling && expansion > 0) {
            throw new CommandException("Nonscaling filters cannot expand");
        }
        return new BloomConfig(
                errorRate, capacity, !isScaling ? 0 : expansion < 0 ? defaults.expansionFactor() : expansion);
    }

    static Insert parseInsert(Call call, BloomConfig defaults) {
        double errorRate = defaults.errorRate();
        long capacity = defaults.initialCapacity();
        long expansion = defaults.expansionFactor();
        boolean isScaling = true;
        boolean mayCreate = true;
        var options = call.optionsFrom(2);
        while (options.next() && options.hasArgumentsLeft(1)) {
            if (options.is("ITEMS")) {
                var filterConfig = new BloomConfig(errorRate, capacity, isScaling ? expansion : 0);
                return new Insert(filterConfig, mayCreate, options.argumentIndex() + 1);
            } else if (options.is("ERROR")) {
                errorRate = parseErrorRate(options.value(), "Bad error rate", "Bad error rate");
            } else if (options.is("CAPACITY")) {
                capacity = parseCapacity(options.value(), "Bad capacity", "Bad capacity");
            } else if (options.is("EXPANSION")) {
                expansion = parseExpansion(options.value(), "Bad expansion", "Bad expansion");
            } else if (options.is("NOCREATE")) {
                mayCreate = false;
            } else if (options.is("NONSCALING")) {
                isScaling = false;
            } else {
                throw new CommandException("Unknown argument received");
            }
        }
        throw CommandException.wrongNumberOfArguments("bf.insert");
    }

    private static double parseErrorRate(Slice text, String notANumberError, String outOfRangeError) {
        double rate = Doubles.parse(text.address(), text.length());
        if (Double.isNaN(rate)) {
            throw new CommandException(notANumberError);
        }
        if (rate <= 0 || rate >= 1) {
            throw new CommandException(outOfRangeError);
        }
        return rate;
    }

    private static long parseCapacity(Slice text, String notANumberError, String outOfRangeError) {
        return parseLongInRange(text, 1, BloomConfig.CAPACITY_MAX, notANumberError, outOfRangeError);
    }

    private static long parseExpansion(Slice text, String notANumberError, String outOfRangeError) {
        return parseLongInRange(text, 0, BloomConfig.EXPANSION_MAX, notANumberError, outOfRangeError);
    }

    private static long parseLongInRange(
            Slice text, long min, long max, String notANumberError, String outOfRangeError) {
        if (!text.isLong()) {
            throw new CommandException(notANumberError);
        }
        if (text.toLong() < min || text.toLong() > max) {
            throw new CommandException(outOfRangeError);
        }
        return text.toLong();
    }
}
