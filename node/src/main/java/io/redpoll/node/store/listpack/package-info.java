/// Listpacks: strings and numbers packed into one block, in Redis's format. Small values of most data types and the
/// chunks of lists and streams are made of them.
@NullMarked
package io.redpoll.node.store.listpack;

import org.jspecify.annotations.NullMarked;
