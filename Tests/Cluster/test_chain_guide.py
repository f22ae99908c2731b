"""The manual's commands and the demo connect a real Litecoin node.

Not here: faults of the connector (test_chain).
"""

import json
import re
import subprocess
from types import SimpleNamespace

from castle import ROOT, SCENARIO_SECONDS, Customer, free_ports, until
from chain import ASSET, litecoin_only
from guides import commands
from test_demo import Demo, demo_ports


@litecoin_only
def test_the_guide_connects_a_chain(tmp_path):
    pages = ("tutorial", "chains", "connector-runbook#Restore a Bitcoin-family connector")
    script = "trap 'kill $(jobs -p); wait' EXIT\n" + commands(tmp_path, pages)
    done = subprocess.run(
        ["timeout", str(SCENARIO_SECONDS), "bash", "-eu", "-o", "pipefail", "-c", script], cwd=ROOT,
        capture_output=True, text=True)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    assert "\n0.25000000\n" in done.stdout, done.stdout
    assert re.search(r"^LTC: held (\S+), inFlight 0.00000000, owed \1, missing 0.00000000$", done.stdout, re.M)


@litecoin_only
def test_the_demo_takes_and_pays_real_coins(tmp_path, monkeypatch):
    monkeypatch.setenv("CASTLE_CHAIN_PORT", str(free_ports(1)[0]))
    ports = demo_ports()
    demo = Demo(tmp_path, ports, command=("make", "-s", "run", "CHAIN=regtest"))

    def shell(command):
        return subprocess.run(
            ["bash", "-ec", f". ./demo.env; {command}"], cwd=tmp_path, check=True, capture_output=True,
            text=True).stdout.strip()

    try:
        demo.wait("Castle is ready.", seconds=180)
        key = json.loads((tmp_path / "demo.json").read_text())
        nodes = SimpleNamespace(client_ports=[ports[0]], tls=None)
        ada = Customer(nodes, "demo", key["apiKey"], key["secretKey"], None)
        shell(f"./litecoin-cli sendtoaddress {ada.get('/sapi/v1/capital/deposit/address', coin=ASSET)['address']} 5")
        until(60, "the deposit is not credited", lambda: ada.balances().get(ASSET, ["0"])[0] == "5.00000000")
        assert ada.order("LTCUSDT", "SELL", "MARKET", quantity="1")["status"] == "FILLED"
        address = shell("./litecoin-cli getnewaddress")
        shell(f"exctl withdrawal request demo LTC 2 --network LTC --address {address} --id out; "
              "exctl withdrawal approve out")
        until(60, "nothing arrives", lambda: shell(f"./litecoin-cli getreceivedbyaddress {address} 0") == "2.00000000")
    finally:
        if demo.process.poll() is None:
            demo.stop()
