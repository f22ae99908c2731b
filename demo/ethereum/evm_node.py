"""An Ethereum test chain. py-evm executes the blocks; the pool, finality and state pruning are models of geth."""

import collections
import http.server
import json
import threading
import time
from collections.abc import Iterable
from typing import Any

from eth.chains.base import Chain
from eth.db.atomic import AtomicDB
from eth.exceptions import Revert
from eth.vm.forks import PragueVM
from eth.vm.spoof import SpoofTransaction
from evm_json import JSON, Block, Transaction, block_json, raw, receipts_json, text

CHAIN_ID = 1337
GWEI = 10**9
STATES_KEPT = 128


class Failure(Exception):
    """A JSON-RPC error."""

    def __init__(self, message: str, code: int = -32000, **more: str) -> None:
        super().__init__(message)
        self.error = {"code": code, "message": message, **more}


def cost(tx: Transaction) -> int:
    return int(tx.value + tx.gas * tx.max_fee_per_gas)


def decode(data: str) -> Transaction:
    return PragueVM.get_transaction_builder().decode(raw(data))


def new_chain(funded: str, vm: type[PragueVM] = PragueVM) -> Any:
    chain = Chain.configure(vm_configuration=((0, vm),), chain_id=CHAIN_ID)
    return chain.from_genesis(
        AtomicDB(), {"difficulty": 0, "gas_limit": 60_000_000, "timestamp": 1, "nonce": bytes(8)},
        {raw(funded): {"balance": 10**27, "nonce": 0, "code": b"", "storage": {}}})


