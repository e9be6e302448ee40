/// The first start on the directories of a Redis Cluster: the nodes merge their `nodes.conf` files into a cluster map.
@NullMarked
package io.redpoll.node.conversion;

import org.jspecify.annotations.NullMarked;
