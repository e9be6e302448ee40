/// Sparse arrays: strings at indexes of 64 bits. The store knows them only as a module type.
@NullMarked
package io.redpoll.node.store.array;

import org.jspecify.annotations.NullMarked;
