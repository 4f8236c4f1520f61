"""redis-benchmark as a heavy client, for the length of a `with` block."""

import contextlib
import pathlib
import re
import subprocess
import tempfile
from collections.abc import Iterator

from .cluster import Cluster
from .connection import GATEWAY_PORT
from .network import Network


class Benchmark:
    """redis-benchmark, which runs until its first error."""

    def __init__(self, cluster: Cluster, host: int, options: str) -> None:
        # Its one key would load only one group.
        keys = ["-r", "16"] if cluster.layout.groups > 1 else []
        with tempfile.NamedTemporaryFile(dir=cluster.work, prefix=f"benchmark{host}-", delete=False) as log:
            self.log = pathlib.Path(log.name)
            command = f"redis-benchmark -h {Network.address(host)} -p {GATEWAY_PORT} -q -n 2000000000".split()
            self.process = subprocess.Popen([*command, *keys, *options.split()], stdout=log, stderr=log)

    def has_failed(self) -> bool:
        return self.process.poll() is not None

    def rate(self) -> float:
        return float(["0", *re.findall(r"overall: ([\d.]+)\) avg", self.log.read_text())][-1])

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def benchmarks(cluster: Cluster, hosts: list[int], options: str) -> Iterator[list[Benchmark]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(contextlib.closing(Benchmark(cluster, host, options))) for host in hosts]
