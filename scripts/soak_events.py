"""Checks an event export in the soak test's bucket for gaps while it is written, until standard input closes.

The export of a whole run has tens of millions of lines. Checking them with spare CPU time saves minutes at the end.
Prints the counts as JSON, or exits with the first gap.
"""

import json
import os
import re
import select
import sys
from collections.abc import Iterable, Iterator

import boto3  # type: ignore[import-not-found]

EVENT = re.compile(
    rb'\{"sequence":"(\d+)-(\d+)-\d+","time":\d+,"type":"(\w+)"'
    rb'(?:(?<="orderAccepted"),"accountId":\d+,"order":\{"symbol":"(\w+)","orderId":(\d+)'
    rb'|(?<="trade"),"symbol":"(\w+)","tradeId":(\d+))?')


def page_name(index: int, ordinal: int) -> str:
    return f"after-{index:020}-{ordinal:010}.ndjson"


def check_events(pages: Iterable[tuple[str, bytes]]) -> dict[str, object]:
    """Raises an error at the first gap or repetition in the exported pages, given by name and content, in order.

    Entries without events leave gaps between log indexes, so three things are checked instead: each page is named after
    the last event before it, ordinals are consecutive in an entry, and order and trade IDs are consecutive in a symbol.
    """
    index = ordinal = following = events = page_count = 0
    last_ids: dict[tuple[bytes, bytes], int] = {}
    counts = {b"orderAccepted": 0, b"trade": 0}
    for name, page in pages:
        page_count += 1
        if not name.endswith(page_name(index, ordinal)):
            raise RuntimeError(f"page {name} does not follow event {index}-{ordinal}")
        for line in page.split(b"\n")[:-1]:
            match = EVENT.match(line)
            if not match or not line.endswith(b"}"):
                raise RuntimeError(f"page {name} has a line that is not an event: {line[:100]!r}")
            found, kind = (int(match[1]), int(match[2])), match[3]
            if found != (index, following) and (found[0] <= index or found[1] != 0):
                raise RuntimeError(f"event {index}-{ordinal} is followed by {found[0]}-{found[1]} in {name}")
            index, ordinal = found
            following = ordinal + (2 if kind in (b"trade", b"matchPrevented") else 1)
            events += 1
            if kind in counts:
                series, number = (kind, match[4] or match[6]), int(match[5] or match[7])
                if number != last_ids.get(series, number - 1) + 1:
                    raise RuntimeError(
                        f"{kind.decode()} {last_ids[series]} of {series[1].decode()} is followed by {number} in {name}")
                last_ids[series] = number
                counts[kind] += 1
    return {
        "pages": page_count, "events": events, "orders": counts[b"orderAccepted"], "trades": counts[b"trade"],
        "last": f"{index}-{ordinal}"}


def follow(bucket: str, folder: str) -> Iterator[tuple[str, bytes]]:
    """Yields each page when it appears. Ends when the next page is missing after standard input has closed."""
    client, name, is_complete = boto3.client("s3"), page_name(0, 0), False
    while True:
        try:
            page = client.get_object(Bucket=bucket, Key=f"{folder}/{name}")["Body"].read()
        except client.exceptions.NoSuchKey:
            if is_complete:
                return
            is_complete = bool(select.select([sys.stdin], [], [], 2)[0])
            continue
        yield name, page
        last = EVENT.match(page, page.rfind(b"\n", 0, -1) + 1)
        assert last, f"page {name} does not end with an event"
        name = page_name(int(last[1]), int(last[2]))


if __name__ == "__main__":
    os.nice(10)
    print(json.dumps(check_events(follow(*sys.argv[1:]))))
