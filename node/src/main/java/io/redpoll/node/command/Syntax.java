package io.redpoll.node.command;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// The syntax of a command, written as in the command reference, and what follows from it: arity, keys, documentation.
///
///     set key value [NX|XX] [GET] [EX seconds|PX milliseconds]
///     blpop key [key ...] timeout:double
///     config|set parameter value [parameter value ...]
///
/// The first word is the command's name, with a bar before the name of a subcommand. After it, a word in lower case is
/// an argument and a word in upper case is a keyword. A keyword belongs to the arguments right after it. `[ ]` marks an
/// optional part, `< >` only groups, `|` separates alternatives, and `...` before a closing bracket repeats the
/// bracket's content. `[key ...]` after `key` is one argument that may be repeated. In `numkeys key [key ...]`,
/// `numkeys` is the number of keys. An argument is a string unless its name implies a type ([#TYPE_BY_ARGUMENT_NAME])
/// or its type follows a colon: `timeout:double`, `destination:key`.
public final class Syntax {
    private static final Map<String, ArgumentType> TYPE_BY_ARGUMENT_NAME = Map.ofEntries(
            Map.entry("key", ArgumentType.KEY),
            Map.entry("pattern", ArgumentType.PATTERN),
            Map.entry("count", ArgumentType.INTEGER),
            Map.entry("cursor", ArgumentType.INTEGER),
            Map.entry("increment", ArgumentType.INTEGER),
            Map.entry("index", ArgumentType.INTEGER),
            Map.entry("milliseconds", ArgumentType.INTEGER),
            Map.entry("numkeys", ArgumentType.INTEGER),
            Map.entry("offset", ArgumentType.INTEGER),
            Map.entry("seconds", ArgumentType.INTEGER),
            Map.entry("start", ArgumentType.INTEGER),
            Map.entry("stop", ArgumentType.INTEGER),
            Map.entry("end", ArgumentType.INTEGER),
            Map.entry("unix-time-seconds", ArgumentType.UNIX_TIME),
            Map.entry("unix-time-milliseconds", ArgumentType.UNIX_TIME));

    private static final Pattern TOKEN_PATTERN = Pattern.compile("\\.\\.\\.|[\\[\\]<>|]|[^\\s\\[\\]<>|]+");
    private static final Pattern COMMAND_NAME_PATTERN = Pattern.compile("[a-z][a-z0-9_.-]*(\\|[a-z][a-z0-9_-]*)?");

    private static final Pattern ARGUMENT_PATTERN = Pattern.compile("[a-z][a-z0-9_-]*(:[a-z-]+)?");
    private static final Pattern COUNT_ARGUMENT_PATTERN = Pattern.compile("\\bcount\\b");

    private final String syntaxText;
    private final String commandName;
    private final List<String> tokens = new ArrayList<>();
    private int nextTokenIndex;

    private final List<Argument> arguments;
    private final int arity;
    private final KeyLayout keyLayout;
    private final boolean hasCountArgument;

    /// @throws IllegalArgumentException if the text does not have the format described above; the message says what is
    ///     wrong
    public Syntax(String syntaxText) {
        this.syntaxText = syntaxText;
        int nameEndOffset = syntaxText.indexOf(' ');
        this.commandName = nameEndOffset < 0 ? syntaxText : syntaxText.substring(0, nameEndOffset);
        if (!COMMAND_NAME_PATTERN.matcher(commandName).matches()) {
            throw syntaxError("the name is not valid");
        }
        var matcher = TOKEN_PATTERN.matcher(syntaxText).region(commandName.length(), syntaxText.length());
        while (matcher.find()) {
            tokens.add(matcher.group());
        }
        this.arguments = List.copyOf(readSequence(false));
        if (nextTokenIndex < tokens.size()) {
            throw syntaxError("'" + tokens.get(nextTokenIndex) + "' closes nothing");
        }
        int wordsMin = nameWordCount()
                + arguments.stream().mapToInt(Argument::wordCountMin).sum();
        this.arity = arguments.stream().allMatch(Argument::hasFixedWordCount) ? wordsMin : -wordsMin;
        this.keyLayout = KeyLayout.of(arguments, nameWordCount());
        this.hasCountArgument = COUNT_ARGUMENT_PATTERN.matcher(argumentsHint()).find();
    }

