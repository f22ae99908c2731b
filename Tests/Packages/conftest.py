"""The helpers of Tests/Cluster and Tests/Releases serve here, too."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Releases"))
