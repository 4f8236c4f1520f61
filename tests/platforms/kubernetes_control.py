"""A Kubernetes control plane on loopback: etcd, the API server, the controllers and the scheduler."""

import json
import os
import secrets
import ssl
import subprocess
import time
import urllib.request

SERVER = "https://127.0.0.1:6443"
ZONE = "topology.kubernetes.io/zone"
# Most machines are in one zone, so spreading over machines alone would not spread over zones.
MACHINES = {f"{zone}{i}": zone for i, zone in enumerate("aaaaaabc")}
CONTROLLERS = "statefulset,job,disruption,endpointslice,garbagecollector,pvc-protection"
PATIENCE_SECONDS = 400


def wait(what, condition):
    until, last = time.monotonic() + PATIENCE_SECONDS, None
    while time.monotonic() < until:
        try:
            if last := condition():
                return last
        except (OSError, AssertionError) as error:
            last = error
        time.sleep(1)
    raise AssertionError(f"timed out waiting until {what}: {last}")


def run(*command, fails=False, **options):
    """Returns the output of a command, or the errors of one that must fail."""
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=3 * PATIENCE_SECONDS, **options)
    assert (done.returncode != 0) == fails, f"{command[-12:]} exited with {done.returncode}: {done.stdout}{done.stderr}"
    return done.stderr if fails else done.stdout


def make_certificate(path, names, *options):
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "365",
        "-subj", f"/CN={path.name}", "-out", f"{path}.crt", "-keyout", f"{path}.key",
        "-addext", f"subjectAltName={names}", *options)


class ControlPlane:
    def __init__(self, work):
        self.work, self.token, self.namespace = work, secrets.token_hex(16), "default"
        self.config = f"--kubeconfig={work}/kubeconfig"
        # No variable of the caller may name another cluster or a proxy.
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(work)}
        make_certificate(work / "api", "IP:127.0.0.1")
        trust = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=work / "api.crt"))
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), trust)
        self.write_files()
        self.start("etcd", "--data-dir=/run/etcd", "--listen-client-urls=http://127.0.0.1:2379",
                   "--advertise-client-urls=http://127.0.0.1:2379", "--listen-peer-urls=http://127.0.0.1:2380")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
                   "--tls-cert-file=api.crt", "--tls-private-key-file=api.key", "--token-auth-file=tokens",
                   "--service-account-key-file=api.crt", "--service-account-signing-key-file=api.key",
                   f"--service-account-issuer={SERVER}", "--service-cluster-ip-range=10.96.0.0/24",
                   # The cache needs a newer etcd than conda-forge's.
                   "--watch-cache=false",
                   "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
        wait("the API server answers", lambda: self.call("GET", "namespaces/default"))
        self.start("kube-controller-manager", self.config, "--secure-port=0", "--leader-elect=false",
                   f"--controllers={CONTROLLERS}")
        self.start("kube-scheduler", "--config=scheduler", "--secure-port=0")
        for name, zone in MACHINES.items():
            self.call("POST", "nodes", {
                "metadata": {"name": name, "labels": {ZONE: zone, "kubernetes.io/hostname": name}},
                "status": {"capacity": {"cpu": "64", "memory": "256Gi", "pods": "99"}}})

    def write_files(self):
        (self.work / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        (self.work / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": SERVER, "certificate-authority": "api.crt"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        # Nothing provisions volumes here.
        unused = [{"name": name} for name in ("VolumeBinding", "VolumeZone", "NodeVolumeLimits")]
        (self.work / "scheduler").write_text(json.dumps({
            "apiVersion": "kubescheduler.config.k8s.io/v1", "kind": "KubeSchedulerConfiguration",
            "clientConnection": {"kubeconfig": f"{self.work}/kubeconfig"}, "leaderElection": {"leaderElect": False},
            "profiles": [{"plugins": {"multiPoint": {"disabled": unused}}}]}))

    def start(self, *command):
        with open(self.work / f"{command[0]}.log", "wb") as log:
            subprocess.Popen(command, cwd=self.work, env=self.environment, stdout=log, stderr=log)

    def call(self, method, path, body=None, group="api"):
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        request = urllib.request.Request(f"{SERVER}/{group}/v1/{path}", body and json.dumps(body).encode(),
                                         {"Authorization": f"Bearer {self.token}", "Content-Type": kind}, method=method)
        with self.opener.open(request, timeout=60) as response:
            return json.load(response)

    def send(self, method, path, body=None, group="api"):
        return self.call(method, f"namespaces/{self.namespace}/{path}", body, group)

    def list(self, kind, group="api"):
        return {item["metadata"]["name"]: item for item in self.send("GET", kind, group=group)["items"]}

    def enter(self, namespace):
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.call("POST", "namespaces", {"metadata": {"name": namespace, "labels": labels}})
        self.namespace = namespace

    def kubectl(self, *words, **options):
        return run("kubectl", self.config, "-n", self.namespace, *words, env=self.environment, **options)

    def helm(self, *words, **options):
        return run("helm", self.config, "-n", self.namespace, *words, env=self.environment, **options)