    /// The command's name in lower case; `config|get` for a subcommand.
    public String commandName() {
        return commandName;
    }

    /// The number of arguments, including the name. A negative value −n means at least n.
    public int arity() {
        return arity;
    }

    /// The syntax after the name, for people: `redis-cli` and COMMAND HELP show it.
    public String argumentsHint() {
        return syntaxText.substring(commandName.length()).strip().replaceAll(":[a-z-]+", "");
    }

    /// Whether the syntax has an argument named `count`.
    public boolean hasCountArgument() {
        return hasCountArgument;
    }

    /// Whether the last argument may be a count without a word before it, as in LPOP.
    public boolean endsWithOptionalCount() {
        return syntaxText.endsWith(" [count]");
    }

    List<Argument> arguments() {
        return arguments;
    }

    KeyLayout keyLayout() {
        return keyLayout;
    }

    /// How many words the name has: 2 for a subcommand, else 1.
    int nameWordCount() {
        return commandName.indexOf('|') < 0 ? 1 : 2;
    }

    /// Reads arguments up to a closing bracket, or to a bar if `isInBrackets`, or to the end.
    private List<Argument> readSequence(boolean isInBrackets) {
        var parsedArguments = new ArrayList<Argument>();
        while (nextTokenIndex < tokens.size()) {
            var token = tokens.get(nextTokenIndex);
            if (token.equals("]") || token.equals(">") || token.equals("...") || (isInBrackets && token.equals("|"))) {
                break;
            }
            nextTokenIndex++;
            if (token.equals("[")) {
                readOptional(parsedArguments);
            } else if (token.equals("<")) {
                parsedArguments.add(readGroup());
            } else if (token.equals("|")) {
                throw syntaxError("a bar stands alone");
            } else if (isKeyword(token)) {
                parsedArguments.add(readKeywordArguments(token));
            } else {
                parsedArguments.add(parseArgument(token));
            }
            if (!isInBrackets && isNextToken("|")) {
                readUnbracketedChoice(parsedArguments);
            }
        }
        return parsedArguments;
    }

    /// Reads the rest of `< … >`.
    private Argument readGroup() {
        var group = oneOf(readAlternatives(">"));
        return tokens.get(nextTokenIndex - 2).equals("...") ? group.asMultiple(group.keyword() != null) : group;
    }

    /// Reads the rest of `[ … ]` and adds it as an optional argument. If it repeats the preceding arguments, marks
    /// those as repeatable instead.
    private void readOptional(List<Argument> parsedArguments) {
        var choices = readAlternatives("]");
        boolean repeats = tokens.get(nextTokenIndex - 2).equals("...");
        if (repeats && choices.size() == 1 && tryMergeRepetition(parsedArguments, choices.getFirst())) {
            return;
        }
        var choice = oneOf(choices).asOptional();
        parsedArguments.add(repeats ? choice.asMultiple(choice.keyword() != null) : choice);
    }

    /// If `repeatedArguments` equals the arguments that were read last, merges both into one repeatable argument
    /// and returns true. The keyword need not be repeated, as in `WEIGHTS weight [weight ...]`.
    private static boolean tryMergeRepetition(List<Argument> parsedArguments, List<Argument> repeatedArguments) {
        if (parsedArguments.isEmpty()) {
            return false;
        }
        var last = parsedArguments.getLast();
        if (repeatedArguments.size() == 1
                && last.keyword() != null
                && last.withKeyword(null).equals(repeatedArguments.getFirst())) {
            parsedArguments.set(parsedArguments.size() - 1, last.asMultiple(false));
            return true;
        }
        if (last.type() == ArgumentType.BLOCK && last.hasFixedWordCount()) {
            if (last.equals(blockOf(repeatedArguments))) {
                parsedArguments.set(parsedArguments.size() - 1, last.asMultiple(last.keyword() != null));
                return true;
            }
            var nestedArguments = new ArrayList<>(last.nestedArguments());
            if (tryMergeRepetition(nestedArguments, repeatedArguments)) {
                parsedArguments.set(
                        parsedArguments.size() - 1, blockOf(nestedArguments).withKeyword(last.keyword()));
                return true;
            }
        }
        int firstRepeatedIndex = parsedArguments.size() - repeatedArguments.size();
        if (firstRepeatedIndex < 0
                || !parsedArguments
                        .subList(firstRepeatedIndex, parsedArguments.size())
                        .equals(repeatedArguments)) {
            return false;
        }
        parsedArguments.subList(firstRepeatedIndex, parsedArguments.size()).clear();
        var repeatedBlock = blockOf(repeatedArguments);
        parsedArguments.add(repeatedBlock.asMultiple(repeatedBlock.keyword() != null));
        return true;
    }

