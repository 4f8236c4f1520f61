"""The checks of ./kubernetes. Each scenario yields a sentence for what it has just verified."""

import json
import os
import pathlib
import re
import shutil
import sys
import tempfile
import traceback

from harness.build import NODE_FOLDER
from harness.connection import Connection
from harness.network import Network
from harness.workloads import Counter
from kubernetes_control import MACHINES, PATIENCE_SECONDS, ControlPlane, make_certificate, run, wait
from kubernetes_pods import ROOT, PodRunner
from scenarios import expect, expect_in

CHART = ROOT / "ops/helm/kvstore"
CLI_FOLDER = os.environ.get("KV_CLI_FOLDER", ROOT / "src/KvStore.Cli/bin/Release/net11.0")
TIMEOUT = f"--timeout={PATIENCE_SECONDS}s"
KEYS = [f"key{i}" for i in range(100)]
# No address is used twice in a scenario.
ADDRESSES = 40


class Release:
    """The operator's view of one cluster."""

    def __init__(self, pods, name="kvstore", label="app"):
        self.api, self.pods, self.name, self.label = pods.api, pods, name, label
        self.options, self.address = [], "localhost:6100"

    def set(self, assignments, *words, **options):
        return self.api.helm("upgrade", "--install", self.name, CHART, "--reuse-values", TIMEOUT,
                             "--set", assignments, *words, **options)

    def settle(self, count):
        """Waits until that many pods are ready and up to date, and no other is left."""
        def is_settled():
            return len(self.listed()) == count and all(
                s["status"].get("observedGeneration") == s["metadata"]["generation"]
                and s["status"].get("updatedReplicas") == s["status"].get("readyReplicas") == s["spec"]["replicas"]
                for s in self.api.list("statefulsets", "apis/apps").values())
        wait(f"{count} pods are ready", is_settled)

    def listed(self):
        return self.api.list(f"pods?labelSelector={self.label}%3D{self.name}")

    def processes(self):
        return {(name, self.pods[name].process.pid) for name in self.listed()}

    def zones(self, group):
        return sorted(MACHINES[pod["spec"]["nodeName"]] for pod in self.listed().values()
                      if pod["metadata"]["labels"]["group"] == group)

    def founders(self):
        return self.pods.read("configmaps", f"{self.name}-size")["KV__DISCOVERY__FOUNDERS"]

    def execute(self, *command):
        pod = self.pods[f"{self.name}-0"]
        return run(*pod.within(*command), env=pod.variables)

    def kv(self, *verb):
        return self.execute("/app/kv", *verb, "--at", self.address, *self.options)

    def ask(self, *command):
        return self.execute("/app/kv", *self.options, self.address, *command)

    def await_voters(self, count):
        self.settle(count)
        wait(f"{count} nodes vote",
             lambda: set(re.findall(rf"{self.name}(?:-g\d)?-\d", self.kv("voters"))) == set(self.listed()))

    def await_slots(self, *slots):
        def are_spread():
            shards = self.kv("shards")
            expect(tuple(map(int, re.findall(r"^g\d +ready +(\d+)  ", shards, re.M))), slots)
            return "rebalancing" not in shards
        wait("the slots are spread", are_spread)

    def write_keys(self):
        self.ask("MSET", *(word for key in KEYS for word in (key, key)))

    def read_keys(self):
        expect(re.findall(r"key\d+", self.ask("MGET", *KEYS)), KEYS)


class Load(Counter):
    """Counts at one pod, which must answer every command."""

    def __init__(self, pod):
        super().__init__(pod.host, lambda: Connection(pod.address))
        self.password, self.think_seconds = pod.variables["KV__CLIENTS__PASSWORD"], 0.1

    def step(self, connection):
        return connection.ask(f"AUTH {self.password}", "INCR counter")

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, failure, *_):
        self.is_over = True
        self.join()
        if not failure:
            expect([call.error for call in self.calls if call.error], [])
            expect(self.results, list(range(self.results[0], self.results[-1] + 1)))


