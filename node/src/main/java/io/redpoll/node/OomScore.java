package io.redpoll.node;

import io.redpoll.node.config.Config;
import io.redpoll.node.config.ConfigException;
import io.redpoll.node.config.OomScoreConfig;
import io.redpoll.node.config.OomScoreConfig.Mode;
import io.redpoll.proto.error.ErrorText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Tells Linux how readily it may kill this process if memory runs out, depending on the node's role: `oom-score-adj`.
/// Safe for any thread.
final class OomScore {
    private static final Logger LOG = Logger.getLogger(OomScore.class.getName());
    private static final Path SCORE_FILE = Path.of("/proc/self/oom_score_adj");
    private static final int SCORE_MAX = 1000;

    private final BooleanSupplier isMaster;
    private OomScoreConfig settings;

    /// The role for which the score was last set; null before the first time.
    private @Nullable Boolean wasMaster;

    /// The score before this class changed it; null while the directive is off.
    private @Nullable Integer originalScore;

    OomScore(Config config, BooleanSupplier isMaster) {
        this.isMaster = isMaster;
        settings = config.subscribe(OomScoreConfig::of, this::configure);
    }

    private synchronized void configure(OomScoreConfig next) throws ConfigException {
        if (!tryApply(next)) {
            throw new ConfigException("Failed to set current oom_score_adj. Check server logs.");
        }
        settings = next;
    }

    /// Called periodically.
    synchronized void followRole() {
        boolean isMasterNow = isMaster.getAsBoolean();
        if (wasMaster == null || wasMaster != isMasterNow) {
            wasMaster = isMasterNow;
            tryApply(settings);
        }
    }

    private boolean tryApply(OomScoreConfig wanted) {
        if (wanted.mode() == Mode.NO && originalScore == null) {
            return true;
        }
        try {
            int original = originalScore != null
                    ? originalScore
                    : Integer.parseInt(Files.readString(SCORE_FILE).strip());
            int configured = isMaster.getAsBoolean() ? wanted.masterScore() : wanted.replicaScore();
            int score = switch (wanted.mode()) {
                case NO -> original;
                case YES, RELATIVE -> original + configured;
                case ABSOLUTE -> configured;
            };
            Files.writeString(SCORE_FILE, Math.clamp(score, -SCORE_MAX, SCORE_MAX) + "\n");
            originalScore = wanted.mode() == Mode.NO ? null : original;
            return true;
        } catch (IOException e) {
            LOG.warning(
                    "Cannot apply oom-score-adj, which needs Linux, and root for a lower score: " + ErrorText.of(e));
            return false;
        }
    }
}