    private List<List<Argument>> readAlternatives(String closingBracket) {
        var choices = new ArrayList<List<Argument>>();
        do {
            var choice = readSequence(true);
            if (choice.isEmpty()) {
                throw syntaxError("there is an empty choice");
            }
            choices.add(choice);
        } while (tryConsume("|"));
        tryConsume("...");
        if (!tryConsume(closingBracket)) {
            throw syntaxError("'" + closingBracket + "' is missing");
        }
        return choices;
    }

    /// `A|B|C` outside brackets: joins the words after the bars to the argument read last.
    private void readUnbracketedChoice(List<Argument> parsedArguments) {
        var choices = new ArrayList<>(List.of(parsedArguments.removeLast()));
        while (tryConsume("|")) {
            if (nextTokenIndex == tokens.size()) {
                throw syntaxError("it ends with a bar");
            }
            var token = tokens.get(nextTokenIndex++);
            choices.add(isKeyword(token) ? Argument.pureToken(token) : parseArgument(token));
        }
        parsedArguments.add(Argument.group(ArgumentType.ONEOF, choices));
    }

    private static Argument oneOf(List<List<Argument>> choices) {
        var parts = choices.stream().map(Syntax::blockOf).toList();
        return parts.size() == 1 ? parts.getFirst() : Argument.group(ArgumentType.ONEOF, parts);
    }

    private static Argument blockOf(List<Argument> sequence) {
        return sequence.size() == 1 ? sequence.getFirst() : Argument.group(ArgumentType.BLOCK, sequence);
    }

    /// Reads the arguments that belong to a keyword.
    private Argument readKeywordArguments(String keyword) {
        if (tryConsume("<")) {
            return readGroup().withKeyword(keyword);
        }
        var keywordArguments = new ArrayList<Argument>();
        while (nextTokenIndex < tokens.size() && isArgumentName(tokens.get(nextTokenIndex))) {
            keywordArguments.add(parseArgument(tokens.get(nextTokenIndex++)));
        }
        return keywordArguments.isEmpty()
                ? Argument.pureToken(keyword)
                : blockOf(keywordArguments).withKeyword(keyword);
    }

    private Argument parseArgument(String token) {
        if (!ARGUMENT_PATTERN.matcher(token).matches()) {
            throw syntaxError("'" + token + "' is neither an argument nor a word");
        }
        int colonIndex = token.indexOf(':');
        if (colonIndex < 0) {
            return Argument.ofNameAndType(token, TYPE_BY_ARGUMENT_NAME.getOrDefault(token, ArgumentType.STRING));
        }
        var typeName = token.substring(colonIndex + 1);
        for (var argumentType : ArgumentType.values()) {
            if (argumentType.protocolName().equals(typeName)) {
                return Argument.ofNameAndType(token.substring(0, colonIndex), argumentType);
            }
        }
        throw syntaxError("'" + typeName + "' is not a type");
    }

    private static boolean isArgumentName(String token) {
        return Character.isLowerCase(token.charAt(0));
    }

    private static boolean isKeyword(String token) {
        return token.equals(Ascii.toUpperCase(token));
    }

    private boolean isNextToken(String token) {
        return nextTokenIndex < tokens.size() && tokens.get(nextTokenIndex).equals(token);
    }

    private boolean tryConsume(String token) {
        boolean isNext = isNextToken(token);
        if (isNext) {
            nextTokenIndex++;
        }
        return isNext;
    }

    private IllegalArgumentException syntaxError(String reason) {
        return new IllegalArgumentException("syntax of a command: " + reason + ": " + syntaxText);
    }

    @Override
    public String toString() {
        return syntaxText;
    }
}
