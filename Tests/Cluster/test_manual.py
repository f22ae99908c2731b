"""The operator's manual is followed word for word: its commands, in their order, lead a cluster through its life."""

import re
import subprocess

from castle import BUILD, ROOT, SCENARIO_SECONDS, free_ports

# The pages of docs/operating, in the order in which their examples build on each other. funds.md adds the test wallet.
PAGES = ("tutorial", "funds", "bank", "markets", "membership", "upgrades", "backups", "recovery")


def read(page):
    """Returns a page, or one section of it for "PAGE#HEADING"."""
    name, _, heading = page.partition("#")
    text = (ROOT / "docs" / "operating" / f"{name}.md").read_text()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0] if heading else text


def commands(folder, pages=PAGES):
    """The manual's shell blocks, with programs, folder and ports of this test."""
    text = "".join(map(read, pages))
    script = "\n".join(re.findall(r"```sh\n(.*?)```", text, re.S))
    # The lines with the test wallet need an operator, so only their program is run.
    wallets = re.findall(r"([^\s`]*wallet\.py) chain", text)
    assert wallets or "funds" not in pages
    script += "".join(f"\n{wallet} --help >/dev/null" for wallet in wallets)
    assert "$PWD/.build/release" in script and "data/manual" in script
    script = script.replace("$PWD/.build/release", str(BUILD)).replace("data/manual", str(folder))
    ports = free_ports(30)
    for first, kind in zip(ports[::10], ("808", "908", "708"), strict=True):
        # A node's id is the last digit of its ports.
        script = script.replace(f"{kind}$1", f"$(({first} + $1))")
        script = re.sub(rf"\b{kind}(\d)\b", lambda port: str(first + int(port[1])), script)
    return script


def test_the_commands_of_the_manual_lead_a_cluster_through_its_life(tmp_path):
    script = "trap 'kill $(jobs -p); wait' EXIT\n" + commands(tmp_path)
    done = subprocess.run(
        ["bash", "-eu", "-o", "pipefail", "-c", script], cwd=ROOT, capture_output=True, text=True,
        timeout=SCENARIO_SECONDS)
    assert done.returncode == 0, done.stdout[-3000:] + done.stderr[-3000:]
    # The customer's money, as founded, as restored, and as left after most nodes were gone.
    assert done.stdout.count("USDT   1000.00000000  0.00000000\n") == 3, done.stdout
