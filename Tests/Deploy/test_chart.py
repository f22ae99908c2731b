"""The Helm chart without a cluster: lint, schemas, and the errors for wrong values.

Not here: installing it (Tests/Kubernetes).
"""

import json
import re
import shutil
import ssl
import subprocess
import sys
from pathlib import Path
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
ETHEREUM = {"existingSecret": "eth", "secretKeys": ["rpc-url", "second-rpc-url", "rpc-ca"], "settings": {
    "asset": "ETH", "network": "ETH", "chain": "Ethereum", "chain-id": 11155111, "start-block": 24_000_000,
    "hot-address": "0x78839F6054d7ed13918bAe0473BA31b1Ca9D7265", "collect-min": "ETH:0.05"}}
CERTIFICATE = "service.beta.kubernetes.io/aws-load-balancer-ssl-cert"
CLIENTS = {"spec": {"loadBalancerSourceRanges": ["192.0.2.0/24"]}}
PRIVATE = {"service": {"type": "LoadBalancer"}, "patches": {"services": {"customers": CLIENTS}}}
OPEN_FIX = {"tls": {"existingSecret": "tls"}, "fix": {"enabled": True, "service": {"type": "LoadBalancer"}}}
EVERYTHING = {
    "image": {"repository": "registry.example:5000/castle", "pullSecrets": ["registry"]},
    "genesis": {"clusterId": "own"}, "extraSecrets": ["more"], "trustedProxies": ["192.0.2.0/28"],
    "settings": {"log-format": "json"}, "nodeSelector": {"pool": "exchange"}, "tolerations": [{"operator": "Exists"}],
    "branding": {"existingConfigMap": "brand"},
    "priorityClassName": "high", "tls": {"existingSecret": "tls", "ports": "all"}, "fix": {"enabled": True},
    "nodes": {"podAnnotations": {"a": "b"}, "serviceAccount": {"annotations": {"role": "nodes"}}},
    "service": {"type": "LoadBalancer", "externalTrafficPolicy": "Local"},
    "ingress": {"enabled": True, "className": "traefik", "host": "castle.example", "tlsSecret": "public"},
    "mail": {"url": "smtps://mail", "from": "a@castle.example", "user": "u", "existingSecret": "m", "caSecret": "ca"},
    "oidc": {"issuer": "https://id.example", "clientId": "c", "existingSecret": "o", "caSecret": "ca"},
    "backup": {"enabled": True, **STORE}, "archive": STORE, "readers": {"enabled": True},
    "restore": {"enabled": True, "toIndex": 12_345_678, "exchange": "0a", "erasedUsers": [7, 10_000_000]},
    "reserves": {"enabled": True, "schedule": "0 3 * * *", "args": ["--wallet-address", "BTC=x"]},
    "connectors": {"ltc": {"existingSecret": "ltc", "settings": CONNECTOR}},
    "webhooks": {"books": {"url": "https://b.example", "existingSecret": "b", "caSecret": "ca", "types": ["trade"]}},
    "monitoring": {"podMonitor": {"enabled": True, "labels": {"release": "p"}}, "rules": {"enabled": True}}}

VOTERS = [{"region": region, "host": f"{region}{n}.example"} for region, n in ("a0", "b0", "a1", "b1", "c0")]
# The features that several regions support.
SHARED = EVERYTHING | {"existingSecret": "shared", "readers": {}, "reserves": {}, "restore": {},
                       "monitoring": {"podMonitor": {"enabled": True}}}


def in_region(local: str, **changes: Any) -> dict[str, Any]:
    return {"existingSecret": "shared", "regions": {
        "local": local, "primary": "a", "voters": VOTERS, "networks": ["10.0.0.0/8"], **changes}}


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


def alerts(found: list[dict[str, Any]]) -> dict[str, dict[str, Any]]:
    return {rule["alert"]: rule for group in one(found, "PrometheusRule")["spec"]["groups"] for rule in group["rules"]}


