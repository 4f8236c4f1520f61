"""The programs under test."""

import os
import pathlib
import subprocess

from .verdicts import require
from .waiting import PATIENCE_SECONDS

ROOT = pathlib.Path(__file__).resolve().parents[3]


def output_of(project: str, checkout: pathlib.Path = ROOT) -> pathlib.Path:
    return checkout / project / "bin/Release/net11.0"


NODE_FOLDER = pathlib.Path(os.environ.get("KV_NODE_FOLDER") or output_of("src/KvStore.Host")).absolute()
KV = output_of("src/KvStore.Cli") / "kv"


def run_program(*words: object, seconds: float = PATIENCE_SECONDS, **variables: str) -> tuple[int, str]:
    """Returns the exit code, and both outputs together."""
    done = subprocess.run(
        list(map(str, words)),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        env=os.environ | variables,
        text=True,
        timeout=seconds,
        check=False,
    )
    return done.returncode, done.stdout


def output(*words: object, exit_code: int = 0, seconds: float = PATIENCE_SECONDS, **variables: str) -> str:
    """Runs a program that must end with this exit code."""
    code, text = run_program(*words, seconds=seconds, **variables)
    require(code == exit_code, f"{' '.join(map(str, words))} exited with {code}: {text.strip()}")
    return text
