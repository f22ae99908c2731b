"""Generates the largest legal values, spells them with escapes, and mutates them."""

import itertools
import json
import random
import re
import secrets
import string
import urllib.parse
from decimal import Decimal

INT32, UINT32, INT64 = 2**31 - 1, 2**32 - 1, 2**63 - 1
UNITS_MAX = 2**61
# The start of the year 3000, in microseconds.
LAST_TIME = 32_503_680_000_000_000

# The characters that each kind of field allows.
SYMBOL = string.ascii_uppercase + string.digits
ID = string.ascii_letters + string.digits + "-_"
WORD = string.ascii_letters + string.digits + string.punctuation
WIDE = "é€\U0001f3f0\u0301\ufdfa\uffff\U0010ffff"
LINE = WORD + WIDE
CONTROLS = "\0\x02\b\t\n\r\x1b\x7f\x85\u2028\u202e\ufeff"
ANY = LINE + CONTROLS + " İß"
MAILBOX = string.ascii_lowercase + "_%+'"
LOGIN = re.sub(r'[A-Z"\\]', "", LINE)

# A sequence fills all its texts with the characters of one style, so that they all grow in the same encoder.
STYLES = ["\\", ANY, '"', WIDE, CONTROLS + "\\", "%", "<&'", "=,;+"]

INTEGERS = [-INT64 - 1, -1, 0, 1, 255, 65_535, 65_536, INT32, INT32 + 1, UINT32, UINT32 + 1, LAST_TIME // 1000,
            INT64 // 1000, INT64 // 1000 + 1, LAST_TIME, UNITS_MAX, INT64 - 1, INT64, 2**64 - 1]
serials = itertools.count(0x1000)


class Amount(str):
    """A decimal string that knows its scale, so that it can be mutated to the extremes of that scale."""

    def __new__(cls, units, scale=8):
        amount = super().__new__(cls, f"{Decimal(units).scaleb(-scale):f}")
        amount.units, amount.scale = units, scale
        return amount


class Values(random.Random):
    def __init__(self, seed, style):
        super().__init__(seed)
        self.style = style

    def one(self, *choices):
        return self.choice(choices)

    def flag(self):
        return self.one(False, True)

    def some(self, fields, share=0.5):
        return {name: value for name, value in fields.items() if self.random() < share}

    def text(self, size, allowed=LINE):
        """Returns exactly `size` bytes of UTF-8, in this sequence's style if the field allows it."""
        characters = [one for one in self.style if one in allowed] or [one for one in allowed if one.isalnum()]
        motif = "".join(self.choices(characters, k=32))
        text = (motif * (size // 32 + 1)).encode()[:size].decode(errors="ignore")
        return text + "0" * (size - len(text.encode()))

    def name(self, size, allowed=WORD):
        """Returns a text that differs from all others."""
        serial = f"n{next(serials):05x}"
        return (serial if "n" in allowed else serial.upper()) + self.text(size - len(serial), allowed)

    def email(self):
        return f"{self.name(64, MAILBOX)}@{'d' * 63}.{'e' * 63}.{'f' * 53}.example"

    def password(self):
        return "k7Q-z" + self.name(251, ANY)

    def note(self):
        return self.text(128)

    def address(self):
        """Returns an IP address of the greatest length, from the range for documentation."""
        return "3fff:fff:" + ":".join(f"{self.randrange(0x1000, 0x10000):x}" for _ in range(6))

    def allowlist(self):
        return ["127.0.0.0/8", "3fff::/20", *(f"{self.address()}/128" for _ in range(8))]

    def headers(self):
        return {
            "User-Agent": self.text(self.one(80, 4000)), "Idempotency-Key": secrets.token_hex(8) + self.text(48, WORD),
            "Accept-Language": self.one("de", "es;q=0.9," * 200 + "en", self.text(2000)),
            "X-Forwarded-For": self.address(),
            **self.some({"Accept-Encoding": "gzip", "X-MBX-TIME-UNIT": "MICROSECOND"})}

    def json(self, value):
        """Spells JSON in UTF-8 or in ASCII, and sometimes every character of its strings as an escape."""
        def escaped(match):
            digits = json.loads(match[0]).encode("utf-16-be").hex()
            return '"' + re.sub("....", r"\\u\g<0>", digits) + '"'

        text = json.dumps(value, ensure_ascii=self.flag(), separators=(",", ":"))
        return re.sub(r'"(?:[^"\\]|\\.)*"', escaped, text) if self.flag() and len(text) < 8000 else text

    def percent(self, value):
        """Spells a part of a URL, sometimes with every byte as an escape."""
        text = plain(value)
        if self.flag() and len(text) < 300:
            return "".join(f"%{byte:02X}" for byte in text.encode())
        return urllib.parse.quote(text, safe="")

    def form(self, fields):
        return "&".join(f"{name}={self.percent(value)}" for name, value in fields.items())

    def with_extreme_numbers(self, value, share):
        """Replaces that share of the numbers and flags in a request."""
        match value:
            case dict():
                return {name: self.with_extreme_numbers(item, share) for name, item in value.items()}
            case list():
                return [self.with_extreme_numbers(item, share / len(value)) for item in value]
            case _ if self.random() >= share:
                return value
            case bool():
                return not value
            case int():
                return self.one(value - 1, value + 1, *INTEGERS)
            case Amount(units=units):
                scaled = units * 10 ** self.randint(1, 6)
                return Amount(self.one(0, 1, units + 1, units // 10, scaled, 10**17, UNITS_MAX, INT64), value.scale)
        return value

    def with_extreme_sizes(self, value):
        """Omits, empties, lengthens or refills one of the texts and lists in a request."""
        match value:
            case dict() if value:
                name = self.choice(list(value))
                if self.random() < 0.15:
                    return {key: item for key, item in value.items() if key != name}
                return value | {name: self.with_extreme_sizes(value[name])}
            case [first, *rest]:
                changed = [self.with_extreme_sizes(first), *rest]
                return self.one([], [*value, first], value * (256 // len(value)), changed)
            case str():
                other = Values(self.random(), self.choice(STYLES))
                return other.one(
                    "", value + value[-1:], value[:-1] + other.choice(ANY), value * 8,
                    other.text(len(value.encode()), ANY), other.text(other.one(1, 129, 256, 1025, 4000), ANY))
        return value


def plain(value):
    """Spells a parameter of the Binance API."""
    return value if isinstance(value, str) else json.dumps(value, separators=(",", ":"))
