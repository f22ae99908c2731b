"""shipped_maker: starts the market maker of demo/hummingbot, which has its own Python environment."""

import json
import os
import subprocess

from castle import ROOT

TOOLS = ROOT / "demo/hummingbot"
PYTHON = ROOT / ".build/python/hummingbot/bin/python3"
# Records every host and port that the bot looks up or connects to.
SPY = """
import sys
def record(event, arguments):
    if event in ("socket.getaddrinfo", "socket.connect"):
        with open("contacts", "a") as file:
            print(*(arguments[1] if event == "socket.connect" else arguments)[:2], sep=":", file=file)
sys.addaudithook(record)
"""


def prepare(folder, account, source_url):
    """Writes `key.json` into the folder, and returns the shipped strategy with another host as its price source."""
    (folder / "key.json").write_text(json.dumps({"apiKey": account.key, "secretKey": account.secret}))
    (folder / "sitecustomize.py").write_text(SPY)
    return (TOOLS / "strategy.yml").read_text().replace("https://api.binance.com", source_url)


def start(folder, url, strategy, key="key.json", options=()):
    """Returns the bot's process, which writes `log` into the folder."""
    (folder / "strategy.yml").write_text(strategy)
    with (folder / "log").open("w") as log:
        return subprocess.Popen(
            [PYTHON, "-B", TOOLS / "run.py", "strategy.yml", "--url", url, "--key-file", key, *options],
            cwd=folder, env={**os.environ, "PYTHONPATH": str(folder)}, stdout=log, stderr=log)


def contacts(folder):
    return {f"http://{one}" for one in (folder / "contacts").read_text().split()}
