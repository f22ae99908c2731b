"""The settings that all Python suites share."""

import gc

import pytest

# With the default of 700, the collector takes a seventh of the tests' time, because they parse large responses.
gc.set_threshold(50_000)

# Tests of storage, failover, upgrades and the documentation run with the default settings.
DEFAULT_SIZE = {
    "Cluster": {
        "archive", "archive_checks", "backup_faults", "backups", "bench", "damage", "data_directory", "demo", "disk",
        "failover", "history", "history_archive", "history_repair", "manual", "opening", "readme", "recover", "repair",
        "restore", "store_checks"},
    "Compat": set(), "Web": set()}


@pytest.fixture(scope="module", autouse=True)
def small_log_files(request):
    """Gives the Raft log files of 1 MiB, so that a new node writes 2 MB instead of 34 before it is ready."""
    exempt = DEFAULT_SIZE.get(request.path.parent.name)
    with pytest.MonkeyPatch.context() as patch:
        if exempt is not None and request.path.stem.removeprefix("test_") not in exempt:
            patch.setenv("EXNODE_DRILL_SEGMENT_KIB", "1024")
        yield
