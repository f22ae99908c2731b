"""docs/reference/binance-api.md names the clients that are tested here, with their pinned versions.

Not here: its routes and streams (GatewayTests/Binance/CompatibilityPageTests).
"""

import pathlib
import re

from castle import ROOT

HERE = pathlib.Path(__file__).parent
# Each package, and what stands between `test_` and `.py` in the files that try it.
TRIED = {
    "ccxt": ["ccxt", "ccxt_pro"], "python-binance": ["python_binance"], "binance-sdk-spot": ["binance_sdk"],
    "binance-connector": ["binance_connector"], "unicorn-binance-websocket-api": ["unicorn"],
    "unicorn-binance-local-depth-cache": ["unicorn"], "freqtrade": ["freqtrade", "fall"],
    "hummingbot": ["hummingbot", "fall", "liquidity"], "nautilus_trader": ["nautilus1", "nautilus2"]}


def listed():
    """Returns the package and version in each row of the page's table of clients."""
    page = (ROOT / "docs" / "reference" / "binance-api.md").read_text()
    section = page.split("\n## Clients\n")[1].split("\n#")[0]
    return set(re.findall(r"^\| `(.*?)`.*?\| (.*?) \|", section, re.M))


def test_the_page_lists_every_client():
    assert {package for package, _ in listed()} == TRIED.keys()
    files = {file.stem.removeprefix("test_") for file in HERE.glob("test_*.py")} - {"client_list"}
    # The FIX clients have their own page.
    files = {name for name in files if not name.startswith("fix_")}
    assert files == {name for names in TRIED.values() for name in names}


def test_the_page_lists_the_pinned_versions():
    files = [HERE.parent / "requirements.txt", ROOT / "demo/hummingbot/requirements.txt", *HERE.glob("*.txt")]
    pins = "\n".join(file.read_text() for file in files)
    assert {pin for pin in re.findall(r"^(\S+)==(\S+)", pins, re.M) if pin[0] in TRIED} == listed()
