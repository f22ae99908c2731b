"""One installation of Castle in a namespace of its own, operated with kubectl and helm as the guide describes."""

import base64
import json
import re
import subprocess
import time

import yaml

from castle import ROOT, until

CHART = ROOT / "deploy" / "helm" / "castle"
VOTERS = ["castle-0", "castle-1", "castle-2"]
# The address at which pods reach this process's loopback servers (scripts/kubernetes.sh).
SERVERS = "10.78.0.1"
# The chart and the manifests of the last release (scripts/test-kubernetes.sh).
OLD_DEPLOY = ROOT / ".build" / "kubernetes" / "release"
OLD_CHART = OLD_DEPLOY / "helm" / "castle"
OLD_VERSION = yaml.safe_load((OLD_CHART / "Chart.yaml").read_text())["appVersion"]


def attempt(*words, input=None):
    return subprocess.run([*map(str, words)], input=input, capture_output=True, text=True, timeout=900)


def run(*words, input=None):
    done = attempt(*words, input=input)
    assert done.returncode == 0, f"{' '.join(map(str, words))}\n{done.stdout}{done.stderr}"
    return done.stdout


def eventually(seconds, what, check):
    """Waits with a pause that suits kubectl on two cores."""
    return until(seconds, what, check, pause=1)


def reachable(url):
    """Returns the URL under which pods reach a server on loopback."""
    return url.replace("127.0.0.1", SERVERS)


