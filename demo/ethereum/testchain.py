"""Runs a private Ethereum chain (id 1337) with a token that imitates USDT, and plays the rest of the world on it."""

import argparse
import http.client
import json
import os
import pathlib
import re
import sys
import time
from decimal import Decimal

from eth_utils import to_checksum_address
from evm_json import JSON, text
from evm_wallet import VISITOR, Rejected, Wallet, contract_address

TOKEN = contract_address(0)
ASSETS = {"ETH": (None, 18), "USDT": (TOKEN, 6)}
FINALITY = 2
IDLE_SECONDS = 60


def run(port: int, file: pathlib.Path) -> None:
    """Mines a block per second while there is work. `file` has a line with each block's time and transactions."""
    # The import is slow, and only this command needs the virtual machine.
    from evm_node import Node, Server, decode, new_chain

    node = Node(new_chain(VISITOR.address), FINALITY)
    server = Server(node, port)
    file.touch()
    for timestamp, *transactions in map(str.split, file.read_text().splitlines()):
        node.mine(only=list(map(decode, transactions)), timestamp=int(timestamp))

    def mine() -> None:
        with node.lock, file.open("a") as blocks:
            node.mine()
            block = node.blocks[-1]
            print(block.header.timestamp, *(text(tx.encode()) for tx in block.transactions), file=blocks)

    if not node.head:
        Wallet(node.serve).deploy("Token.vy")
    for _ in range(FINALITY + 1):
        mine()
    server.start()
    print(f"listening on 127.0.0.1:{port}; USDT is {TOKEN}", flush=True)
    while True:
        for _ in range(IDLE_SECONDS):
            time.sleep(1)
            # The connector starts collections once per block, so one block follows the last final transaction.
            if node.pool or any(block.transactions for block in node.blocks[node.final:]):
                break
        mine()


def post(port: int, request: JSON) -> JSON:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("POST", "/", json.dumps(request))
    return dict(json.load(connection.getresponse()))


def address(word: str) -> str:
    return str(to_checksum_address(word))


def units(amount: str, decimals: int) -> int:
    if not re.fullmatch(rf"\d{{1,9}}(\.\d{{1,{decimals}}})?", amount):
        sys.exit(f"testchain: the amount must be below a billion, with at most {decimals} decimals, got '{amount}'")
    return int(Decimal(amount).scaleb(decimals))


def main() -> None:
    parser = argparse.ArgumentParser(prog="testchain", description=__doc__)
    parser.add_argument("--port", type=int, default=8545, help="the chain's port on 127.0.0.1")
    verbs = parser.add_subparsers(dest="verb", required=True)
    verbs.add_parser("run", help="run the chain, and keep its blocks in a file").add_argument("file", type=pathlib.Path)
    verbs.add_parser("token", help="print the token's contract")
    verbs.add_parser("address", help="print a random address")
    for name, purpose in (("send", "pay an address"), ("balance", "print an address's balance")):
        verb = verbs.add_parser(name, help=purpose)
        verb.add_argument("asset", type=str.upper, choices=ASSETS)
        if name == "send":
            verb.add_argument("amount")
        verb.add_argument("address", type=address)
    given = parser.parse_args()
    wallet = Wallet(lambda request: post(given.port, request))
    try:
        if given.verb == "run":
            run(given.port, given.file)
        elif given.verb in ("token", "address"):
            print(TOKEN if given.verb == "token" else address(text(os.urandom(20))))
        elif given.verb == "send":
            token, decimals = ASSETS[given.asset]
            print(wallet.pay(token, given.address, units(given.amount, decimals)))
        else:
            token, decimals = ASSETS[given.asset]
            print(f"{Decimal(wallet.balance(token, given.address)).scaleb(-decimals).normalize():f}")
    except (OSError, Rejected) as error:
        sys.exit(f"testchain: the chain on port {given.port}: {error}")
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
