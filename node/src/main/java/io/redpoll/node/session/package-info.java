/// The clients as commands see them: the state of each session, its transaction and its push messages, and the memory
/// budget of all clients. Nothing here knows a particular command or a call in progress.
@NullMarked
package io.redpoll.node.session;

import org.jspecify.annotations.NullMarked;
