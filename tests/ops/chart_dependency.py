"""Renders the Helm chart as a dependency of the application's chart in ./shop. Needs helm, and contacts no cluster.

Usage: chart_dependency.py CHART
"""

import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

# These render every object of the chart that has a name or a selector.
EVERYTHING = "groups=2,leaderService.enabled=true,monitoring.podMonitor=true"


def render(shop, values, fails=False):
    """Returns the dependency's objects, or the error."""
    assignments = ",".join(f"kvstore.{assignment}" for assignment in values.split(","))
    command = ["helm", "template", "shop", shop, "--kubeconfig", "/dev/null", "--set", assignments]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert (done.returncode != 0) == fails, done.stderr
    objects = [text for text in done.stdout.split("\n---\n") if "# Source: shop/charts/" in text]
    return done.stderr if fails else "\n".join(objects)


def check_names(shop):
    for values, name, key in [
        ("enabled=true", "shop-kvstore", "kvstore/app"),
        ("enabled=true,fullnameOverride=cache", "cache", "kvstore/app"),
        ("enabled=true,fullnameOverride=shop", "shop", "app"),
        # Version 0.7.0 accepted these values.
        ("nodes=3", "shop", "app"),
    ]:
        text = render(shop, f"{values},{EVERYTHING}")
        names = set(re.findall(r"^  name: (.*)", text, re.M))
        assert names == {name + suffix for suffix in ("", "-g2", "-leader", "-nodes", "-shrink", "-size")}, names
        selectors = set(re.findall(r"(?:selector|matchLabels): \{(?!kubernetes.io/)([^,}]*)", text))
        assert selectors == {f"{key}: {name}", f"{key}: {name}-leader"}, selectors
        assert name == "shop" or not re.search(r"shop(?!/|-kvstore)", text), "an object refers to the release's name"
    assert render(shop, "enabled=false") == ""


def check_values(shop):
    chosen = "podLabels.app=shop-cache,priorityClassName=high,service.type=NodePort,stopDelaySeconds=20"
    text = render(shop, f"enabled=true,{chosen},{EVERYTHING}")
    # Two groups, the proxy and the hook.
    assert text.count('labels: {"app":"shop-cache",') == text.count('priorityClassName: "high"') == 4, text
    assert text.count("type: NodePort") == 1, text
    assert text.count('command: [sleep, "20"]') == 3, text
    assert sorted(re.findall(r"terminationGracePeriodSeconds: (\d+)", text)) == ["50", "60", "60"], text
    assert "remove it from podLabels" in render(shop, "podLabels.app=cache", fails=True)
    assert '"name":"KV__WEB__HOST"' in render(shop, "env[0].name=KV__WEB__HOST,env[0].value=::")


with tempfile.TemporaryDirectory() as temporary:
    copy = shutil.copytree(pathlib.Path(__file__).with_name("shop"), pathlib.Path(temporary, "shop"))
    shutil.copytree(sys.argv[1], copy / "charts/kvstore")
    check_names(copy)
    check_values(copy)
print("As a dependency, the chart has names and labels of its own")
