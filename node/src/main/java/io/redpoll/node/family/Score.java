package io.redpoll.node.family;

import static io.redpoll.node.error.CommandException.NOT_A_FLOAT;

import io.redpoll.node.command.Call;
import io.redpoll.node.store.SortedSets;
import io.redpoll.platform.bytes.Doubles;
import io.redpoll.platform.bytes.Slice;

/// Reads and writes scores.
final class Score {
    private Score() {}

    /// The argument at an index as a score.
    ///
    /// @throws io.redpoll.node.error.CommandException `NOT_A_FLOAT`
    static double parseAt(Call call, int index) {
        var text = call.at(index);
        double score = Doubles.parse(text.address(), text.length());
        if (Double.isNaN(score)) {
            throw NOT_A_FLOAT;
        }
        return score;
    }

    /// Begins a reply of members, each with its score if requested: one flat array in RESP2, an array of pairs in
    /// RESP3.
    static void beginMembersReply(Call call, long memberCount, boolean withScores) {
        call.reply().array((int) (withScores && call.reply().protocol() == 2 ? 2 * memberCount : memberCount));
    }

    /// Replies with the current member of a set. A score that is stored as text is copied, because parsing and
    /// formatting it would take a third of the command's time.
    static void replyCurrentMember(Call call, SortedSets sortedSet, boolean withScore) {
        var scoreText = withScore ? sortedSet.scoreText() : null;
        if (scoreText == null) {
            replyMember(call, sortedSet.member(), withScore ? sortedSet.score() : 0, withScore);
        } else {
            replyMemberName(call, sortedSet.member(), withScore);
            call.reply().real(scoreText);
        }
    }

    static void replyMember(Call call, Slice name, double score, boolean withScore) {
        replyMemberName(call, name, withScore);
        if (withScore) {
            call.reply().real(score);
        }
    }

    private static void replyMemberName(Call call, Slice name, boolean withScore) {
        if (withScore && call.reply().protocol() == 3) {
            call.reply().array(2);
        }
        call.reply().bulk(name);
    }
}
