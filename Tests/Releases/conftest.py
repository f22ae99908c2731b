"""The helpers of Tests/Cluster serve here, too."""

import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from release import unpacked  # noqa: E402


@pytest.fixture
def release(request):
    """A new copy of the stored data in the folder that the parameter names."""
    with unpacked(request.param) as copy:
        yield copy
