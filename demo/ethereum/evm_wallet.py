"""A wallet on the test chain, which signs with eth-account."""

import functools
import pathlib
from collections.abc import Callable
from typing import Any

import rlp
from eth_abi import encode
from eth_account import Account
from eth_utils import keccak, to_checksum_address
from evm_json import JSON, raw, text

# The key of the only funded account, which also issues the tokens. It is public, so it is worthless elsewhere.
VISITOR = Account.from_key(keccak(text="Castle test chain"))


class Rejected(Exception):
    """The node's error message."""


def calldata(signature: str, *values: object) -> str:
    return text(keccak(text=signature)[:4] + encode(signature[:-1].split("(")[1].split(","), values))


def contract_address(nonce: int) -> str:
    """Returns the address of the contract that the visitor creates with this nonce."""
    return str(to_checksum_address(keccak(rlp.encode([raw(VISITOR.address), nonce]))[12:]))


@functools.cache
def bytecode(name: str) -> str:
    # The import is slow, and most commands compile nothing.
    import vyper

    return str(vyper.compile_code((pathlib.Path(__file__).parent / name).read_text())["bytecode"])


class Wallet:
    """`serve` answers one JSON-RPC request. A token of None means ETH, and amounts are in the smallest unit."""

    def __init__(self, serve: Callable[[JSON], JSON], key: Any = VISITOR) -> None:
        self.serve, self.key = serve, key

    def rpc(self, method: str, *params: object) -> Any:
        answer = self.serve({"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
        if "error" in answer:
            raise Rejected(answer["error"]["message"])
        return answer["result"]

    def nonce(self) -> int:
        return int(self.rpc("eth_getTransactionCount", self.key.address, "pending"), 16)

    def send(self, to: str, value: int = 0, data: str = "0x", **fields: object) -> str:
        signed = self.key.sign_transaction({
            "chainId": int(self.rpc("eth_chainId"), 16), "nonce": self.nonce(), "to": to and to_checksum_address(to),
            "value": value, "data": data, "gas": 600_000, "maxFeePerGas": 10**11, "maxPriorityFeePerGas": 10**9,
            **fields})
        return str(self.rpc("eth_sendRawTransaction", text(signed.raw_transaction)))

    def call(self, contract: str, signature: str, *values: object, value: int = 0) -> str:
        return self.send(contract, value, calldata(signature, *values))

    def pay(self, token: str | None, to: str, amount: int) -> str:
        return self.call(token, "transfer(address,uint256)", to, amount) if token else self.send(to, amount)

    def deploy(self, name: str) -> str:
        """Sends a contract of this folder to the pool, and returns its address."""
        address = contract_address(self.nonce())
        self.send("", data=bytecode(name), gas=3_000_000)
        return address

    def balance(self, token: str | None, address: str) -> int:
        if not token:
            return int(self.rpc("eth_getBalance", address, "latest"), 16)
        return int(self.rpc("eth_call", {"to": token, "data": calldata("balanceOf(address)", address)}, "latest"), 16)
