/// The extension point for data types, such as those that Redis has in modules. Here, they are built in.
@NullMarked
package io.redpoll.node.module;

import org.jspecify.annotations.NullMarked;
