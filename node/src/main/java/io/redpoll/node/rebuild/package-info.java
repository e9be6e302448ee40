/// Writes values as the commands that rebuild them: for snapshots in text form, slot migrations and the journal.
@NullMarked
package io.redpoll.node.rebuild;

import org.jspecify.annotations.NullMarked;
