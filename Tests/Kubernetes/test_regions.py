"""One exchange from three releases. Each region is a namespace, with a kubectl context of its name."""

import contextlib
import http.client
import itertools
import json
import os
import re
import shutil
import subprocess
import time

import pytest
import yaml

from castle import ROOT, Refused
from installation import Installation, attempt, eventually, reachable, run
from object_store import REGION, shipped_policy
from test_operations import SMALL, wait_for_backup
from test_tls import Issuer
from traders import Market, Trader

GUIDE = (ROOT / "docs/operating/kubernetes.md").read_text()


def blocks(heading, language):
    """Returns the code blocks of a section of the guide."""
    section = GUIDE.partition(f"\n### {heading}\n")[2].partition("\n##")[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.S)


class Regions:
    """The three releases, and the folder in which the operator runs the guide's commands."""

    def __init__(self, layout, folder):
        self.folder, self.issuer = folder, Issuer(folder) if layout == "1+1+1" else None
        self.releases = {name: Installation(name, folder) for name in "abc"}
        self.a, self.b, self.c = self.releases.values()
        self.values = {"nodes": {"resources": SMALL}}
        self.secrets = {}
        # The test cluster has no load balancer, and one name server for all namespaces.
        self.layout = yaml.safe_load(
            blocks("Install the regions", "yaml")[0].replace("castle.internal", "svc.cluster.local"))
        regions = self.layout["regions"]
        del regions["service"]
        if layout == "1+1+1":
            regions["voters"] = [voter for voter in regions["voters"] if voter["host"].startswith("castle-0")]
            self.values["tls"] = {"existingSecret": "tls"}
        self.voters = [(self.releases[voter["region"]], voter["host"].split(".")[0]) for voter in regions["voters"]]
        (folder / "deploy").symlink_to(ROOT / "deploy")
        self.contexts = shutil.copy(os.environ["KUBECONFIG"], folder / "kubeconfig")
        run("kubectl", "--kubeconfig", self.contexts, "config", "set-cluster", "test", "--certificate-authority",
            os.path.join(os.path.dirname(os.environ["KUBECONFIG"]), "tls.pem"))
        for name in self.releases:
            run("kubectl", "--kubeconfig", self.contexts, "config", "set-context", name, "--cluster=test",
                "--user=admin", f"--namespace={name}")

    def create(self, release):
        """Creates a region's namespace, with the Secrets that the guide's commands assume."""
        release.__enter__()
        for name, data in self.secrets.items():
            release.set_secret(name, data)
        if self.issuer:
            self.certify(release, f"DNS:castle-0.{release.namespace}.svc.cluster.local")

    def certify(self, release, name):
        pair = (self.folder / "own.crt", self.folder / "own.key")
        self.issuer.issue(*pair, names=f"DNS:*.castle-nodes.{release.namespace}.svc,{name}")
        release.set_secret("tls", {
            "ca.crt": self.issuer.certificate.read_text(), **{"tls" + file.suffix: file.read_text() for file in pair}})

    def delete(self, *releases):
        for release in releases:
            release.__exit__()
        run("kubectl", "delete", "namespace", *(release.namespace for release in releases))

    def follow(self, commands):
        for name, values in (("castle.yaml", self.values), ("regions.yaml", self.layout)):
            (self.folder / name).write_text(json.dumps(values))
        commands = commands.replace("castle.internal", "svc.cluster.local")
        done = subprocess.run(["bash", "-ec", commands], cwd=self.folder, capture_output=True, text=True, timeout=900,
                              env=os.environ | {"KUBECONFIG": str(self.contexts)})
        assert done.returncode == 0, commands + done.stdout + done.stderr
        return done.stdout

    def configured(self, release):
        """Returns the release, with the values that the guide's commands give it."""
        release.values = self.values | self.layout | {"regions": self.layout["regions"] | {"local": release.namespace}}
        return release

    def install(self, release, **values):
        self.follow(f"kubectl --context {release.namespace} create secret generic castle"
                    " --from-file=cluster.secret --from-file=admin.token")
        self.follow(f"kubectl --context {release.namespace} create secret tls castle-admin-tls"
                    " --cert tls.crt --key tls.key")
        self.configured(release).helm("install", **values)

    def statuses(self):
        """Returns the statuses in the order of the layout, once all pods are ready voters of one exchange."""
        for release in self.releases.values():
            release.kubectl("rollout", "status", "--timeout=5m", "statefulset/castle")
            release.exec("exctl", "health", "--wait", "90")
        statuses = {status["id"]: status for status in self.b.exctl("status")}
        members = self.b.exctl("member", "list")
        assert [member["standing"] for member in members] == ["voter"] * len(self.voters)
        assert len({status["exchangeId"] for status in statuses.values()}) == 1
        by_host = {member["address"].removesuffix(":9081"): statuses[member["id"]] for member in members}
        return [by_host[voter["host"]] for voter in self.layout["regions"]["voters"]]

    def ids(self):
        return [status["id"] for status in self.statuses()]

    def wait_for_leader_in(self, release):
        def leads():
            own = [status for (home, _), status in zip(self.voters, self.statuses(), strict=True) if home is release]
            return any(status["role"] == "leader" for status in own)

        eventually(60, f"region {release.namespace} does not lead", leads)

    def diagnostics(self):
        return "\n".join(f"== {name}\n{release.diagnostics()}" for name, release in self.releases.items())


