"""Traefik and Prometheus, which run beside the tests and find the pods through the Kubernetes API."""

import json
import os
import subprocess
import time

import yaml

from castle import ROOT, Unanswered, exchange, free_ports
from installation import eventually

PROGRAMS = ROOT / ".build" / "tools" / "servers" / "bin"


class Server:
    def __init__(self, castle):
        self.castle, (self.port,) = castle, free_ports(1)

    def __enter__(self):
        with open(self.castle.folder / f"{type(self).__name__}.log", "ab") as log:
            self.process = subprocess.Popen(self.command(), stdout=log, stderr=log)
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()


class Traefik(Server):
    """An ingress controller. The pods see its requests come from 10.77.0.1."""

    def command(self):
        return [PROGRAMS / "traefik", f"--entrypoints.web.address=127.0.0.1:{self.port}",
                f"--providers.kubernetesingress.namespaces={self.castle.namespace}",
                "--global.checknewversion=false", "--global.sendanonymoususage=false"]


class Prometheus(Server):
    """Scrapes the pods as the chart's PodMonitors say, and evaluates the chart's rules for the present values."""

    def command(self):
        folder = self.castle.folder
        found = self.castle.template(monitoring={"podMonitor": {"enabled": True}, "rules": {"enabled": True}})
        objects = list(filter(None, yaml.safe_load_all(found)))
        rules, = (item["spec"] for item in objects if item["kind"] == "PrometheusRule")
        (folder / "rules.json").write_text(json.dumps(rules))
        (folder / "prometheus.json").write_text(json.dumps({
            "global": {"scrape_interval": "5s", "evaluation_interval": "5s"}, "rule_files": ["rules.json"],
            "scrape_configs": [self.job(item) for item in objects if item["kind"] == "PodMonitor"]}))
        return [PROGRAMS / "prometheus", f"--config.file={folder}/prometheus.json",
                f"--storage.tsdb.path={folder}/series", f"--web.listen-address=127.0.0.1:{self.port}"]

    def job(self, monitor):
        (label, value), = monitor["spec"]["selector"]["matchLabels"].items()
        endpoint, = monitor["spec"]["podMetricsEndpoints"]
        rules = [{"action": "keep", "source_labels": [f"__meta_kubernetes_pod_{source}"], "regex": wanted}
                 for source, wanted in ((f"label_{label}", value), ("container_port_name", endpoint["port"]))]
        rules += [{key.replace("Label", "_label"): part for key, part in rule.items()}
                  for rule in endpoint["relabelings"]]
        discovery = {"role": "pod", "kubeconfig_file": os.environ["KUBECONFIG"],
                     "namespaces": {"names": [self.castle.namespace]}}
        return {"job_name": monitor["metadata"]["name"], "kubernetes_sd_configs": [discovery], "relabel_configs": rules}

    def query(self, expression):
        """Returns the labels of the result's series, or None while Prometheus cannot answer."""
        try:
            status, _, body = exchange(self.port, "POST", "/api/v1/query", f"query={expression}".encode(), {
                "Content-Type": "application/x-www-form-urlencoded"})
        except Unanswered:
            return None
        return [series["metric"] for series in body["data"]["result"]] if status == 200 else None

    def pages(self, since):
        """Returns the names of the alerts that have paged since that time."""
        assert self.query("castle_is_leader"), "Prometheus scrapes no node"
        seconds = int(time.time() - since) + 1
        found = self.query(f'max_over_time(ALERTS{{severity="page", alertstate="firing"}}[{seconds}s])')
        assert found is not None, "Prometheus did not answer the query for alerts"
        # No wallet holds the funds that the traders are given.
        return {labels["alertname"] for labels in found} - {"CastleWalletsShort"}

    def wait_alert(self, name, state="firing", seconds=150):
        expression = f'ALERTS{{alertname="{name}", alertstate="{state}"}}'
        return eventually(seconds, f"{name} is not {state}", lambda: self.query(expression))
