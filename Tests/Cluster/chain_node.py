"""chain_node: a real litecoind or bitcoind in regtest mode, without networking, and otherwise with its default rules.

CASTLE_CHAIN_NODE names the program. The default is litecoind, on which MWEB is activated as on its main chain.
Not here: the connector and its cluster (chain).
"""

import atexit
import base64
import collections
import contextlib
import functools
import hashlib
import http.client
import json
import os
import pathlib
import shutil
import subprocess
import tempfile
from decimal import Decimal

from castle import ROOT, Unanswered, free_ports, until

PROGRAM = os.environ.get("CASTLE_CHAIN_NODE", "litecoind")
IS_LITECOIN = PROGRAM == "litecoind"
OFFLINE = (
    "-regtest -networkactive=0 -listen=0 -connect=0 -dnsseed=0 -dns=0 -discover=0 -listenonion=0 "
    "-rpcbind=127.0.0.1 -rpcallowip=127.0.0.1").split()
# The wallet world needs a fee without an estimate, and replaceable payments. Small key pools make new wallets quick.
FLAGS = [
    *OFFLINE, "-fallbackfee=0.0002", "-keypool=50", *(["-upnp=0", "-walletrbf=1"] if IS_LITECOIN else ["-natpmp=0"])]
# MWEB starts with this block, which must contain a peg-in.
MWEB_HEIGHT = 432


class NodeError(Exception):
    """The chain node rejected a call."""


def merkle_root(ids):
    level = [bytes.fromhex(one)[::-1] for one in ids]
    while len(level) > 1:
        level += level[-1:] * (len(level) % 2)
        level = [double_sha(level[at] + level[at + 1]) for at in range(0, len(level), 2)]
    return level[0]


def double_sha(data):
    return hashlib.sha256(hashlib.sha256(data).digest()).digest()


