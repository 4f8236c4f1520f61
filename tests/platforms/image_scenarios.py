"""Runs the image of image_build.py in bubblewrap, as its user and as process 1, on a read-only root. Needs root.

Usage: image_scenarios.py FOLDER [SCENARIO ...]

All containers share one network, which has only loopback. Last line: "N passed, N failed".
"""

import contextlib
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import traceback

from image_build import REPOSITORY, SANDBOX
from scenarios import expect, expect_in

from harness.connection import Connection
from harness.network import enter_loopback_only
from harness.waiting import PATIENCE_SECONDS, wait_until

PASSWORD = "s3cret"
LOGIN = {"KV__CLIENTS__PASSWORD": PASSWORD}
# Not 127.0.0.1, so that only a port that is open to other machines answers.
OUTSIDE = "127.0.0.2"


class Image:
    def __init__(self, folder, stack):
        self.root, self.config, self.stack = folder / "root", json.loads((folder / "config.json").read_text()), stack
        self.work = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        (self.volume_path,) = self.config["volumes"]
        # As in Docker, a new volume has the owner of the image's folder.
        self.volume = self.work / "volume"
        subprocess.run(["cp", "-a", f"{self.root}{self.volume_path}", self.volume], check=True)

    def start(self, *command, variables=None, user=None, entrypoint=None):
        """As `docker run`, with the scenario's volume."""
        user = user or self.config["user"]
        words = ["--ro-bind", self.root, "/", *SANDBOX, "--chmod", "1777", "/tmp", "--ro-bind", "/sys", "/sys"]
        words += ["--bind", self.volume, self.volume_path, "--chdir", self.config["directory"], "--as-pid-1"]
        words += ["--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID"]
        words += ["setpriv", "--reuid", user, "--regid", user, "--clear-groups", "--inh-caps=-all"]
        words += [*(self.config["entrypoint"] if entrypoint is None else entrypoint), *command]
        container = Container(words, self.config["variables"] | (variables or {}), self.work)
        self.stack.callback(container.end, signal.SIGKILL)
        return container

    def run(self, *command, exit_code=0, **options):
        container = self.start(*command, **options)
        expect((container.process.wait(PATIENCE_SECONDS), container.output()), (exit_code, container.output()))
        return container.output()


class Container:
    def __init__(self, words, variables, work):
        descriptor, self.log = tempfile.mkstemp(dir=work, suffix=".log")
        reader, writer = os.pipe()
        self.process = subprocess.Popen(
            ["bwrap", "--info-fd", str(writer), *words],
            env=variables,
            stdin=subprocess.DEVNULL,
            stdout=descriptor,
            stderr=descriptor,
            pass_fds=[writer],
        )
        os.close(writer)
        os.close(descriptor)
        with open(reader) as info:
            self.pid = json.load(info)["child-pid"]

    def output(self):
        return pathlib.Path(self.log).read_text()

    def await_output(self, text):
        wait_until(f"the container prints {text}", lambda: self.process.poll() is not None or text in self.output())
        expect_in(self.output(), text)
        return self

    def end(self, number=signal.SIGTERM):
        if self.process.poll() is None:
            os.kill(self.pid, number)
        return self.process.wait(PATIENCE_SECONDS)


def ask(port, command):
    with Connection(OUTSIDE, port) as connection:
        return connection.ask(f"AUTH {PASSWORD}", command)


def documented(verb):
    """The words of that Docker command in the manual."""
    page = (REPOSITORY / "docs/operations/installing.md").read_text()
    return shlex.split(re.search(rf"^docker {verb} (.*)", page, re.M)[1].replace("$PASSWORD", PASSWORD))


