"""The fixtures of the tests on a real cluster. scripts/test-kubernetes.sh runs them inside the cluster's network.

The tests of a module are the steps of one installation, in order.
"""

import pathlib
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from installation import Installation  # noqa: E402
from object_store import ObjectStore  # noqa: E402
from provisioner import Provisioner  # noqa: E402


@pytest.fixture(scope="session", autouse=True)
def provisioner():
    with Provisioner():
        yield


@pytest.fixture(scope="module")
def castle(request, tmp_path_factory):
    name = request.module.__name__.removeprefix("test_")
    with Installation(name, tmp_path_factory.mktemp(name)) as installation:
        yield installation


@pytest.fixture(scope="module")
def store():
    with ObjectStore() as running:
        yield running


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    if report.failed and call.when == "call":
        report.sections.append(("pods", item.funcargs["castle"].diagnostics()))
    return report
