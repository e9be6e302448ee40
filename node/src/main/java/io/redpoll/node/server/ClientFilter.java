package io.redpoll.node.server;

import static io.redpoll.node.error.CommandException.SYNTAX;

import com.google.common.base.Ascii;
import com.google.common.base.CharMatcher;
import io.redpoll.node.command.Call;
import io.redpoll.node.command.Options;
import io.redpoll.node.config.Behavior;
import io.redpoll.node.error.CommandException;
import io.redpoll.node.security.Users;
import io.redpoll.node.session.Session;
import io.redpoll.platform.bytes.Slice;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/// Selects the clients for CLIENT LIST and CLIENT KILL: the clients that match all criteria. Supports the criteria of
/// Redis and Valkey. The prefix `NOT-` negates most of them.
///
/// As in Valkey, the last value wins if a criterion is given twice, except that the ids of several `ID` criteria are
/// combined. If Redis has the criterion, the errors are those of Redis.
final class ClientFilter {
    static final String CRITERIA_SYNTAX = "[ID client-id:integer [client-id:integer ...]]"
            + " [TYPE <NORMAL|MASTER|REPLICA|PUBSUB>] [USER username] [ADDR address] [LADDR address]"
            + " [SKIPME <YES|NO>] [MAXAGE maxage:integer] [NAME name] [IDLE idle:integer] [FLAGS flags]"
            + " [LIB-NAME lib-name] [LIB-VER lib-ver] [DB db:integer] [CAPA capa] [IP ip]";

    private static final String NEGATION_PREFIX = "NOT-";

    private static final String ID_CRITERION = "ID";

    private static final Set<String> CRITERION_NAMES = criterionNames();

    /// The valid client flags: all that [ClientLine] can show, plus flags that never occur in this server.
    private static final String VALID_FLAG_LETTERS = "AbBcdeEgiItTMNOPrRSuUx";

    /// `r`: the client understands redirections.
    private static final String VALID_CAPABILITY_LETTERS = "r";

    private static Set<String> criterionNames() {
        var names = new HashSet<>(Set.of("SKIPME", "MAXAGE", "IDLE"));
        for (var word : List.of(
                ID_CRITERION,
                "TYPE",
                "USER",
                "ADDR",
                "LADDR",
                "NAME",
                "FLAGS",
                "LIB-NAME",
                "LIB-VER",
                "DB",
                "CAPA",
                "IP")) {
            names.add(word);
            names.add(NEGATION_PREFIX + word);
        }
        return Set.copyOf(names);
    }

    private final Call call;
    private final Users users;
    private final int databaseCount;
    private final boolean isForClientList;
    private final Map<String, Predicate<Session>> criteriaByName = new HashMap<>();
    private final Set<Long> includedClientIds = new HashSet<>();
    private final Set<Long> excludedClientIds = new HashSet<>();
    private boolean skipsCallingClient;

    private ClientFilter(Call call, Users users, int databaseCount, boolean isForClientList) {
        this.call = call;
        this.users = users;
        this.databaseCount = databaseCount;
        this.isForClientList = isForClientList;
        this.skipsCallingClient = !isForClientList;
    }

    /// The filter of CLIENT LIST, which includes the caller by default.
    static ClientFilter forClientList(Call call, Users users, int databaseCount) {
        return new ClientFilter(call, users, databaseCount, true).parseCriteria();
    }

    /// The filter of CLIENT KILL, which excludes the caller by default.
    static ClientFilter forClientKill(Call call, Users users, int databaseCount) {
        return new ClientFilter(call, users, databaseCount, false).parseCriteria();
    }

    /// Reads all remaining arguments as criteria.
    ///
    /// @throws CommandException in Redis's order of checks (networking.c, clientKillCommand)
    private ClientFilter parseCriteria() {
        call.requireArgumentsFitHeap(2);
        var options = call.optionsFrom(2);
        while (options.next()) {
            if (!options.hasArgumentsLeft(1)) {
                throw SYNTAX;
            }
            var criterionName = Ascii.toUpperCase(options.currentArgument().toString());
            if (criterionName.equals("SKIPME")) {
                skipsCallingClient = parseYesOrNo(options);
            } else if (criterionName.equals("MAXAGE")) {
                long ageSecondsMin = parsePositive(options.value(), "maxage");
                criteriaByName.put(criterionName, session -> session.info().ageSeconds() >= ageSecondsMin);
            } else if (criterionName.equals("IDLE")) {
                long idleSecondsMin = parsePositive(options.value(), "idle");
                criteriaByName.put(criterionName, session -> session.info().idleSeconds() >= idleSecondsMin);
            } else if (criterionName.startsWith(NEGATION_PREFIX)) {
                criteriaByName.put(
                        criterionName,
                        parseCriterion(criterionName.substring(NEGATION_PREFIX.length()), true, options)
                                .negate());
            } else {
                criteriaByName.put(criterionName, parseCriterion(criterionName, false, options));
            }
        }
        return this;
    }

    private static boolean parseYesOrNo(Options options) {
        options.value();
        if (!options.is("yes") && !options.is("no")) {
            throw SYNTAX;
        }
        return options.is("yes");
    }

    private static long parsePositive(Slice value, String criterionName) {
        if (!value.isLong()) {
            throw CommandException.error(criterionName + " is not an integer or out of range");
        }
        if (value.toLong() <= 0) {
            throw CommandException.error(criterionName + " should be greater than 0");
        }
        return value.toLong();
    }

