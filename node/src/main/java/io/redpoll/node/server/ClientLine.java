package io.redpoll.node.server;

import com.google.common.base.Ascii;
import io.redpoll.node.config.Dialect;
import io.redpoll.node.config.DialectTable.Kind;
import io.redpoll.node.session.ClientBudget;
import io.redpoll.node.session.Session;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/// A session as CLIENT LIST and CLIENT INFO show it: Redis's fields in Redis's order. Values that another event loop
/// changes may be slightly out of date.
public final class ClientLine {
    /// A longer name is cut, because thousands of clients can have the same user.
    private static final int USER_NAME_LENGTH_MAX = 1024;

    /// The dialect's rows of the kind [Kind#CLIENT].
    private final Set<String> optionalFields;

    public ClientLine(Dialect dialect) {
        optionalFields = dialect.rows(Kind.CLIENT).keySet();
    }

    public String format(Session session) {
        var connection = session.connection();
        var transaction = session.transaction();
        var lastCommandName = session.info().lastCommandName();
        var tracking = session.subscriptions().tracking();
        long inputBytes = connection.inputBytes();
        long inputBytesFree = connection.inputBytesFree();
        long replyBufferBytes = session.reply().capacity();
        long outputBytes = connection.outputBytes();
        long queuedTransactionBytes = transaction == null ? 0 : transaction.queueBytes();
        return "id=" + session.id()
                + " addr=" + connection.remoteAddress()
                + " laddr=" + connection.localAddress()
                + " fd=" + connection.descriptor()
                + " name=" + asciiString(session.info().name())
                + " age=" + session.info().ageSeconds()
                + " idle=" + session.info().idleSeconds()
                + " flags=" + flagLettersOf(session)
                + optionalField("capa", session.options().followsRedirects() ? "r" : "") + " db=" + session.db()
                + " sub=" + session.subscriptions().channelCount()
                + " psub=" + session.subscriptions().patternCount()
                + " ssub=" + session.subscriptions().shardChannelCount()
                + " multi=" + (transaction != null && transaction.isInMulti() ? transaction.commandCount() : -1)
                + " watch=" + (transaction == null ? 0 : transaction.watchedKeyCount())
                + " qbuf=" + inputBytes
                + " qbuf-free=" + inputBytesFree
                + " argv-mem=0" // arguments stay where they came
                + " multi-mem=" + queuedTransactionBytes
                + " rbs=" + replyBufferBytes
                + " rbp=" + replyBufferBytes
                + " obl=" + 0 // a reply in progress is no output yet
                + " oll=" + connection.outputBufferCount()
                + " omem=" + outputBytes
                + optionalField("omem-shared", 0) + optionalField("omem-unshared", outputBytes) + " tot-mem="
                + ClientBudget.bytesHeldBy(session)
                + " events=" + (outputBytes > 0 ? "rw" : "r")
                + " cmd=" + (lastCommandName == null ? "NULL" : lastCommandName)
                + " user=" + Ascii.truncate(session.user().name(), USER_NAME_LENGTH_MAX, "...")
                + " redir=" + (tracking == null ? -1 : tracking.redirectClientId())
                + " resp=" + session.reply().protocol()
                + " lib-name=" + asciiString(session.info().libraryName())
                + " lib-ver=" + asciiString(session.info().libraryVersion())
                + optionalField("io-thread", 0) + " tot-net-in=" + connection.bytesReceived()
                + " tot-net-out=" + connection.bytesSent()
                + " tot-cmds=" + session.info().commandCount()
                + optionalField("read-events", session.info().socketReadCount())
                + optionalField("avg-pipeline-len-sum", session.info().commandCount())
                + optionalField("avg-pipeline-len-cnt", session.info().socketReadCount());
    }

    private String optionalField(String name, Object value) {
        return optionalFields.contains(name) ? " " + name + "=" + value : "";
    }

    private static String asciiString(byte[] ascii) {
        return new String(ascii, StandardCharsets.ISO_8859_1);
    }

    /// The flags in the format of Redis (networking.c, catClientInfoString); `N` if there are none.
    static String flagLettersOf(Session session) {
        var transaction = session.transaction();
        var tracking = session.subscriptions().tracking();
        var flags = new StringBuilder();
        appendFlagIf(flags, 'S', session.isReplica());
        appendFlagIf(flags, 'O', session.subscriptions().isMonitor());
        appendFlagIf(flags, 'P', session.subscriptions().isSubscriber());
        appendFlagIf(flags, 'x', session.isInMulti());
        appendFlagIf(flags, 'b', session.isWaiting());
        appendFlagIf(flags, 't', tracking != null);
        appendFlagIf(flags, 'R', tracking != null && tracking.isRedirectBroken());
        appendFlagIf(flags, 'B', tracking != null && tracking.isBroadcastMode());
        appendFlagIf(flags, 'd', transaction != null && transaction.isWatchedKeyTouched());
        appendFlagIf(flags, 'c', session.isClosing());
        appendFlagIf(flags, 'U', session.connection().isUnixSocket());
        appendFlagIf(flags, 'r', session.options().isReadonly());
        appendFlagIf(flags, 'I', session.options().isImportSource());
        appendFlagIf(flags, 'e', session.options().isNoEvict());
        appendFlagIf(flags, 'T', session.options().isNoTouch());
        return flags.isEmpty() ? "N" : flags.toString();
    }

    private static void appendFlagIf(StringBuilder flags, char flag, boolean isSet) {
        if (isSet) {
            flags.append(flag);
        }
    }
}