def values(api, pods):
    release = Release(pods)
    for wrong, named in [("nodes=0", "nodes"), ("node=3", "node"), ("level=strong", "level"), ("memory=1Gi", "memory"),
                         ("backups.interval=soon", "interval"), (r"settings.kv\.group=g2", "controls kv.group"),
                         ("nodes=50,groups=3", "128"), ("monitoring.rules=ops/alerts.yml", "--set-file"),
                         ("env[0].value=a", "name"), ("env[0].name=KV__GROUP", "use settings"),
                         ("valuesInMemory=5x", "valuesInMemory"), ("valuesInMemory=900g", "a part of memory")]:
        expect_in(release.set(wrong, fails=True), named)
    yield "wrong values are refused by name"
    for kind in ("PodMonitor", "PrometheusRule"):
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        api.call("POST", "customresourcedefinitions", {
            "metadata": {"name": f"{kind.lower()}s.monitoring.coreos.com"},
            "spec": {"group": "monitoring.coreos.com", "names": {"kind": kind, "plural": f"{kind.lower()}s"},
                     "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
                     "scope": "Namespaced"}}, "apis/apiextensions.k8s.io")
    api.kubectl("wait", "--for=condition=Established", "crd", "--all")
    release.set("image.tag=missing,image.pullSecrets={registry},nodes=1,memory=100m,storage.className=fast,"
                "networkPolicy.clientNamespaces={shop},tolerations[0].operator=Exists,monitoring.podMonitor=true",
                "--set-file", f"monitoring.rules={ROOT}/ops/alerts.yml,monitoring.dashboard={ROOT}/ops/grafana.json")
    rules = api.list("prometheusrules", "apis/monitoring.coreos.com")["kvstore"]["spec"]["groups"][0]["rules"]
    expect(len(rules), (ROOT / "ops/alerts.yml").read_text().count("- alert:"))
    expect(json.loads(pods.read("configmaps", "kvstore-dashboard")["kvstore.json"]),
           json.loads((ROOT / "ops/grafana.json").read_text()))
    yield "the alerts and the dashboard are installed"
    api.kubectl("create", "serviceaccount", "archiver")
    api.kubectl("create", "secret", "generic", "s3", "--from-literal=AWS_ACCESS_KEY_ID=made-up")
    release.set(r"image.tag=latest,sentinel=true,settings.kv\.gateway\.max-clients=777,serviceAccountName=archiver,"
                "env[0].name=AWS_REGION,env[0].value=eu-west-1,envFrom[0].secretRef.name=s3")
    expect(release.founders(), "1")
    release.settle(1)
    yield "an upgrade repairs an installation that never ran"
    expect_in(release.ask("CONFIG", "GET", "maxclients"), "777")
    expect_in(release.ask("CONFIG", "GET", "maxmemory"), str(100 << 20))
    expect(pods["kvstore-0"].container["resources"]["limits"], {"memory": "1380Mi"})
    expect_in(release.execute("/app/kv", "26100", "SENTINEL", "MASTERS"), "mymaster")
    (scraped,) = api.list("podmonitors", "apis/monitoring.coreos.com")["kvstore"]["spec"]["podMetricsEndpoints"]
    expect_in(pods["kvstore-0"].get(scraped["port"], scraped["path"]), "kvstore_keys")
    yield "the node has the settings, and the monitored port has metrics"
    expect(pods["kvstore-0"].spec["serviceAccountName"], "archiver")
    variables = pods["kvstore-0"].variables
    expect([variables[name] for name in ("AWS_REGION", "AWS_ACCESS_KEY_ID")], ["eu-west-1", "made-up"])
    yield "the node has the service account and the variables for S3"
    release.set("layout=spares", fails=True)
    expect_in(pods.hook_log(), "the layout cannot change")
    yield "the layout cannot change"
    release.write_keys()
    secret = pods.read("secrets", "kvstore")
    api.helm("uninstall", "kvstore")
    release.settle(0)
    release.set("image.tag=latest,nodes=1,founders=0")
    release.settle(1)
    release.read_keys()
    expect(pods.read("secrets", "kvstore"), secret)
    yield "a new installation finds the data and the secrets of an uninstalled one"


