"""Clusters with and without sentinel processes, and a client that follows a shard from master to master."""

import contextlib
import json
import pathlib
import shutil
import subprocess
import tempfile
import time

import servers

BIN = servers.HOME / "bin"


class Cluster:
    """The cluster of bin/up."""

    def __init__(self, options):
        self.options = options
        self.directory = tempfile.mkdtemp(prefix="bench-cluster-")
        self.sentinels = ",".join("127.0.0.1:%d" % (options.sentinel_port + i) for i in range(3))

    def up(self, *more):
        done = subprocess.run(
            [BIN / "up", *more, "--dir", self.directory, "--port", str(self.options.port),
             "--sentinel-port", str(self.options.sentinel_port)], capture_output=True, text=True, check=False)
        if done.returncode:
            raise SystemExit("bin/up failed: " + done.stderr + done.stdout)

    def down(self):
        subprocess.run([BIN / "down", "--dir", self.directory], capture_output=True, check=False)
        shutil.rmtree(self.directory, ignore_errors=True)

    def cli(self, *words):
        return subprocess.run(
            [BIN / "cluster-cli", *words, "--sentinels", self.sentinels], capture_output=True, text=True, check=False)

    def shards(self):
        done = self.cli("info", "--json")
        if done.returncode:
            raise SystemExit("cluster-cli info failed: " + done.stderr)
        return json.loads(done.stdout)["shards"]

    def await_health(self):
        done = self.cli("check", "--wait", "60")
        if done.returncode:
            raise SystemExit("the cluster is not well: " + done.stdout + done.stderr)

    def pid(self, address):
        return int((pathlib.Path(self.directory) / ("node-%d.pid" % port(address))).read_text())


@contextlib.contextmanager
def running(options):
    """Runs the cluster of bin/up, with the options port, sentinel_port and no_build. Yields the pids by name."""
    cluster = Cluster(options)
    try:
        cluster.up(*["--no-build"] * options.no_build)
        yield {file.stem: int(file.read_text()) for file in pathlib.Path(cluster.directory).glob("*.pid")}
    finally:
        cluster.down()


class PlainCluster:
    """Servers of one kind on consecutive ports, without sentinel processes. They end with the `with` block."""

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

    def create(self, shards, replicas, tool="redis-cli"):
        """Starts the nodes and makes them a cluster, with the first ones as masters.

        Returns the seconds that the tool took: redis-cli or cluster-cli.
        """
        nodes = [self.start_node() for _ in range(shards * (1 + replicas))]
        began = time.monotonic()
        if tool == "redis-cli":
            run(tool, "--cluster", "create", *map(address, nodes), "--cluster-replicas", replicas, "--cluster-yes")
        else:
            run(BIN / tool, "create", *map(address, nodes), "--replicas", replicas, "--yes")
        seconds = time.monotonic() - began
        self.await_ready(nodes)
        return seconds

    def cpu_seconds_by_thread(self):
        return servers.cpu_seconds_by_thread(node.process.pid for node in self.nodes)

    def cpu_seconds_with_forks(self):
        return sum(sum(servers.cpu_times(node.process.pid)) for node in self.nodes)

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


def port(address):
    return int(address.rsplit(":", 1)[1])


class Writer:
    """Writes to one key and follows it from node to node."""

    def __init__(self, shard):
        self.nodes = [port(shard["master"])] + [port(replica) for replica in shard["replicas"]]
        self.connection = None
        self.errors = []
        self.key = next(key for key in ("k%d" % i for i in range(100000)) if self.is_of(key, shard))

    def is_of(self, key, shard):
        with servers.Resp(self.nodes[0]) as resp:
            slot = resp.call("CLUSTER", "KEYSLOT", key)
        return any(first <= slot <= last for first, last in shard["ranges"])

    def write(self):
        """True when the write was accepted."""
        try:
            if self.connection is None:
                self.connection = servers.Resp(self.nodes[0], timeout=1)
            reply = self.connection.call("SET", self.key, "v")
        except OSError:
            self.turn(self.nodes[1:] + self.nodes[:1])
            return False
        if reply == "OK":
            return True
        if reply.startswith("-MOVED"):
            target = port(reply)
            self.turn([target] + [node for node in self.nodes if node != target])
        else:
            self.errors.append(reply)
        return False

    def turn(self, nodes):
        if self.connection:
            self.connection.close()
        self.connection = None
        self.nodes = nodes

    def longest_gap(self, begin, seconds):
        """Runs `begin`, continues writing, and returns the longest time without an accepted write, in ms."""
        last = time.monotonic()
        longest = 0
        begin()
        end = time.monotonic() + seconds
        while time.monotonic() < end or last < end - seconds / 2:
            if self.write():
                now = time.monotonic()
                longest = max(longest, now - last)
                last = now
            elif time.monotonic() - last > 60:
                raise SystemExit("no write was accepted for 60 s; last errors: %s" % self.errors[-3:])
            time.sleep(0.002)
        return longest * 1e3
