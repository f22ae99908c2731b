"""docs/reference/binance-api.md names the clients that are installed and tested here, and no others.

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
    "unicorn-binance-local-depth-cache": ["unicorn"], "freqtrade": ["freqtrade"], "nautilus_trader": ["nautilus"],
    "hummingbot": ["hummingbot"]}


def test_the_page_lists_every_client():
    page = (ROOT / "docs" / "reference" / "binance-api.md").read_text()
    section = page.split("\n## Clients\n")[1].split("\n## ")[0]
    first_column = "".join(re.findall(r"^\|(.*?)\|", section, re.M))
    assert set(re.findall(r"`(.*?)`", first_column)) == TRIED.keys()
    files = {file.stem.removeprefix("test_") for file in HERE.glob("test_*.py")} - {"client_list"}
    assert files == {name for names in TRIED.values() for name in names}
    pins = "\n".join(file.read_text() for file in [HERE.parent / "requirements.txt", *HERE.glob("bots*.txt")])
    assert TRIED.keys() <= set(re.findall(r"^(\S+)==", pins, re.M))
