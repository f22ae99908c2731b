"""A transfer that the last release has booked under a shortened id is not credited again after the upgrade."""

import os
import pathlib
import signal

from bank import Bank
from castle import BUILD, Cluster, until
from test_exctl import ok
from test_markets import rejection


def test_shortened_ids_still_prevent_a_second_credit():
    cluster = Cluster(nodes=1)
    cluster.build = lambda _: pathlib.Path(os.environ["CASTLE_RELEASE"])
    with cluster:
        bank = Bank(cluster)
        ada = bank.customer("ada")
        bank.book(ada, "ab-1/71")
        bank.assign(ada, "cd-2", output=1)
        assert bank.report(ada, "ef-3", confirmations=0)["state"] == "pending"
        assert rejection(bank.report, ada, "gh-4", tag="").status == 404
        untagged = until(30, "not queued", lambda: bank.get("deposits/untagged")["deposits"])
        bank.post("deposits/dismiss", id=untagged[0]["id"])
        cluster.kill(0, signal.SIGTERM)
        cluster.build = lambda _: BUILD
        cluster.serve(0)
        assert bank.book(ada, "AB 171")["repeated"]
        assert rejection(bank.assign, ada, "ab-1/71", output=1).status == 409
        ok(cluster, "settings", "behaviour", str(bank.get("settings")["newestLevel"]))
        cluster.wait_shown()
        assert bank.book(ada, "AB171")["repeated"]
        assert [bank.book(ada, "ab-1/71")["state"], bank.report(ada, "cd-2", output=1)["state"]] == ["pending"] * 2
        assert bank.book(ada, "cd-2")["state"] == "pending"
        for _ in range(2):
            assert rejection(bank.assign, ada, "gh-4").code == "dismissed"
            assert rejection(bank.report, ada, "gh-4", tag="").status == 404
        assert bank.report(ada, "ef-3")["state"] == "credited"
        bank.report(ada, "ef-3")
        assert bank.balance(ada) == 300 and not bank.get("custody/reversals")["reversals"]
