"""Runs situations that could lose data on real nodes, and prints their verdicts; see ./losses."""

import argparse
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from chaos import ROOT
from losses_cluster import OperatedCluster
from losses_rows import ROWS
from network import is_permitted
from workloads import ErrorReply


def run(name: str, arguments: argparse.Namespace) -> bool:
    work = pathlib.Path(tempfile.mkdtemp(prefix=f"kvstore-losses-{name}-"))
    began = time.monotonic()
    cluster = OperatedCluster(arguments.build.resolve(), work)
    failure = None
    try:
        ROWS[name](cluster)
    except AssertionError as error:
        failure = str(error)
    except (OSError, ErrorReply, subprocess.SubprocessError) as error:
        failure = f"stopped before its verdict: {error}"
    finally:
        cluster.close()
    notes = [*cluster.notes, failure] if failure else [*cluster.notes]
    if failure or arguments.keep:
        notes.append(f"logs in {work}")
    else:
        shutil.rmtree(work)
    print("FAIL " if failure else "ok   ", f"{name} ({time.monotonic() - began:.0f} s)", "; ".join(notes), flush=True)
    return failure is None


def main() -> int:
    listing = "".join(f"\n  {name:19}{steps.__doc__}" for name, steps in ROWS.items())
    parser = argparse.ArgumentParser(epilog="rows:" + listing, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="see below (default: all)")
    parser.add_argument("--build", type=pathlib.Path, default=ROOT, metavar="FOLDER",
                        help="a checkout with Release builds of the Host and the Cli (default: this one)")
    parser.add_argument("--keep", action="store_true", help="keep the logs of a row that passes too")
    arguments = parser.parse_args()
    if unknown := set(arguments.rows) - set(ROWS):
        parser.error(f"unknown row '{min(unknown)}'; --help lists them")
    if not is_permitted():
        print("skipped: network namespaces are not permitted\n0 passed, 0 failed")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    results = [run(name, arguments) for name in arguments.rows or ROWS]
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