class RoamingTrader(Trader):
    """Moves to the next region after a failure, as a balancer would make it.

    A balancer also tries the next region if a connection is refused, because no order has been sent yet.
    """

    def __init__(self, regions, *arguments):
        super().__init__(regions.b, *arguments)
        self.tls = regions.issuer and regions.issuer.trust()

    def connect(self, addresses):
        self.addresses = itertools.cycle(addresses)
        self.move()

    def move(self):
        if self.tls:
            # The certificates do not name the Services' addresses.
            self.tls.check_hostname = False
            self.connection = http.client.HTTPSConnection(next(self.addresses), timeout=12, context=self.tls)
        else:
            super().connect(next(self.addresses))

    def place(self, attempts=2):
        try:
            super().place()
        except Refused as failure:
            self.move()
            if attempts == 1 or not isinstance(failure.__cause__, ConnectionRefusedError):
                raise
            self.place(attempts - 1)


class GlobalMarket(Market):
    """Starts with two traders in the first region, and one in each of the others."""

    def __init__(self, regions):
        self.castle, self.regions = regions.b, regions
        self.traders = [RoamingTrader(regions, side, keeps) for side in ("BUY", "SELL") for keeps in (True, False)]

    def connect(self):
        addresses = [release.get("service", "castle")["spec"]["clusterIP"]
                     for release in self.regions.releases.values()]
        for number, trader in enumerate(self.traders):
            trader.connect(addresses[number % 3:] + addresses[:number % 3])


@contextlib.contextmanager
def cut_off(release):
    """Drops the traffic between a region and the others, so that no leader can hand over. Traders get through."""
    rules = [("FORWARD", direction, pod["status"]["podIP"], "-j", "DROP")
             for pod in release.get("pods", "-l", "app=castle")["items"] for direction in ("-s", "-d")]
    for rule in rules:
        run("iptables", "--wait", "-I", *rule)
    try:
        yield
    finally:
        for rule in rules:
            run("iptables", "--wait", "-D", *rule)


