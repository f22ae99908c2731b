#!/usr/bin/env python3
"""Verifies that an exchange's proof of liabilities includes your balances. It works offline.

    python3 verify_reserves.py reserves.json proof.json

reserves.json is the public summary (GET /castle/v1/reserves). Get it without logging in, so that the exchange cannot
show you a summary of your own. proof.json holds your Merkle paths (GET /castle/v1/reserves/proof).

Exits with 0 if the proof is valid, 1 if it is not or has none of your balances, and 2 if a file cannot be read.
"""

from __future__ import annotations

import argparse
import hashlib
import json
import re
import sys
from typing import Any

SUM_MAX = 2**63 - 1
FILE_BYTES_MAX = 64 << 20


class Invalid(Exception):
    """The proof does not verify."""


class Unreadable(Exception):
    """A file is missing or is not a response of the exchange."""


def require(condition: object, problem: str) -> None:
    if not condition:
        raise Invalid(problem)


def whole(value: object, name: str, below: int = 2**64) -> int:
    if type(value) is not int or not 0 <= value < below:
        raise Invalid(f"{name} must be an integer from 0 to {below - 1}, not {value!r}")
    return value


def bounded(total: int) -> int:
    require(total <= SUM_MAX, "a sum overflows")
    return total


def units(text: object, scale: int) -> int:
    """Returns a decimal amount in the asset's smallest unit."""
    found = re.fullmatch(r"([0-9]{1,20})(?:\.([0-9]{1,20}))?", text) if isinstance(text, str) else None
    if not found:
        raise Invalid(f"the amount {text!r} is negative or malformed")
    fraction = found[2] or ""
    require(not fraction[scale:].strip("0"), f"the amount {text} has more than {scale} decimal places")
    return bounded(int(found[1] + fraction[:scale].ljust(scale, "0")))


def hex_bytes(text: object, count: int) -> bytes:
    if not isinstance(text, str) or not re.fullmatch(f"[0-9a-fA-F]{{{2 * count}}}", text):
        raise Invalid(f"{text!r} is not {count} bytes in hexadecimal")
    return bytes.fromhex(text)


def u64(value: int) -> bytes:
    return value.to_bytes(8, "big")


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def verify_leaf(leaf: dict[str, Any], tree: dict[str, Any], index: int, account: int) -> int:
    """Follows a leaf's path to the published root and total. Returns the leaf's amount."""
    asset, scale, depth = tree["asset"], whole(tree["scale"], "scale", 9), whole(tree["depth"], "depth", 33)
    require(len(leaf["path"]) == depth, f"a {asset} path has the wrong length")
    position = whole(leaf["position"], "position", 2**depth)
    total = amount = units(leaf["amount"], scale)
    owner = u64(index) + sha256(asset.encode()) + u64(account)
    digest = sha256(b"\x00" + owner + hex_bytes(leaf["salt"], 16) + u64(amount))
    for level, sibling in enumerate(leaf["path"]):
        sibling_total = units(sibling["sum"], scale)
        own, other = digest + u64(total), hex_bytes(sibling["hash"], 32) + u64(sibling_total)
        digest = sha256(b"\x01" + (other + own if position >> level & 1 else own + other))
        total = bounded(total + sibling_total)
    require(digest == hex_bytes(tree["root"], 32), f"a {asset} path does not lead to the published root")
    require(total == units(tree["liabilities"], scale), f"the {asset} sums differ from the published total")
    return amount


def verify(summary: dict[str, Any], proof: dict[str, Any]) -> dict[str, str]:
    """Returns the included balance of each asset, as a decimal number."""
    index, account = whole(summary["index"], "index"), whole(proof["accountId"], "accountId")
    require(proof["index"] == index, "the files belong to different snapshots; download both again")
    trees = {tree["asset"]: tree for tree in summary["assets"]}
    require(len(trees) == len(summary["assets"]), "an asset is published twice")
    balances: dict[str, str] = {}
    for item in proof["assets"]:
        asset, leaves = item["asset"], item["leaves"]
        require(asset.isprintable(), f"{asset!r} is not an asset name")
        require(asset in trees and asset not in balances, f"{asset} is not published or is listed twice")
        require(leaves, f"{asset} has no leaves")
        require(len({leaf["position"] for leaf in leaves}) == len(leaves), f"a {asset} leaf is counted twice")
        total = sum(verify_leaf(leaf, trees[asset], index, account) for leaf in leaves)
        scale = trees[asset]["scale"]
        balances[asset] = f"{total // 10**scale}.{total % 10**scale:0{scale}}" if scale else str(total)
    return balances


def load(path: str) -> dict[str, Any]:
    """Reads a response. The JSON may be in UTF-8, UTF-16 or UTF-32."""
    try:
        with open(path, "rb") as file:
            data = file.read(FILE_BYTES_MAX + 1)
        if len(data) > FILE_BYTES_MAX:
            raise Unreadable(f"{path} is larger than {FILE_BYTES_MAX >> 20} MiB")
        value = json.loads(data)
    except OSError as error:
        raise Unreadable(f"{path}: {error.strerror}") from error
    except (ValueError, RecursionError) as error:
        raise Unreadable(f"{path} is not valid JSON: {error}") from error
    if not isinstance(value, dict) or value.get("published") is not True:
        raise Unreadable(f"{path} does not contain a published proof; download it again")
    return value


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("summary", help="the public summary, reserves.json")
    parser.add_argument("proof", help="your paths, proof.json")
    parser.add_argument("--account", type=int, help="your account ID; a proof for another account is then rejected")
    arguments = parser.parse_args()
    try:
        summary, proof = load(arguments.summary), load(arguments.proof)
        if "accountId" in summary:
            summary, proof = proof, summary
        account, time = proof["accountId"], ascii(summary["time"]).strip("'")
        require(arguments.account in (None, account), f"the proof is for account {account!r}")
        balances = verify(summary, proof)
        require(balances, f"the proof has no balance of account {account}; this is correct only if it was empty")
    except Unreadable as error:
        print(error, file=sys.stderr)
        return 2
    except Invalid as error:
        print(f"Verification failed: {error}", file=sys.stderr)
        return 1
    except (KeyError, TypeError, AttributeError) as error:
        print(f"Verification failed: a field is missing or has the wrong type ({error})", file=sys.stderr)
        return 1
    print(f"Verified: snapshot {summary['index']} of {time} includes these balances of account {account}.")
    for asset, amount in balances.items():
        print(f"{asset} {amount}")
    print("Compare them with your own records. An asset that is not listed was counted as zero.")
    return 0


if __name__ == "__main__":
    sys.exit(main())