def unpack_old_chart(folder):
    """Version 0.7.0: its volumes ignore the memory, and its objects always have the release's name."""
    with tempfile.NamedTemporaryFile(suffix=".tar") as archive:
        run("git", "-C", ROOT, "archive", "-o", archive.name, "5246341e:ops/helm/kvstore")
        shutil.unpack_archive(archive.name, folder)


def volumes(api, pods):
    release = Release(pods)

    def sizes():
        return [s["spec"]["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]
                for s in api.list("statefulsets", "apis/apps").values()]

    for assignments, size in [("memory=1g", "10Gi"), ("memory=8g", "97Gi"), ("memory=8g,storage.size=0.04T", "0.04T"),
                              ("memory=8g,storage.size=10Gi", "10Gi")]:
        expect_in(api.helm("template", CHART, "--set", assignments), f"{{storage: {size}}}")
    yield "the volume follows from the memory"
    unpack_old_chart(pods.work / "old")
    unchanged = "image.tag=latest,nodes=1,memory=8g"
    api.helm("install", "kvstore", pods.work / "old", "--set", unchanged)
    release.settle(1)
    release.write_keys()
    for reuse in ("--reuse-values", "--reset-values"):
        notes = api.helm("upgrade", "kvstore", CHART, TIMEOUT, reuse, "--set", unchanged)
        expect_in(notes, "WARNING: memory is 8g, but only 2510m of data fit into a volume of 10Gi")
        expect(sizes(), ["10Gi"])
    yield "an installation of 0.7.0 keeps its small volumes, with a warning"
    expect_in(release.set("storage.size=97Gi", fails=True), "has volumes of 10Gi")
    yield "another size is refused with the remedy"
    release.settle(1)
    before = release.processes()
    # No driver could enlarge the claims here, so this is the rest of the manual's procedure.
    api.kubectl("delete", "statefulset", "-l", "app=kvstore", "--cascade=orphan")
    expect("WARNING" in release.set("storage.size=97.5Gi,founders=0"), False)
    release.settle(1)
    expect((sizes(), release.processes()), (["99840Mi"], before))
    release.set("nodes=1")
    release.read_keys()
    yield "the StatefulSet gets a larger size without a restart, and can be upgraded again"


def endpoints_of(api, service):
    """Maps the Service's pods to whether they get new connections."""
    slices = api.list(f"endpointslices?labelSelector=kubernetes.io/service-name%3D{service}", "apis/discovery.k8s.io")
    return {endpoint["targetRef"]["name"]: endpoint["conditions"]["ready"]
            for one in slices.values() for endpoint in one["endpoints"] or []}


def dependency(api, pods):
    shop = shutil.copytree(ROOT / "tests/ops/shop", pods.work / "shop")
    shutil.copytree(CHART, shop / "charts/kvstore")
    release = Release(pods, "shop-kvstore", "kvstore/app")

    def upgrade(assignments, **options):
        values = ",".join(f"kvstore.{assignment}" for assignment in assignments.split(","))
        return api.helm("upgrade", "--install", "shop", shop, "--reuse-values", TIMEOUT, "--set", values, **options)

    api.kubectl("create", "priorityclass", "high", "--value=1000")
    upgrade("enabled=true,image.tag=latest,nodes=2,priorityClassName=high,podLabels.team=a,service.type=NodePort,"
            "stopDelaySeconds=30")
    release.await_voters(2)
    release.write_keys()
    expect(list(endpoints_of(api, "shop")), ["shop-web"])
    expect(sorted(endpoints_of(api, "shop-kvstore-nodes")), ["shop-kvstore-0", "shop-kvstore-1"])
    yield "the application's Service and the nodes' each have only their own pods"
    pod = release.listed()["shop-kvstore-0"]
    expect((pod["spec"]["priority"], pod["metadata"]["labels"]["team"]), (1000, "a"))
    expect(api.list("services")["shop-kvstore"]["spec"]["type"], "NodePort")
    yield "the pods have the priority and the labels, and the Service has the type"
    expect_in(upgrade("fullnameOverride=cache", fails=True), "set fullnameOverride=shop-kvstore")
    yield "another name is refused"
    deleted = pods["shop-kvstore-1"]
    api.kubectl("delete", "pod", deleted.name, "--wait=false")
    wait("the pod's hook runs", lambda: deleted.kill_at)
    wait("its endpoint is gone", lambda: not endpoints_of(api, "shop-kvstore").get(deleted.name))
    with Connection(deleted.address) as connection:
        expect(connection.ask(f"AUTH {deleted.variables['KV__CLIENTS__PASSWORD']}", "GET key1"), "key1")
    expect(deleted.process.wait(PATIENCE_SECONDS), 0)
    yield "a deleted pod serves new connections until its endpoint is gone, and then stops in order"
    wait("the pod is replaced", lambda: pods[deleted.name] is not deleted)
    release.await_voters(2)
    upgrade("nodes=1")
    release.await_voters(1)
    release.read_keys()
    yield "the hook retires a node"


def old_dependency(api, pods):
    shop = shutil.copytree(ROOT / "tests/ops/shop", pods.work / "shop")
    unpack_old_chart(shop / "charts/kvstore")
    release, unchanged = Release(pods, "shop"), "web=false,kvstore.image.tag=latest,kvstore.nodes=1"
    api.helm("install", "shop", shop, "--set", unchanged)
    release.settle(1)
    release.write_keys()
    shutil.rmtree(shop / "charts/kvstore")
    shutil.copytree(CHART, shop / "charts/kvstore")
    upgrade, enabled = ("upgrade", "shop", shop, TIMEOUT, "--set"), f"{unchanged},kvstore.enabled=true"
    expect_in(api.helm(*upgrade, enabled, fails=True), "set fullnameOverride=shop")
    for values in (unchanged, f"{enabled},kvstore.fullnameOverride=shop"):
        api.helm(*upgrade, values)
        release.settle(1)
        release.read_keys()
    yield "a dependency of 0.7.0 keeps its names and its data, and is told how to keep them with `enabled`"


def scaling(api, pods):
    release = Release(pods)
    release.set("image.tag=latest,nodes=1,level=linearizable")
    release.await_voters(1)
    release.write_keys()
    secret = pods.read("secrets", "kvstore")
    with Load(pods["kvstore-0"]) as load:
        for step, nodes in enumerate((3, 5, 3, 1)):
            before = release.processes()
            if step == 2:
                api.helm("rollback", "kvstore", TIMEOUT)
            else:
                release.set(f"nodes={nodes}")
            release.await_voters(nodes)
            expect(len(before & release.processes()), min(nodes, len(before)))
            expect((pods.read("secrets", "kvstore"), release.founders()), (secret, "0"))
            yield f"{'a rollback' if step == 2 else 'an upgrade'} from {len(before)} to {nodes} voters restarts no pod"
    yield f"the first pod counted to {len(load.results)} meanwhile, without an error"
    api.kubectl("delete", "pvc", *(f"data-kvstore-{i}" for i in range(1, 5)))
    release.set("nodes=3")
    release.await_voters(3)
    yield "removed nodes return on new volumes"
    wait("a pod may be evicted", lambda: api.list("poddisruptionbudgets", "apis/policy")["kvstore"]["status"]
         ["disruptionsAllowed"] == 1)
    evicted = pods["kvstore-2"].process
    pods.held.add("kvstore-2")
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction"}
    for name, fails in (("kvstore-2", False), ("kvstore-1", True)):
        reply = api.kubectl("create", "--raw", f"/api/v1/namespaces/scaling/pods/{name}/eviction", "-f", "-",
                            input=json.dumps(eviction | {"metadata": {"name": name}}), fails=fails)
    expect_in(reply, "disruption budget")
    yield "the budget allows one eviction, and refuses a second"
    evicted.wait(PATIENCE_SECONDS)
    release.set("nodes=1", fails=True)
    expect_in(pods.hook_log(), "kv forget")
    expect(api.list("statefulsets", "apis/apps")["kvstore"]["spec"]["replicas"], 3)
    yield "scaling down is refused while a node is down"
    pods.held.clear()
    release.await_voters(3)
    before = release.processes()
    release.ask("CONFIG", "SET", "maxmemory", "512mb")
    release.set("nodes=3,memory=512m")
    release.await_voters(3)
    expect(before & release.processes(), set())
    release.read_keys()
    expect_in(release.ask("GET", "counter"), str(len(load.results)))
    yield "a changed setting replaces all pods, and keeps the data"


def tls(api, pods):
    release, work = Release(pods, "shop"), pods.work
    make_certificate(work / "ca", "DNS:ca")
    make_certificate(work / "tls", "DNS:shop-nodes,DNS:*.shop-nodes.tls.svc,DNS:shop.tls.svc",
                     "-CA", work / "ca.crt", "-CAkey", work / "ca.key", "-addext", "basicConstraints=CA:FALSE")
    api.kubectl("create", "secret", "generic", "tls", *(f"--from-file={work}/{file}"
                                                        for file in ("ca.crt", "tls.crt", "tls.key")))
    api.send("POST", "persistentvolumeclaims", {"metadata": {"name": "backups"}, "spec": {
        "accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
    release.options, release.address = ["--tls", "--cacert", "/tls/ca.crt"], "shop.tls.svc:6100"
    notes = release.set("image.tag=latest,nodes=1,groups=2,level=quorum,tls.secret=tls,backups.interval=20s,"
                        "backups.volume.persistentVolumeClaim.claimName=backups")
    release.await_voters(2)
    release.await_slots(8192, 8192)
    release.write_keys()
    expect_in(release.kv("cluster", "members"), "akka.ssl.tcp://")
    yield "clients and nodes use TLS"
    wait("the doctor finds no problem", lambda: release.execute(*re.search(r" -- (.*)", notes)[1].split()))
    yield "the command in the chart's notes finds no problem"
    folder = pods.volume_of("backups")
    old = set(folder.glob("*.kvb"))
    backup = wait("a backup is taken", lambda: set(folder.glob("*.kvb")) - old).pop()
    release.ask("FLUSHALL")
    release.kv("restore", f"/backups/{backup.name}")
    release.read_keys()
    yield "a scheduled backup restores the keys of both groups"
    release.set("groups=1")
    release.await_voters(1)
    release.read_keys()
    yield "the hook uses TLS"


def groups(api, pods):
    release = Release(pods)
    release.set("image.tag=latest,level=quorum,zones.required=true")
    release.await_voters(3)
    release.write_keys()
    first = release.processes()
    release.set("groups=2")
    release.await_voters(6)
    release.await_slots(8192, 8192)
    release.read_keys()
    expect([release.zones("g1"), release.zones("g2")], [["a", "b", "c"]] * 2)
    yield "a second group gets half of the slots, and each group is in three zones"
    release.set("groups=1")
    release.await_voters(3)
    release.await_slots(16384)
    release.read_keys()
    expect(release.processes(), first)
    yield "a group is drained before its pods go, and the first group was never restarted"
    release.set("groups=2")
    release.await_voters(6)
    release.kv("rebalance", "--undrain", "g2", "--yes")
    release.await_slots(8192, 8192)
    yield "a drained group returns"
    release.set("nodes=2")
    release.await_voters(4)
    release.read_keys()
    yield "both groups lose a node"


def prepare_last_release(api, pods):
    commit = re.findall(r"^[^#\s]\S*\s+(\S+)", (ROOT / "tests/Released/releases.txt").read_text(), re.M)[-1]
    for file in ("kubernetes.yml", "kubernetes.sharded.yml", "kustomization.yaml"):
        text = run("git", "-C", ROOT, "show", f"{commit}:ops/{file}")
        (pods.work / file).write_text(text.replace("kvstore:latest", "kvstore:previous"))
    api.send("POST", "secrets", {"metadata": {"name": "kvstore"}, "stringData": {"cluster": "c" * 32, "clients": "p"}})


def manifests(api, pods):
    assert "previous" in pods.images, "KV_PREVIOUS_FOLDER is not set"
    release = Release(pods)
    prepare_last_release(api, pods)
    api.kubectl("apply", "-f", pods.work / "kubernetes.yml")
    release.settle(3)
    with Connection(pods["kvstore-0"].address) as connection:
        connection.ask("AUTH p", *(f"SET {key} {key}" for key in KEYS))
    api.kubectl("apply", "-f", ROOT / "ops/kubernetes.yml")
    release.await_voters(3)
    release.read_keys()
    yield "kubernetes.yml upgrades the last release's objects and nodes"
    api.kubectl("apply", "-k", ROOT / "ops")
    release.await_voters(6)
    release.await_slots(8192, 8192)
    release.read_keys()
    yield "the sharded manifest adds a group to them"


def adoption(api, pods):
    release = Release(pods)
    pods.held.update(f"kvstore-{i}" for i in range(6))
    prepare_last_release(api, pods)
    api.kubectl("apply", "-k", pods.work)
    api.kubectl("apply", "-k", ROOT / "ops")
    yield "the sharded manifest applies over the last release's"
    before = api.list("statefulsets", "apis/apps")["kvstore"]["spec"]
    adopt = ("--take-ownership", "--force-conflicts")
    same = "image.tag=latest,secrets.existing=kvstore,groups=2"
    expect_in(release.set(same, *adopt, fails=True), "without being retired")
    release.set(f"{same},layout=spares", *adopt)
    release.set("groups=1", fails=True)
    expect_in(pods.hook_log(), "by hand")
    expect(api.list("statefulsets", "apis/apps")["kvstore"]["spec"], before)
    yield "Helm adopts its StatefulSet unchanged, and refuses values that would delete pods"


def make_images(work):
    nodes = {"latest": NODE_FOLDER, "previous": os.environ.get("KV_PREVIOUS_FOLDER")}
    images = {tag: work / tag for tag, folder in nodes.items() if folder}
    for tag, image in images.items():
        shutil.copytree(nodes[tag], image)
        shutil.copy(ROOT / "ops/image-entrypoint.sh", image / "entrypoint")
    shutil.copytree(CLI_FOLDER, images["latest"], dirs_exist_ok=True)
    return images


def main():
    scenarios = (values, volumes, dependency, old_dependency, scaling, tls, groups, manifests, adoption)
    known = {scenario.__name__: scenario for scenario in scenarios}
    chosen = [known[name] for name in sys.argv[1:] or known]
    work, network = pathlib.Path(tempfile.mkdtemp(prefix="kv-kubernetes-")), Network(ADDRESSES)
    network.enter(0)
    api, images, passed, failed = ControlPlane(work), make_images(work), 0, 0
    for scenario in chosen:
        api.enter(scenario.__name__.replace("_", "-"))
        pods = PodRunner(api, network, images)
        pods.start()
        try:
            for sentence in scenario(api, pods):
                passed += 1
                print(f"ok    {scenario.__name__}: {sentence}")
            expect(pods.faults, set())
        except Exception:
            failed += 1
            print(f"FAIL  {scenario.__name__}; logs are in {pods.work}\n{traceback.format_exc()}{pods.hook_log()}")
        pods.close()
    if not failed:
        shutil.rmtree(work)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
