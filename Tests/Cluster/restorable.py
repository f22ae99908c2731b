"""A cluster that a test restores from a snapshot or recovers by force."""

import json
import shutil
import signal

from castle import Cluster, until
from test_exctl import DONE, exctl, ok
from test_recover import begin_anew, offline


class Restorable(Cluster):
    """One node, which can return to a saved state in both ways."""

    def __init__(self):
        super().__init__(nodes=1)

    def post(self, path, **body):
        return self.admin("POST", f"/admin/v1/{path}", body)

    def save(self):
        shutil.copytree(ok(self, "snapshot", "save")["directory"], self.folder / "snapshot")
        self.kill(0, signal.SIGTERM)
        shutil.copytree(self.folder / "node1", self.folder / "stopped")
        self.serve(0)

    def lose_everything_later(self, how="restore", *options):
        self.kill(0)
        shutil.rmtree(self.folder / "node1")
        if how == "restore":
            code, _, error = offline(
                "snapshot", "restore", self.folder / "snapshot", "--data-dir", self.folder / "node1", "--id", 1,
                *options)
        else:
            shutil.copytree(self.folder / "stopped", self.folder / "node1")
            code, _, error = begin_anew(self, "--despite-quorum", *options)
        assert code == DONE, error
        self.serve(0)
        until(30, "no event reports the restore", lambda: "exchangeRestored" in str(self.events()))

    def events(self):
        _, text, _ = exctl(self, "events", "tail", "--from", "oldest", "--once")
        return [json.loads(line) for line in text.splitlines()]
