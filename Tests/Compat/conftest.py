"""A running venue for the client tests: one for each file."""

import pathlib
import shutil
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from castle import ended  # noqa: E402
from venue import Venue, stay_on_loopback  # noqa: E402

stay_on_loopback()
# The bots have Python environments of their own (scripts/python.sh). `make compat ALL=1` names these files explicitly.
collect_ignore = [
    f"test_{name}.py" for name in ("freqtrade", "hummingbot", "fall", "liquidity", "nautilus1", "nautilus2")]


@pytest.fixture(scope="module")
def venue(request):
    with Venue() as running:
        yield running
    # The logs of the nodes may explain a failure.
    while ended and not request.session.testsfailed:
        shutil.rmtree(ended.pop())