def documented_line(image):
    *flags, _ = documented("run")
    options = dict(zip(flags[1::2], flags[2::2], strict=True))
    expect((flags[0], sorted(options)), ("-d", ["--name", "-e", "-p", "-v"]))
    expect(options["-v"].split(":")[1], image.volume_path)
    port, variables = options["-p"].split(":")[-1], dict([options["-e"].split("=")])
    expect_in(image.config["ports"], port)
    node = image.start(variables=variables).await_output("ready:")
    expect(ask(int(port), "SET name john"), "OK")
    expect(ask(int(port), ["EVAL", "return 6 * 7", 0]), 42)
    expect_in(pathlib.Path(f"/proc/{node.pid}/status").read_text(), "Uid:\t1654\t")
    expect_in(node.await_output("listening").output(), "remoting=127.0.0.1:")
    yield "the manual's line serves clients as user 1654, and keeps the peer port on loopback"
    _, login, _name, *command = documented("exec")
    expect(image.run(*command, variables=dict([login.split("=")]), entrypoint=[]), "PONG\n")
    expect_in(image.run("kv", "-p", port, "GET", "name", exit_code=1), "NOAUTH")
    yield "kv is on the path, is a command of the image, and needs the password"
    expect(node.end(), 0)
    secret = {"KV__CLUSTER__SECRET": "c" * 32, "AKKA__REMOTE__DOT_NETTY__TCP__PUBLIC_HOSTNAME": OUTSIDE}
    image.start(variables=variables | secret).await_output("ready:")
    expect(ask(int(port), "GET name"), "john")
    Connection(OUTSIDE, 4053).socket.close()
    yield "SIGTERM stops it in order; with a secret, the next container has the data and listens for peers"


def first_errors(image):
    expect_in(image.run(exit_code=2), "-e KV__CLIENTS__PASSWORD=")
    yield "without a password, the error names the variable"
    os.chown(image.volume, 999, 999)
    for command in ([], ["--name", "n1"], ["redis-server"], ["local"]):
        expect_in(image.run(*command, variables=LOGIN, exit_code=4), "--user")
    image.start(variables=LOGIN, user="999").await_output("ready:")
    expect(ask(6100, "SET name john"), "OK")
    yield "with a volume of another owner, the error suggests --user, and that serves"


def commands(image):
    version = re.search("<Version>(.*)</Version>", (REPOSITORY / "Directory.Build.props").read_text())[1]
    expect_in(image.run("--version"), version)
    expect_in(image.run("kv", "--version"), f"kv {version}")
    expect_in(image.run("check", variables=LOGIN), image.volume_path)
    yield "--version, kv --version and check run"
    hook = re.search(r"preStop:\s+exec: \{command: \[(\w+),", (REPOSITORY / "ops/kubernetes.yml").read_text())[1]
    image.run(hook, "0", entrypoint=[])
    yield "the image has the program of the chart's preStop hook"
    for command, variables in [([], {"REDIS_PASSWORD": PASSWORD}), (["redis-server", "--requirepass", PASSWORD], {})]:
        node = image.start(*command, variables=variables).await_output("ready:")
        expect((ask(6379, "PING"), node.end()), ("PONG", 0))
    yield "Redis's variable and command serve on port 6379"


def local(image):
    for name in ("KV__CLIENTS__PASSWORD", "REDIS_PASSWORD"):
        cluster = image.start("local", variables={name: PASSWORD}).await_output("Try:")
        ask(6100, f"SET name {name}")
        expect((ask(6102, "GET name"), cluster.end()), (name, 0))
        yield f"with {name}, local runs three nodes, and SIGTERM stops them"


def main(folder, *names):
    enter_loopback_only()
    known = {scenario.__name__: scenario for scenario in (documented_line, first_errors, commands, local)}
    passed = failed = 0
    for name in names or known:
        with contextlib.ExitStack() as stack:
            image = Image(pathlib.Path(folder).resolve(), stack)
            try:
                for sentence in known[name](image):
                    passed += 1
                    print(f"ok    {name}: {sentence}", flush=True)
            except Exception:
                failed += 1
                print(f"FAIL  {name}: {traceback.format_exc()}", *map(pathlib.Path.read_text, image.work.glob("*.log")))
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