    private Predicate<Session> parseCriterion(String criterionName, boolean isNegated, Options options) {
        return switch (criterionName) {
            case ID_CRITERION ->
                isNegated || call.dialect().has(Behavior.CLIENT_IDS_MUST_BE_POSITIVE)
                        ? parsePositiveIds(options, isNegated ? excludedClientIds : includedClientIds)
                        : parseIds(options);
            case "TYPE" -> {
                var type = ClientType.parse(options.value());
                yield session -> type == ClientType.of(session);
            }
            case "ADDR" -> {
                var address = options.value().toString();
                yield session -> address.equals(session.connection().remoteAddress());
            }
            case "LADDR" -> {
                var address = options.value().toString();
                yield session -> address.equals(session.connection().localAddress());
            }
            case "IP" -> {
                var ip = options.value().toString();
                yield session -> ip.equals(hostOf(session.connection().remoteAddress()));
            }
            case "USER" -> userCriterion(options.value());
            case "NAME" -> {
                var clientName = options.value().toBytes();
                yield session -> Arrays.equals(clientName, session.info().name());
            }
            case "LIB-NAME" -> {
                var libraryName = options.value().toBytes();
                yield session -> Arrays.equals(libraryName, session.info().libraryName());
            }
            case "LIB-VER" -> {
                var version = options.value().toBytes();
                yield session -> Arrays.equals(version, session.info().libraryVersion());
            }
            case "DB" -> {
                long db = parseDatabase(options.value(), isNegated);
                yield session -> session.db() == db;
            }
            case "FLAGS" -> {
                var flags = parseFlagLetters(
                        options.value(), VALID_FLAG_LETTERS, "flags", isNegated ? "NOT-FLAGS" : "provided");
                yield session -> {
                    var clientFlags = ClientLine.flagLettersOf(session);
                    return flags.chars().allMatch(flag -> clientFlags.indexOf(flag) >= 0);
                };
            }
            case "CAPA" -> {
                var requiredCapabilities = parseFlagLetters(
                        options.value(), VALID_CAPABILITY_LETTERS, "capa", isNegated ? "NOT-CAPA" : "provided");
                yield session ->
                        requiredCapabilities.isEmpty() || session.options().followsRedirects();
            }
            default -> throw SYNTAX;
        };
    }

    /// Parses one or more client ids. In CLIENT LIST, Redis accepts any number, even one below 1.
    private Predicate<Session> parseIds(Options options) {
        do {
            var id = options.value();
            if (!id.isLong() || (!isForClientList && id.toLong() < 1)) {
                throw CommandException.error(
                        isForClientList ? "Invalid client ID" : "client-id should be greater than 0");
            }
            includedClientIds.add(id.toLong());
        } while (options.hasArgumentsLeft(1) && isClientIdArgument(call.at(options.argumentIndex() + 1)));
        return session -> includedClientIds.contains(session.id());
    }

    /// Parses client ids as Valkey does, and adds them to a set.
    private Predicate<Session> parsePositiveIds(Options options, Set<Long> into) {
        do {
            var id = options.value();
            if (!id.isLong()) {
                throw SYNTAX;
            }
            if (id.toLong() < 1) {
                throw CommandException.error("client-id should be greater than 0");
            }
            into.add(id.toLong());
        } while (options.hasArgumentsLeft(1)
                && call.at(options.argumentIndex() + 1).isLong());
        return session -> into.contains(session.id());
    }

    /// As in Redis: in CLIENT LIST, an argument after an id that is not a criterion must be an id, too.
    private boolean isClientIdArgument(Slice word) {
        return word.isLong() || (isForClientList && !CRITERION_NAMES.contains(Ascii.toUpperCase(word.toString())));
    }

    private Predicate<Session> userCriterion(Slice userName) {
        var user = users.find(Users.toLatin1(userName));
        if (user == null) {
            throw CommandException.error("No such user '" + userName + "'");
        }
        return session -> session.user() == user;
    }

    private long parseDatabase(Slice value, boolean isNegated) {
        var criterionName = isNegated ? "NOT-DB" : "DB";
        if (!value.isLong() || value.toLong() != (int) value.toLong()) {
            throw CommandException.error(criterionName + " is not an integer or out of range");
        }
        if (value.toLong() < 0 || value.toLong() >= databaseCount) {
            throw CommandException.error(criterionName + " number should be between 0 and " + (databaseCount - 1));
        }
        return value.toLong();
    }

    private static String parseFlagLetters(Slice value, String validLetters, String letterKind, String filterName) {
        var letters = value.toString();
        if (letters.chars().anyMatch(letter -> validLetters.indexOf(letter) < 0)) {
            throw CommandException.error(
                    "Unknown " + letterKind + " found in the " + filterName + " filter: " + letters);
        }
        return CharMatcher.anyOf(letters)
                .retainFrom(validLetters); // each once, because each client is compared with them
    }

    private static String hostOf(String address) {
        int colonIndex = address.lastIndexOf(':');
        var host = colonIndex < 0 ? address : address.substring(0, colonIndex);
        return host.startsWith("[") ? host.substring(1, host.length() - 1) : host;
    }

    boolean matches(Session session) {
        if (skipsCallingClient && session == call.session()) {
            return false;
        }
        for (var criterion : criteriaByName.values()) {
            if (!criterion.test(session)) {
                return false;
            }
        }
        return true;
    }
}