@pytest.mark.parametrize("values", [{}, EVERYTHING, SHARED | in_region("a", service={"type": "LoadBalancer"})],
                         ids=["defaults", "everything", "regions"])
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
    ({"webhooks": {"books": {"url": "", "existingSecret": "books"}}}, "/webhooks/books/url"),
    ({"connectors": {"eth": ETHEREUM | {"secretKeys": []}}}, "rpc-url"),
    ({"backup": {"existingExchanges": ["0a"]}}, "backup.existingExchanges has '0a'"),
    ({"ingress": {"enabled": True, "host": "a", "controllerNamespace": "b"}, "networkPolicy": {"enabled": False}},
     "requires networkPolicy.enabled"),
    (PRIVATE | OPEN_FIX, "requires a list in patches.services.fix"),
    (OPEN_FIX | {"service": {"annotations": {"service.beta.kubernetes.io/load-balancer-source-ranges": "10.0.0.0/8"}}},
     "requires a list in patches.services.fix"),
    (PRIVATE | {"ingress": {"enabled": True, "host": "a"}, "trustedProxies": ["10.0.0.0/8"]}, "an Ingress bypasses"),
    ({"patches": {"pods": {"voters": {}}}}, "'voters'"),
    ({"fullnameOverride": "9lives"}, "fullnameOverride"),
    ({"regions": {"local": "a"}}, "regions.voters has 0 entries"),
    (in_region("a", voters=VOTERS[:4]), "regions.voters has 4 entries"),
    (in_region("a", voters=VOTERS[:3]), "2 of 3 voters in the region 'a'"),
    (in_region("a", voters=VOTERS[:4] + [{"region": "c", "host": "a0.example"}]), "the host 'a0.example' twice"),
    (in_region("a", voters=VOTERS[:4] + [{"region": "c", "host": "c0.example:9081"}]), "/regions/voters/4/host"),
    (in_region("a", voters=VOTERS[:4] + [VOTERS[4] | {"priority": 256}]), "/regions/voters/4/priority"),
    (in_region(""), "regions.local is ''"),
    (in_region("a", primary="d"), "regions.primary is 'd', which is no region of regions.voters; set it to one of a,"),
    (in_region("a", networks=[]), "regions.networks is empty"),
    (in_region("a", networks=["10.0.0.1"]), "/regions/networks/0"),
    (in_region("a", networks=["10.0.0.0/33"]), "/regions/networks/0"),
    (in_region("a") | {"existingSecret": ""}, "existingSecret is empty"),
    (in_region("b") | {"restore": {"enabled": True, **STORE}}, "restore.enabled is set in the region 'b'"),
    (in_region("a") | {"readers": {"enabled": True}}, "readers.enabled is true"),
    (in_region("a") | {"reserves": {"enabled": True}}, "reserves.enabled is true"),
    (in_region("a") | {"monitoring": {"rules": {"enabled": True}}}, "monitoring.rules.enabled is true"),
])
def test_a_wrong_value_is_named(values: dict[str, Any], words: str) -> None:
    done = helm(values, "template", "castle", str(CHART))
    assert done.returncode != 0 and words in done.stderr, done.stderr


def test_every_setting_of_the_programs_has_a_value() -> None:
    def help_text(program: str) -> str:
        return subprocess.run([BUILD / program, "--help"], capture_output=True, text=True).stdout

    found = render(EVERYTHING | {"oidc": EVERYTHING["oidc"] | {"label": "Acme"}})
    rendered = {name.removeprefix("EXNODE_").lower().replace("_", "-")
                for name in environment(found) | environment(render({})) if name.startswith("EXNODE_")}
    scripted = set(re.findall(r'"--([a-z-]+)"', (CHART / "files" / "start.py").read_text()))
    free = set(SCHEMA["properties"]["settings"]["propertyNames"]["enum"])
    known = set(re.findall(r"^  --([a-z0-9-]+) <", help_text("exnode"), re.M))
    # Nodes that share a machine have no equivalent here.
    assert free | rendered | scripted | {"shared-listen"} == known
    assert free & (rendered | scripted) == {"log-format", "history-archive-mib"}

    settings = SCHEMA["properties"]["connectors"]["additionalProperties"]["properties"]["settings"]
    files = one(render(EVERYTHING | {"connectors": EVERYTHING["connectors"] | {"eth": ETHEREUM}}), "ConfigMap")["data"]
    written = re.findall(r"^([a-z-]+) = ", files["connector-ltc.conf"] + files["connector-eth.conf"], re.M)
    known = set(re.findall(r"^  ([a-z-]+): ", help_text("excustody"), re.M))
    assert {*settings["propertyNames"]["enum"], *written} == known


