"""The Helm chart without a cluster: lint, schemas, and the errors for wrong values.

Not here: installing it (Tests/Kubernetes).
"""

import json
import re
import subprocess
from typing import Any

import kubernetes_validate
import pytest
import yaml

from castle import BUILD, ROOT
from manifests import VERSIONS, one

CHART = ROOT / "deploy" / "helm" / "castle"
SCHEMA = json.loads((CHART / "values.schema.json").read_text())
STORE = {"url": "s3://bucket/folder", "region": "eu-central-1", "existingSecret": "keys", "caSecret": "ca"}
CONNECTOR = {"asset": "LTC", "network": "LTC", "chain": "main", "rpc-url": "http://litecoind:9332"}
CERTIFICATE = "service.beta.kubernetes.io/aws-load-balancer-ssl-cert"
EVERYTHING = {
    "image": {"repository": "registry.example:5000/castle", "pullSecrets": ["registry"]},
    "genesis": {"clusterId": "own"}, "extraSecrets": ["more"], "trustedProxies": ["192.0.2.0/28"],
    "settings": {"log-format": "json"}, "nodeSelector": {"pool": "exchange"}, "tolerations": [{"operator": "Exists"}],
    "branding": {"existingConfigMap": "brand"},
    "priorityClassName": "high", "tls": {"existingSecret": "tls"}, "fix": {"enabled": True},
    "nodes": {"podAnnotations": {"a": "b"}, "serviceAccount": {"annotations": {"role": "nodes"}}},
    "service": {"type": "LoadBalancer", "externalTrafficPolicy": "Local"},
    "ingress": {"enabled": True, "className": "traefik", "host": "castle.example", "tlsSecret": "public"},
    "mail": {"url": "smtps://mail", "from": "a@castle.example", "user": "u", "existingSecret": "m", "caSecret": "ca"},
    "oidc": {"issuer": "https://id.example", "clientId": "c", "existingSecret": "o", "caSecret": "ca"},
    "backup": {"enabled": True, **STORE}, "archive": STORE, "readers": {"enabled": True},
    "restore": {"enabled": True, "toIndex": 12_345_678, "exchange": "0a", "erasedUsers": [7, 10_000_000]},
    "reserves": {"enabled": True, "schedule": "0 3 * * *", "args": ["--wallet-address", "BTC=x"]},
    "connectors": {"ltc": {"existingSecret": "ltc", "settings": CONNECTOR}},
    "monitoring": {"podMonitor": {"enabled": True, "labels": {"release": "p"}}, "rules": {"enabled": True}}}


