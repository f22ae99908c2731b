"""A transfer that an old behaviour version has booked under a shortened id is not credited again after the upgrade."""

import signal

from bank import Bank
from castle import BUILD, Cluster, until
from last_release import OLD_VERSION, RELEASE
from test_markets import rejection


def test_shortened_ids_still_prevent_a_second_credit():
    cluster = Cluster(nodes=1)
    cluster.build = lambda _: RELEASE
    cluster.variables = lambda _: {"EXNODE_DRILL_NEWEST_LEVEL": str(OLD_VERSION)}
    with cluster:
        bank = Bank(cluster)
        ada = bank.customer("ada")
        bank.book(ada, "ab-1/71")
        assert bank.report(ada, "cd-2", output=1)["state"] == "credited"
        assert bank.report(ada, "ef-3", confirmations=0)["state"] == "pending"
        assert rejection(bank.report, ada, "gh-4", tag="").status == 404
        untagged = until(30, "not queued", lambda: bank.get("deposits/untagged")["deposits"])
        bank.post("deposits/dismiss", id=untagged[0]["id"])
        cluster.kill(0, signal.SIGTERM)
        cluster.build, cluster.variables = lambda _: BUILD, lambda _: {}
        cluster.serve(0)
        assert bank.book(ada, "AB171")["repeated"]
        assert [bank.book(ada, "ab-1/71")["state"], bank.report(ada, "cd-2", output=1)["state"]] == ["pending"] * 2
        assert bank.book(ada, "cd-2")["state"] == "pending"
        for _ in range(2):
            assert rejection(bank.assign, ada, "gh-4").code == "dismissed"
            assert rejection(bank.report, ada, "gh-4", tag="").status == 404
        assert bank.report(ada, "ef-3")["state"] == "credited"
        bank.report(ada, "ef-3")
        assert bank.balance(ada) == 300 and not bank.get("custody/reversals")["reversals"]
