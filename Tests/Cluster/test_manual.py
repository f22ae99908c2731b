"""The operator's manual is followed word for word: its commands, in their order, lead a cluster through its life."""

import subprocess

from castle import ROOT, SCENARIO_SECONDS
from guides import commands

# The pages of docs/operating, in the order in which their examples build on each other. funds.md adds the test wallet.
PAGES = ("tutorial", "funds", "bank", "markets", "membership", "upgrades", "backups", "recovery", "after-restore")


def test_the_commands_of_the_manual_lead_a_cluster_through_its_life(tmp_path):
    script = "trap 'kill $(jobs -p); wait' EXIT\n" + commands(tmp_path, PAGES)
    done = subprocess.run(
        ["bash", "-eu", "-o", "pipefail", "-c", script], cwd=ROOT, capture_output=True, text=True,
        timeout=SCENARIO_SECONDS)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    # The customer's money, as founded, as restored, and as left after most nodes were gone.
    assert done.stdout.count("USDT   1000.00000000  0.00000000\n") == 3, done.stdout
