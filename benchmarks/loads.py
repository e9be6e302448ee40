"""Loads for a server: redis-benchmark, and a steady load of many clients, run by the benchmarks' own Java program."""

import csv
import io
import shutil
import subprocess

import servers


class Benchmark:
    """One test of redis-benchmark. `options` has keys, value, clients, threads, cores, warm_up and seconds."""

    def __init__(self, server, options, words, pipeline):
        self.server = server
        self.options = options
        self.words = words
        self.pipeline = pipeline
        self.requests = 20_000 * min(pipeline, 16)

    def warm_up(self):
        """Warms up the server, and finds the number of requests for a run of the wanted length."""
        self.requests = max(self.requests, int(self.run()[0] * self.options.warm_up))
        self.requests = max(10_000, int(self.run()[0] * self.options.seconds))

    def run(self):
        """Runs redis-benchmark once. Returns operations a second, and user and system µs of the server for each."""
        server, options, requests = self.server, self.options, self.requests
        command = ["redis-benchmark", "-p", str(server.port), "-n", str(requests), "-r", str(options.keys),
                   "-d", str(options.value), "-c", str(options.clients), "-P", str(self.pipeline), "--csv"]
        if options.threads:
            command += ["--threads", str(options.threads)]
        command += self.words
        if shutil.which("taskset"):
            command = ["taskset", "-c", options.cores] + command
        before = server.cpu_seconds()
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        after = server.cpu_seconds()
        rows = [row for row in csv.reader(io.StringIO(done.stdout)) if len(row) > 1 and row[0] != "test"]
        if done.returncode or not rows:
            raise SystemExit("redis-benchmark against %s failed: %s" % (server.name, done.stderr or done.stdout))
        return (float(rows[-1][1]),
                (after[0] - before[0]) / requests * 1e6,
                (after[1] - before[1]) / requests * 1e6)


class Window:
    """How long commands took, in microseconds: the 50th, 99th and 99.9th percentile and the maximum.

    These count from when a command was due. `longest_call` counts from when it was sent.
    """

    def __init__(self, line):
        count, *times = line.split()
        self.count = int(count)
        self.median, self.p99, self.p999, self.longest, self.longest_call = map(float, times)


class SteadyLoad:
    """Creates a dataset of some scale, then sends commands at a constant rate: `ping`, `set`, `write`, `cluster`."""

    def __init__(self, port, rate, clients, workload="ping", scale=0):
        home = subprocess.run(
            [str(servers.HOME / "bin" / "java-home")], capture_output=True, text=True, check=True).stdout.strip()
        libraries = servers.HOME / "benchmarks" / "target" / "lib"
        self.process = subprocess.Popen(
            [home + "/bin/java", "-Xmx512m", "-XX:+UseSerialGC", "-Dslf4j.internal.verbosity=ERROR",
             "-cp", "%s/*" % libraries,
             "io.redpoll.benchmarks.SteadyLoad", str(port), str(rate), str(clients), workload, str(scale)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        if self.process.stdout.readline() != "ready\n":
            raise SystemExit("the load did not start")

    def window(self):
        """The times since the last window."""
        return self.ask("")

    def pause(self):
        """Stops the clients, and returns their last window."""
        return self.ask("pause")

    def resume(self, port):
        """Starts the clients again, at this port."""
        self.ask(port)

    def ask(self, request):
        self.process.stdin.write("%s\n" % request)
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit("the load has ended")
        return Window(line)

    def stop(self):
        self.process.kill()
        self.process.wait()
