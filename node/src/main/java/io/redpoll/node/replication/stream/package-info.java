/// The transfer of data between nodes over gRPC: a master sends a snapshot and its journal, and a replica applies
/// them. It also has what both protocols share, such as the list of replicas and the replacement of all data.
@NullMarked
package io.redpoll.node.replication.stream;

import org.jspecify.annotations.NullMarked;
