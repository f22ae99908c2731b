"""A node reports a set-up that endangers its data or its customers, and no cosmetic file stops it."""

import signal
import tempfile

from castle import Cluster, exchange, until
from test_exctl import DONE, FAILED, exctl
from test_settings import check


def test_a_data_directory_in_memory_gets_a_warning():
    with tempfile.TemporaryDirectory(dir="/dev/shm") as folder, Cluster(nodes=1) as cluster:
        assert "is on tmpfs" not in cluster.log(0)
        cluster.kill(0)
        cluster.serve(0, **{"--data-dir": f"{folder}/node"})
        assert "the data directory is on tmpfs, which is in memory" in cluster.log(0)


def get_banned(cluster, client):
    def status():
        path = "/api/v3/depth?symbol=BTCUSDT&limit=5000"
        return exchange(cluster.client_ports[0], "GET", path, headers={"X-Forwarded-For": client})[0]

    until(30, "there is no ban", lambda: any(status() == 418 for _ in range(50)))


def test_an_untrusted_proxy_gets_a_warning_and_its_ban_is_a_fault_until_it_is_trusted(tmp_path):
    file = tmp_path / "castle.conf"
    file.touch()
    with Cluster(nodes=1, extra=["--config", str(file)]) as cluster:
        exchange(cluster.client_ports[0], "GET", "/api/v3/ping", headers={"X-Forwarded-For": "203.0.113.7"})
        code, out, _ = exctl(cluster, "health")
        assert code == DONE and "127.0.0.1 sends X-Forwarded-For, but is not in trusted-proxies" in out
        assert cluster.metrics(0)['castle_untrusted_proxy_requests_total{address="private"}'] == 1
        get_banned(cluster, "203.0.113.7")
        code, _, err = exctl(cluster, "health")
        assert code == FAILED and "all customers behind the proxy 127.0.0.1 are banned" in err
        assert "all customers behind the proxy 127.0.0.1 are banned" in cluster.log(0)
        metrics = cluster.metrics(0)
        assert metrics["castle_bans_total"] == metrics["castle_faults"] == 1
        file.write_text("trusted-proxies = 127.0.0.1\n")
        cluster.processes[0].send_signal(signal.SIGHUP)
        cluster.wait_log(0, "settings reloaded: trusted-proxies")
        assert exctl(cluster, "health")[:2] == (DONE, "1 of 1 nodes are ready\n")


def test_a_ban_behind_a_trusted_proxy_is_counted_and_hits_one_client():
    with Cluster(nodes=1, extra=["--trusted-proxies", "127.0.0.1"]) as cluster:
        get_banned(cluster, "203.0.113.7")
        other = {"X-Forwarded-For": "203.0.113.8"}
        assert exchange(cluster.client_ports[0], "GET", "/api/v3/ping", headers=other)[0] == 200
        assert exctl(cluster, "health")[:2] == (DONE, "1 of 1 nodes are ready\n")
        assert cluster.metrics(0)["castle_bans_total"] == 1 and "203.0.113.7 has exceeded" in cluster.log(0)


def test_a_typo_in_the_branding_fails_the_check_but_not_the_start(tmp_path):
    branding, file = tmp_path / "branding", tmp_path / "castle.conf"
    branding.mkdir()
    (branding / "branding.conf").write_text("name = Harbour\n")
    with Cluster(nodes=1, extra=["--branding-dir", str(branding)]) as cluster:
        (branding / "branding.conf").write_text("accent = green\nname = Harbour\n")
        (branding / "logo.png").write_text("not an image")
        cluster.kill(0, signal.SIGTERM)
        cluster.serve(0)
        assert b"<title>Harbour" in exchange(cluster.client_ports[0], "GET", "/")[2]
        code, out, _ = exctl(cluster, "health")
        assert code == DONE and "'green' is not a colour" in out and "'green' is not a colour" in cluster.log(0)

        flags = cluster.arguments(0)[1:]
        file.write_text("".join(f"{key[2:]} = {value}\n" for key, value in zip(flags[::2], flags[1::2], strict=True)))
        code, lines = check(file)
        assert code == 1 and len(lines) == 2 and "'green' is not a colour" in lines[0], lines
        assert check(file, "--ignore-branding-errors")[0] == 0