def test_excustody_accepts_the_ethereum_connectors_settings_and_secrets(tmp_path) -> None:
    found = render({"connectors": {"eth": ETHEREUM}})
    pod = next(item for item in found if item["metadata"]["name"] == "castle-connector-eth")["spec"]["template"]["spec"]
    volume = next(item for item in pod["volumes"] if item["name"] == "secrets")
    for item in volume["projected"]["sources"][0]["secret"]["items"]:
        (tmp_path / item["path"]).touch(0o600)
        (tmp_path / item["path"]).write_text(
            "abandon " * 11 + "about" if item["key"] == "mnemonic" else f"https://127.0.0.1/{item['key']}")
    config = one(found, "ConfigMap")["data"]["connector-eth.conf"]
    shutil.copy(ssl.get_default_verify_paths().cafile, tmp_path / "ca.crt")
    (tmp_path / "conf").write_text(config.replace("/dev/shm/castle/", "").replace("/etc/castle-admin-tls/", ""))
    shown = subprocess.check_output(
        [BUILD / "excustody", "config", "check", "--offline", "--config", tmp_path / "conf"], text=True)
    assert "start-block = 24000000\n" in shown and "configuration: ok" in shown


def test_numbers_and_text_reach_the_programs_unchanged() -> None:
    settings = {"outcomes-max": 20_000_000, "trace-sample-ratio": 0.00001, "slow-ms": 0, "web": False,
                "web-name": "$(A)"}
    variables = environment(render({"settings": settings}))
    assert [variables["EXNODE_" + name.upper().replace("-", "_")] for name in settings] == [
        "20000000", "0.00001", "0", "false", "$$(A)"]
    found = render(EVERYTHING, "--set", "restore.closed=true,restore.successor=true")
    restore, = (pod for name, pod in pods(found).items() if name.startswith("castle-restore-"))
    assert restore["containers"][0]["args"] == [
        "$(BACKUP_TO)", "--to-index=12345678", "--exchange=0a", "--closed", "--successor",
        "--erased=/etc/castle/erased-users"]
    assert one(found, "ConfigMap")["data"]["erased-users"] == "7\n10000000\n"


def test_an_empty_section_has_its_defaults() -> None:
    defaults = yaml.safe_load((CHART / "values.yaml").read_text())
    sections = {key: value for key, value in defaults.items() if isinstance(value, dict | list)}
    inner = {key: {name: None for name in value if name != "resources"}
             for key, value in sections.items() if isinstance(value, dict)}
    expected = render({})
    assert render(inner) == expected
    assert [item["kind"] for item in render(dict.fromkeys(sections))] == [item["kind"] for item in expected]


def test_values_are_accepted_as_people_write_them() -> None:
    found = render({
        "enabled": True, "global": {}, "backup": STORE, "archive": STORE, "trustedProxies": "10.0.0.0/8, 192.0.2.1",
        "nodes": {"podAnnotations": {"scrape": True}}}, "--set", "image.tag=20261230")
    assert pods(found)["castle-backup"]["containers"][0]["image"] == "castle:20261230"
    assert one(found, "StatefulSet")["spec"]["template"]["metadata"]["annotations"]["scrape"] == "true"
    variables = environment(found)
    assert variables["EXNODE_TRUSTED_PROXIES"] == "10.0.0.0/8,192.0.2.1"
    assert variables["EXNODE_HISTORY_ARCHIVE_MIB"] == "6400"


def test_an_ingress_reaches_the_nodes_and_only_its_controller_may() -> None:
    ingress = {"enabled": True, "host": "castle.example", "controllerNamespace": "traefik"}
    values = {"ingress": ingress, "fix": {"enabled": True}, "tls": {"existingSecret": "tls"}}
    found = render(values)
    assert environment(found)["EXNODE_TLS_PORTS"] == "fix"
    assert environment(found)["EXNODE_PROXY_PROTOCOL_PORTS"] == "none"
    rule, = (rule for rule in one(found, "NetworkPolicy")["spec"]["ingress"] if {"port": 8081} in rule["ports"])
    assert rule["from"] == [{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "traefik"}}}]
    ingress["annotations"] = {"nginx.ingress.kubernetes.io/backend-protocol": "HTTPS"}
    assert environment(render(values)).get("EXNODE_TLS_PORTS", "all") == "all"


def test_a_private_exchange_can_offer_fix() -> None:
    found = render(PRIVATE | OPEN_FIX | {"patches": {"services": {"customers": CLIENTS, "fix": CLIENTS}}})
    assert one(found, "Service", "castle-fix")["spec"]["loadBalancerSourceRanges"] == ["192.0.2.0/24"]
    assert one(render(PRIVATE | OPEN_FIX | {"fix": {"enabled": True}}), "Service", "castle-fix")


