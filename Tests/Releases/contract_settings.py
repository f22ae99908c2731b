"""Probes the environment variables of the programs, the TLS metrics, and the settings of excustody and the branding."""

import json
import os
import pathlib
import re
import subprocess
import tempfile

from castle import BUILD, ROOT, Cluster
from contract_lines import metrics, recorded
from test_tls import Issuer

LIFTED_LIMITS = ["--request-weight-per-minute", "1000000000", "--stream-messages-per-second", "100000"]
# The settings of exnode whose variables cannot be found by giving them an invalid value, each with a valid value.
# The paths are relative to the cluster's folder.
NAMES = {"web-name": "Own name", "zone": "own-zone"}
PATHS = {
    "tls-certificate": "tls.pem", "tls-key": "tls.key", "reserves-file": "proof", "web-dir": "own-pages",
    "web-vendor-dir": "own-charts"}


def succeeds(variables, program, *words):
    """Runs a program with no other variables of Castle than these."""
    others = {name: value for name, value in os.environ.items() if not name.startswith("CASTLE_")}
    done = subprocess.run([BUILD / program, *words], env=others | variables, capture_output=True, timeout=120)
    return done.returncode == 0


def client_variables(cluster, issuer):
    """Each command needs all the variables that it is given."""
    maker = cluster.customer("maker", BTC=100, USDT=10_000_000)
    trust = {"CASTLE_CA": str(issuer.certificate)}
    admin = trust | {
        "CASTLE_ADMIN_URLS": f"https://127.0.0.1:{cluster.admin_ports[0]}",
        "CASTLE_ADMIN_TOKEN_FILE": str(cluster.folder / "admin.token")}
    client = trust | {"CASTLE_URLS": f"https://127.0.0.1:{cluster.client_ports[0]}"}
    key = {"CASTLE_API_KEY": maker.key, "CASTLE_SECRET_KEY": maker.secret}
    for variables, program, *words in (
            (admin, "exctl", "status"),
            (admin | client, "exbench", "replay", "--generate", "2"),
            (client | key, "exbench", "make-market", "--symbols", "BTCUSDT", "--turns", "1", "--depth", "1")):
        if succeeds(variables, program, *words):
            yield from (f"variable {program} {name}" for name in variables)


def environment_variables():
    """Configures a node with TLS through variables, and reaches it with the variables of the clients."""
    cluster = Cluster(nodes=1, extra=LIFTED_LIMITS)
    issuer, folder = Issuer(cluster.folder), cluster.folder
    issuer.issue(folder / PATHS["tls-certificate"], folder / PATHS["tls-key"])
    cluster.tls = issuer.trust()
    settings = NAMES | {flag: folder / name for flag, name in PATHS.items()}
    for flag in ("web-dir", "web-vendor-dir"):
        settings[flag].mkdir()
    names = {flag: "EXNODE_" + flag.replace("-", "_").upper() for flag in settings}
    cluster.variables = lambda node: {names[flag]: str(value) for flag, value in settings.items()}
    with cluster:
        effective = json.dumps(cluster.admin("GET", "/admin/v1/node/settings"))
        yield from (f"exnode --{flag} {names[flag]}" for flag, value in settings.items() if str(value) in effective)
        yield from metrics(name for name in cluster.metrics(0) if name.startswith("castle_tls_"))
        yield from client_variables(cluster, issuer)


def connector_settings():
    """Yields the settings in the help of excustody that its configuration file accepts."""
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder) / "custody.conf"

        def is_known(name):
            file.write_text(f"{name} = 1\n")
            done = subprocess.run(
                [BUILD / "excustody", "config", "check", "--offline", "--config", file], capture_output=True, text=True)
            return "unknown" not in done.stderr

        assert not is_known("no-such-setting"), "excustody has reworded its error for an unknown setting"
        described = subprocess.run([BUILD / "excustody", "--help"], capture_output=True, text=True, check=True).stdout
        # A renamed setting may leave the help, so the recorded names are tried as well.
        names = {*re.findall(r"^  ([a-z-]+): ", described, re.M), *recorded("setting excustody")}
        return [f"setting excustody {name}" for name in names if is_known(name)]


# Lines of the node's file and of branding.conf, each with a part of what `exnode config check` prints for it.
SPELLINGS = {
    "exnode": {"network-names = BTC=Bitcoin; trx=Tron": "network-TRX = Tron"},
    "branding": {
        "name = Harbour": "name = Harbour", "accent = #0b6e4f": "accent = #0b6e4f",
        "accent-dark = #7fd6e6": "accent-dark = #7fd6e6", "languages = de, en": "languages = de, en",
        "asset-BTC = Coin": "asset-BTC = Coin", "network-BTC = Chain": "network-BTC = Chain",
        **{f"{page}-url = https://castle.example/": f"{page}-url = https://castle.example/"
           for page in ("support", "terms", "privacy")}}}


def spellings():
    """Yields the lines of settings files that are accepted with their released meaning."""
    with tempfile.TemporaryDirectory() as folder:
        branding, file = pathlib.Path(folder, "branding"), pathlib.Path(folder, "castle.conf")
        branding.mkdir()
        for kind, lines in SPELLINGS.items():
            texts = {**dict.fromkeys(SPELLINGS, ""), kind: "\n".join(lines)}
            file.write_text(f"branding-dir = {branding}\n{texts['exnode']}")
            (branding / "branding.conf").write_text(texts["branding"])
            done = subprocess.run([BUILD / "exnode", "config", "check", file], capture_output=True, text=True)
            yield from (f"setting {kind} {line}" for line, printed in lines.items() if printed in done.stdout)


def error_keys():
    """Yields the keys of the errors, which responses and operators' message files name."""
    messages = json.loads((ROOT / "web" / "messages" / "en.json").read_text())
    return [f"error {key}" for key in messages if key.startswith(("error.", "rejected."))]