class Node:
    """The chain with its `eth_` methods. `finality` is the depth of the finalized block."""

    def __init__(self, chain: Any, finality: int) -> None:
        self.chain, self.finality, self.base_fee = chain, finality, GWEI
        self.lock = threading.RLock()
        self.blocks: list[Block] = []
        self.heights: dict[bytes, int] = {}
        self.pool: dict[tuple[bytes, int], Transaction] = {}
        self.final = self.lag = self.mined = 0
        self.add(chain.get_canonical_block_by_number(0))

    def serve(self, request: JSON, lag: int = 0) -> JSON:
        """Answers a request as a node would that is `lag` blocks behind."""
        method, answer = request["method"], {"jsonrpc": "2.0", "id": request.get("id")}
        with self.lock:
            try:
                self.lag = lag
                if not method.startswith("eth_") or not hasattr(self, method):
                    raise Failure(f"the method {method} does not exist/is not available", -32601)
                return answer | {"result": getattr(self, method)(*request.get("params", []))}
            except Failure as failure:
                return answer | {"error": failure.error}
            except (TypeError, ValueError) as error:
                return answer | {"error": {"code": -32602, "message": f"invalid argument: {error}"}}
            finally:
                self.lag = 0

    @property
    def head(self) -> int:
        return max(0, len(self.blocks) - 1 - self.lag)

    def find(self, name: Any) -> Block:
        """Returns a block by tag, number or hash, or None."""
        if isinstance(name, dict):
            name = name.get("blockHash") or name["blockNumber"]
        final = max(0, self.final - self.lag)
        tags = {"earliest": 0, "latest": self.head, "pending": self.head, "finalized": final, "safe": final}
        number = tags[name] if name in tags else self.heights.get(raw(name)) if len(name) == 66 else int(name, 16)
        return self.blocks[number] if number is not None and number <= self.head else None

    def state(self, name: Any = "latest") -> Any:
        if not (block := self.find(name)):
            raise Failure("header not found")
        if block.number <= self.head - STATES_KEPT:
            raise Failure(f"missing trie node {block.header.state_root.hex()} (path )")
        vm = self.chain.get_vm(block.header)
        return vm.build_state(self.chain.chaindb.db, block.header, vm.chain_context)

    # Queries

    def eth_chainId(self) -> str:
        return hex(self.chain.chain_id)

    def eth_blockNumber(self) -> str:
        return hex(self.head)

    def eth_maxPriorityFeePerGas(self) -> str:
        return hex(GWEI // 10)

    def eth_getBlockByNumber(self, name: str, full: bool) -> JSON | None:
        return block_json(block, full) if (block := self.find(name)) else None

    def eth_getBlockReceipts(self, name: str) -> list[JSON] | None:
        return receipts_json(block, self.chain) if (block := self.find(name)) else None

    def eth_getBalance(self, address: str, block: Any = "latest") -> str:
        return hex(self.state(block).get_balance(raw(address)))

    def eth_getCode(self, address: str, block: Any = "latest") -> str:
        return text(self.state(block).get_code(raw(address)))

    def eth_getTransactionCount(self, address: str, block: Any = "latest") -> str:
        nonce = self.state(block).get_nonce(raw(address))
        while block == "pending" and (raw(address), nonce) in self.pool:
            nonce += 1
        return hex(nonce)

    def execute(self, call: JSON, block: Any, gas: int) -> Any:
        """Runs a call without charging for gas. Returns the computation."""
        state, sender = self.state(block), raw(call.get("from", text(bytes(20))))
        value = int(call.get("value", "0x0"), 16)
        if state.get_balance(sender) < value:
            raise Failure("insufficient funds for transfer")
        state.execution_context._base_fee_per_gas = 0
        tx = self.chain.get_vm_class(self.find(block).header).create_unsigned_transaction(
            nonce=state.get_nonce(sender), gas_price=0, gas=gas, to=raw(call.get("to") or "0x"), value=value,
            data=raw(call.get("input") or call.get("data") or "0x"))
        return state.apply_transaction(SpoofTransaction(tx, from_=sender))

    def checked(self, call: JSON, block: Any) -> Any:
        done = self.execute(call, block, int(call.get("gas", hex(2**24)), 16))
        if done.is_error and isinstance(done.error, Revert):
            data, message = done.output, "execution reverted"
            if data[:4].hex() == "08c379a0":
                message += ": " + data[68:68 + int.from_bytes(data[36:68], "big")].decode()
            raise Failure(message, 3, data=text(data))
        if done.is_error:
            raise Failure(str(done.error))
        return done

    def eth_call(self, call: JSON, block: Any = "latest") -> str:
        return text(self.checked(call, block).output)

    def eth_estimateGas(self, call: JSON, block: Any = "latest") -> str:
        """Raises the limit in steps until the call succeeds. Like geth's, the result can be a little too high."""
        data = raw(call.get("input") or call.get("data") or "0x")
        words = len(data) * 4 - data.count(0) * 3
        gas = 21_000 if call.get("to") else 53_002 + len(data) // 16
        gas += max(10 * words, 4 * words + self.checked(call, block).get_gas_used())
        while self.execute(call, block, gas).is_error:
            gas += gas // 32
        return hex(gas)

    # The pool

    def eth_sendRawTransaction(self, data: str) -> str:
        try:
            tx = decode(data)
            sender = tx.sender
        except Exception as error:
            raise Failure(f"invalid transaction: {error}") from error
        state = self.state()
        nonce, old = state.get_nonce(sender), self.pool.get((sender, tx.nonce))
        others = [one for (owner, number), one in self.pool.items() if owner == sender and nonce <= number != tx.nonce]
        is_underpriced = old and any(
            getattr(tx, name) < max(getattr(old, name) + 1, getattr(old, name) * 110 // 100)
            for name in ("max_fee_per_gas", "max_priority_fee_per_gas"))
        for is_wrong, message in (
            (not tx.chain_id, "only replay-protected (EIP-155) transactions allowed over RPC"),
            (tx.chain_id != self.chain.chain_id, "invalid sender"),
            (old and old.hash == tx.hash, "already known"),
            (tx.max_priority_fee_per_gas > tx.max_fee_per_gas, "max priority fee per gas higher than max fee per gas"),
            (tx.gas < tx.intrinsic_gas, "intrinsic gas too low"),
            (tx.max_priority_fee_per_gas < 1, "transaction underpriced"),
            (tx.nonce < nonce, f"nonce too low: next nonce {nonce}, tx nonce {tx.nonce}"),
            (sum(map(cost, [*others, tx])) > state.get_balance(sender), "insufficient funds for gas * price + value"),
            (others and state.get_code(sender), "in-flight transaction limit reached for delegated accounts"),
            (is_underpriced, "replacement transaction underpriced"),
        ):
            if is_wrong:
                raise Failure(message)
        self.pool[sender, tx.nonce] = tx
        return text(tx.hash)

    def executable(self, offered: Iterable[Transaction]) -> list[Transaction]:
        """Returns the transactions that the next block can have, in the order of their nonces."""
        state, chosen, gas = self.state(), [], self.blocks[-1].header.gas_limit
        counts, spent = collections.Counter[bytes](), collections.Counter[bytes]()
        for tx in sorted(offered, key=lambda one: one.nonce):
            is_next = tx.nonce == state.get_nonce(tx.sender) + counts[tx.sender]
            is_funded = spent[tx.sender] + cost(tx) <= state.get_balance(tx.sender)
            if is_next and is_funded and tx.gas <= gas and tx.max_fee_per_gas >= self.base_fee:
                chosen.append(tx)
                counts[tx.sender] += 1
                spent[tx.sender] += cost(tx)
                gas -= tx.gas
        return chosen

    # Blocks

    def add(self, block: Block) -> None:
        self.blocks.append(block)
        self.heights[block.hash] = block.number
        self.final = max(self.final, block.number - self.finality)

    def mine(self, count: int = 1, only: list[Transaction] | None = None, timestamp: int = 0) -> None:
        """Mines from the pool, or from `only`, as a builder with another pool would."""
        with self.lock:
            for _ in range(count):
                parent, self.mined = self.blocks[-1].header, self.mined + 1
                header = self.chain.create_header_from_parent(
                    parent, timestamp=timestamp or max(parent.timestamp + 1, int(time.time())),
                    gas_limit=parent.gas_limit)
                vm = self.chain.get_vm(header.copy(base_fee_per_gas=self.base_fee, extra_data=b"%d" % self.mined))
                chosen = self.executable(self.pool.values() if only is None else only)
                header, receipts, _ = vm.apply_all_transactions(chosen, vm.get_header())
                block = vm.set_block_transactions_and_withdrawals(vm.get_block(), header, chosen, receipts)
                vm.state.persist()
                block = block.copy(header=block.header.copy(state_root=vm.state.state_root))
                self.chain.chaindb.persist_header(block.header)
                self.add(block)
                self.pool = {key: tx for key, tx in self.pool.items() if tx.nonce >= vm.state.get_nonce(key[0])}

    def rewind(self, depth: int) -> None:
        """Removes blocks, even finalized ones, and returns their transactions to the pool."""
        with self.lock:
            for _ in range(depth):
                block = self.blocks.pop()
                del self.heights[block.hash]
                self.pool |= {(tx.sender, tx.nonce): tx for tx in block.transactions}
            self.final = min(self.final, self.head)


class Server(http.server.ThreadingHTTPServer):
    """Serves a node on loopback."""

    def __init__(self, node: Node, port: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.node = node

    def start(self) -> None:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def respond(self, path: str, request: JSON) -> tuple[int, bytes]:
        return 200, json.dumps(self.node.serve(request)).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: Server

    def do_POST(self) -> None:
        status, body = self.server.respond(self.path, json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        head = b"HTTP/1.1 %d \r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % (status, len(body))
        self.wfile.write(head + body)
