"""Runs the private chains and the connectors that are part of a release's stored data."""

import contextlib
import hashlib
import shutil

from chain import Connector
from chain_node import ChainNode
from ethereum_chain import VISITOR, Chain, Node, Provider, Wallet, decode, new_chain
from evm_wallet import contract_address

# The chain was mined at this time. With a later clock, litecoind would consider itself out of date.
CHAIN_TIME = "-mocktime=1700000000"
# The recorded node accepted fee bumps, and its mempool holds one.
REPLACEMENTS = "-mempoolreplacement=1"


class StoredConnector(Connector):
    """A connector with a stored configuration file. Only its ports differ from the recording."""

    def __init__(self, release, node, config):
        super().__init__(release.cluster, node, token="")
        ports = {name.replace("_", "-"): self.settings[name] for name in ("admin_urls", "rpc_url", "metrics_listen")}
        self.config = release.folder / config
        self.settings = dict(line.split(" = ") for line in self.config.read_text().splitlines())
        self.network = self.settings["network"]
        self.configure(**ports)

    def chain_settings(self, node):
        return {}


class StoredEthereum(Chain):
    """The Ethereum test chain with the stored blocks, which deploy the token and any contract wallet."""

    def __init__(self, blocks):
        Node.__init__(self, new_chain(VISITOR.address), finality=2)
        for timestamp, *transactions in map(str.split, blocks.read_text().splitlines()):
            self.mine(only=list(map(decode, transactions)), timestamp=int(timestamp))
        self.world, self.provider = Wallet(self.serve), Provider(self)
        self.token, self.contract = map(contract_address, (0, 1))
        self.port = self.provider.server_port

    def save(self, blocks):
        """Writes one line for each block after the genesis, with its time and its transactions."""
        lines = ([str(one.header.timestamp), *(f"0x{tx.encode().hex()}" for tx in one.transactions)]
                 for one in self.blocks[1:])
        blocks.write_text("".join(" ".join(line) + "\n" for line in lines))


def payee(name):
    """Returns the address that a stored Ethereum withdrawal pays."""
    return "0x" + hashlib.sha256(name.encode()).hexdigest()[:40]


def lasting_findings(release, service, network):
    listed = release.admin(service, "GET", f"custody/findings?network={network}")["findings"]
    return sorted(one["id"] for one in listed if not one["id"].startswith("failure:"))


@contextlib.contextmanager
def stored_ethereum(release):
    """Starts the stored Ethereum chain and its connector, and yields both."""
    node = StoredEthereum(release.folder / "eth.blocks")
    with node.provider, contextlib.closing(StoredConnector(release, node, "eth.conf")) as connector:
        assert node.blocks[-1].hash.hex() == release.expected["ethereum"]["head"], "the test chain builds other blocks"
        connector.start()
        yield node, connector


@contextlib.contextmanager
def stored_chain(release, is_running=True, config="connector.conf"):
    """Starts the stored Litecoin node and connector, and yields both.

    Unless `is_running`, the connector is only configured.
    """
    assert shutil.which("litecoind"), "litecoind is missing; run: apt-get install litecoind"
    node = ChainNode(release.folder)
    node.folder = release.folder / "chain"
    node.cookie = node.folder / "regtest" / ".cookie"
    connector = StoredConnector(release, node, config)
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
