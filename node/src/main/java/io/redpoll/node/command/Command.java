package io.redpoll.node.command;

import io.redpoll.node.error.CommandException;
import io.redpoll.node.session.QueuedCommand;
import io.redpoll.platform.bytes.Slice;
import io.redpoll.proto.resp.Arguments;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// A command as its family declares it. Everything else about it is derived from this declaration.
///
///     final Command get = reads("get key", FAST)
///             .does("Returns the string at a key.")
///             .since("1.0.0", "O(1)")
///             .by(this::get);
///
/// Immutable after [CommandTable#of]; shared by all threads. The properties that the dispatcher reads for each call are
/// public fields instead of methods.
public final class Command implements QueuedCommand {
    /// Used for requests that name no existing command, so that a request always has a command.
    public static final Command UNKNOWN = runs("unknown")
            .does("Placeholder for unknown commands.")
            .by(call -> {
                throw CommandException.unknownCommand(call);
            });

    /// Full name in lower case, `config|get` for a subcommand.
    public final String name;

    /// Number of arguments, including the name. A negative value −n means at least n.
    public final int arity;

    /// Position of the first key, 0 if the command has none or if the position depends on the arguments.
    public final int firstKeyIndex;

    /// Position of the last key; negative counts from the end, −1 being the last argument. Equal to
    /// [#firstKeyIndex] if there is exactly one.
    public final int lastKeyIndex;

    /// Distance from key to key; 0 if there is no first key.
    public final int keyStep;

    /// Whether there are keys that [#firstKeyIndex], [#lastKeyIndex] and [#keyStep] do not describe; [#findKeys]
    /// finds all.
    public final boolean hasMovableKeys;

    /// Whether it reads keys and changes nothing: a replica may answer it.
    public final boolean isRead;

    /// Whether it may change keys: journalled, and refused by a replica.
    public final boolean isWrite;

    /// Whether it may need memory for data. Unlike [Flag#GROWS], that includes commands such as RENAME and EXPIRE,
    /// which Redis allows above `maxmemory`.
    public final boolean mayAddData;

    /// Whether it is a write other than deleting whole keys. Even a value that shrinks moves to a new block.
    public final boolean mayAllocateMemory;

    /// Whether it uses keys that are not among its arguments.
    public final boolean usesUndeclaredKeys;

    public final Handler handler;

    private final Declaration declaration;
    private final KeyLayout keyLayout;
    private final KeyFinder keyFinder;

    private int id = -1;
    private Group group = Group.GENERIC;
    private @Nullable NameTable<Command> subcommandsByName;
    private List<Command> subcommandList = List.of();
    private @Nullable Command parentCommand;
    private boolean isRenamed;
    private boolean replyDependsOnData;

    Command(Declaration declaration, Handler handler) {
        this.declaration = declaration;
        this.handler = handler;
        this.name = declaration.syntax.commandName();
        this.arity = declaration.arity();
        this.keyLayout = declaration.keyLayout();
        this.firstKeyIndex = keyLayout.firstKeyIndex();
        this.lastKeyIndex = keyLayout.lastKeyIndex();
        this.keyStep = keyLayout.keyStep();
        this.hasMovableKeys = keyLayout.hasMovableKeys();
        this.isRead = declaration.isRead;
        this.isWrite = declaration.isWrite;
        this.mayAddData = isWrite && declaration.keyAccesses().stream().anyMatch(KeyAccess::addsData);
        this.mayAllocateMemory =
                isWrite && !keyLayout.specs().isEmpty() && !keyAccesses().contains(KeyAccess.REMOVES);
        this.usesUndeclaredKeys = declaration.usesUndeclaredKeys;
        this.keyFinder = new KeyFinder(keyLayout.specs(), declaration.keyAccesses());
    }

    /// Begins the declaration of a command that reads keys and changes nothing.
    public static Declaration reads(String syntax, Flag... flags) {
        return new Declaration(new Syntax(syntax), true, false, flags);
    }

    /// Begins the declaration of a command that may change keys.
    public static Declaration writes(String syntax, Flag... flags) {
        return new Declaration(new Syntax(syntax), false, true, flags);
    }

