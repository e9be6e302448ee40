/// Regular expressions on bytes, which are matched without backtracking.
@NullMarked
package io.redpoll.node.regex;

import org.jspecify.annotations.NullMarked;
