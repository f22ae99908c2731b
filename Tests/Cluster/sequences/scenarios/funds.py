"""Funds arrive, move and leave: on a chain, through a bank and by hand."""

from datetime import date

from test_exctl import DONE, exctl

from ..clients import REST, Admin, Staff
from ..fixtures import PERMISSIONS, Asset, account, add_passkey, customer, service
from ..reads import read
from ..sequence import Unavailable
from ..values import ANY, INT64, LAST_TIME, SYMBOL, UINT32, UNITS_MAX, WORD
from ..venue import HANG_SECONDS

IBAN = "LC55HEMM000100010012001200023015"
# Each accepts every address. A backtracking matcher needs exponential time for the last.
PATTERNS = ["^[!-~]{1,128}$", "[!-~" + '\\\\"' * 51 + "]+", "^([!-~]+)+\\s|[!-~]+$"]


class Network:
    """A new asset's network, with a connector and a customer."""

    def __init__(self, s, **terms):
        self.s, self.asset, self.name = s, Asset(s), s.name(20, SYMBOL)
        self.key, self.amount = {"asset": self.asset.name, "network": self.name}, self.asset(UNITS_MAX // 16)
        staff, most = Staff(s), self.asset(UNITS_MAX)
        staff(
            "POST networks", **self.key, deposits=True, withdrawals=True, default=True, confirmations=1000,
            fee=self.asset(s.one(1, UNITS_MAX // 32)), aloneMax=self.asset(1), depositMin=self.asset(1),
            **dict.fromkeys(("max", "oneMax", "creditMax", "networkFeeMax"), most),
            **{"addressPattern": PATTERNS[0]} | terms)
        staff("POST allowances", asset=self.asset.name, levels=[{"level": n, "amount": most} for n in range(4)])
        self.connector, self.owner = service(s, "custody"), customer(s)
        names = [network["network"] for network in Admin(s)("GET networks")["networks"]]
        staff("POST custody/connectors", service=self.connector.name, networks=[*names[-31:], self.name])
        s.known["network"] = self.name

    def transaction(self):
        self.s.known["txId"] = self.s.name(128)
        return {"txId": self.s.known["txId"], "output": UINT32}

    def deposit(self, **destination):
        return {**self.key, **self.transaction(), "amount": self.amount, **destination}


def deposits(s):
    staff, n = Staff(s), Network(s, tagPattern=PATTERNS[0])
    staff("POST custody/addresses", network=n.name, addresses=(retired := [s.name(128) for _ in range(7)]))
    staff("POST custody/addresses/retire", network=n.name, addresses=retired)
    n.connector("POST custody/addresses", network=n.name, addresses=[s.name(128) for _ in range(50)])
    staff("POST custody/fees/address", network=n.name)
    address = n.owner("GET deposits/address", **n.key)["address"]
    refund = {"address": s.name(128), "tag": s.name(128)}
    for action, more in {"release": {}, "merge": {}, "discard": {}, "return": refund}.items():
        report = n.deposit(address=address)
        name = n.connector("POST custody/deposits", **report, confirmations=999)["id"]
        staff("POST deposits/hold", id=name, note=s.note())
        n.connector("POST custody/deposits", **report, confirmations=UINT32)
        staff(f"POST deposits/{action}", id=name, note=s.note(), **more)
    report = n.deposit(address=address)
    name = n.connector("POST custody/deposits", **report, confirmations=1000)["id"]
    n.connector("POST custody/deposits", **report, confirmations=1)
    staff("GET custody/reversals")
    staff("POST custody/reversals/clear", id=name, note=s.note())
    verdict = {"decision": s.one("pass", "hold"), "reason": s.text(s.one(128, 4000), ANY)}
    s.venue.screening.answer = 200, s.json(verdict).encode()
    staff("POST networks", **n.key, screening=True)
    n.connector("POST custody/deposits", **n.deposit(address=address), confirmations=1000)


def shared_address(s):
    address = s.name(128)
    staff, n = Staff(s), Network(s, sharedAddress=address, needsTag=True, tagPattern=PATTERNS[1])
    tag = n.owner("GET deposits/address", **n.key)["tag"]
    n.connector("POST custody/deposits", **n.deposit(address=address, tag=tag), confirmations=1000)
    report = n.deposit()
    # The report of an unknown tag is rejected, and queued for the operators.
    with s.optional():
        n.connector("POST custody/deposits", **report, address=address, tag=s.name(128), confirmations=1000)
    for untagged in staff("GET deposits/untagged")["deposits"]:
        staff("POST deposits/dismiss", id=untagged["id"], note=s.text(64))
    staff("POST deposits/assign", **report, account=n.owner.account, evenIfDismissed=True)
    most, finding = n.asset(UNITS_MAX), {"network": n.name, "id": s.name(128)}
    for wallet in [s.name(32) for _ in range(6)]:
        n.connector("POST custody/holdings", **n.key, wallet=wallet, amount=most, inFlight=most, height=INT64)
    staff("POST custody/holdings/remove", **n.key, wallet=wallet)
    n.connector("POST custody/fees", **n.key, txId=s.name(128), amount=n.amount)
    n.connector("POST custody/findings", **finding, text=s.text(700, WORD), dismissible=True)
    staff("GET custody/findings")
    staff("POST custody/findings/dismiss", **finding, note=s.note())
    n.connector("POST custody/findings/remove", **finding)
    n.connector("POST custody/lease", network=n.name, holder=s.name(128), process=INT64, seconds=3600, starting=True,
                reconciling=True, caughtUp=True)
    payment = n.connector(
        "POST custody/unassigned", **n.deposit(address=s.name(128)), confirmations=UINT32, outgoing=True,
        accountId=INT64)
    staff("POST unassigned/assign", id=payment["id"], charge=True, note=s.note())


def withdrawals(s):
    patterns = PATTERNS if s.is_mutated else PATTERNS[:-1]
    staff, n = Staff(s), Network(s, addressPattern=s.choice(patterns), tagPattern=s.choice(patterns))
    owner, address, tag = n.owner, s.name(128), s.name(128)
    funds = {"account": owner.account, "asset": n.asset.name}
    staff("POST deposits", **funds, amount=n.asset(UNITS_MAX), id=s.name(64))
    staff("POST withdrawals", **funds, amount=n.amount, id=s.name(64))
    add_passkey(s, owner, password=owner.password)
    payee = owner("POST payees", **n.key, address=address, tag=tag, label=s.text(60))["number"]
    owner("DELETE withdrawals/{id}", owner("POST withdrawals", payee=payee, amount=n.amount)["id"])
    rest = s.clients["rest"] = REST(s, owner("POST keys", permissions=PERMISSIONS, addresses=s.allowlist()))
    name = s.known["id"] = rest(
        "POST /sapi/v1/capital/withdraw/apply", coin=n.asset.name, network=n.name, address=address, addressTag=tag,
        amount=n.amount, withdrawOrderId=s.name(64), name=s.text(1000, ANY))["id"]
    staff("POST withdrawals/approve", id=name, note=s.note())
    n.connector("POST withdrawals/claim", id=name)
    staff("POST withdrawals/release", id=name, note=s.note())
    n.connector("POST withdrawals/claim", id=name)
    replaced = ""
    for payment in [n.transaction() for _ in range(33)]:
        n.connector("POST withdrawals/sent", id=name, **payment, replaces=replaced)
        replaced = payment["txId"]
    n.connector("POST withdrawals/confirm", id=name, **payment, note=s.text(128, WORD))
    for actions in (["reject"], ["cancel"], ["approve", "fail"], ["approve", "sent", "confirm"], []):
        name = s.name(64)
        Admin(s)("POST withdrawals/request", **funds, network=n.name, address=address, amount=n.amount, fee=n.amount,
                 id=name)
        for action in actions:
            staff(f"POST withdrawals/{action}", id=name, note=s.text(128, WORD))
    n.connector("POST custody/addresses", network=n.name, addresses=[s.name(128)])
    read(s, 1)
    rest("GET /sapi/v1/fiat/orders", transactionType=1)
    owner("DELETE payees/{id}", payee)


def bank(s):
    staff, n = Staff(s), Network(s, addressFormat="iban", sharedAddress=IBAN, holder="A" + s.text(139))
    reference = n.owner("GET deposits/address", **n.key)["tag"]
    deposit = staff("POST deposits/bank", **n.key, amount=n.amount, txId=s.name(128), reference=reference)["id"]
    name, funds = s.name(64), {"asset": n.asset.name, "amount": n.amount}
    staff("POST corrections", **funds, id=name, corrects=f"deposit-{deposit}", recall=True, note=s.note())
    staff("POST corrections", **funds, id=s.name(64), corrects=f"correction-{name}", to=n.owner.account)
    end = staff("POST reports/journal")["end"]
    staff("GET reports/journal", **{"from": 0}, to=end)
    add_passkey(s, n.owner, password=n.owner.password)
    payee = n.owner(
        "POST payees", **n.key, address="DE89370400440532013000", label=s.text(60), holder="A" + s.text(139))
    n.owner("POST withdrawals", payee=payee["number"], amount=n.amount)
    staff("GET withdrawals/queue")


def statements(s):
    staff, admin, n = Staff(s), Admin(s), Network(s, addressFormat="iban", sharedAddress=IBAN)
    reference, small, large = n.owner("GET deposits/address", **n.key)["tag"], 10**8, 10**9
    funds, lines = {"account": n.owner.account, "asset": n.asset.name}, []

    def add(*units_and_texts):
        lines.extend(units_and_texts)
        rows = "Date,Amount,Memo\n" + "".join(f'{date.today()},{n.asset(units)},"{text}"\n' for units, text in lines)
        closing = n.asset(sum(units for units, _ in lines))
        admin("POST bank/statements", **n.key, closing=closing, layout="decimal=point", file=rows)
        return [one["id"] for one in admin("GET unassigned", limit=500)["items"] if one["network"] == n.name]

    item, *_ = add((large, reference), (small, s.text(140).replace('"', '""'))) or [s.name(32)]
    staff("POST unassigned/return", id=item, address=IBAN, holder="A" + s.text(69), note=s.note())
    admin("POST withdrawals/request", **funds, network=n.name, address=IBAN, amount=n.asset(small), id=s.name(64))
    for stage, action in (("review", "approve"), ("export", "export")):
        selection = admin("GET bank/payouts", **n.key, stage=stage)["selection"]
        batch = admin(f"POST bank/payouts/{action}", **n.key, selection=selection)
    for route in ("GET bank/batches/{n}", "GET bank/batches/{n}/file"):
        admin(route, batch["number"])
    booking = admin("POST deposits/bank", **n.key, amount=n.amount, txId=s.name(128), reference=reference)["id"]
    admin("GET bank/transit", **n.key)
    staff("POST bank/transit/undo", id=f"deposit-{booking}", asset=n.asset.name, note=s.note())
    other = Asset(s)
    admin("POST deposits", account=n.owner.account, asset=other.name, amount=other(UNITS_MAX), id=s.name(64))
    for action, more in {"settle": {"paid": other(UNITS_MAX), "paidAsset": other.name}, "write-off": {}}.items():
        for item in add((-2 * large, action)):
            staff("POST unassigned/assign", id=item, account=n.owner.account, note=s.note())
        staff(f"POST debts/{action}", **funds, note=s.note(), **more)
    admin("POST reports/customers")
    admin("POST reports/orders", symbol="BTCUSDT", **{"from": 0}, to=LAST_TIME)


def sub_accounts(s):
    asset = Asset(s)
    main = s.clients["rest"] = account(s, asset)
    sub, funds = account(s, asset, parent=main.name), {"asset": asset.name, "amount": asset(UNITS_MAX // 2)}
    s.known.update(account=main.name, email=sub.name, toEmail=sub.name)
    # The sums of these transfers exceed 64 bits.
    for _ in range(9):
        main("POST /sapi/v1/sub-account/universalTransfer", **funds, toEmail=sub.name, fromAccountType="SPOT",
             toAccountType="SPOT", clientTranId=s.name(36))
        sub("POST /sapi/v1/sub-account/transfer/subToMaster", **funds, clientTranId=s.name(36))
    Staff(s)("POST transfers", **funds, **{"from": sub.name}, to=main.name, id=s.name(64))
    Admin(s)("GET accounts/{account}/statement", main.name)
    sub("GET /sapi/v1/sub-account/transfer/subUserHistory")
    for version in (3, 4):
        main(f"GET /sapi/v{version}/sub-account/assets", email=sub.name)
    for route in ("POST /sapi/v3/asset/getUserAsset", "POST /sapi/v1/asset/get-funding-asset"):
        main(route, asset=asset.name, needBtcValuation=True)


def reserves(s):
    """Publishes the proof of liabilities for all that the other scenarios have left."""
    rest, folder = account(s, Asset(s)), s.venue.folder
    status, _, error = exctl(
        s.venue, "reserves", "build", "--file", folder / "reserves", "--scratch", folder, seconds=HANG_SECONDS)
    if status != DONE:
        raise Unavailable(f"exctl reserves build: {status} {error}")
    rest("GET /castle/v1/reserves")
    rest("GET /castle/v1/reserves/proof")
