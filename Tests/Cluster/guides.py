"""Reads the pages of docs/operating and their examples."""

import re

from castle import BUILD, ROOT, free_ports


def read(page):
    """Returns a page, or one section of it for "PAGE#HEADING"."""
    name, _, heading = page.partition("#")
    text = (ROOT / "docs" / "operating" / f"{name}.md").read_text()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0] if heading else text


def commands(folder, pages, programs=BUILD):
    """The manual's shell blocks, with programs, folder and ports of this test."""
    text = "".join(map(read, pages))
    script = "\n".join(re.findall(r"```sh\n(.*?)```", text, re.S))
    # The lines with the test wallet need an operator, so only their program is run.
    wallets = re.findall(r"([^\s`]*wallet\.py) chain", text)
    assert wallets or "funds" not in pages
    script += "".join(f"\n{wallet} --help >/dev/null" for wallet in wallets)
    assert "$PWD/.build/release" in script and "data/manual" in script
    script = script.replace("$PWD/.build/release", str(programs)).replace("data/manual", str(folder))
    ports = free_ports(30)
    for first, kind in zip(ports[::10], ("808", "908", "708"), strict=True):
        # A node's id is the last digit of its ports.
        script = script.replace(f"{kind}$1", f"$(({first} + $1))")
        script = re.sub(rf"\b{kind}(\d)\b", lambda port: str(first + int(port[1])), script)
    return script
