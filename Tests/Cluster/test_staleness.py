"""A node that has stopped keeping up leaves service. Tests/Network covers more faults, but needs root."""

import time

from castle import exchange, until
from fix import FIXCluster, Key, Session
from raw_socket import RawSocket


def test_a_follower_whose_disk_hangs_is_unready_and_ends_its_sessions():
    cluster = FIXCluster()
    switches = [cluster.folder / f"hang{node + 1}" for node in range(3)]
    with cluster.environment(lambda node: {"EXNODE_DRILL_DISK_HANG": str(switches[node])}), cluster:
        anna = cluster.customer("anna", USDT=1000)
        key = Key(cluster, "anna")
        cluster.wait_shown()
        leader = cluster.leader()
        node = (leader + 1) % 3
        port = cluster.client_ports[node]
        with (Session(key, node).log_on() as session, RawSocket(port, "/ws") as plain,
              RawSocket(port, "/ws?requireLeader=false") as patient):
            switches[node].touch()
            start = time.monotonic()
            anna.order("BTCUSDT", "BUY", quantity="0.001", price="20000", node=leader)
            until(12, "the node stays ready", lambda: cluster.metrics(node)['castle_stale{cause="disk"}'])
            assert exchange(cluster.admin_ports[node], "GET", "/health/ready")[0] == 503
            plain.socket.settimeout(40)
            assert plain.end() == 1013 and time.monotonic() - start > 10
            assert "lost contact" in session.rest()[-1].has("35=5")[58]
            assert patient.market("LIST_SUBSCRIPTIONS")["result"] == []
        assert cluster.told(node)["staleness"] > 10_000_000
        with Session(key, node) as late:
            # The node checks its sessions once a second, and must leave this one until its Logon.
            time.sleep(1.5)
            late.send_logon()
            assert [message[35] for message in late.rest()] == ["3", "5"]
        switches[node].unlink()
        cluster.check_hashes()
        assert 0 < cluster.metrics(leader)[f'castle_peer_round_trip_seconds{{peer="{node + 1}"}}'] < 1
