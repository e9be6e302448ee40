/// What a command is: its declaration, its syntax, its keys and flags, the table of all commands, and the call in
/// progress. Code belongs here if it holds for every command.
@NullMarked
package io.redpoll.node.command;

import org.jspecify.annotations.NullMarked;
