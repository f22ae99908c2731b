"""ethereum_chain: the test chain of demo/ethereum, behind a provider that can lag, fail and lie.

Not here: Castle and the connector (ethereum).
"""

import collections
import json
import os
import random
import sys

from castle import ROOT, free_ports

sys.path.append(str(ROOT / "demo" / "ethereum"))
_recursion_limit = sys.getrecursionlimit()

from eth.vm.forks import PragueVM  # noqa: E402
from eth_account import Account  # noqa: E402
from eth_utils import keccak, to_checksum_address  # noqa: E402
from evm_amsterdam import AmsterdamVM  # noqa: E402
from evm_json import text  # noqa: E402
from evm_node import Node, Server, decode, new_chain  # noqa: E402
from evm_wallet import VISITOR, Wallet  # noqa: E402

# These packages raise the limit, which would affect the other tests in this process.
sys.setrecursionlimit(_recursion_limit)
Account.enable_unaudited_hdwallet_features()

GWEI, FINALITY = 10**9, 3
SCHEDULES = {"prague": PragueVM, "amsterdam": AmsterdamVM}
TRANSFER = text(keccak(text="Transfer(address,address,uint256)"))
Transfer = collections.namedtuple("Transfer", "hash token sender recipient amount")


def new_address():
    return Account.create().address


def derive(words, account, index=0):
    return Account.from_mnemonic(words, account_path=f"m/44'/60'/{account}'/0/{index}")


def error(code, message):
    return 200, json.dumps({"jsonrpc": "2.0", "id": 1, "error": {"code": code, "message": message}}).encode()


class Provider(Server):
    """`fault(method, params)` may return a response instead of the node's. `lie(method, params, result)` returns the
    result. Half of the requests reach a node that is `lag` blocks behind, and all of them one that is `behind`.
    """

    def __init__(self, node, path="/", tls=None):
        super().__init__(node, free_ports(1)[0])
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.path, self.url = path, f"http{'s' if tls else ''}://127.0.0.1:{self.server_port}{path}"
        self.fault = self.lie = None
        self.lag = self.behind = self.rounds = 0
        self.calls, self.sent, self.random = collections.Counter(), {}, random.Random(1)
        self.start()

    def respond(self, path, request):
        method, params = request["method"], request["params"]
        if path != self.path:
            return 401, b""
        self.calls[method] += 1
        self.rounds += params == ["latest", False]
        if method == "eth_sendRawTransaction" and params[0] not in self.sent:
            self.sent[params[0]] = decode(params[0])
        fault, lie = self.fault, self.lie
        if fault and (response := fault(method, params)):
            return response
        answer = self.node.serve(request, self.behind + self.random.choice((0, self.lag)))
        if lie and answer.get("result") is not None:
            answer["result"] = lie(method, params, answer["result"])
        return 200, json.dumps(answer).encode()

    def handle_error(self, request, address):
        # A killed connector closes its connections.
        if not isinstance(sys.exception(), OSError | json.JSONDecodeError):
            super().handle_error(request, address)

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Chain(Node):
    """A chain with the token, a false one and a contract wallet. `world` issues them, and plays everybody else."""

    def __init__(self):
        super().__init__(new_chain(VISITOR.address, SCHEDULES[os.environ.get("CASTLE_GAS", "prague")]), FINALITY)
        self.world = Wallet(self.serve)
        self.token, self.false_token, self.contract = map(self.world.deploy, ("Token.vy", "Token.vy", "Wallet.vy"))
        self.world.pay(self.token, self.contract, 10**12)
        self.provider = Provider(self)
        self.port = self.provider.server_port

    def wallet(self, key):
        return Wallet(self.serve, key)

    def finalize(self):
        self.mine(FINALITY + 1)

    def evict(self):
        """Drops the exchange's transactions from the pool."""
        with self.lock:
            self.pool = {key: tx for key, tx in self.pool.items() if text(tx.sender) == VISITOR.address.lower()}

    def configure_token(self, paused=False, silent=False, fee_points=0):
        self.world.call(self.token, "configure(bool,bool,uint256)", paused, silent, fee_points)

    def freeze(self, address, frozen=True):
        self.world.call(self.token, "freeze(address,bool)", address, frozen)

    def pay_by_contract(self, address, wei, tokens=0, fails=False):
        """Sends the ETH once and the tokens twice, through inner calls."""
        return self.world.call(
            self.contract, "pay(address,address,uint256,bool)", address, self.token, tokens, fails, value=wei)

    def pay_batch(self, address, wei, tokens):
        """Sends ETH to an address that is packed into the input, and tokens by address."""
        return self.world.call(
            self.contract, "batch(bytes,address,address[],uint256[])", bytes.fromhex("01" + address[2:]), self.token,
            list(tokens), list(tokens.values()), value=wei)

    def transfers(self):
        """Returns the mined transfers of ETH and of the token, without ETH that a contract has sent."""
        found = []
        with self.lock:
            for block in self.blocks:
                for tx, receipt in zip(block.transactions, block.get_receipts(self.chain.chaindb), strict=True):
                    moves = [(None, tx.sender, tx.to, tx.value)] if receipt.state_root == b"\1" else []
                    moves += [
                        (self.token, *(topic.to_bytes(20) for topic in log.topics[1:]), int.from_bytes(log.data))
                        for log in receipt.logs if text(log.address) == self.token.lower()]
                    found += [
                        Transfer(text(tx.hash), token, to_checksum_address(sender), to_checksum_address(to), amount)
                        for token, sender, to, amount in moves if amount]
        return found

    def padded(self, method, params, result):
        """Adds 200 strangers' transactions with 500 logs to a block or its receipts, as on the main chain."""
        is_block = method == "eth_getBlockByNumber" and params[1]
        if not is_block and method != "eth_getBlockReceipts":
            return result
        block = result["hash"] if is_block else params[0]
        dice = random.Random(block)

        def data(count):
            return text(dice.randbytes(count))

        def word():
            return "00" * 12 + data(20)[2:]

        for index, name in enumerate([data(32) for _ in range(200)]):
            place = {"blockHash": block, "blockNumber": data(4), "transactionIndex": hex(index)}
            shared = place | {"from": data(20), "to": data(20), "type": "0x2"}
            if is_block:
                numbers = ("nonce", "value", "gas", "gasPrice", "maxFeePerGas", "maxPriorityFeePerGas", "chainId", "v")
                result["transactions"].append(shared | {key: data(4) for key in numbers} | {
                    "hash": name, "input": data(4) + "".join(word() for _ in range(20)), "r": data(32), "s": data(32)})
                continue
            place["transactionHash"] = name
            logs = [place | {
                "address": data(20) if number else self.token, "topics": [TRANSFER, "0x" + word(), "0x" + word()],
                "data": data(128 if number else 32), "logIndex": hex(number), "removed": False,
            } for number in range(2 + index % 2)]
            result.append(shared | place | {
                "status": "0x1", "gasUsed": data(2), "cumulativeGasUsed": data(3), "effectiveGasPrice": data(4),
                "contractAddress": None, "logsBloom": data(256), "logs": logs})
        return result
