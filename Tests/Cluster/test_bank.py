"""A bank transfer is credited once, however its id is typed and whichever route books it."""

from browser import customer
from castle import Cluster, until
from test_markets import rejection

IBAN = "DE89370400440532013000"


def test_a_transfer_is_credited_once():
    with Cluster(nodes=1) as cluster:
        def post(path, **body):
            return cluster.admin("POST", f"/admin/v1/{path}", body)

        def book(transaction, **changes):
            return post("deposits/bank", **{**sent, "txId": transaction, "reference": f" {tag.lower()}", **changes})

        network = {"asset": "USDT", "network": "SEPA"}
        terms = {**network, "addressFormat": "iban", "deposits": True, "default": True, "depositMin": "5",
                 "step": "0.01", "exactStep": True}
        for wrong in ("", IBAN[:-1] + "1"):
            assert rejection(post, "networks", **terms, sharedAddress=wrong).status == 400
        post("networks", **terms, sharedAddress=IBAN)
        ada, sent = customer(cluster, "ada@example.com"), {**network, "amount": "100"}
        tag, account = ada.send("GET", "deposits/address?asset=USDT")["tag"], ada.send("GET", "me")["account"]

        assert "depositMin" in str(rejection(book, "TX-1", amount="1").body)
        assert "decimals" in str(rejection(book, "TX-1", amount="10.005").body)
        assert "typo" in str(rejection(book, "TX-1", reference=f"{tag[:-1]}{(int(tag[-1]) + 1) % 10}").body)
        assert [book(typed)["repeated"] for typed in ("TX-1", "tx 1", "TX/1")] == [False, True, True]
        assert rejection(book, "TX-1", amount="101").status == 409
        assert rejection(post, "deposits/assign", **sent, account=account, txId="TX-1").status == 409
        post("custody/deposits", **sent, txId="tx_1", address=IBAN, tag=tag, confirmations=1)
        post("deposits/assign", **sent, account=account, txId="TX-2")
        assert book("TX-2")["repeated"]
        post("deposits", account=account, asset="USDT", amount="100", id="TX-3")
        for typed in ("TX-3", "tx 3"):
            refused = rejection(book, typed)
            assert refused.status == 409 and "booked by hand" in str(refused.body)
        reported = post("custody/deposits", **sent, txId="tx_3", address=IBAN, tag=tag, confirmations=1)
        assert reported["state"] == "pending"
        assert rejection(post, "deposits/assign", **sent, account=account, txId="tx/3").status == 409
        for typed in ("tx-1", "TX-2"):
            assert rejection(post, "deposits", account=account, asset="USDT", amount="100", id=typed).status == 409
        post("policy", depositLevel=2)
        assert [(one["state"], one["repeated"]) for one in map(book, "44")] == [("pending", False), ("pending", True)]
        post("policy", depositLevel=0)
        assert sum(float(one["free"]) for one in ada.send("GET", "wallet")["balances"]) == 400


def test_only_a_bank_network_is_marked_for_the_alert_rules():
    with Cluster(nodes=1) as cluster:
        def marked():
            return {name: value for name, value in cluster.metrics(0).items() if "network_is_bank" in name}

        cluster.admin("POST", "/admin/v1/networks", {"asset": "USDT", "network": "ETH"})
        cluster.admin(
            "POST", "/admin/v1/networks",
            {"asset": "USDT", "network": "SEPA", "addressFormat": "iban", "sharedAddress": IBAN})
        until(30, marked, lambda: marked() == {'castle_network_is_bank{asset="USDT",network="SEPA"}': 1})
