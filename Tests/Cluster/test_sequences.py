"""Seeded sequences of the largest valid requests, through every API, harm no node.

docs/internals/testing.md describes the checks and the variables CASTLE_SEQUENCE_SEED, _ROUNDS and _SECONDS.
"""

import contextlib
import os
import random
import shutil
import time

from castle import Refused, ended
from sequences import tables
from sequences.reads import read
from sequences.scenarios import customers, funds, nodes, operators, sessions, trading
from sequences.sequence import Abandoned, Sequence, Unavailable
from sequences.values import STYLES
from sequences.venue import running

SCENARIOS = [
    customers.sign_up, customers.second_factors, customers.openid, customers.supervision, customers.closing,
    operators.console, operators.settings, operators.market_life,
    funds.deposits, funds.shared_address, funds.withdrawals, funds.bank, funds.statements, funds.sub_accounts,
    trading.orders, trading.random_orders, trading.unsupported,
    sessions.market_streams, sessions.user_streams, sessions.fix_sessions, nodes.maintenance]
ATTEMPTS = 4


def play(venue, scenario, seed, style=STYLES[0], is_mutated=False, reads=0):
    """Runs a scenario. A 503 or a closed connection is a fault if the same values cause it on every attempt."""
    for attempt in range(1, ATTEMPTS + 1):
        s = Sequence(venue, f"{seed} {scenario.__name__}", style, is_mutated)
        try:
            with s.cleanup:
                if venue.operators:
                    with s.unmutated():
                        operators.reset(s)
                with contextlib.suppress(*[Abandoned, Refused] if is_mutated else []):
                    scenario(s)
                return read(s, reads)
        except (Unavailable, ConnectionError, EOFError) as error:
            print(f"{scenario.__name__}, attempt {attempt}: {error!r}")
            if attempt == ATTEMPTS:
                raise
            venue.wait_ready()


def play_round(venue, seed, number):
    """Runs every scenario. Each style has a plain round, followed by a mutated one in random styles."""
    order, is_mutated = random.Random(f"{seed} {number}"), number % 2 == 1
    for scenario in order.sample(SCENARIOS, len(SCENARIOS)):
        style = order.choice(STYLES) if is_mutated else STYLES[(seed + number // 2) % len(STYLES)]
        play(venue, scenario, f"{seed} {number}", style, is_mutated, reads=0.08)


def run(seed, rounds, deadline=float("inf")):
    print(f"seed {seed}", flush=True)
    with running() as venue:
        number = 0
        try:
            play(venue, operators.hire, seed)
            for number in range(rounds):
                play_round(venue, seed, number)
                if time.monotonic() > deadline:
                    break
            for scenario in (funds.reserves, nodes.history, nodes.membership):
                play(venue, scenario, seed)
            venue.check_state()
            venue.restart()
            venue.check_state()
            venue.force()
            play(venue, nodes.restore, seed)
            venue.check_state()
        except Exception:
            for operation, *details in venue.last_requests:
                print(operation, *(f"\n    {one!a:.1500}" for one in details))
            print(f"The nodes' files are in {venue.folder}. To replay:\nCASTLE_SEQUENCE_SEED={seed} "
                  f"CASTLE_SEQUENCE_ROUNDS={number + 1} .venv/bin/pytest Tests/Cluster/test_sequences.py")
            raise
        listed = tables.operations(venue.rest_routes)
        missing, unlisted = sorted(listed - venue.succeeded), sorted(venue.succeeded - listed)
        assert not missing, f"these operations never succeeded; add them to a scenario: {missing}"
        assert not unlisted, f"tables.py no longer finds these operations in the product's tables: {unlisted}"
        print(f"{number + 1} rounds, {venue.requests} requests, {len(listed)} operations", flush=True)
    shutil.rmtree(ended.pop())


def test_every_operation_succeeds_and_no_node_fails():
    if "CASTLE_SEQUENCE_SECONDS" not in os.environ:
        run(int(os.environ.get("CASTLE_SEQUENCE_SEED", 0)), int(os.environ.get("CASTLE_SEQUENCE_ROUNDS", 2)))
        return
    deadline = time.monotonic() + int(os.environ["CASTLE_SEQUENCE_SECONDS"])
    while time.monotonic() < deadline:
        run(random.randrange(10**9), 2 * len(STYLES), deadline)