@pytest.fixture(scope="module", params=["2+2+1", "1+1+1"])
def castle(request, tmp_path_factory, store):
    regions = Regions(request.param, tmp_path_factory.mktemp("regions"))
    for name in ("backup", "restore"):
        key, password = store.add_user(shipped_policy(name, "venue"))
        regions.secrets[name] = {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": password}
    regions.backup = {"url": f"s3://venue/voters{len(regions.voters)}", "endpoint": reachable(store.url),
                      "region": REGION, "existingSecret": "backup"}
    for release in regions.releases.values():
        regions.create(release)
    yield regions
    regions.delete(*regions.releases.values())


@pytest.fixture(scope="module")
def market(castle):
    return GlobalMarket(castle)


def test_the_guide_installs_one_exchange(castle):
    for commands in blocks("Install the regions", "sh"):
        output = castle.follow(commands)
    assert "all checks have passed" in output
    statuses = castle.statuses()
    assert [status["id"] for status in statuses] == list(range(1, len(castle.voters) + 1))
    assert [status["priority"] for status in statuses] == [
        voter.get("priority", 100) for voter in castle.layout["regions"]["voters"]]


def test_a_release_keeps_its_place_and_no_voter_is_evicted(castle):
    release = castle.configured(castle.c)
    assert "cannot change this release" in release.rejected("upgrade", "--set", "regions.local=b")
    assert "to all three voters" in release.rejected("upgrade", regions={})
    drain = attempt("kubectl", "drain", release.worker("castle-0"), "--pod-selector=app=castle", "--timeout=5s")
    run("kubectl", "uncordon", release.worker("castle-0"))
    assert drain.returncode != 0 and "disruption budget" in drain.stderr and "evicted" not in drain.stdout
    if castle.issuer:
        working = release.secret("tls")
        castle.certify(release, "DNS:other.example")
        assert "must be valid for castle-0.c.svc.cluster.local" in release.rejected("upgrade")
        release.set_secret("tls", working)
    else:
        working = release.secret("castle-admin-tls")
        release.kubectl("delete", "secret", "castle-admin-tls")
        assert "DNS:castle-0.c.svc.cluster.local" in release.rejected("upgrade")
        release.set_secret("castle-admin-tls", working)


def test_the_guide_upgrades_the_regions_without_a_failed_order(castle, market):
    castle.values |= {"settings": {"log-format": "json"}, "backup": castle.backup}
    with market.trading():
        castle.follow(*blocks("Upgrade the regions", "sh"))
        castle.statuses()
    assert all(release.log(pod).splitlines()[-1].startswith("{") for release, pod in castle.voters)


def test_the_leaders_region_is_lost_and_rebuilt(castle, market):
    castle.wait_for_leader_in(castle.a)
    before = castle.statuses()
    with market.trading(may_fail=True):
        with cut_off(castle.a):
            market.wait_for_orders()
            castle.delete(castle.a)
        market.wait_for_orders()
        assert "would stop trading" in castle.configured(castle.c).rejected("upgrade", settings={})
        castle.create(castle.a)
        castle.follow(*blocks("Rebuild a lost region", "sh"))
        after = castle.statuses()
    assert after[0]["exchangeId"] == before[0]["exchangeId"]
    assert [old["id"] != new["id"] for old, new in zip(before, after, strict=True)] == [
        release is castle.a for release, _ in castle.voters]
    castle.wait_for_leader_in(castle.a)


def test_replace_a_lost_volume(castle, market):
    *others, lost = castle.ids()
    with market.trading(may_fail=True):
        castle.c.lose_volumes("castle-0")
        castle.a.exec("/etc/castle/join.py")
        *kept, new = castle.ids()
    assert kept == others and new > max(*others, lost)


def test_recover_from_the_loss_of_two_regions(castle, market):
    # Without load, the survivor has every acknowledged order.
    *_, survivor = castle.ids()
    castle.delete(castle.a, castle.b)
    for release in (castle.a, castle.b):
        castle.create(release)
        castle.install(release)
    castle.c.pause("castle-0")
    castle.c.force_new_cluster("castle-0", survivor)
    assert castle.ids()[-1] == survivor
    with market.trading():
        pass


def test_the_backup_of_one_region_keeps_all_from_founding_an_exchange_until_it_is_restored(castle, market):
    exchange = castle.statuses()[0]["exchangeId"]
    wait_for_backup(castle.b, scheme="https" if castle.issuer else "http")
    castle.delete(*castle.releases.values())
    # The primary region is not the first one now, and is the only one with backups.
    del castle.values["backup"]
    castle.layout["regions"]["primary"] = "b"
    for release in castle.releases.values():
        castle.create(release)
    castle.install(castle.a)
    castle.install(castle.c, genesis=json.dumps({"clusterId": "other", "assets": [], "symbols": []}))
    castle.c.wait_log("castle-0", "waiting for castle-0 in region a at castle-0.a.svc.cluster.local: its genesis")
    castle.c.helm("upgrade", genesis="")
    castle.install(castle.b, backup=castle.backup)
    for release in (castle.a, castle.c):
        release.wait_log("castle-0", "the backup destination holds an exchange")
    # A new exchange would be ready by now.
    time.sleep(10)
    assert {release.exec("ls", "/var/lib/castle", pod=pod) for release, pod in castle.voters} == {"founder\n"}
    castle.b.upgrade("--wait-for-jobs", restore={"enabled": True, "existingSecret": "restore"})
    assert castle.statuses()[0]["exchangeId"] != exchange
    with market.trading():
        pass
