"""Encodes py-evm's blocks, transactions and receipts as a node's JSON-RPC interface does."""

from typing import Any

import rlp
from eth_hash.auto import keccak

JSON = dict[str, Any]
# py-evm has different classes for each fork and each kind of transaction.
Block = Any
Transaction = Any

HEADER_NUMBERS = {
    "number": "block_number", "difficulty": "difficulty", "gasLimit": "gas_limit", "gasUsed": "gas_used",
    "timestamp": "timestamp", "baseFeePerGas": "base_fee_per_gas", "blobGasUsed": "blob_gas_used",
    "excessBlobGas": "excess_blob_gas"}
HEADER_BYTES = {
    "hash": "hash", "parentHash": "parent_hash", "sha3Uncles": "uncles_hash", "miner": "coinbase",
    "stateRoot": "state_root", "transactionsRoot": "transaction_root", "receiptsRoot": "receipt_root",
    "extraData": "extra_data", "mixHash": "mix_hash", "nonce": "nonce", "withdrawalsRoot": "withdrawals_root",
    "parentBeaconBlockRoot": "parent_beacon_block_root", "requestsHash": "requests_hash"}


def text(data: bytes) -> str:
    return "0x" + bytes(data).hex()


def raw(digits: str) -> bytes:
    return bytes.fromhex(digits[2:])


def price(tx: Transaction, block: Block) -> int:
    return int(min(tx.max_fee_per_gas, getattr(block.header, "base_fee_per_gas", 0) + tx.max_priority_fee_per_gas))


def block_json(block: Block, full: bool) -> JSON:
    found: JSON = {}
    for key, name in (HEADER_NUMBERS | HEADER_BYTES).items():
        if (value := getattr(block.header, name, None)) is not None:
            found[key] = hex(value) if key in HEADER_NUMBERS else text(value)
    if "withdrawalsRoot" in found:
        found["withdrawals"] = [
            {"index": hex(one.index), "validatorIndex": hex(one.validator_index), "address": text(one.address),
             "amount": hex(one.amount)} for one in block.withdrawals]
    return found | {
        "logsBloom": text(block.header.bloom.to_bytes(256, "big")), "size": hex(len(rlp.encode(block))),
        "uncles": [text(one.hash) for one in block.uncles],
        "transactions": [
            transaction_json(tx, block, index) if full else text(tx.hash)
            for index, tx in enumerate(block.transactions)]}


def place_json(tx: Transaction, block: Block, index: int) -> JSON:
    """Returns the fields that a transaction and its receipt share."""
    return {
        "blockHash": text(block.hash), "blockNumber": hex(block.number), "transactionIndex": hex(index),
        "type": hex(tx.type_id or 0), "from": text(tx.sender), "to": text(tx.to) if tx.to else None}


def transaction_json(tx: Transaction, block: Block, index: int) -> JSON:
    kind = tx.type_id or 0
    found = place_json(tx, block, index) | {
        "blockTimestamp": hex(block.header.timestamp), "hash": text(tx.hash), "nonce": hex(tx.nonce),
        "value": hex(tx.value), "input": text(tx.data), "gas": hex(tx.gas), "gasPrice": hex(price(tx, block)),
        "r": hex(tx.r), "s": hex(tx.s), "v": hex(tx.y_parity if kind else tx.v)}
    if tx.chain_id:
        found["chainId"] = hex(tx.chain_id)
    if kind >= 1:
        found["yParity"] = found["v"]
        found["accessList"] = [
            {"address": text(address), "storageKeys": [f"0x{key:064x}" for key in keys]}
            for address, keys in tx.access_list]
    if kind >= 2:
        found |= {"maxFeePerGas": hex(tx.max_fee_per_gas), "maxPriorityFeePerGas": hex(tx.max_priority_fee_per_gas)}
    if kind == 3:
        found["maxFeePerBlobGas"] = hex(tx.max_fee_per_blob_gas)
        found["blobVersionedHashes"] = list(map(text, tx.blob_versioned_hashes))
    if kind == 4:
        found["authorizationList"] = [
            {"chainId": hex(one.chain_id), "address": text(one.address), "nonce": hex(one.nonce),
             "yParity": hex(one.y_parity), "r": hex(one.r), "s": hex(one.s)} for one in tx.authorization_list]
    return found


def receipts_json(block: Block, chain: Any) -> list[JSON]:
    found, gas, logs = [], 0, 0
    for index, (tx, receipt) in enumerate(zip(block.transactions, block.get_receipts(chain.chaindb), strict=True)):
        one = place_json(tx, block, index) | {"transactionHash": text(tx.hash)}
        place = {key: one[key] for key in ("blockHash", "blockNumber", "transactionHash", "transactionIndex")}
        outcome = receipt.state_root
        one |= {"root": text(outcome)} if len(outcome) == 32 else {"status": hex(outcome == b"\1")}
        if tx.type_id == 3:
            one["blobGasUsed"] = hex(len(tx.blob_versioned_hashes) << 17)
            one["blobGasPrice"] = hex(chain.get_vm(block.header).state.blob_base_fee)
        found.append(one | {
            "contractAddress": None if tx.to else text(keccak(rlp.encode([tx.sender, tx.nonce]))[12:]),
            "cumulativeGasUsed": hex(receipt.gas_used), "gasUsed": hex(receipt.gas_used - gas),
            "effectiveGasPrice": hex(price(tx, block)), "logsBloom": text(receipt.bloom.to_bytes(256, "big")),
            "logs": [place | {
                "address": text(log.address), "topics": [f"0x{topic:064x}" for topic in log.topics],
                "data": text(log.data), "logIndex": hex(logs + number), "removed": False,
                "blockTimestamp": hex(block.header.timestamp)} for number, log in enumerate(receipt.logs)]})
        gas, logs = receipt.gas_used, logs + len(receipt.logs)
    return found
