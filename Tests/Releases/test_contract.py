"""What was released stays: nobody's scripts, dashboards and alarms break by an upgrade.

More may be offered; `python3 Tests/Releases/contract.py` writes it to contract.txt, where it counts as promised.
Not here: the results of the benchmarks, which take longest (test_contract_bench), and the library, which needs
the build directory (Tests/Packages).
"""

import pytest

from contract import KINDS, LIST, assert_still_offered, kind_of

# Tests/GatewayTests/Binance/ContractTests.swift checks these.
SWIFT_KINDS = {"route", "method", "stream"}


def test_the_list_is_sorted_and_every_line_has_a_test():
    listed = LIST.read_text().splitlines()
    assert listed == sorted(set(listed)), "contract.txt has one line for each item, in order"
    assert {kind_of(line) for line in listed} == {*KINDS, *SWIFT_KINDS}


@pytest.mark.parametrize("kind", [kind for kind in KINDS if kind not in ("bench", "library")])
def test_everything_that_was_released_is_still_offered(kind):
    assert_still_offered(kind)
