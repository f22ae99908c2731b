"""What Debian's, Docker's and systemd's checkers say of the package, the Dockerfile and the units.

Not here: whether they work (test_units, scripts/test-packages.sh).
"""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from castle import ROOT


def passes(*command: str | Path) -> None:
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr


def test_lintian_finds_nothing_in_the_package() -> None:
    passes("lintian", "--no-cfg", "--allow-root", "--fail-on", "error,warning", os.environ["CASTLE_DEB"])


def test_hadolint_finds_nothing_in_the_dockerfile() -> None:
    hadolint = Path(sys.executable).with_name("hadolint")
    passes(hadolint, "--failure-threshold", "style", ROOT / "deploy" / "docker" / "Dockerfile")


@pytest.mark.parametrize("unit", sorted(path.name for path in (ROOT / "deploy" / "deb").glob("*.service")))
def test_a_unit_is_exposed_by_at_most_two_of_ten(unit: str) -> None:
    passes("systemd-analyze", "security", "--offline=true", "--threshold=20", ROOT / "deploy" / "deb" / unit)
