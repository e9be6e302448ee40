"""Starts, stops and queries the servers to measure. Uses only Python's standard library."""

import collections
import contextlib
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time

HOME = pathlib.Path(__file__).resolve().parent.parent
TICKS = os.sysconf("SC_CLK_TCK")
START_SECONDS_MAX = 120


class Resp:
    """One connection, for commands and for filling a server with data."""

    def __init__(self, port, host="127.0.0.1", timeout=60):
        self.socket = socket.create_connection((host, port), timeout)
        self.file = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self.file.close()
        self.socket.close()

    @staticmethod
    def encoded(*words):
        parts = [b"*%d\r\n" % len(words)]
        for word in words:
            word = word if isinstance(word, bytes) else str(word).encode()
            parts.append(b"$%d\r\n%s\r\n" % (len(word), word))
        return b"".join(parts)

    def call(self, *words):
        self.socket.sendall(self.encoded(*words))
        return self.reply()

    def reply(self):
        """An error reply is returned as its text, with its leading minus sign."""
        line = self.file.readline()
        if not line:
            raise ConnectionError("the server closed the connection")
        kind, rest = line[:1], line[1:-2]
        if kind == b"$":
            return None if rest == b"-1" else self.file.read(int(rest) + 2)[:-2].decode(errors="replace")
        if kind == b"*":
            return [self.reply() for _ in range(int(rest))]
        if kind == b":":
            return int(rest)
        return rest.decode() if kind == b"+" else line[:-2].decode()

    def fill(self, commands, batch=5000):
        """Sends every command of an iterable of encoded ones; all must be answered with +OK."""
        pending = []
        for command in commands:
            pending.append(command)
            if len(pending) == batch:
                self._flush(pending)
        self._flush(pending)

    def pour(self, commands, batch=1000):
        """Like fill, but accepts any reply except an error."""
        pending = []
        for command in commands:
            pending.append(command)
            if len(pending) == batch:
                self._drain(pending)
        self._drain(pending)

    def _drain(self, pending):
        self.socket.sendall(b"".join(pending))
        for _ in pending:
            answer = self.reply()
            if isinstance(answer, str) and answer.startswith("-"):
                raise SystemExit("a command of the filling was refused: %s" % answer)
        pending.clear()

    def _flush(self, pending):
        self.socket.sendall(b"".join(pending))
        answer = self.file.read(5 * len(pending))
        if answer != b"+OK\r\n" * len(pending):
            raise SystemExit("a command of the filling was refused: %r" % answer[:200])
        pending.clear()