class ChainNode:
    """A node with the wallets hot, cold (watch-only), vault (the keys of cold) and world (everybody else).

    On Litecoin, the wallet private has coins inside MWEB.
    """

    def __init__(self, folder):
        self.folder = folder / PROGRAM
        self.folder.mkdir()
        self.port = free_ports(1)[0]
        self.cookie = self.folder / "regtest" / ".cookie"
        self.process, self.flags = None, []
        # After a crash, the mined blocks and recent payments stand in for the peers from which a node catches up.
        self.blocks, self.payments = [], collections.deque(maxlen=50)
        self.cold_address = None
        self.first_height = 1

    def create(self):
        """Starts the node with its wallets, of which world has 2,000 coins."""
        original = template()
        shutil.copytree(original.folder, self.folder, dirs_exist_ok=True)
        self.blocks, self.cold_address = list(original.blocks), original.cold_address
        self.first_height = len(self.blocks) + 1
        self.start(catch_up=False)

    def begin_chain(self):
        """Starts the node, creates the wallets, and mines the first blocks."""
        assert shutil.which(PROGRAM), f"{PROGRAM} is missing; install it, for example with apt-get"
        self.start()
        for name in ("hot", "cold", "vault", "world", "private"):
            self.call("createwallet", wallet_name=name, disable_private_keys=name == "cold", load_on_startup=True)
        self.cold_address = self.new_cold_address()
        self.mine(40, to=self.address())
        self.mine(MWEB_HEIGHT - 41 if IS_LITECOIN else 100)
        if IS_LITECOIN:
            self.pay(self.call("getnewaddress", "", "mweb", wallet="private"), 100)
            self.mine()
            assert "mweb" in self.call("getblock", self.call("getbestblockhash"))

    def new_cold_address(self):
        address = self.address("vault")
        watched = {"desc": self.call("getaddressinfo", address, wallet="vault")["desc"], "timestamp": "now"}
        if IS_LITECOIN:
            self.call("importmulti", [{**watched, "watchonly": True}], wallet="cold")
        else:
            self.call("importdescriptors", [watched], wallet="cold")
        return address

    def start(self, *flags, catch_up=True):
        with open(self.folder / "output.log", "ab") as log:
            # Debian's wrapper script writes to HOME.
            self.process = subprocess.Popen(
                [PROGRAM, *FLAGS, *self.flags, *flags, f"-datadir={self.folder}", f"-rpcport={self.port}"],
                env={**os.environ, "HOME": str(self.folder)}, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def answers():
            assert self.process.poll() is None, (self.folder / "output.log").read_text()[-2000:]
            with contextlib.suppress(NodeError, Unanswered, FileNotFoundError):
                return self.call("getmempoolinfo")["loaded"]

        until(60, f"{PROGRAM} does not answer", answers)
        if catch_up:
            self.catch_up()

    def catch_up(self):
        known = self.call("getblockcount")
        for block in self.blocks[max(0, known - 10):]:
            self.call("submitblock", block)
        for payment in self.payments:
            # Most of them are mined already.
            with contextlib.suppress(NodeError):
                self.call("sendrawtransaction", payment)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def stop(self):
        if self.process:
            self.process.terminate()
            self.process.wait(60)

    def restart(self, *flags):
        """Stops the node cleanly, and starts it with these additional flags."""
        self.stop()
        self.start(*flags, catch_up=False)

    def evict(self):
        """Empties the mempool, and keeps the wallets from filling it again."""
        self.restart("-persistmempool=0", "-walletbroadcast=0")

    def allow_replacements(self):
        """Litecoin Core accepts a fee bump only with this flag."""
        if IS_LITECOIN and not self.flags:
            self.flags = ["-mempoolreplacement=1"]
            self.restart()

    def call(self, method, *params, wallet=None, **named):
        """Calls a method. Amounts are `Decimal` in both directions."""
        headers = {"Authorization": "Basic " + base64.b64encode(self.cookie.read_bytes()).decode()}
        body = json.dumps({"method": method, "params": named or params}, default=lambda amount: f"{amount:f}")
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        try:
            connection.request("POST", f"/wallet/{wallet}" if wallet else "/", body, headers)
            answer = json.loads(connection.getresponse().read(), parse_float=Decimal)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise Unanswered(repr(error)) from error
        finally:
            connection.close()
        if answer["error"]:
            raise NodeError(f"{method}: {answer['error']}")
        return answer["result"]

    # -- wallets

    def address(self, wallet="world"):
        return self.call("getnewaddress", wallet=wallet)

    def bytes_of(self, txid, wallet="world"):
        return self.call("gettransaction", txid, wallet=wallet)["hex"]

    def pay(self, address, amount):
        txid = self.call("sendtoaddress", address, amount, wallet="world")
        # A wallet only stores a payment while the node runs with -walletbroadcast=0.
        self.call("sendrawtransaction", self.bytes_of(txid))
        self.payments.append(self.bytes_of(txid))
        return txid

    def double_spend(self, txid):
        """Returns a signed transaction that takes back a payment of world, which must not be mined yet."""
        decoded = self.call("decoderawtransaction", self.bytes_of(txid))
        inputs = [{"txid": one["txid"], "vout": one["vout"]} for one in decoded["vin"]]
        amount = sum(one["value"] for one in decoded["vout"]) - Decimal("0.001")
        raw = self.call("createrawtransaction", inputs, [{self.address(): amount}])
        return self.call("signrawtransactionwithwallet", raw, wallet="world")["hex"]

    def restore_wallet(self, backup):
        self.call("unloadwallet", "hot")
        shutil.copy(backup, next(self.folder.glob("regtest/**/hot/wallet.dat")))
        self.call("loadwallet", "hot")

    # -- blocks

    def miner(self):
        """Returns an address without a key. It is new, so that no block repeats one that was invalidated."""
        return self.call("decodescript", "08" + os.urandom(8).hex())["p2sh"]

    def mine(self, count=1, only=None, to=None):
        """Mines blocks. With `only`, the first has exactly these transactions and the others have none."""
        if only is None:
            hashes = self.call("generatetoaddress", count, to or self.miner())
        else:
            hashes = [self.mine_exactly([] if number else only) for number in range(count)]
        self.blocks += [self.call("getblock", block, 0) for block in hashes]
        self.call("syncwithvalidationinterfacequeue")

    def mine_exactly(self, transactions):
        if not IS_LITECOIN:
            return self.call("generateblock", self.miner(), transactions)["hash"]
        # generateblock fails while MWEB is active, so mine an empty block and then replace it.
        waiting = self.call("getrawmempool")
        for txid in waiting:
            self.call("prioritisetransaction", txid, 0, -10**10)
        block = self.call("getblock", self.call("generatetoaddress", 1, self.miner())[0], 2)
        for txid in waiting:
            self.call("prioritisetransaction", txid, 0, 10**10)
        if not transactions and len(block["tx"]) == 2:
            return block["hash"]
        body, root = self.with_transactions(block, transactions)
        header = bytes.fromhex(self.call("getblockheader", block["hash"], False))
        self.call("invalidateblock", block["hash"])
        for nonce in range(1000):
            own = header[:36] + root + header[68:76] + nonce.to_bytes(4, "little")
            if (verdict := self.call("submitblock", own.hex() + body)) != "high-hash":
                break
        assert verdict is None, verdict
        return double_sha(own)[::-1].hex()

    def with_transactions(self, block, transactions):
        """Returns the body and the Merkle root of a block with these transactions between its coinbase and HogEx."""
        coinbase, hog_ex = block["tx"][0], block["tx"][-1]
        rest = [*(self.call("decoderawtransaction", one) for one in transactions), hog_ex]
        commitment = double_sha(merkle_root(["00" * 32, *(one["hash"] for one in rest)]) + bytes(32)).hex()
        reward, witness = coinbase["vout"][0], coinbase["vout"][-1]["scriptPubKey"]["hex"]
        # The reward may include the fees of transactions that are left out.
        paid = int(reward["value"] * 10**8).to_bytes(8, "little").hex() + "17" + reward["scriptPubKey"]["hex"]
        first = coinbase["hex"].replace(paid, "00" * 8 + paid[16:]).replace(witness, witness[:12] + commitment)
        root = merkle_root([self.call("decoderawtransaction", first)["txid"], *(one["txid"] for one in rest)])
        extension = self.call("getblock", block["hash"], 0).rpartition(hog_ex["hex"])[2]
        return f"{len(rest) + 1:02x}{first}{''.join(transactions)}{hog_ex['hex']}{extension}", root

    def reorganise(self, depth, only=()):
        """Replaces the last `depth` blocks with a longer branch that has only these transactions."""
        height = self.call("getblockcount") - depth
        self.call("invalidateblock", self.call("getblockhash", height + 1))
        del self.blocks[height:]
        self.mine(depth + 1, list(only))

    def mined_transactions(self, last=None):
        """Yields the decoded transactions since the set-up, from the blocks rather than from a wallet."""
        for height in range(self.first_height, (last or self.call("getblockcount")) + 1):
            yield from self.call("getblock", self.call("getblockhash", height), 2)["tx"]

    def mined_outputs(self):
        """Returns the amounts that each address has received."""
        received = collections.defaultdict(list)
        for transaction in self.mined_transactions():
            for output in transaction["vout"]:
                received[address_of(output)].append(output["value"])
        return received


@functools.cache
def template():
    """Returns a stopped node with the first blocks. Copying it takes a fifth of the time of mining them."""
    folder = tempfile.mkdtemp(prefix="chain-", dir=ROOT / ".build")
    atexit.register(shutil.rmtree, folder)
    node = ChainNode(pathlib.Path(folder))
    try:
        node.begin_chain()
    finally:
        node.stop()
    return node


def address_of(output):
    script = output["scriptPubKey"]
    return script.get("address") or script.get("addresses", [""])[0]