    /// Begins the declaration of a command that is neither a read nor a write of keys.
    public static Declaration runs(String syntax, Flag... flags) {
        return new Declaration(new Syntax(syntax), false, false, flags);
    }

    /// Begins the declaration of a command that only holds subcommands, which are declared beside it as `name|sub`.
    public static Declaration declareContainer(String name, Flag... flags) {
        return new Declaration(new Syntax(name), false, false, flags).arity(-2);
    }

    /// Whether its reply depends on data, and not only on the server or the connection.
    public boolean replyDependsOnData() {
        return replyDependsOnData;
    }

    /// Whether a call with `count` arguments, the name included, has the right number.
    public boolean acceptsArgumentCount(int count) {
        return arity >= 0 ? count == arity : count >= -arity;
    }

    public boolean has(Flag flag) {
        return declaration.flags.contains(flag);
    }

    /// Whether the call may change keys or write to the journal. Such calls wait while writes are paused.
    public boolean mayWrite(Call call) {
        return isWrite
                || (has(Flag.MAY_REPLICATE)
                        && !declaration.scriptFlagsFinder.apply(call).noWrites());
    }

    /// Whether the call runs a script that declares its flags, and not `no-writes`.
    public boolean runsScriptDeclaredToWrite(Call call) {
        var flags = declaration.scriptFlagsFinder.apply(call);
        return flags.areFlagsDeclared() && !flags.noWrites();
    }

    /// Whether a journal record or a snapshot may contain this command.
    public boolean isJournalled() {
        return isWrite || name.equals("select");
    }

    /// Whether there is any key to find in a call.
    public boolean hasKeys() {
        return !keyLayout.specs().isEmpty();
    }

    /// Whether a call uses its keys. False if the keys only decide which node gets the call, as in SPUBLISH.
    public boolean usesKeys() {
        return declaration.keyAccesses().stream().anyMatch(access -> access != KeyAccess.NAMES);
    }

    /// Whether each call has exactly one key, at [#firstKeyIndex].
    public boolean hasOneKey() {
        return firstKeyIndex > 0 && lastKeyIndex == firstKeyIndex && !hasMovableKeys;
    }

    /// Whether a worker thread can run the whole command. Commands that concern the connection stay on its event loop,
    /// and scripts decide for themselves when to move to a worker thread.
    public boolean mayMoveToWorker() {
        return (isRead || isWrite) && group != Group.SCRIPTING && !declaration.staysOnEventLoop;
    }

    @Override
    public boolean isDeniedOnOom() {
        return has(Flag.GROWS);
    }

    @Override
    public boolean isDeniedOnStaleReplica() {
        return !has(Flag.STALE);
    }

    @Override
    public boolean isDeniedWhileLoading() {
        return !has(Flag.LOADING);
    }

    @Override
    public boolean needsClientConnection() {
        return has(Flag.NOSCRIPT) && !isRead && !isWrite && group != Group.SCRIPTING;
    }

    @Override
    public boolean changesCluster() {
        return has(Flag.CHANGES_CLUSTER);
    }

    @Override
    public boolean isTopologyCommand() {
        return group == Group.CLUSTER && !(isWrite || isRead || hasKeys() || usesUndeclaredKeys);
    }

    /// Does the part of a call's work that needs no lock.
    ///
    /// @return the handler for the rest, to be called with the locks held. If the preparation failed, the handler
    ///     throws its error
    /// @throws OffloadException if the call must run on another thread
    public Handler prepareBeforeLocking(Call call) {
        var preparation = declaration.preparationBeforeLocking;
        if (preparation == null) {
            return handler;
        }
        try {
            return preparation.apply(call);
        } catch (OffloadException offload) {
            throw offload;
        } catch (RuntimeException error) {
            return refused -> {
                throw error;
            };
        }
    }

    /// Clears `keyPositions` and adds the position of each key of a call whose arity is right.
    ///
    /// @return false, and no positions, if the call has fewer keys than it says; its handler replies with the error
    public boolean findKeys(Arguments call, KeyPositions keyPositions) {
        keyPositions.clear();
        var finder = declaration.customKeyFinder;
        return finder != null ? finder.find(call, keyPositions) : keyFinder.find(call, keyPositions);
    }