class Server:
    """A server process to measure. It has its own data directory, which is deleted at the end."""

    def __init__(self, name, version, command):
        self.name = name
        self.version = version
        self.command = command
        self.process = None
        self.directory = None

    def start(self, port, cores=None, extra=()):
        """Starts it with its existing data, and returns the seconds until it answers."""
        self.port = port
        if self.directory is None:
            self.directory = tempfile.mkdtemp(prefix="bench-%s-" % self.name)
        command = self.command + ["--port", str(port), "--dir", self.directory] + list(extra)
        if cores and shutil.which("taskset"):
            command = ["taskset", "-c", cores] + command
        self.log = open(os.path.join(self.directory, "log"), "ab")
        began = time.monotonic()
        self.process = subprocess.Popen(command, stdout=self.log, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        while not self.answers():
            if self.process.poll() is not None or time.monotonic() - began > START_SECONDS_MAX:
                with open(self.log.name, "rb") as log:
                    sys.stderr.write(log.read().decode(errors="replace")[-2000:])
                self.stop()
                raise SystemExit("%s did not start" % self.name)
            time.sleep(0.01)  # not so often that it takes time from a server that loads
        return time.monotonic() - began

    def answers(self):
        try:
            with Resp(self.port, timeout=1) as resp:
                return resp.call("PING") == "PONG"
        except OSError:
            return False

    def end(self):
        """Ends the process; its data stays."""
        if self.process and self.process.poll() is None:
            self.process.send_signal(signal.SIGTERM)
            try:
                self.process.wait(10)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()

    def stop(self):
        self.end()
        if self.directory:
            self.log.close()
            shutil.rmtree(self.directory, ignore_errors=True)
            self.directory = None

    def cpu_seconds(self):
        """User and system time of the process since it started."""
        return cpu_seconds(self.process.pid)

    def rss_bytes(self):
        return rss_bytes(self.process.pid)

    def info(self, field):
        with Resp(self.port) as resp:
            for line in resp.call("INFO").splitlines():
                if line.startswith(field + ":"):
                    return int(line.split(":")[1])
        raise SystemExit("%s's INFO has no %s" % (self.name, field))


def await_that(what, holds, seconds=START_SECONDS_MAX):
    deadline = time.monotonic() + seconds
    while not holds():
        if time.monotonic() > deadline:
            raise SystemExit("not within %d s: %s" % (seconds, what))
        time.sleep(0.02)


def cpu_times(pid):
    """Seconds of user and system time of a process since it started, and then those of its children that have ended."""
    with open("/proc/%d/stat" % pid, encoding="ascii") as stat:
        fields = stat.read().rsplit(")", 1)[1].split()
    return [int(field) / TICKS for field in fields[11:15]]


def cpu_seconds(pid):
    """User and system time of a process since it started."""
    return cpu_times(pid)[:2]


def cpu_seconds_by_thread(pids):
    """The processor time of the living threads of processes. Names that differ only in numbers count as one."""
    seconds = collections.Counter()
    for pid in pids:
        for task in pathlib.Path("/proc/%d/task" % pid).iterdir():
            with contextlib.suppress(OSError):  # the thread has ended
                name = re.sub(r"[- ][\d.:-]*$", "", (task / "comm").read_text("utf-8").strip())
                seconds[name] += int((task / "schedstat").read_text("ascii").split()[0]) / 1e9
    return seconds


def rss_bytes(pid):
    """The resident memory of a process."""
    with open("/proc/%d/status" % pid, encoding="ascii") as status:
        for line in status:
            if line.startswith("VmRSS:"):
                return int(line.split()[1]) * 1024
    return 0


def redpoll(home=HOME, name="redpoll"):
    version = subprocess.run(
        ["git", "-C", str(home), "describe", "--always", "--dirty"], capture_output=True, text=True, check=False
    ).stdout.strip()
    return Server(name, version or "?", [str(home / "bin" / "redpoll-node"), "--save", ""])


def c_server(name):
    program = shutil.which(name + "-server")
    if program is None:
        return None
    words = subprocess.run([program, "--version"], capture_output=True, text=True, check=True).stdout.split()
    if name == "redis" and words[0] == "Valkey":
        raise SystemExit(program + " is Valkey's: put the directory of Redis before it in PATH")
    version = next((word[2:] for word in words if word.startswith("v=")), "?")
    return Server(name, version, [program, "--save", "", "--daemonize", "no"])


def chosen(names):
    """The installed servers of a comma-separated list; prints the missing ones to stderr.

    A path stands for another built checkout of Redpoll.
    """
    servers = []
    for name in names.split(","):
        if "/" in name:
            home = pathlib.Path(name).resolve()
            server = redpoll(home, home.name)
        else:
            server = redpoll() if name == "redpoll" else c_server(name)
        if server is None:
            print("%s-server is not installed: left out" % name, file=sys.stderr)
        else:
            servers.append(server)
    if not servers:
        raise SystemExit("no server to measure")
    return servers


def processor():
    """The processor's name and the number of its cores."""
    model = "unknown processor"
    try:
        with open("/proc/cpuinfo", encoding="ascii", errors="replace") as cpuinfo:
            model = next((line.split(":")[1].strip() for line in cpuinfo if line.startswith("model name")), model)
    except OSError:
        pass
    return "%s, %d cores" % (model, os.cpu_count())


def machine():
    """One line that says what a result was measured on."""
    return "%s, load %.2f, %s" % (
        processor(), os.getloadavg()[0], time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime()))


def add_save_option(parser):
    parser.add_argument(
        "--save", action="store_true",
        help="also write the result to benchmarks/results/, from where benchmarks/charts draws the README's charts")


def save(measured, results):
    """Writes results, one dictionary for each figure, with all that is needed to repeat the measurement."""
    name = pathlib.Path(sys.argv[0]).name
    document = {
        "date": time.strftime("%Y-%m-%d", time.gmtime()),
        "machine": processor(),
        "command": shlex.join(["benchmarks/" + name] + [word for word in sys.argv[1:] if word != "--save"]),
        "versions": {server.name: server.version for server in measured},
    }
    lines = ["  %s: %s" % (json.dumps(key), json.dumps(value)) for key, value in document.items()]
    lines.append('  "results": [\n%s\n  ]' % ",\n".join("    " + json.dumps(result) for result in results))
    file = HOME / "benchmarks" / "results" / (name + ".json")
    file.parent.mkdir(exist_ok=True)
    file.write_text("{\n%s\n}\n" % ",\n".join(lines), encoding="utf-8")
    print("\nWritten to %s. Now run benchmarks/charts." % file.relative_to(HOME))


def key(number, size=16):
    """A key like redis-benchmark's `key:__rand_int__`, with 16 bytes by default."""
    return b"key:" + str(number).zfill(size - 4).encode()


def table(heading, rows):
    """Prints rows under a heading; the first column to the left, the others to the right."""
    widths = [max(len(str(row[column])) for row in [heading] + rows) for column in range(len(heading))]
    for row in [heading] + rows:
        cells = [str(cell) for cell in row]
        line = [cells[0].ljust(widths[0])] + [cell.rjust(width) for cell, width in zip(cells[1:], widths[1:])]
        print("  ".join(line))