def test_patches_reach_every_pod_and_service() -> None:
    proxy = {"name": "https_proxy", "value": "http://proxy:3128"}
    patch = {"metadata": {"labels": {"team": "exchange"}},
             "spec": {"securityContext": {"runAsUser": None}, "containers": [{"name": "*", "env": [proxy]}]}}
    services = dict.fromkeys(("customers", "fix", "nodes", "backup"), {"spec": {"ipFamilyPolicy": "SingleStack"}})
    assert all("runAsUser" in pod["securityContext"] for pod in pods(render(EVERYTHING)).values())
    found = render(EVERYTHING | {"patches": {"pods": {"all": patch}, "services": services}})
    for name, pod in pods(found).items():
        assert "runAsUser" not in pod["securityContext"] and pod["securityContext"]["runAsNonRoot"], name
        assert all(proxy in container["env"] and container["image"] for container in pod["containers"]), name
    assert one(found, "StatefulSet")["spec"]["template"]["metadata"]["labels"]["team"] == "exchange"
    assert [item["spec"]["ipFamilyPolicy"] for item in found if item["kind"] == "Service"] == ["SingleStack"] * 4


def test_a_released_chart_names_its_image_and_runbooks(tmp_path: Path) -> None:
    subprocess.run([ROOT / "scripts" / "package-chart.sh", "registry.example/castle", "https://docs.example", tmp_path],
                   check=True, capture_output=True)
    package, = tmp_path.iterdir()
    version = subprocess.run([BUILD / "exnode", "--version"], capture_output=True, text=True).stdout.split()[-1]
    assert package.name == f"castle-{version}.tgz"
    done = helm({"monitoring": {"rules": {"enabled": True}}}, "template", "castle", str(package))
    found = list(filter(None, yaml.safe_load_all(done.stdout)))
    assert pods(found)["castle"]["containers"][0]["image"] == f"registry.example/castle:{version}"
    link = alerts(found)["CastleFault"]["annotations"]["runbook_url"]
    assert link == "https://docs.example/operating/alerts.md#castlefault"


def test_no_pod_needs_a_flag_of_kubectl_drain_and_only_nodes_get_the_cluster_secret() -> None:
    found = render(EVERYTHING)
    assert "Secret" not in {item["kind"] for item in found}
    for name, pod in pods(found).items():
        assert not any("emptyDir" in volume for volume in pod["volumes"]), name
        sources = next(volume for volume in pod["volumes"] if volume["name"] == "secrets")["projected"]["sources"]
        keys = [source["secret"].get("items") for source in sources if source["secret"]["name"] == "castle"]
        is_node = name in ("castle", "castle-readers") or name.startswith("castle-preflight")
        assert keys in ([[None]] if is_node else [[], [[{"key": "admin.token", "path": "admin.token"}]]]), name


def test_every_pod_verifies_the_admin_ports_and_only_nodes_get_their_key() -> None:
    found = render(EVERYTHING | {"tls": {"existingSecret": "tls", "ports": "fix"}})
    assert not re.search(r"http://[\w.-]+-nodes", json.dumps(found))
    for name, pod in pods(found).items():
        secret = next(volume for volume in pod["volumes"] if volume["name"] == "admin-tls")["secret"]
        is_node = name in ("castle", "castle-readers") or name.startswith("castle-preflight")
        assert secret["secretName"] == "castle-admin-tls"
        assert [item["key"] for item in secret["items"]] == ["tls.crt", "tls.key"][:1 + is_node], name
        assert {"name": "admin-tls", "mountPath": "/etc/castle-admin-tls"} in pod["containers"][0]["volumeMounts"], name


def test_monitoring_has_the_shipped_rules_and_their_job_names() -> None:
    found = render(EVERYTHING)
    rules = (ROOT / "deploy" / "monitoring" / "castle.rules.yaml").read_text()
    plain = render(EVERYTHING | {"connectors": {}})
    assert one(plain, "PrometheusRule")["spec"] == yaml.safe_load(rules)
    assert 'absent(up{job="castle-custody", instance="castle-connector-ltc-0"})' in alerts(found)[
        "CastleConnectorDown"]["expr"]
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
    other_port = render({"service": {"port": 8443, "annotations": http}}, *eks)
    assert one(other_port, "Service")["spec"]["ports"][0]["name"] == http[prefix + "ssl-ports"]
    assert http[prefix + "attributes"] == fix[prefix + "attributes"] == "load_balancing.cross_zone.enabled=true"


def test_a_certificate_for_fix_serves_an_ingress_only_on_request() -> None:
    values = {key: EVERYTHING[key] for key in ("fix", "ingress", "trustedProxies")} | {"tls": {"existingSecret": "tls"}}
    services = (one(render(values, *flags), "Service") for flags in ((), ("--set", "tls.ports=all")))
    assert [service["spec"]["ports"][0]["port"] for service in services] == [80, 443]


