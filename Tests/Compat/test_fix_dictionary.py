"""The data dictionaries in deploy/fix match the tags, message types and constants in the server's source.

Not here: the fields of each message, which test_fix_quickfix.py checks on real messages.
"""

import re

from castle import ROOT
from fix_dictionary import DICTIONARIES, Dictionary

SOURCE = ROOT / "Sources" / "FIX"
ALL = [Dictionary(path) for path in DICTIONARIES.glob("*.xml")]
VALUES = {tag: values for dictionary in ALL for tag, values in dictionary.values.items()}


def code(pattern):
    return "\n".join(path.read_text() for path in SOURCE.rglob(pattern))


def server_tags():
    return {name: int(number) for name, number in re.findall(r"case (\w+) = (\d+)", code("FIXTag.swift"))}


def test_the_dictionaries_have_exactly_the_tags_of_the_server():
    declared = {name.lower(): number for dictionary in ALL for name, number in dictionary.numbers.items()}
    assert declared == {name.lower(): number for name, number in server_tags().items()}


def test_the_dictionaries_have_exactly_the_message_types_of_the_server():
    sent = set(re.findall(r'\b(?:message|send|add)\("(\w|X\w\w)"', code("*.swift")))
    # The server recognises ResendRequest and SequenceReset only to reject them.
    accepted = set(re.findall(r'case \w+ = "(\w+)"', code("Layout.swift"))) - {"2", "4"}
    assert {kind for dictionary in ALL for kind in dictionary.messages} == sent | accepted


def test_the_dictionaries_allow_the_constants_that_the_server_writes():
    tags = server_tags()
    written = {
        (tags[name], value) for name, rest in re.findall(r"\bcode\(\.(\w+), (.*)", code("*.swift"))
        for value in re.findall(r'"(\w+)"', rest)}
    reasons = re.search(r"enum Reason\b.*?}", code("FIXError.swift"), re.S)[0]
    written |= {(373, number) for number in re.findall(r"= (\d+)", reasons)}
    assert {(429, "100"), (373, "99")} <= written
    assert not {(tag, value) for tag, value in written if VALUES[tag] and value not in VALUES[tag]}