class Installation:
    def __init__(self, namespace, folder):
        self.namespace, self.folder = namespace, folder
        self.chart, self.values = CHART, {}

    def __enter__(self):
        run("kubectl", "create", "namespace", self.namespace)
        run("kubectl", "label", "namespace", self.namespace, "pod-security.kubernetes.io/enforce=restricted")
        return self

    def __exit__(self, *_):
        # The next module needs the workers' CPUs.
        self.kubectl("delete", "statefulset,deployment,job,cronjob", "--all", "--wait=false")
        self.kubectl("delete", "pod", "--all", "--grace-period=1")

    def kubectl(self, *words, input=None):
        return run("kubectl", "-n", self.namespace, *words, input=input)

    def get(self, *words):
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def try_helm(self, *words, **values):
        """Runs `helm WORDS` with the values so far and the given ones, which are kept if it succeeds."""
        merged = {**self.values, **values}
        file = self.folder / "values.json"
        file.write_text(json.dumps(merged))
        done = attempt("helm", "-n", self.namespace, words[0], "castle", self.chart, "-f", file, *words[1:])
        if done.returncode == 0:
            self.values = merged
        return done

    def helm(self, *words, **values):
        done = self.try_helm(*words, **values)
        assert done.returncode == 0, done.stdout + done.stderr

    def template(self, *flags, **values):
        """Returns the manifests for the values so far and the given ones."""
        return run("helm", "-n", self.namespace, "template", "castle", self.chart, "-f", "-", *flags,
                   input=json.dumps({**self.values, **values}))

    def rejected(self, *words, **values):
        """Returns the output of a Helm command that must fail."""
        done = self.try_helm(*words, **values)
        assert done.returncode != 0, done.stdout
        return done.stdout + done.stderr

    def upgrade(self, *flags, **values):
        self.helm("upgrade", "--install", "--wait", "--timeout", "10m", *flags, **values)

    def uninstall(self):
        run("helm", "-n", self.namespace, "uninstall", "castle", "--wait")
        self.kubectl("wait", "--for=delete", "--timeout=120s", *(f"pod/{pod}" for pod in VOTERS))

    def try_exec(self, *words, pod="castle-0"):
        return attempt("kubectl", "-n", self.namespace, "exec", pod, "--", *words)

    def exec(self, *words, pod="castle-0", input=""):
        return self.kubectl("exec", "--stdin", pod, "--", *words, input=input)

    def exctl(self, *words, **options):
        return json.loads(self.exec("exctl", *words, "-o", "json", **options))

    def log(self, pod):
        return attempt("kubectl", "-n", self.namespace, "logs", pod).stdout

    def wait_log(self, pod, words, seconds=180):
        eventually(seconds, f"{pod} does not log '{words}'", lambda: words in self.log(pod))

    def ready_pods(self, app="castle"):
        """Returns the names of the pods that are ready and are not being deleted."""
        return sorted(
            pod["metadata"]["name"] for pod in self.get("pods", "-l", f"app={app}")["items"]
            if "deletionTimestamp" not in pod["metadata"] and any(
                (state["type"], state["status"]) == ("Ready", "True") for state in pod["status"].get("conditions", [])))

    def wait_ready(self, **where):
        """Waits until the voters are ready, and reach each other under their present addresses."""
        eventually(300, "the voters are not ready", lambda: self.ready_pods() == VOTERS)
        self.exec("exctl", "health", "--wait", "90", **where)

    def restart(self, pod):
        self.kubectl("delete", "pod", pod)
        self.wait_ready()

    def statuses(self):
        """Returns the voters' statuses, in the order of the pods. DNS keeps a pod's old address for 30 seconds."""
        def reached():
            statuses = self.exctl("status")[:3]
            return all("id" in status for status in statuses) and statuses

        return eventually(45, "a voter does not respond", reached)

    def leader(self):
        status, = (status for status in self.statuses() if status.get("role") == "leader")
        return next(pod for pod in VOTERS if pod in status["url"])

    def ids(self):
        """Returns the pods' node ids, after checking that these are the voters."""
        ids = [status["id"] for status in self.statuses()]
        voters = [member["id"] for member in self.exctl("member", "list") if member["standing"] == "voter"]
        assert sorted(ids) == voters
        return ids

    def worker(self, pod):
        return self.get("pod", pod)["spec"]["nodeName"]

    def lose_volumes(self, *pods):
        self.kubectl("delete", *(f"pvc/data-{pod}" for pod in pods), *(f"pod/{pod}" for pod in pods))

    def pause(self, pod):
        self.exec("touch", "/var/lib/castle/pause", pod=pod)
        self.kubectl("delete", "pod", pod)
        self.wait_log(pod, "paused for maintenance")

    def force_new_cluster(self, pod, node):
        """Makes the node of a paused pod the only voter, and admits the other pods."""
        recover = ["exctl", "recover", "force-new-cluster", "--data-dir", f"/var/lib/castle/node{node}", "--closed",
                   "--successor"]
        phrase = re.search(r"Type '(.*)' to go on", self.try_exec(*recover, pod=pod).stdout)[1]
        self.exec(*recover, "--confirm", phrase, pod=pod)
        self.exec("rm", "/var/lib/castle/pause", pod=pod)
        self.exec("/etc/castle/join.py", pod=pod)
        self.open_restored(pod=pod)

    def open_restored(self, **where):
        assert "closed to customers" in self.exec("exctl", "restore", "status", **where)
        for words in (["confirm", "access"], ["open"]):
            self.exec("exctl", "restore", *words, **where)

    def expect_refusal(self, contents=()):
        """Checks that no pod starts a node, and that each one names the remedy."""
        def refuses(pod):
            return "'Restore a backup'" in "".join(self.log(pod).splitlines()[-1:])

        eventually(180, "a pod does not refuse to start", lambda: all(map(refuses, VOTERS)))
        # A new exchange would be ready by now.
        time.sleep(10)
        assert self.ready_pods() == []
        assert [self.exec("ls", "/var/lib/castle", pod=pod).split() for pod in VOTERS] == [list(contents)] * 3

    def secret(self, name="castle"):
        return {key: base64.b64decode(text).decode() for key, text in self.get("secret", name)["data"].items()}

    def set_secret(self, name, data):
        """Creates a Secret or changes some of its keys. `None` removes a key."""
        if attempt("kubectl", "-n", self.namespace, "get", "secret", name).returncode != 0:
            self.kubectl("create", "secret", "generic", name)
        encoded = {key: text and base64.b64encode(text.encode()).decode() for key, text in data.items()}
        self.kubectl("patch", "secret", name, "--type=merge", "--patch", json.dumps({"data": encoded}))

    def diagnostics(self):
        parts = [self.kubectl("get", "pods,pvc,jobs", "-o", "wide")]
        parts += self.kubectl("get", "events", "--field-selector=type=Warning").splitlines()[-15:]
        for pod in self.kubectl("get", "pods", "-o", "name").split():
            done = attempt("kubectl", "-n", self.namespace, "logs", "--all-containers", "--tail=15", pod)
            parts.append(f"-- {pod}\n{done.stdout}{done.stderr}")
        return "\n".join(parts)
