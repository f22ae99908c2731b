"""Prepares the namespaces. scripts/network.sh runs these tests."""

import pathlib
import shutil
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))

from castle import ended  # noqa: E402
from hosts import Hosts  # noqa: E402


@pytest.fixture(scope="session")
def all_hosts():
    with Hosts() as hosts:
        yield hosts


@pytest.fixture
def hosts(all_hosts):
    """The hosts, without faults or delays."""
    yield all_hosts
    all_hosts.heal()
    all_hosts.separate({})
    while ended:
        shutil.rmtree(ended.pop())
