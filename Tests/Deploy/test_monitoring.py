"""Alert rules and dashboard against a real exchange: each metric that they name exists, and each panel shows something.

Prometheus itself is part of this: `promtool` and `prometheus` have to be on the path (scripts/deploy-check.sh).
"""

import contextlib
import json
import math
import re
import ssl
import subprocess
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml

from castle import ROOT, Cluster, exchange, free_ports, until

FOLDER = ROOT / "deploy" / "monitoring"
RULES = yaml.safe_load((FOLDER / "castle.rules.yaml").read_text())
ALERTS = {rule["alert"]: rule for group in RULES["groups"] for rule in group["rules"]}
PANELS = [panel for panel in json.loads((FOLDER / "dashboard.json").read_text())["panels"] if "targets" in panel]

# Present once an asset is owed, or has a wallet report, a network or a statement (test_custody.py, test_bank.py and
# test_statements.py in Tests/Cluster).
ONCE_TOLD = {
    "castle_holdings_missing", "castle_holdings_age_seconds", "castle_fee_arrears", "castle_deposit_addresses_unused",
    "castle_network_is_bank", "castle_asset_capacity_used_ratio", "castle_bank_reconciled",
    "castle_bank_statement_age_seconds"}


def promtool(*arguments: str, text: str = "") -> subprocess.CompletedProcess[str]:
    return subprocess.run(["promtool", *arguments], cwd=FOLDER, input=text, capture_output=True, text=True)


class Prometheus:
    """A Prometheus that watches a cluster as deploy/monitoring/prometheus.yaml says, only more often."""

    def __init__(self, cluster: Cluster, folder: Path) -> None:
        config = yaml.safe_load((FOLDER / "prometheus.yaml").read_text())
        job = config["scrape_configs"][0]
        job["scrape_interval"] = "1s"
        job["static_configs"] = [{"targets": [f"127.0.0.1:{port}" for port in cluster.admin_ports]}]
        job |= {"scheme": "https", "tls_config": {"ca_file": str(cluster.folder / "tls.pem")}}
        config["rule_files"] = [str(FOLDER / "castle.rules.yaml")]
        config["global"] = {"evaluation_interval": "1s"}
        (folder / "prometheus.yaml").write_text(yaml.safe_dump(config))
        self.port = free_ports(1)[0]
        with open(folder / "prometheus.log", "wb") as log:
            self.process = subprocess.Popen(
                ["prometheus", f"--config.file={folder}/prometheus.yaml", f"--storage.tsdb.path={folder}/data",
                 f"--web.listen-address=127.0.0.1:{self.port}"], stdout=log, stderr=log)

    def ask(self, path: str, **parameters: str) -> Any:
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        with urllib.request.urlopen(url, timeout=10) as answer:
            return json.load(answer)["data"]

    def values(self, expression: str) -> list[float]:
        return [float(series["value"][1]) for series in self.ask("query", query=expression)["result"]]


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    """Three nodes with a certificate, as some metrics speak of it."""
    made = Cluster()
    pair = [made.folder / "tls.pem", made.folder / "tls.key"]
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30",
         "-subj", "/CN=castle", "-addext", "subjectAltName=IP:127.0.0.1", "-out", pair[0], "-keyout", pair[1]],
        check=True, capture_output=True)
    pair[1].chmod(0o600)
    made.tls = ssl.create_default_context(cafile=pair[0])
    made.extra += ["--tls-certificate", str(pair[0]), "--tls-key", str(pair[1])]
    with made as running:
        yield running


@pytest.fixture(scope="module")
def prometheus(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Prometheus]:
    running = Prometheus(cluster, tmp_path_factory.mktemp("prometheus"))
    yield running
    running.process.terminate()
    running.process.wait(timeout=20)


def expressions() -> dict[str, str]:
    """Each query of the dashboard, as Grafana would send it: the panel's title says where it is from."""
    found = {}
    for panel in PANELS:
        for target in panel["targets"]:
            text = target["expr"].replace("$job", "castle").replace("$__rate_interval", "10s")
            found[f"{panel['title']}: {target.get('legendFormat', '')}"] = text
    return found


def test_rules_and_configuration_are_valid_and_do_what_their_tests_say() -> None:
    for arguments in (["check", "config", "prometheus.yaml"], ["test", "rules", "castle.rules.test.yaml"]):
        done = promtool(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr


def test_each_alert_has_a_test_in_which_it_speaks_and_one_in_which_it_does_not() -> None:
    tests = yaml.safe_load((FOLDER / "castle.rules.test.yaml").read_text())["tests"]
    cases = [case for test in tests for case in test["alert_rule_test"]]
    assert {case["alertname"] for case in cases if case.get("exp_alerts")} == set(ALERTS)
    assert {case["alertname"] for case in cases if not case.get("exp_alerts")} == set(ALERTS)


def test_each_alert_is_a_heading_of_the_manual_with_three_answers() -> None:
    manual = (ROOT / "docs" / "operating" / "alerts.md").read_text()
    sections = {part.partition("\n")[0]: part for part in re.split(r"^## ", manual, flags=re.M)}
    for name in ALERTS:
        assert name in sections, f"docs/operating/alerts.md has no heading {name}"
        for question in ("Impact", "Diagnosis", "Resolution"):
            assert f"* **{question}**: " in sections[name], f"{name} does not say: {question}"
    told = {name for name in sections if name.startswith("Castle")}
    assert told == set(ALERTS), "headings of alerts that are gone"


def test_each_metric_exists_that_rules_and_dashboard_name(cluster: Cluster) -> None:
    texts = [rule["expr"] for rule in ALERTS.values()] + list(expressions().values())
    named = {name for text in texts for name in re.findall(r"\bcastle_\w+", text)}
    assert len(named) > 30

    def missing() -> set[str]:
        printed = {re.sub(r"\{.*", "", name) for node in range(3) for name in cluster.metrics(node)}
        return named - printed - ONCE_TOLD

    # Some are looked up every few seconds, and some are the leader's.
    until(30, lambda: f"no node has {missing()}", lambda: not missing())


@pytest.mark.parametrize("path", ["/metrics", "/metrics?aliases=no"])
def test_promtool_accepts_the_metrics_whatever_the_query(cluster: Cluster, path: str) -> None:
    _, _, text = exchange(cluster.admin_ports[0], "GET", path, tls=cluster.tls)
    assert b"castle_clock_offset_seconds" in text
    checked = promtool("check", "metrics", text=text.decode())
    assert checked.returncode == 0 and not checked.stderr, checked.stderr


def test_each_panel_shows_something_and_an_alert_arrives(cluster: Cluster, prometheus: Prometheus) -> None:
    trader = cluster.customer("trader", USDT=1_000_000)
    cluster.admin("POST", "/admin/v1/snapshots")
    queries = expressions()

    def silent() -> list[str]:
        """Orders go on meanwhile: without them there are no times to show."""
        for node in range(3):
            trader.order("BTCUSDT", "BUY", node=node, quantity="0.001", price="10000", timeInForce="IOC")
        return [name for name, text in queries.items() if all(map(math.isnan, prometheus.values(text)))]

    def quiet() -> bool:
        time.sleep(0.2)
        with contextlib.suppress(OSError):
            return not silent()
        return False

    until(40, lambda: f"nothing to see in {silent()}", quiet)
    cluster.kill(2)
    until(30, "nobody was told that a node is gone", lambda: any(
        alert["labels"]["alertname"] == "CastleNodeDown" for alert in prometheus.ask("alerts")["alerts"]))
