"""Runs the private Litecoin chain and the connector that are part of a release's stored data."""

import contextlib
import shutil

from chain import Connector
from chain_node import ChainNode

# The chain was mined at this time. With a later clock, litecoind would consider itself out of date.
CHAIN_TIME = "-mocktime=1700000000"
# The recorded node accepted fee bumps, and its mempool holds one.
REPLACEMENTS = "-mempoolreplacement=1"


@contextlib.contextmanager
def stored_chain(release, is_running=True):
    """Starts the stored chain node and connector, and yields both. Only their ports differ from the recording.

    Unless `is_running`, the connector is only configured.
    """
    assert shutil.which("litecoind"), "litecoind is missing; run: apt-get install litecoind"
    node = ChainNode(release.folder)
    node.folder = release.folder / "chain"
    connector = Connector(release.cluster, node, release.tokens["chain-1"])
    node.cookie = node.folder / "regtest" / ".cookie"
    ports = {
        name.replace("_", "-"): connector.settings[name] for name in ("admin_urls", "rpc_url", "metrics_listen")}
    connector.config = release.folder / "connector.conf"
    connector.settings = dict(line.split(" = ") for line in connector.config.read_text().splitlines())
    connector.configure(**ports)
    try:
        node.start(CHAIN_TIME, REPLACEMENTS, catch_up=False)
        assert node.call("getnetworkinfo")["networkactive"] is False
        if is_running:
            connector.start()
            # The health check names the transaction of an open finding.
            finding = release.expected["payment"].get("finding")
            connector.wait_health(finding.partition(":")[2] if finding else "ok\n")
        yield node, connector
    finally:
        connector.kill()
        if node.process:
            node.kill()
