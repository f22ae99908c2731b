"""The genesis file founds a cluster; afterwards the data knows what it was founded with, and nobody needs the file."""

import subprocess

import pytest

from castle import BUILD, Cluster
from test_exctl import ok


@pytest.fixture
def genesis(tmp_path):
    """A genesis of one's own, in another layout than the standard one."""
    path = tmp_path / "genesis.json"
    standard = subprocess.run([BUILD / "exctl", "genesis"], capture_output=True, text=True, check=True).stdout
    path.write_text(standard.replace("castle-demo", "castle-mine").replace("  ", "\t"))
    return path


def test_a_cluster_starts_again_whatever_became_of_its_genesis_file(genesis):
    text = genesis.read_text()
    changes = [
        (None, "is no longer used"),
        (text.replace("\t", " ").replace("\n", "\r\n"), "is no longer used"),
        (text.replace('"takerFee": "0.001"', '"takerFee": "0.002"', 1),
         "differs from the cluster's genesis"),
        ("{", "line 1: not JSON"),
    ]
    with Cluster(nodes=1, genesis=genesis) as single:
        buyer = single.customer("buyer", USDT=1000)
        founded = single.told(0)
        for content, words in changes:
            single.kill(0)
            genesis.unlink(missing_ok=True)
            if content:
                genesis.write_text(content)
            (single.folder / "node1.log").unlink()
            single.serve(0)
            assert words in single.log(0), single.log(0)
            state = single.told(0)
            assert (state["clusterId"], state["genesisHash"]) == ("castle-mine", founded["genesisHash"])
            # The key was sealed under the name of the cluster.
            assert buyer.balances()["USDT"][0] == "1000.00000000"


def test_a_snapshot_begins_a_cluster_without_the_genesis_file(genesis):
    with Cluster(nodes=1, genesis=genesis) as single:
        buyer = single.customer("buyer", USDT=1000)
        saved = ok(single, "snapshot", "save")["directory"]
        single.kill(0)
        restored = single.folder / "restored"
        subprocess.run(
            [BUILD / "exctl", "snapshot", "restore", saved, "--data-dir", restored, "--id", "1"], check=True)
        single.serve(0, **{"--data-dir": restored, "--genesis": None})
        assert single.told(0)["clusterId"].startswith("castle-mine")
        assert buyer.balances()["USDT"][0] == "1000.00000000"


@pytest.mark.parametrize("changes", [{"--genesis": None}, {"--genesis": None, "--cluster-state": "existing"}, {}])
def test_a_node_that_joins_learns_from_the_members_what_cluster_it_is(genesis, tmp_path, changes):
    other = tmp_path / "other.json"
    other.write_text(genesis.read_text().replace("castle-mine", "castle-other"))
    with Cluster(genesis=genesis) as cluster:
        customer = cluster.customer("buyer", USDT=1000)
        new = cluster.grow()
        cluster.start(new, **{"--genesis": other, **changes})
        cluster.wait_log(new, "exctl member add")
        ok(cluster, "member", "replace", "3", "--with", "4", "--wait", "60")
        cluster.kill(2)
        cluster.wait_ready()
        assert cluster.told(new)["genesisHash"] == cluster.told(0)["genesisHash"]
        assert customer.balances(new)["USDT"][0] == "1000.00000000"
        # What it learnt outlasts the process.
        cluster.kill(new)
        cluster.serve(new, **{"--genesis": other, **changes})
