"""A steady load of many clients, run by the benchmarks' own Java program, and the times of its commands."""

import subprocess

import servers


class Window:
    """How long commands took, in microseconds: the 50th, 99th and 99.9th percentile and the maximum.

    These count from when a command was due. `longest_call` counts from when it was sent.
    """

    def __init__(self, line):
        count, *times = line.split()
        self.count = int(count)
        self.median, self.p99, self.p999, self.longest, self.longest_call = map(float, times)


class SteadyLoad:
    """Creates a dataset of the given scale, then sends commands at a constant rate: `ping`, `write` or `cluster`."""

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
        """The times since the last call."""
        self.process.stdin.write("\n")
        self.process.stdin.flush()
        line = self.process.stdout.readline()
        if not line:
            raise SystemExit("the load has ended")
        return Window(line)

    def stop(self):
        self.process.kill()
        self.process.wait()
