"""Replaces the kubelet and DNS: runs each scheduled pod as a process, probes it, and reports its status.

A pod has a network namespace, a new address, its own user, and a root folder in which it can write only its volumes.
Resource limits, seccomp, network policies and the addresses of Services are not applied.
"""

import base64
import http.client
import json
import pathlib
import re
import shutil
import subprocess
import threading
import time
import urllib.error

from kubernetes_control import MACHINES, ZONE

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCKERFILE = (ROOT / "Dockerfile").read_text()
ENTRYPOINT = json.loads(re.search(r"^ENTRYPOINT (.*)", DOCKERFILE, re.M)[1])
IMAGE_VARIABLES = dict(re.findall(r"^ENV (\w+)=(.*)", DOCKERFILE, re.M),
                       PATH="/usr/sbin:/usr/bin:/sbin:/bin", DOTNET_ROOT="/dotnet")
RESTART_SECONDS = 10
# `ip netns exec` has made a mount namespace, so only the pod sees these mounts.
LAUNCH = 'while [ "$1" != -- ]; do mkdir -p "$3"; mount -o "bind,$1" "$2" "$3"; shift 3; done; shift; exec "$@"'


class Pod:
    def __init__(self, runner, pod, host):
        self.runner, self.api, self.host, self.spec = runner, runner.api, host, pod["spec"]
        self.name, self.uid = pod["metadata"]["name"], pod["metadata"]["uid"]
        (self.container,) = self.spec["containers"]
        self.address = runner.network.address(host)
        self.folder = runner.work / "pods" / self.uid
        self.log = runner.work / f"{self.name}.log"
        self.process = self.hook = self.variables = self.reported = self.kill_at = self.restart_at = None
        self.is_ready, self.probes = False, {}
        self.app = runner.images.get(self.container["image"].split(":")[-1])
        self.mounts = [("ro", path, path) for path in ("/usr", "/bin", "/lib", "/lib64", "/proc", "/sys", "/dev")]
        self.mounts += [("ro", pathlib.Path(shutil.which("dotnet")).resolve().parent, "/dotnet"),
                        ("ro", runner.work / "etc", "/etc"), ("ro", self.app, "/app")]
        volumes = {volume["name"]: self.make_volume(volume) for volume in self.spec.get("volumes", [])}
        self.mounts += [("ro" if mount.get("readOnly") else "rw", volumes[mount["name"]], mount["mountPath"])
                        for mount in self.container.get("volumeMounts", [])]

    def make_volume(self, volume):
        claim = volume.get("persistentVolumeClaim")
        folder = self.runner.volume_of(claim["claimName"]) if claim else self.folder / volume["name"]
        folder.mkdir(parents=True, exist_ok=True)
        shutil.chown(folder, group=self.spec["securityContext"]["fsGroup"])
        folder.chmod(0o2775)
        if secret := volume.get("secret"):
            data = self.runner.read("secrets", secret["secretName"])
            for item in secret.get("items") or [{"key": key, "path": key} for key in data]:
                (folder / item["path"]).write_text(data[item["key"]])
        return folder

    def read_variables(self):
        fields = {"metadata.name": self.name, "status.podIP": self.address,
                  f"metadata.labels['{ZONE}']": MACHINES[self.spec["nodeName"]]}
        self.variables = dict(IMAGE_VARIABLES)
        for source in self.container.get("envFrom", []):
            ((kind, reference),) = source.items()
            self.variables |= self.runner.read("secrets" if kind == "secretRef" else "configmaps", reference["name"])
        for variable in self.container["env"]:
            ((kind, source),) = variable.get("valueFrom", {None: None}).items()
            if kind is None:
                self.variables[variable["name"]] = self.expand(variable.get("value", ""))
            elif kind == "fieldRef":
                self.variables[variable["name"]] = fields[source["fieldPath"]]
            else:
                data = self.runner.read("secrets" if kind == "secretKeyRef" else "configmaps", source["name"])
                if source["key"] in data or not source.get("optional"):
                    self.variables[variable["name"]] = data[source["key"]]

    def expand(self, text):
        return re.sub(r"\$\$|\$\(([^)]+)\)", lambda m: self.variables.get(m[1], m[0]) if m[1] else "$", text)

    def within(self, *command):
        root, security = self.folder / "root", self.spec["securityContext"]
        mounts = [word for mode, source, target in self.mounts for word in (mode, source, f"{root}{target}")]
        return ["ip", "netns", "exec", self.runner.network.names[self.host], "sh", "-ec", LAUNCH, "sh", *mounts, "--",
                "chroot", f"--userspec={security['runAsUser']}:{security['fsGroup']}", root, *command]

    def start(self):
        self.read_variables()
        words = map(self.expand, self.container.get("command", ENTRYPOINT) + self.container.get("args", []))
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(self.within(*words), env=self.variables, stdin=subprocess.DEVNULL,
                                            stdout=log, stderr=log)
        self.probes, self.restart_at = {}, None

    def get(self, port, path):
        """Returns the body of a successful reply, or None."""
        number = next(p["containerPort"] for p in self.container["ports"] if p["name"] == port)
        connection = http.client.HTTPConnection(self.address, number, timeout=5)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()

    def probe(self, kind, verdict):
        """Runs a probe if it is due, and returns its verdict, or else the one before."""
        probe, (due, failures) = self.container.get(kind), self.probes.get(kind, (0, 0))
        if not probe or time.monotonic() < due:
            return verdict
        failures = failures + 1 if self.get(probe["httpGet"]["port"], probe["httpGet"]["path"]) is None else 0
        self.probes[kind] = (time.monotonic() + probe["periodSeconds"], failures)
        return failures == 0 or (verdict and failures < probe["failureThreshold"])

    def run_probes(self):
        _, startup_failures = self.probes.get("startupProbe", (0, None))
        if "startupProbe" in self.container and startup_failures != 0:
            assert self.probe("startupProbe", True), f"{self.name} failed its startup probe"
        else:
            self.is_ready = self.probe("readinessProbe", self.is_ready)
            assert self.probe("livenessProbe", True), f"{self.name} failed its liveness probe"

    def step(self):
        if not self.app or (not self.process and self.name in self.runner.held):
            return self.report("Pending")
        if not self.process or (self.restart_at and time.monotonic() > self.restart_at):
            self.start()
        if self.process.poll() is None:
            self.run_probes()
        elif self.spec["restartPolicy"] == "Never":
            return self.report("Failed" if self.process.returncode else "Succeeded")
        else:
            self.is_ready, self.restart_at = False, self.restart_at or time.monotonic() + RESTART_SECONDS
        return self.report("Running")

    def report(self, phase):
        status = {"phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}],
                  "conditions": [{"type": "Ready", "status": str(self.is_ready)}]}
        if status != self.reported:
            self.reported = dict(status)
            now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
            status["conditions"] = [status["conditions"][0] | {"lastTransitionTime": now}]
            self.api.send("PATCH", f"pods/{self.name}/status", {"status": status})

    def terminate(self):
        if not self.process or self.process.poll() is not None:
            self.api.send("DELETE", f"pods/{self.name}", {"gracePeriodSeconds": 0, "preconditions": {"uid": self.uid}})
        elif self.kill_at:
            assert time.monotonic() < self.kill_at, f"{self.name} did not stop within its grace period"
            self.signal_after_hook()
        else:
            self.kill_at = time.monotonic() + self.spec["terminationGracePeriodSeconds"]
            if hook := self.container.get("lifecycle", {}).get("preStop"):
                self.hook = subprocess.Popen(self.within(*hook["exec"]["command"]), env=self.variables)
            else:
                self.process.terminate()

    def signal_after_hook(self):
        if not self.hook or self.hook.poll() is None:
            return
        status, self.hook = self.hook.returncode, None
        self.process.terminate()
        assert status == 0, f"the preStop hook of {self.name} exited with {status}"