    public boolean hasSubcommands() {
        return subcommandsByName != null;
    }

    /// The subcommand with that name in any case, or null.
    public @Nullable Command subcommand(Slice subcommandName) {
        return subcommandsByName == null ? null : subcommandsByName.find(subcommandName);
    }

    /// The command that holds this one, if this is a subcommand.
    public @Nullable Command parentCommand() {
        return parentCommand;
    }

    /// Whether clients call it, or its container, by another name than the declared one.
    public boolean isRenamed() {
        return isRenamed;
    }

    void markRenamed() {
        isRenamed = true;
        subcommandList.forEach(Command::markRenamed);
    }

    /// The command's name in the journal: its declared name, or for a subcommand the name of its container.
    public String originalName() {
        var parent = parentCommand;
        return parent == null ? name : parent.name;
    }

    /// The subcommands in the order of their names.
    public List<Command> subcommands() {
        return subcommandList;
    }

    /// A small number, unique in the table, which is the index of the command's counters. It changes from build to
    /// build.
    public int id() {
        return id;
    }

    /// The name within the container: `get` of `config|get`.
    public String nameWithoutContainer() {
        return name.substring(name.indexOf('|') + 1);
    }

    public Group group() {
        return group;
    }

    public Set<Flag> flags() {
        return Collections.unmodifiableSet(declaration.flags);
    }

    /// The ACL categories, by Redis's rules (setImplicitACLCategories in server.c) and the declaration.
    public Set<Category> categories() {
        var categories = EnumSet.copyOf(declaration.extraAclCategories);
        if (group.impliedAclCategory != null && !declaration.isContainer) {
            categories.add(group.impliedAclCategory);
        }
        if (isWrite) {
            categories.add(Category.WRITE);
        }
        if (isRead && group != Group.SCRIPTING) {
            categories.add(Category.READ);
        }
        if (has(Flag.ADMIN)) {
            categories.add(Category.ADMIN);
            categories.add(Category.DANGEROUS);
        }
        if (has(Flag.PUBSUB)) {
            categories.add(Category.PUBSUB);
        }
        if (has(Flag.BLOCKING)) {
            categories.add(Category.BLOCKING);
        }
        categories.add(has(Flag.FAST) ? Category.FAST : Category.SLOW);
        return categories;
    }

    public Syntax syntax() {
        return declaration.syntax;
    }

    /// One sentence on what it does.
    public String summary() {
        return declaration.summary;
    }

    /// The version of Redis that introduced the command.
    public String sinceVersion() {
        return declaration.sinceVersion;
    }

    /// The time complexity, in words or in big O notation.
    public String complexity() {
        return declaration.complexity;
    }

    /// Its tips for clients, as COMMAND INFO shows them.
    public List<String> clientTips() {
        return declaration.clientTips;
    }

    Declaration declaration() {
        return declaration;
    }

    /// The flags that COMMAND shows for a key with this access.
    public List<String> keyFlagNames(KeyAccess access) {
        return Objects.requireNonNullElse(declaration.documentedKeyFlags, access.flagNames());
    }

    List<KeySpec> keySpecs() {
        return keyLayout.specs();
    }

    List<KeyAccess> keyAccesses() {
        return declaration.keyAccesses();
    }

    void assignIdAndGroup(int id, Group group) {
        this.id = id;
        this.group = group;
        boolean isScripting = group == Group.SCRIPTING && !has(Flag.ALLOW_BUSY); // not SCRIPT KILL, for instance
        this.replyDependsOnData = isRead || isWrite || isScripting || group == Group.TRANSACTIONS;
    }

    void setSubcommands(List<Command> children) {
        this.subcommandList = List.copyOf(children);
        this.subcommandsByName = new NameTable<>(children, Command::nameWithoutContainer);
        children.forEach(child -> child.parentCommand = this);
    }

    @Override
    public String toString() {
        return name;
    }
}
