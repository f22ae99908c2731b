"""The programs offer every name in contract.txt, the snapshot of this release's user interface.

Not here: the library, which needs the build directory (Tests/Packages).
"""

import pytest

from contract import KINDS, LIST, assert_still_offered, kind_of

# Tests/GatewayTests/Binance/ContractTests.swift checks these.
SWIFT_KINDS = {"route", "method", "stream"}


def test_the_list_is_sorted_and_every_line_has_a_test():
    listed = LIST.read_text().splitlines()
    assert listed == sorted(set(listed)), "contract.txt has one line for each item, in order"
    assert {kind_of(line) for line in listed} == {*KINDS, *SWIFT_KINDS}


@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind != "library"])
def test_every_listed_name_is_offered(kind):
    assert_still_offered(kind)
