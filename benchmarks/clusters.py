"""A cluster of plain nodes, made with `redis-cli --cluster create`."""

import subprocess

import servers


class Cluster:
    """Servers of one kind on consecutive ports. They are stopped at the end of a `with` block."""

    def __init__(self, name, port, extra=()):
        self.name = name
        self.port = port
        self.extra = ["--cluster-enabled", "yes"] + list(extra)
        self.nodes = []

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            if node.process:
                node.process.kill()  # a master that is asked to end would first hand over its shard
        for node in self.nodes:
            node.stop()

    def start_node(self):
        """Starts a node that is not in the cluster yet."""
        node = servers.chosen(self.name)[0]
        self.nodes.append(node)
        node.start(self.port + len(self.nodes) - 1, extra=self.extra)
        return node

    def create(self, shards, replicas):
        """Starts the nodes and makes them a cluster. The first `shards` of them are the masters."""
        nodes = [self.start_node() for _ in range(shards * (1 + replicas))]
        run("redis-cli", "--cluster", "create", *map(address, nodes), "--cluster-replicas", replicas, "--cluster-yes")
        self.await_ready(nodes)

    @staticmethod
    def await_ready(nodes):
        for node in nodes:
            servers.await_that("%s is ready" % address(node), lambda: (
                "cluster_state:ok" in call(node, "CLUSTER", "INFO")
                and "master_link_status:down" not in call(node, "INFO", "replication")))


def address(node):
    return "127.0.0.1:%d" % node.port


def call(node, *words):
    """The reply to one command; an error ends the program."""
    with servers.Resp(node.port) as resp:
        reply = resp.call(*words)
    if isinstance(reply, str) and reply.startswith("-"):
        raise SystemExit("%s refused %s: %s" % (address(node), " ".join(map(str, words[:2])), reply))
    return reply


def run(*words):
    """The output of a program; a failure ends this one."""
    done = subprocess.run(list(map(str, words)), capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
    if done.returncode:
        raise SystemExit("%s failed: %s" % (" ".join(map(str, words)), done.stdout + done.stderr))
    return done.stdout
