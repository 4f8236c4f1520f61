"""Runs the Dockerfile's steps in bubblewrap, without a container engine. `.ci/long image` calls it. Needs root.

Usage: image_build.py BASE FOLDER

Nothing is pulled. This machine with its SDK replaces the first stage's image, and the root from `make-root BASE image`
with .NET's runtimes replaces the second's. FOLDER gets the image: its files in root/, and its settings in config.json.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
DOTNET = pathlib.Path(shutil.which("dotnet")).resolve().parent
APP_UID = "1654"
# Those of Microsoft's image that a node could notice.
BASE_VARIABLES = {
    "PATH": "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
    "APP_UID": APP_UID,
    "ASPNETCORE_HTTP_PORTS": "8080",
    "DOTNET_RUNNING_IN_CONTAINER": "true",
}
SANDBOX = ["--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp", "--unshare-pid", "--die-with-parent"]


def instructions():
    for line in (REPOSITORY / "Dockerfile").read_text().replace("\\\n", "").splitlines():
        if line and not line.startswith("#"):
            yield line.split(" ", 1)


def ignored(folder, names):
    """Applies .dockerignore, whose lines are names at the top, or at any depth after `**/`."""
    patterns = (REPOSITORY / ".dockerignore").read_text().split()
    is_top = pathlib.Path(folder) == REPOSITORY
    return [name for name in names if f"**/{name}" in patterns or (is_top and name in patterns)]


class Stage:
    def __init__(self, root, variables, mounts=()):
        self.root, self.mounts = root, mounts
        self.config = {"variables": dict(variables), "directory": "/", "user": "root", "volumes": []}

    def path(self, inside):
        return self.root / pathlib.Path(self.config["directory"], inside).relative_to("/")

    def run(self, script):
        assert self.config["user"] == "root", "RUN after USER is not supported"
        command = ["bwrap", "--bind", self.root, "/", *SANDBOX, *self.mounts, "--cap-add", "ALL"]
        command += ["--chdir", self.config["directory"], "sh", "-c", script]
        subprocess.run(command, env=self.config["variables"], check=True)

    def copy(self, words, stages):
        *flags, source, target = words
        options = dict(flag.split("=") for flag in flags)
        earlier, mode = options.pop("--from", None), options.pop("--chmod", None)
        assert not options, f"COPY {options} is not supported"
        source = stages[earlier].path(source) if earlier else REPOSITORY / source
        if source.is_dir():
            shutil.copytree(source, self.path(target), ignore=None if earlier else ignored, dirs_exist_ok=True)
        else:
            shutil.copy(source, self.path(target))
        if mode:
            self.path(target).chmod(int(mode, 8))

    def apply(self, verb, text, stages):
        match verb:
            case "RUN":
                self.run(text)
            case "COPY":
                self.copy(text.split(), stages)
            case "ARG" if text == "TARGETARCH":
                self.config["variables"][text] = {"x86_64": "amd64", "aarch64": "arm64"}[os.uname().machine]
            case "ENV":
                self.config["variables"].update([text.split("=", 1)])
            case "WORKDIR":
                self.path(text).mkdir(parents=True, exist_ok=True)
                self.config["directory"] = text
            case "USER":
                self.config["user"] = text
            case "VOLUME":
                self.config["volumes"].append(text)
            case "EXPOSE":
                self.config["ports"] = text.split()
            case "ENTRYPOINT":
                self.config["entrypoint"] = json.loads(text)
            case _:
                raise AssertionError(f"{verb} {text} is not supported")


def sdk_stage(root):
    """Has this machine's variables and home folder, so that NuGet finds its sources and its cache."""
    root.mkdir(parents=True)
    mounts = ["--bind", pathlib.Path.home(), pathlib.Path.home()]
    for path in ("/usr", "/bin", "/lib", "/lib64", "/etc", "/opt", "/sys", DOTNET):
        mounts += ["--ro-bind-try", path, path]
    return Stage(root, os.environ, mounts)


def runtime_stage(root, base):
    subprocess.run(["cp", "-a", base, root], check=True)
    for part in ("host", "shared"):
        shutil.copytree(DOTNET / part, root / "usr/share/dotnet" / part)
    stage = Stage(root, BASE_VARIABLES)
    stage.run(f"groupadd --gid {APP_UID} app && useradd --uid {APP_UID} --gid app --create-home app")
    return stage


def main(base, folder):
    stages, stage = {}, None
    for verb, text in instructions():
        print(verb, text, flush=True)
        if verb != "FROM":
            stage.apply(verb, text, stages)
        elif "/dotnet/sdk:" in text:
            stage = stages[text.split()[-1]] = sdk_stage(folder / "sdk")
        else:
            assert "/dotnet/aspnet:" in text, f"nothing replaces {text}"
            stage = runtime_stage(folder / "root", base)
    (folder / "config.json").write_text(json.dumps(stage.config))


if __name__ == "__main__":
    main(*(pathlib.Path(argument).resolve() for argument in sys.argv[1:]))
