"""What all tests of real processes share."""

import shutil

import pytest

from castle import ended
from object_store import ObjectStore

# The slowest modules start first, so that no worker is left with one of them at the end.
SLOWEST = (
    "bench", "chain", "chain_guide", "damage", "repair", "disk", "chain_faults", "backups", "history_archive",
    "recover", "exctl", "ethereum", "venue_model", "successor",
    "handover", "chain_payments", "demo", "sequences", "partition", "custody", "history_repair", "restore",
    "archive_checks", "ethereum_model", "backup_faults", "fix", "failover", "members", "login")


def pytest_configure(config):
    # Otherwise pytest-xdist orders the modules by their number of tests.
    config.option.loadscopereorder = False


@pytest.hookimpl(trylast=True)
def pytest_collection_modifyitems(items):
    ranks = {f"test_{name}": rank for rank, name in enumerate(SLOWEST)}
    items.sort(key=lambda item: ranks.get(item.path.stem, len(ranks)))


@pytest.fixture(scope="module")
def bucket():
    """The environment that leads nodes to an object store."""
    with ObjectStore() as store:
        yield store.variables()


@pytest.fixture(autouse=True)
def tidy():
    """A cluster's files go when the test that ended it passed: a run would fill a disk otherwise."""
    yield
    while ended:
        shutil.rmtree(ended.pop())