class PodRunner(threading.Thread):
    """Runs the pods of the current namespace. `images` has a folder for each tag; other tags stay pending."""

    def __init__(self, api, network, images):
        super().__init__(daemon=True)
        self.api, self.network, self.images, self.work = api, network, images, api.work / api.namespace
        self.pods, self.faults, self.is_over = {}, set(), False
        # New pods with these names stay pending.
        self.held = set()
        self.hosts = iter(range(1, len(network.names)))
        (self.work / "etc").mkdir(parents=True)
        (self.work / "etc/nsswitch.conf").write_text("hosts: files\n")
        (self.work / "etc/passwd").write_text("app:x:1654:1654::/home/app:/bin/sh\n")
        (self.work / "etc/host.conf").write_text("multi on\n")

    def __getitem__(self, name):
        return [pod for pod in list(self.pods.values()) if pod.name == name][-1]

    def hook_log(self):
        hooks = [pod for pod in list(self.pods.values()) if pod.process and pod.spec["restartPolicy"] == "Never"]
        return hooks[-1].log.read_text() if hooks else ""

    def read(self, kind, name):
        data = self.api.list(kind).get(name, {}).get("data", {})
        return {key: base64.b64decode(value).decode() if kind == "secrets" else value for key, value in data.items()}

    def volume_of(self, claim):
        return self.work / "volumes" / self.api.send("GET", f"persistentvolumeclaims/{claim}")["metadata"]["uid"]

    def run(self):
        self.network.enter(0)
        while not self.is_over:
            self.write_hosts()
            for pod in self.api.list("pods").values():
                try:
                    if "nodeName" in pod["spec"]:
                        self.step(pod)
                except (AssertionError, urllib.error.HTTPError) as error:
                    # A pod may be deleted or replaced at any time.
                    if getattr(error, "code", None) not in (404, 409):
                        self.faults.add(str(error))
            time.sleep(0.5)

    def step(self, pod):
        uid = pod["metadata"]["uid"]
        if uid not in self.pods:
            self.pods[uid] = Pod(self, pod, next(self.hosts))
        if "deletionTimestamp" in pod["metadata"]:
            self.pods[uid].terminate()
        else:
            self.pods[uid].step()

    def write_hosts(self):
        """The names come from the real endpoints. A Service with an address resolves to its ready pods instead."""
        lines = ["127.0.0.1 localhost\n"]
        for endpoints in self.api.list("endpointslices", "apis/discovery.k8s.io").values():
            service = endpoints["metadata"]["labels"]["kubernetes.io/service-name"]
            for endpoint in endpoints["endpoints"] or []:
                names = [service, *([f"{endpoint['hostname']}.{service}"] if "hostname" in endpoint else [])]
                if endpoint["conditions"]["ready"]:
                    lines += [f"{endpoint['addresses'][0]} {name} {name}.{self.api.namespace}.svc\n" for name in names]
        (self.work / "hosts").write_text("".join(lines))
        (self.work / "hosts").rename(self.work / "etc/hosts")

    def close(self):
        self.is_over = True
        self.join()
        for pod in self.pods.values():
            if pod.process:
                pod.process.kill()
                pod.process.wait()
