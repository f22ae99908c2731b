"""The helpers of Tests/Cluster and Tests/Releases serve here, too."""

import pathlib
import shutil
import sys

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Releases"))


@pytest.fixture(scope="session")
def prefix(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """An installation that was moved after it had been made."""
    from test_install import BUILD, said

    made = tmp_path_factory.mktemp("made")
    said("env", f"CASTLE_BUILD={BUILD}", "make", "-s", "install", f"DESTDIR={made}", "PREFIX=/opt/castle")
    moved = tmp_path_factory.mktemp("moved") / "castle"
    return pathlib.Path(shutil.move(made / "opt/castle", moved))
