package io.redpoll.node.config;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Settings of the snapshots that are kept as RDB files.
///
/// @param directory `dir`
/// @param rdbFileName `dbfilename`
/// @param savePoints `save`: when a snapshot is made automatically
/// @param usesCompression `rdbcompression`
/// @param usesChecksums `rdbchecksum`: whether files end with a checksum, which is verified when a file is loaded
/// @param usesRdbPreamble `aof-use-rdb-preamble`: whether a rewritten append-only file begins with an RDB file
/// @param rdbVersion `rdb-version`: the format for other servers
/// @param stopsWritesOnSaveError `stop-writes-on-bgsave-error`: whether writes are refused if the last snapshot failed
public record SnapshotConfig(
        Path directory,
        String rdbFileName,
        List<Point> savePoints,
        boolean usesCompression,
        boolean usesChecksums,
        boolean usesRdbPreamble,
        RdbVersion rdbVersion,
        boolean stopsWritesOnSaveError) {
    /// A snapshot is due after this many seconds and this many changes since the previous snapshot.
    public record Point(int elapsedSecondsMin, int changeCountMin) {}

    static final Settings ALL = new Settings();
    static final Setting<String> DBFILENAME = ALL.add(
                    "dbfilename", JournalDirectives.fileNameType("dbfilename"), "dump.rdb")
            .markProtected();
    static final Setting<List<Point>> SAVE =
            ALL.add("save", new Points(), List.of(new Point(3600, 1), new Point(300, 100), new Point(60, 10_000)));
    static final Setting<Boolean> RDBCOMPRESSION = ALL.yesNo("rdbcompression", true);
    static final Setting<Boolean> RDBCHECKSUM = ALL.yesNo("rdbchecksum", true).immutable();
    static final Setting<Boolean> AOF_USE_RDB_PREAMBLE = ALL.yesNo("aof-use-rdb-preamble", true);
    static final Setting<RdbVersion> RDB_VERSION = ALL.add("rdb-version", RdbVersion.settingType(), RdbVersion.AUTO);
    static final Setting<Boolean> STOP_WRITES_ON_BGSAVE_ERROR = ALL.yesNo("stop-writes-on-bgsave-error", true);

    public SnapshotConfig {
        savePoints = List.copyOf(savePoints);
    }

    /// The settings as they are now.
    public static SnapshotConfig of(Config config) {
        return new SnapshotConfig(
                config.get(JournalDirectives.DIR),
                config.get(DBFILENAME),
                config.get(SAVE),
                config.get(RDBCOMPRESSION),
                config.get(RDBCHECKSUM),
                config.get(AOF_USE_RDB_PREAMBLE),
                config.get(RDB_VERSION),
                config.get(STOP_WRITES_ON_BGSAVE_ERROR));
    }

    public Path rdbPath() {
        return directory.resolve(rdbFileName);
    }

    /// Pairs of seconds and changes. Several lines add up; an empty one clears the list.
    private static final class Points implements SettingType<List<Point>> {
        /// The limit for CONFIG SET. Each point is a line that CONFIG REWRITE parses on the heap.
        private static final int SAVE_POINTS_MAX = 100;

        @Override
        public List<Point> parse(List<String> words) throws ConfigException {
            if (words.equals(List.of(""))) {
                return List.of();
            }
            if (words.size() % 2 != 0) {
                throw invalidSaveError();
            }
            var points = new ArrayList<Point>();
            for (int i = 0; i < words.size(); i += 2) {
                points.add(new Point(parseNumber(words.get(i), 1), parseNumber(words.get(i + 1), 0)));
            }
            return List.copyOf(points);
        }

        private static int parseNumber(String word, int min) throws ConfigException {
            try {
                int number = Integer.parseInt(word);
                if (number >= min) {
                    return number;
                }
            } catch (NumberFormatException e) {
                throw invalidSaveError();
            }
            throw invalidSaveError();
        }

        private static ConfigException invalidSaveError() {
            return new ConfigException("Invalid save parameters");
        }

        @Override
        public String format(List<Point> value) {
            return String.join(" ", formatPoints(value, ""));
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }

        @Override
        public List<Point> applyLine(List<Point> previousPoints, List<String> words, boolean isFirstLine)
                throws ConfigException {
            var newPoints = parse(words);
            if (isFirstLine || newPoints.isEmpty()) {
                return newPoints;
            }
            var allPoints = new ArrayList<>(previousPoints);
            allPoints.addAll(newPoints);
            return List.copyOf(allPoints);
        }

        @Override
        public List<Point> applyConfigSet(List<Point> previousPoints, List<String> words) throws ConfigException {
            if (words.size() > 2 * Math.max(SAVE_POINTS_MAX, previousPoints.size())) {
                throw invalidSaveError();
            }
            return parse(words);
        }

        @Override
        public List<String> configLines(List<Point> value) {
            return formatPoints(value, "\"\"");
        }

        private static List<String> formatPoints(List<Point> value, String textIfEmpty) {
            if (value.isEmpty()) {
                return List.of(textIfEmpty);
            }
            return value.stream()
                    .map(point -> point.elapsedSecondsMin() + " " + point.changeCountMin())
                    .toList();
        }
    }
}
