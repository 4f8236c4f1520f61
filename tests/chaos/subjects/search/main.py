"""Runs each row of ./search on new nodes, and prints its verdict."""

import argparse
import os
import shutil
import signal
import sys
import tempfile

from chaos import HOST
from search_cluster import SearchCluster
from search_rows import ROWS
from soak_cluster import Failure, require_free_ports
from workloads import ErrorReply


def run(name: str, arguments: argparse.Namespace) -> bool:
    arguments.work = tempfile.mkdtemp(prefix=f"kvstore-search-{name}-")
    cluster = SearchCluster(arguments)
    try:
        cluster.form()
        holds, text = ROWS[name](cluster)
    except (Failure, OSError, ErrorReply) as error:
        holds, text = False, str(error)
    finally:
        for node in cluster.nodes:
            node.kill()
    shutil.rmtree(arguments.work if holds else os.path.join(arguments.work, "data"), ignore_errors=True)
    print(f"ok    {name}: {text}" if holds else f"FAIL  {name}: {text}; logs in {arguments.work}", flush=True)
    return holds


def main() -> int:
    rows = "".join(f"\n  {name:11}{row.__doc__}" for name, row in ROWS.items())
    parser = argparse.ArgumentParser(epilog="rows:" + rows, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="see below (default: all)")
    parser.add_argument("--scale", type=float, default=1, help="multiplies the sizes")
    parser.add_argument("--nodes", type=int, default=1, help="writes go to the last one")
    parser.add_argument("--host", default=os.path.dirname(HOST), help="the folder of KvStore.Host")
    parser.add_argument("--port", type=int, default=23800, help="the first of the ports")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting for all nodes")
    arguments = parser.parse_args()
    for name in set(arguments.rows) - set(ROWS):
        parser.error(f"unknown row '{name}'; --help lists them")
    require_free_ports(arguments.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    failed = [name for name in arguments.rows or ROWS if not run(name, arguments)]
    print(f"{len(arguments.rows or ROWS) - len(failed)} passed, {len(failed)} failed")
    return min(len(failed), 1)


if __name__ == "__main__":
    sys.exit(main())
