package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A command being declared: begun by [Command#reads], [Command#writes] or [Command#runs], ended by [#by].
public final class Declaration {
    /// The version that has deprecated a command, and what to use instead.
    record Deprecation(String since, String replacement) {}

    final Syntax syntax;
    final boolean isRead;
    final boolean isWrite;
    final Set<Flag> flags;
    final Set<Category> extraAclCategories = EnumSet.noneOf(Category.class);
    String summary = "";
    String sinceVersion = "";
    String complexity = "";
    List<String> clientTips = List.of();
    KeyFinder.@Nullable Finder customKeyFinder;
    boolean isContainer;
    boolean usesUndeclaredKeys;
    boolean staysOnEventLoop;

    @Nullable
    Function<Call, Handler> preparationBeforeLocking;

    Function<Call, ScriptFlags> scriptFlagsFinder = call -> ScriptFlags.UNDECLARED;

    /// The syntax that COMMAND DOCS shows.
    Syntax documentedSyntax;

    /// The group that COMMAND DOCS shows; null for that of the family.
    @Nullable
    Group documentedGroup;

    /// The flags that COMMAND shows for every key; null for those of its access.
    @Nullable
    List<String> documentedKeyFlags;

    @Nullable
    Deprecation deprecation;

    private int explicitArity;
    private List<KeyAccess> keyAccesses = List.of();
    private @Nullable KeyLayout keyLayout;

    Declaration(Syntax syntax, boolean isRead, boolean isWrite, Flag... flags) {
        this.syntax = syntax;
        this.documentedSyntax = syntax;
        this.isRead = isRead;
        this.isWrite = isWrite;
        this.flags = EnumSet.noneOf(Flag.class);
        Collections.addAll(this.flags, flags);
    }

    /// One sentence for COMMAND DOCS and the help of command-line tools, in our own words.
    public Declaration does(String sentence) {
        this.summary = sentence;
        return this;
    }

    /// The first version of Redis with the command, and what a call costs.
    public Declaration since(String version, String complexity) {
        this.sinceVersion = version;
        this.complexity = complexity;
        return this;
    }

    /// Sets the command tips that COMMAND INFO gives to cluster clients and caches: which nodes to ask, how to merge
    /// their replies, and whether a reply can differ for the same data. The values are those of Redis 8.6.
    public Declaration tips(String... tips) {
        this.clientTips = List.of(tips);
        return this;
    }

    /// The group in COMMAND DOCS, if it is not that of the family.
    public Declaration documentedIn(Group group) {
        this.documentedGroup = group;
        return this;
    }

    /// ACL categories beyond those that follow from group, access and flags.
    public Declaration extraCategories(Category... categories) {
        Collections.addAll(this.extraAclCategories, categories);
        return this;
    }

    /// The number of arguments, if it does not follow from the syntax.
    public Declaration arity(int arity) {
        this.explicitArity = arity;
        return this;
    }

    /// How the command accesses its keys: one entry for each place in the syntax that has keys. By default, commands
    /// that read have READS and commands that write have UPDATES.
    public Declaration keyAccess(KeyAccess... accesses) {
        this.keyAccesses = List.of(accesses);
        return this;
    }

    /// A method that finds the keys if the syntax does not show them.
    public Declaration keysFoundBy(KeyFinder.Finder finder) {
        this.customKeyFinder = finder;
        return this;
    }

    /// Declares a range of consecutive keys that the syntax shows as separate arguments, because each has its own name.
    ///
    /// @param firstKeyIndex the position of the first key
    /// @param lastKeyIndex the position of the last key
    public Declaration keysInRange(int firstKeyIndex, int lastKeyIndex) {
        this.keyLayout = KeyLayout.of(List.of(new KeySpec.Range(firstKeyIndex, lastKeyIndex - firstKeyIndex, 1)));
        return this;
    }

    /// Declares for COMMAND INFO that a key follows each of these keywords. `searchStartIndex` is the index of the
    /// first argument that may be such a keyword. Needs [#keysFoundBy] as well, because the value of another
    /// option may look like a keyword.
    public Declaration keysAfterKeywords(int searchStartIndex, String... keywords) {
        var specs = new ArrayList<>(keyLayout().specs());
        specs.removeIf(spec -> spec instanceof KeySpec.Unknown);
        for (var keyword : keywords) {
            specs.add(new KeySpec.Behind(keyword, searchStartIndex));
        }
        this.keyLayout = KeyLayout.of(specs);
        return this;
    }

    /// The command uses keys that are not among its arguments, in any slot. So all slots are locked while it runs,
    /// except in cluster mode.
    public Declaration usesUndeclaredKeys() {
        usesUndeclaredKeys = true;
        return this;
    }

    /// The command never moves to a worker thread, because its client must wait for work in the background.
    public Declaration staysOnEventLoop() {
        staysOnEventLoop = true;
        return this;
    }

    /// A method that does the work for which no lock is needed, such as compiling a program. It returns the handler for
    /// the rest. Transactions and scripts, which hold their locks already, call the command's own handler.
    public Declaration preparedBy(Function<Call, Handler> preparation) {
        this.preparationBeforeLocking = preparation;
        return this;
    }

    /// Marks a command that runs a script, whose flags decide whether a call may write.
    ///
    /// @param finder returns [ScriptFlags#UNDECLARED] if the script is unknown or invalid
    public Declaration scriptFlagsFoundBy(Function<Call, ScriptFlags> finder) {
        scriptFlagsFinder = finder;
        return this;
    }

    /// Tells clients that the keys are the first half of the arguments after a word, as in XREAD. Needs
    /// [#keysFoundBy] as well, like [#keysAfterKeywords].
    ///
    /// @param searchStartIndex index of the first argument that may be the word
    public Declaration keysInFirstHalfAfter(String keyword, int searchStartIndex) {
        this.keyLayout = KeyLayout.of(List.of(new KeySpec.HalfAfter(keyword, searchStartIndex)));
        return this;
    }

    /// Tells clients that all arguments after a word are keys. Needs [#keysFoundBy] as well, like
    /// [#keysAfterKeywords].
    public Declaration keysAtEndAfter(String keyword) {
        var specs = new ArrayList<>(keyLayout().specs());
        specs.removeIf(spec -> spec instanceof KeySpec.Unknown);
        specs.add(new KeySpec.Rest(keyword));
        this.keyLayout = KeyLayout.of(specs);
        return this;
    }

    /// Ends the declaration of a command that only holds subcommands.
    public Command asContainer() {
        isContainer = true;
        return by(call -> {
            throw CommandException.wrongNumberOfArguments(syntax.commandName());
        });
    }

    /// Ends the declaration with the method that runs the command.
    ///
    /// @throws IllegalArgumentException if the keys do not follow from the syntax and [#keysFoundBy] was not
    ///     called
    public Command by(Handler handler) {
        var layout = keyLayout();
        if (customKeyFinder == null && !layout.specs().stream().allMatch(KeySpec::locatesKeysByItself)) {
            throw new IllegalArgumentException("the keys do not follow from the syntax, add .keys(…): " + syntax);
        }
        if (!keyAccesses.isEmpty() && keyAccesses.size() != layout.specs().size()) {
            throw new IllegalArgumentException(layout.specs().size() + " key specifications, but .access(…) has "
                    + keyAccesses.size() + ": " + syntax);
        }
        return new Command(this, handler);
    }

    int arity() {
        return explicitArity == 0 ? syntax.arity() : explicitArity;
    }

    List<KeyAccess> keyAccesses() {
        if (!keyAccesses.isEmpty()) {
            return keyAccesses;
        }
        return Collections.nCopies(keyLayout().specs().size(), isWrite ? KeyAccess.UPDATES : KeyAccess.READS);
    }

    KeyLayout keyLayout() {
        if (keyLayout == null) {
            keyLayout = syntax.keyLayout();
        }
        return keyLayout;
    }
}
