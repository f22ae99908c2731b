"""A cluster whose nodes change between two releases, and whose run time the test advances."""

import signal

from castle import Cluster, until
from people import Clock

DAY = 86400
# The newest behaviour versions of the last release and of this one.
MINIMUM, NEWEST = 23, 24


class Fleet:
    """Three nodes. Those in `old` run the programs in `release`, or else emulate the last release."""

    def __init__(self, release=None):
        self.cluster = Cluster(extra=["--request-weight-per-minute", "10000000"])
        self.old, self.old_version = {0, 1, 2}, MINIMUM
        self.clock = Clock(self.cluster)
        self.cluster.variables = lambda node: self.variables(node) | self.clock.variables(node)
        if release:
            today = self.cluster.build
            self.cluster.build = lambda node: release if node in self.old else today(node)

    def variables(self, node):
        if node in self.old:
            return {"EXNODE_DRILL_NEWEST_LEVEL": str(self.old_version)}
        return {"EXNODE_DRILL_RUN_TIME": str(self.run_time_file(node))}

    def run_time_file(self, node):
        return self.cluster.folder / f"run-time{node + 1}"

    def stop(self, node, how=signal.SIGTERM):
        code = self.cluster.kill(node, how)
        assert how != signal.SIGTERM or code == 0, self.cluster.log(node)[-2000:]
        self.run_time_file(node).unlink(missing_ok=True)

    def restart(self, node, is_old=False, how=signal.SIGTERM):
        self.stop(node, how)
        self.old = self.old | {node} if is_old else self.old - {node}
        self.cluster.serve(node)

    def upgrade(self):
        for node in sorted(self.old):
            self.restart(node)

    def add_run_time(self, seconds, *nodes):
        for node in nodes or range(3):
            file = self.run_time_file(node)
            new = file.with_suffix(".new")
            new.write_text(str(seconds + (int(file.read_text()) if file.exists() else 0)))
            new.replace(file)

    def versions(self):
        return [self.cluster.admin("GET", "/admin/v1/settings", node=node)["level"] for node in self.cluster.alive()]

    def wait_version(self, version):
        until(30, self.pending, lambda: set(self.versions()) == {version})

    def pending(self):
        """The pending raise, as the leader or else another upgraded node shows it."""
        upgraded = [node for node in (self.cluster.leader(), *self.cluster.alive()) if node not in self.old]
        return self.cluster.told(upgraded[0])["raise"]

    def wait_for(self, *obstacles, seconds_left=range(1)):
        """Waits until the raise waits for exactly these things, and checks that it has not happened."""
        def is_shown():
            pending = self.pending()
            # A node that has just started shows no raise before its first status report.
            assert pending or set(self.versions()) == {MINIMUM}, "the version was raised"
            return pending and (
                pending["secondsLeft"] in seconds_left and len(pending["waitsFor"]) == len(obstacles)
                and all(text.startswith(words) for words, text in zip(obstacles, pending["waitsFor"], strict=True)))

        until(30, self.pending, is_shown, pause=0.1)
        # The leader decides each time that it sends a status report.
        leader, reports = self.cluster.leader(), set()

        def has_decided():
            nodes = self.cluster.admin("GET", "/admin/v1/nodes", node=leader)["nodes"]
            reports.update(node["lastSeen"] for node in nodes if node["id"] == leader + 1)
            return len(reports) > 2

        until(30, "the leader sends no reports", has_decided, pause=0.1)
        assert set(self.versions()) == {MINIMUM}
