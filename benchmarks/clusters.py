"""The cluster of bin/up, and a client that follows a shard from master to master."""

import json
import pathlib
import shutil
import subprocess
import tempfile
import time

import servers

BIN = servers.HOME / "bin"


class Cluster:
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
