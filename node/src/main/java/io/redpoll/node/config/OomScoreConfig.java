package io.redpoll.node.config;

import com.google.common.primitives.Ints;
import java.util.List;
import java.util.stream.Collectors;

/// Settings of how readily Linux kills this process if the machine runs out of memory.
///
/// @param mode `oom-score-adj`
/// @param masterScore the first of `oom-score-adj-values`
/// @param replicaScore the second. The third is for child processes, which a node does not have
public record OomScoreConfig(Mode mode, int masterScore, int replicaScore) {
    /// How the scores are applied.
    public enum Mode {
        NO,

        /// The same as [#RELATIVE].
        YES,

        /// Added to the score with which the process was started.
        RELATIVE,
        ABSOLUTE
    }

    static final Settings ALL = new Settings();
    static final Setting<Mode> OOM_SCORE_ADJ = ALL.choice("oom-score-adj", Mode.class, Mode.NO);
    static final Setting<List<Integer>> OOM_SCORE_ADJ_VALUES =
            ALL.add("oom-score-adj-values", new Scores(), List.of(0, 200, 800));

    /// The settings as they are now.
    public static OomScoreConfig of(Config config) {
        var scores = config.get(OOM_SCORE_ADJ_VALUES);
        return new OomScoreConfig(config.get(OOM_SCORE_ADJ), scores.get(0), scores.get(1));
    }

    private static final class Scores implements SettingType<List<Integer>> {
        @Override
        public List<Integer> parse(List<String> words) throws ConfigException {
            if (words.size() != 3) {
                throw new ConfigException("wrong number of arguments");
            }
            return List.of(parseScore(words.get(0)), parseScore(words.get(1)), parseScore(words.get(2)));
        }

        private static int parseScore(String word) throws ConfigException {
            var score = Ints.tryParse(word);
            if (score == null || score < -2000 || score > 2000) {
                throw new ConfigException("Invalid oom-score-adj-values, elements must be between -2000 and 2000.");
            }
            return score;
        }

        @Override
        public String format(List<Integer> scores) {
            return scores.stream().map(String::valueOf).collect(Collectors.joining(" "));
        }

        @Override
        public boolean takesMultipleWords() {
            return true;
        }
    }
}
