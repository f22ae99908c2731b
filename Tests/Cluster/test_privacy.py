"""No operator's note reaches a customer, and the customer's activity stays complete."""

import base64
import json

import pytest
from browser import customer
from castle import Cluster
from mail_server import Mailbox
from money import COLD, Owner, open_money
from people import Clock
from raw_socket import RawSocket, signed
from test_exctl import exctl
from test_mail import flags
from test_money import send

SECRET = "case-4711"
# The second word imitates a field that customers may see.
NOTE = f"Suspected {SECRET} id={SECRET}"
PAGES = ["me", "activity?limit=100", "sessions", "keys", "wallet", "payees", "deposits", "withdrawals", "statement"]


@pytest.fixture(scope="module")
def mailbox():
    with Mailbox() as running:
        yield running


@pytest.fixture(scope="module")
def clock(mailbox):
    running = Cluster(nodes=1, extra=flags(mailbox.port))
    moved = Clock(running)
    with running.environment(moved.variables), running:
        open_money(running)
        yield moved


def test_no_note_appears_in_a_response_stream_export_or_email(clock, mailbox):
    cluster = clock.cluster
    ada = Owner(cluster, "ada", clock)
    program = ada.program()

    def operate(path, **body):
        return cluster.admin("POST", f"/admin/v1/{path}", {"note": NOTE, **body})

    with RawSocket(cluster.client_ports[0]) as stream:
        stream.ask("userDataStream.subscribe.signature", **signed(program, timestamp=int(clock.time() * 1000)))
        assert stream.answer()["status"] == 200
        operate(f"people/{ada.name}/watch", watched=True)
        operate(f"people/{ada.name}/level", level=0)
        for steps in [["reject"], ["cancel"], ["approve", "fail"], ["approve", "sent", "confirm"]]:
            own = send(program, clock, "withdraw/apply", coin="BTC", address=COLD, amount="0.1")["id"]
            manual = f"manual-{steps[-1]}"
            cluster.admin("POST", "/admin/v1/withdrawals/request", {
                "id": manual, "account": ada.account, "asset": "BTC", "amount": "0.1", "address": COLD})
            for step in steps:
                for withdrawal in own, manual:
                    # The note of these two steps is the transaction id.
                    operate(f"withdrawals/{step}", id=withdrawal, note="" if step in ("sent", "confirm") else NOTE)
        stream.ask("ping", number=2)
        seen = []
        while (message := stream.answer()).get("id") != 2:
            seen.append(json.dumps(message))
    assert seen
    seen += [json.dumps(send(program, clock, path, "GET")) for path in ["withdraw/history", "deposit/hisrec"]]
    for action in ["end-factors", "keep-factors", "lift-hold", "lock", "unlock"]:
        operate(f"people/{ada.name}/{action}")
    ada.login(ada.name, code=ada.app.code())
    for page in PAGES:
        status, _, text = ada.raw("GET", f"/castle/v1/{page}")
        assert status == 200, (page, text)
        seen.append(text.decode())
    mailbox.to(ada.name, "Your account is active")
    seen += [mail.as_string() for _, mail in mailbox.mails]
    assert [text for text in seen if SECRET in text or "person.watch" in text] == []
    actions = {(record["action"], record["byOther"]) for record in ada.send("GET", "activity?limit=100")["records"]}
    assert {("session.open", False), ("key.create", False), ("payee.add", False)} <= actions
    assert {("person.state", True), ("withdrawal.rejected", True)} <= actions
    assert SECRET in json.dumps(cluster.admin("GET", "/admin/v1/audit/search?action=person.watch"))


def test_hidden_records_leave_no_gap_in_the_pages_of_the_activity(clock):
    ben = customer(clock.cluster, "ben@example.com")
    for number in range(6):
        ben.send("PUT", "profile", {"name": f"Ben {number}"})
        for hidden in range(150 if number == 3 else number):
            clock.cluster.admin("POST", "/admin/v1/people/ben@example.com/watch", {"watched": hidden % 2 == 0})
    whole = ben.send("GET", "activity")
    assert whole["next"] is None
    assert [record["action"] for record in whole["records"]].count("person.profile") == 6
    pages = [ben.send("GET", "activity?limit=2")]
    while pages[-1]["next"]:
        pages.append(ben.send("GET", f"activity?limit=2&before={pages[-1]['next']}"))
    assert [record for page in pages for record in page["records"]] == whole["records"]
    assert all(len(page["records"]) == 2 for page in pages[:-1]) and pages[-1]["records"]


def test_the_audit_log_withholds_the_notes_about_an_erased_customer(tmp_path):
    with Cluster(nodes=1) as cluster:
        for name in ("gone", "kept"):
            customer(cluster, f"{name}@example.com")
            cluster.admin("POST", f"/admin/v1/people/{name}@example.com/lock", {"note": f"called Mrs {name.upper()}"})
        for step in ("close", "erase"):
            cluster.admin("POST", f"/admin/v1/people/gone@example.com/{step}", {})
        export = exctl(cluster, "audit", "export")[1]
        records = b" ".join(base64.b64decode(json.loads(line)["record"]) for line in export.splitlines())
        found = json.dumps(cluster.admin("GET", "/admin/v1/audit/search"))
        for text in (export, records.decode("latin-1"), found):
            assert "KEPT" in text and "GONE" not in text
        assert cluster.admin("GET", "/admin/v1/audit/search?q=mrs+gone")["records"] == []
        (tmp_path / "export").write_text(export)
        assert exctl(cluster, "audit", "verify", tmp_path / "export")[0] == 0
        # Marking a changed line as withheld does not hide the change.
        line, = (line for line in export.splitlines() if "KEPT" in line)
        record = json.loads(line)["record"]
        forged = line.replace("KEPT", "LIED").replace(',"record"', ',"withheld":true,"record"').replace(
            record, base64.b64encode(base64.b64decode(record).replace(b"KEPT", b"LIED")).decode())
        (tmp_path / "export").write_text(export.replace(line, forged))
        code, _, error = exctl(cluster, "audit", "verify", tmp_path / "export")
        assert code == 1 and "was changed, or has expired" in error, error
