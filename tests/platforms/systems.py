"""Starts the programs of each system, inside the namespaces of ./run."""

import os
import pathlib
import subprocess
import sys
import tempfile

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(REPOSITORY / "tests/chaos"))
from harness import waiting
from harness.build import KV, NODE_FOLDER
from harness.node import Node

# Only ends a run that would hang. An emulated node may take a minute to start.
PATIENCE_SECONDS = 300
SECRET = {"KV__CLUSTER__SECRET": os.urandom(32).hex()}


def wait_until(condition, what):
    return waiting.wait_until(what, condition, PATIENCE_SECONDS)


class System:
    def __init__(self, name, server, cli, launcher, environment):
        self.name, self.server, self.cli = name, server, cli
        self.launcher, self.environment = launcher, environment | SECRET

    def start(self, command, output):
        return subprocess.Popen([*self.launcher, *map(str, command)], env=self.environment, stdin=subprocess.DEVNULL,
                                stdout=output, stderr=output)

    def run(self, *command, exit_code=0):
        # Wine's background processes would keep a pipe open.
        with tempfile.TemporaryFile() as output:
            status = self.start(command, output).wait(PATIENCE_SECONDS)
            output.seek(0)
            text = output.read().decode(errors="replace")
        assert exit_code in (status, None), f"{command} exited with {status}: {text}"
        return text

    def kv(self, *words, **options):
        return self.run(self.cli, "--timeout", 60, *words, **options)


def linux():
    return System("x64", NODE_FOLDER / "KvStore.Host.dll", KV.with_suffix(".dll"), ["dotnet"], dict(os.environ))


def inside(root):
    """The launcher for the root, with the same working directory."""
    return ["unshare", "--root", root, "--wd", f"/mnt/{pathlib.Path.cwd().name}"]


EMULATED = {"PATH": "/usr/bin:/bin", "HOME": "/mnt", "LANG": "C.UTF-8"}


def wine(root):
    environment = EMULATED | {"WINEDEBUG": "-all"}
    setup = System("setup", None, None, inside(root), environment | {"WINEDLLOVERRIDES": "mscoree=;mshtml="})
    # The overrides keep Wine from installing Mono and Gecko. Services must not inherit them, hence the restart.
    setup.run("sh", "-c", "wineboot -i && wineserver -k && wineserver -w && wineserver -p")
    return System("windows", "/mnt/win-x64/KvStore.Host.exe", "/mnt/win-x64/cli/kv.exe", [*inside(root), "wine"],
                  environment)


def qemu(root):
    # With .NET's double mapping of generated code, a node has crashed under QEMU.
    return System("arm64", "/mnt/linux-arm64/KvStore.Host", "/mnt/linux-arm64/cli/kv",
                  [*inside(root), "qemu-aarch64", "-cpu", "cortex-a72"],
                  EMULATED | {"DOTNET_EnableWriteXorExecute": "0"})


class SystemNode(Node):
    """Its system starts it, with only that system's environment."""

    def __init__(self, system, number, *options):
        super().__init__(f"n{number}", pathlib.Path(), port=7100 + number)
        self.system, self.web_port = system, 7300 + number
        self.arguments = ["node", "--name", self.name, "--gateway-port", self.port, "--remoting-port", 7200 + number,
                          "--web-port", self.web_port, *options]

    def start(self):
        with self.log.open("ab") as output:
            self.process = self.system.start([self.system.server, *self.arguments], output)
        return self

    def await_serving(self):
        def serves():
            assert self.process is None or self.process.poll() is None, f"{self.name} exited"
            return self.ask("DBSIZE") >= 0

        wait_until(serves, f"{self.name} serves")
        return self