@pytest.mark.parametrize("name, service, claim, size", [
    ("castle", "castle-nodes", "data", "100Gi"), ("castle-connector-ltc", "castle-connector-ltc", "journal", "10Gi")])
def test_an_upgrade_finds_the_volumes_of_installed_releases(name: str, service: str, claim: str, size: str) -> None:
    """Kubernetes rejects a change of these fields, and another name would start with empty volumes."""
    spec = one(render(EVERYTHING), "StatefulSet", name)["spec"]
    assert (spec["selector"], spec["serviceName"], spec["podManagementPolicy"]) == (
        {"matchLabels": {"app": name}}, service, "Parallel")
    assert spec["volumeClaimTemplates"] == [{"metadata": {"name": claim}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}}]


def test_the_regions_agree_on_the_voters_and_each_runs_its_own() -> None:
    for local, count in (("a", 2), ("b", 2), ("c", 1)):
        found = render(in_region(local))
        variables = environment(found)
        voters = json.loads(variables["REGION_VOTERS"])
        assert [(voter["region"], voter["name"], voter["host"]) for voter in voters] == [
            (voter["region"], f"castle-{voter['host'][1]}", voter["host"]) for voter in VOTERS]
        assert {voter["region"] for voter in voters if voter["is_local"]} == {local}
        own = [f"https://castle-{n}.castle-nodes:7081" for n in range(count)]
        others = [f"https://{voter['host']}:7081" for voter in VOTERS if voter["region"] != local]
        assert variables["CASTLE_ADMIN_URLS"].split(",") == own + others
        assert one(found, "StatefulSet")["spec"]["replicas"] == count
        assert one(found, "PodDisruptionBudget")["spec"]["maxUnavailable"] == 0


def test_only_the_listed_networks_reach_a_regions_voters() -> None:
    patches = {"services": {"voters": {"spec": {"loadBalancerClass": "own"}}}}
    found = render(in_region("b", service={"type": "LoadBalancer", "annotations": {"private": True}}) | {
        "patches": patches})
    for name in ("castle-0", "castle-1"):
        service = one(found, "Service", name)
        assert service["metadata"]["annotations"] == {"private": "true"}
        assert service["spec"]["selector"] == {"statefulset.kubernetes.io/pod-name": name}
        assert service["spec"]["loadBalancerSourceRanges"] == ["10.0.0.0/8"]
        assert service["spec"]["externalTrafficPolicy"] == "Local"
        assert service["spec"]["loadBalancerClass"] == "own"
    rules = [rule for rule in one(found, "NetworkPolicy")["spec"]["ingress"]
             if rule not in one(render({}), "NetworkPolicy")["spec"]["ingress"]]
    assert rules == [{"ports": [{"port": 9081}, {"port": 7081}], "from": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]}]


def test_only_the_primary_region_runs_connectors_and_webhooks() -> None:
    primary, other = (render(SHARED | in_region(local)) for local in "ab")
    assert {name for name in pods(primary).keys() - pods(other).keys() if "preflight" not in name} == {
        "castle-connector-ltc", "castle-webhook-books"}
    assert "castle-backup" in pods(other)
    assert "connectors.ltc" not in one(other, "ConfigMap", "castle-preflight")["data"]["preflight.json"]
    instance = one(other, "PodMonitor")["spec"]["podMetricsEndpoints"][0]["relabelings"][-1]
    assert (instance["targetLabel"], instance["replacement"]) == ("instance", "b/$1")


def test_a_pod_appends_the_issuers_root_to_its_chain(tmp_path: Path) -> None:
    mounted = tmp_path / "mounted"
    mounted.mkdir()

    def chain_after(name: str, text: str) -> list[str]:
        (mounted / name).write_text(text)
        script = "import pathlib, secret_files as s; s.COPIES = pathlib.Path('copies'); s.copy(pathlib.Path('mounted'))"
        subprocess.run(
            [sys.executable, "-B", "-c", script], cwd=tmp_path, env={"PYTHONPATH": str(CHART / "files")}, check=True)
        return (tmp_path / "copies" / "tls.crt").read_text().split()

    assert chain_after("tls.crt", "leaf") == ["leaf"]
    assert chain_after("ca.crt", "root") == ["leaf", "root"]
    assert chain_after("ca.crt", "next") == ["leaf", "next"]
