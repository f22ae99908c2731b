"""The reference pages match the help of the binaries."""

import subprocess
import sys

from castle import ROOT


def test_the_reference_pages_are_up_to_date(tmp_path):
    subprocess.run([sys.executable, ROOT / "scripts" / "reference.py", tmp_path], check=True)
    for name in ("cli.md", "configuration.md"):
        committed = (ROOT / "docs" / "reference" / name).read_text()
        assert committed == (tmp_path / name).read_text(), f"docs/reference/{name} is out of date; run `make docs`"