def helm(values: dict[str, Any], *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(["helm", *words, "-f", "-"], input=json.dumps(values), capture_output=True, text=True)


def render(values: dict[str, Any], *flags: str, release: str = "castle") -> list[dict[str, Any]]:
    done = helm(values, "template", release, str(CHART), *flags)
    assert done.returncode == 0, done.stderr
    return [item for item in yaml.safe_load_all(done.stdout) if item]


def pods(found: list[dict[str, Any]]) -> dict[str, dict[str, Any]]:
    """Returns the pod specification of each workload by name."""
    specs = {item["metadata"]["name"]: item.get("spec", {}) for item in found if item["kind"] in (
        "StatefulSet", "Deployment", "Job", "CronJob")}
    return {name: spec.get("jobTemplate", {"spec": spec})["spec"]["template"]["spec"] for name, spec in specs.items()}


def environment(found: list[dict[str, Any]]) -> dict[str, str]:
    return {entry["name"]: entry.get("value") for entry in pods(found)["castle"]["containers"][0]["env"]}


@pytest.mark.parametrize("values", [{}, EVERYTHING], ids=["defaults", "everything"])
def test_the_chart_passes_lint_and_the_schemas_of_kubernetes(values: dict[str, Any]) -> None:
    done = helm(values, "lint", "--strict", str(CHART))
    assert done.returncode == 0, done.stdout
    found = [item for item in render(values, release="venue") if "coreos" not in item["apiVersion"]]
    assert all(item["metadata"]["name"].startswith("venue-castle") for item in found)
    for version in VERSIONS:
        for item in found:
            kubernetes_validate.validate(item, version, strict=True)


@pytest.mark.parametrize("values, words", [
    ({"replicas": 5}, "'replicas'"),
    ({"backup": {"enabeld": True}}, "'enabeld'"),
    ({"image": {"tag": 0.4}}, "/image/tag"),
    ({"image": {"repository": "castle:0.4.0"}}, "/image/repository"),
    ({"nodes": {"volume": {"size": "50 GB"}}}, "/nodes/volume/size"),
    ({"settings": {"log-formt": "json"}}, "'log-formt'"),
    ({"settings": {"cluster-state": "new"}}, "'cluster-state'"),
    ({"settings": {"web-name": "a\nid = 2"}}, "/settings/web-name"),
    ({"fix": {"enabled": True}}, "fix.enabled requires tls.existingSecret"),
    ({"ingress": {"enabled": True, "host": "castle.example"}}, "ingress.enabled requires trustedProxies"),
    ({"mail": {"url": "smtp://mail", "from": "a@b"}}, "mail.url requires publicUrl"),
    ({"oidc": {"issuer": "https://id.example", "clientId": "c"}}, "oidc.issuer requires oidc.existingSecret"),
    ({"backup": {"enabled": True}}, "backup.enabled requires backup.url"),
    ({"backup": {"url": "bucket/folder"}}, "/backup/url"),
    ({"backup": {"every": "24 H", "keep": "1d"}}, "backup.keep is 1d"),
    ({"restore": {"enabled": True}}, "restore.enabled requires restore.url"),
    ({"restore": {"toTime": "yesterday"}}, "/restore/toTime"),
    ({"restore": {"exchange": "0a"}}, "restore.exchange requires restore.enabled"),
    ({"restore": {"enabled": True, **STORE, "toTime": "2030-12-31T18:00", "toIndex": 5}}, "are both set"),
    ({"readers": {"autoscaling": {"minReplicas": 9}}}, "readers.autoscaling.minReplicas is 9"),
    ({"connectors": {"ltc": {"existingSecret": "ltc", "settings": {"asset": "LTC"}}}}, "/connectors/ltc/settings"),
    ({"fullnameOverride": "9lives"}, "fullnameOverride"),
])
def test_a_wrong_value_is_named(values: dict[str, Any], words: str) -> None:
    done = helm(values, "template", "castle", str(CHART))
    assert done.returncode != 0 and words in done.stderr, done.stderr


def test_every_setting_of_the_programs_has_a_value() -> None:
    def help_text(program: str) -> str:
        return subprocess.run([BUILD / program, "--help"], capture_output=True, text=True).stdout

    found = render(EVERYTHING | {"oidc": EVERYTHING["oidc"] | {"label": "Acme"}})
    rendered = {name.removeprefix("EXNODE_").lower().replace("_", "-")
                for name in environment(found) if name.startswith("EXNODE_")}
    scripted = set(re.findall(r'"--([a-z-]+)"', (CHART / "files" / "start.py").read_text()))
    free = set(SCHEMA["properties"]["settings"]["propertyNames"]["enum"])
    known = set(re.findall(r"^  --([a-z0-9-]+) <", help_text("exnode"), re.M))
    # Nodes that share a machine have no equivalent here.
    assert free | rendered | scripted | {"shared-listen"} == known
    assert free & (rendered | scripted) == {"log-format"}

    settings = SCHEMA["properties"]["connectors"]["additionalProperties"]["properties"]["settings"]
    written = re.findall(r"^([a-z-]+) = ", one(found, "ConfigMap")["data"]["connector-ltc.conf"], re.M)
    known = set(re.findall(r"^  ([a-z-]+): ", help_text("excustody"), re.M))
    assert {*settings["propertyNames"]["enum"], *written} == known


def test_numbers_and_text_reach_the_programs_unchanged() -> None:
    settings = {"outcomes-max": 20_000_000, "trace-sample-ratio": 0.00001, "slow-ms": 0, "web": False,
                "web-name": "$(A)"}
    variables = environment(render({"settings": settings}))
    assert [variables["EXNODE_" + name.upper().replace("-", "_")] for name in settings] == [
        "20000000", "0.00001", "0", "false", "$$(A)"]
    found = render(EVERYTHING)
    restore, = (pod for name, pod in pods(found).items() if name.startswith("castle-restore-"))
    assert restore["containers"][0]["args"] == [
        "$(BACKUP_TO)", "--to-index=12345678", "--exchange=0a", "--erased=/etc/castle/erased-users"]
    assert one(found, "ConfigMap")["data"]["erased-users"] == "7\n10000000\n"


def test_no_pod_needs_a_flag_of_kubectl_drain_and_only_nodes_get_the_cluster_secret() -> None:
    found = render(EVERYTHING)
    assert "Secret" not in {item["kind"] for item in found}
    for name, pod in pods(found).items():
        assert not any("emptyDir" in volume for volume in pod["volumes"]), name
        sources = next(volume for volume in pod["volumes"] if volume["name"] == "secrets")["projected"]["sources"]
        keys = [source["secret"].get("items") for source in sources if source["secret"]["name"] == "castle"]
        is_node = name in ("castle", "castle-readers", "castle-preflight")
        assert keys in ([[None]] if is_node else [[], [[{"key": "admin.token", "path": "admin.token"}]]]), name


def test_monitoring_has_the_shipped_rules_and_their_job_names() -> None:
    found = render(EVERYTHING)
    rules = (ROOT / "deploy" / "monitoring" / "castle.rules.yaml").read_text()
    assert one(found, "PrometheusRule")["spec"] == yaml.safe_load(rules)
    monitors = [item["spec"] for item in found if item["kind"] == "PodMonitor"]
    assert {spec["podMetricsEndpoints"][0]["relabelings"][0]["replacement"] for spec in monitors} == set(
        re.findall(r'job="([\w-]+)"', rules))
    templates = [item["spec"]["template"] for item in found if item["kind"] in ("StatefulSet", "Deployment")]
    scraped = [template["metadata"]["labels"]["app"] for spec in monitors for template in templates
               if spec["selector"]["matchLabels"].items() <= template["metadata"]["labels"].items()
               and spec["podMetricsEndpoints"][0]["port"] in [
                   port["name"] for port in template["spec"]["containers"][0]["ports"]]]
    assert sorted(scraped) == ["castle", "castle-connector-ltc", "castle-readers"]


def test_the_eks_values_need_a_certificate_and_span_zones() -> None:
    eks = ("-f", str(CHART / "values-eks.yaml"))
    assert "aws-load-balancer-ssl-cert" in helm({}, "template", "castle", str(CHART), *eks).stderr
    found = render({
        "service": {"annotations": {CERTIFICATE: "arn:aws:acm:eu-central-1:123456789012:certificate/1"}},
        "fix": {"enabled": True}, "tls": {"existingSecret": "tls"}}, *eks)
    prefix = "service.beta.kubernetes.io/aws-load-balancer-"
    http, fix = (one(found, "Service", name)["metadata"]["annotations"] for name in ("castle", "castle-fix"))
    assert http[prefix + "ssl-negotiation-policy"] == "ELBSecurityPolicy-TLS13-1-2-2021-06" and CERTIFICATE not in fix
    assert http[prefix + "attributes"] == fix[prefix + "attributes"] == "load_balancing.cross_zone.enabled=true"
