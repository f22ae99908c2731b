"""venue_cluster: three nodes that can be lost and recovered, and whose old copy can return.

Not here: the outside world (venue_world), the operator's steps (venue_operator).
"""

import contextlib
import copy
import shutil

from castle import Cluster, free_ports
from test_exctl import DONE, exctl
from test_recover import begin_anew, offline


class Venue(Cluster):
    """A recovered cluster has new node ids, but keeps its client and admin ports, as it would keep its DNS names."""

    def __init__(self, extra):
        super().__init__(extra=extra)
        self.ids, self.former = [1, 2, 3], {}

    def post(self, path, **body):
        return self.admin("POST", f"/admin/v1/{path}", body)

    def get(self, path):
        return self.admin("GET", f"/admin/v1/{path}")

    def directory(self, node):
        return self.folder / f"node{self.ids[node]}"

    def arguments(self, node, **changes):
        peers = self.former | dict(zip(self.ids, self.peer_ports, strict=True))
        return super().arguments(node, **{
            "--id": self.ids[node], "--data-dir": self.directory(node),
            "--peers": ",".join(f"{number}=127.0.0.1:{port}" for number, port in peers.items()), **changes})

    def lose(self):
        """Kills the nodes, and returns them as a cluster with other client and admin ports."""
        for node in self.alive():
            self.kill(node)
        old = copy.copy(self)
        old.processes, old.client_ports, old.admin_ports = [None] * 3, free_ports(3), free_ports(3)
        old.former = {}
        return old

    def restore(self, backup, *options):
        self.former = dict(zip(self.ids, self.peer_ports, strict=True))
        self.ids, self.peer_ports = [max(self.ids) + step for step in (1, 2, 3)], free_ports(3)
        code, _, error = offline(
            "snapshot", "restore", backup, "--data-dir", self.directory(0), "--id", self.ids[0], *options)
        assert code == DONE, error
        self.start_recovered()

    def force(self, *options):
        """Recovers from the third node alone."""
        self.former = dict(zip(self.ids[:2], self.peer_ports[:2], strict=True))
        self.ids = [self.ids[2] + step for step in (0, 1, 2)]
        self.peer_ports = [self.peer_ports[2], *free_ports(2)]
        code, _, error = begin_anew(self, *options, directory=self.directory(0))
        assert code == DONE, error
        self.start_recovered()

    def start_recovered(self):
        self.serve(0)
        for node in (1, 2):
            self.start(node)
            code, _, error = exctl(self, "member", "add", str(self.ids[node]), "--wait", "60")
            assert code == DONE, error
        self.wait_ready()

    @contextlib.contextmanager
    def returning(self, connectors):
        """Runs the first two nodes of a lost cluster again, and its connectors."""
        try:
            for node in (0, 1):
                self.start(node)
            for connector in connectors:
                connector.configure(admin_urls=",".join(f"http://127.0.0.1:{port}" for port in self.admin_ports))
                connector.start()
            yield
        finally:
            for connector in connectors:
                connector.kill()
            for node in self.alive():
                self.kill(node)


def left_behind(connector, name):
    """Moves a stopped connector to another machine, and returns the one that stays on the lost machine."""
    old = copy.copy(connector)
    old.port = free_ports(1)[0]
    old.settings = {**connector.settings, "metrics_listen": f"127.0.0.1:{old.port}"}
    folder = shutil.copytree(old.folder, old.folder.with_name(f"{old.folder_name}-after-{name}"))
    connector.folder, connector.config, connector.journal = folder, folder / "custody.conf", folder / "journal"
    return old
