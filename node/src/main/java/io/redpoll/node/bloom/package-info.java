/// Bloom filters, with the hashing and the file layout of Redis.
@NullMarked
package io.redpoll.node.bloom;

import org.jspecify.annotations.NullMarked;
