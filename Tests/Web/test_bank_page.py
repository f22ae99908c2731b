"""A customer deposits and withdraws by bank transfer, and two treasurers handle both in the console."""

from console import Console
from model_bank import ModelBank
from money import Owner, open_money
from people import Operator
from playwright.sync_api import expect
from test_exctl import exctl
from test_money import line, log_in
from test_retail import look

OWN, IBAN, HOLDER = "DE89 3704 0044 0532 0130 00", "GB29NWBK60161331926819", "Zoë <b>Lovelace</b>"


def approve(console, text):
    console.go("Reviews")
    console.press("Approve", console.row("proposals", text))
    console.confirm("Approve", code=True)


def pay_out(console, bank, *shown):
    """Reviews and exports the withdrawals, and returns the transfers that the bank makes."""
    console.go("Bank")
    console.press("Review payouts", console.page)
    for text in shown:
        expect(console.dialog).to_contain_text(text)
    look(console.page, "bank-review")
    console.confirm("Approve", code=True)
    console.press("Export payouts", console.page)
    with console.page.expect_download() as download:
        console.confirm("Export", code=True)
    return bank.execute(download.value.path().read_bytes())


def import_statement(proposer, approver, content, *shown):
    proposer.go("Bank")
    proposer.press("Import statement", proposer.page)
    for console, verb in ((proposer, "Import"), (approver, "Approve")):
        if console is approver:
            console.go("Reviews")
            console.press("Approve", console.row("proposals", "statement"))
        console.dialog.get_by_label("Statement file").set_input_files(
            {"name": "statement", "mimeType": "application/octet-stream", "buffer": content})
        console.press("Review")
        for text in shown:
            expect(console.dialog).to_contain_text(text)
        look(console.page, "bank-statement")
        console.confirm(verb, code=True)
    expect(approver.page.locator(".toast").last).to_contain_text("the books equal the bank’s")


def test_treasury_books_a_transfer_by_hand_and_pays_a_withdrawal_with_approval(browser, desk, venue):
    cluster, page = venue.cluster, desk.page
    open_money(cluster)
    venue.change("assets", {"name": "EUR"})
    venue.change("networks", {
        "asset": "EUR", "network": "SEPA", "addressFormat": "iban", "sharedAddress": OWN, "deposits": True,
        "withdrawals": True, "default": True, "fee": "1", "step": "0.01", "oneMax": "1000", "holder": "Burg <GmbH>",
        "creditMax": "100000"})
    venue.change("allowances", {"asset": "EUR", "level": 0, "amount": "1000"})
    zoe = Owner(cluster, "zoe", venue.clock)
    *treasurers, support = (
        Operator(cluster, name, venue.change("people", {"name": name, "roles": roles})["link"], clock=venue.clock)
        for name, roles in (("ann", ["treasury", "risk", "admin"]), ("ben", ["treasury"]), ("sue", ["support"])))
    support.login()
    ann, ben = (Console(browser, cluster).as_operator(one) for one in treasurers)
    expect(ann.row("checklist", "The admin token can move")).to_contain_text("exctl people require on")
    venue.change("policy", {"others": 1, "requiresPeople": True})
    ann.press("Check again", ann.page)
    expect(ann.row("checklist", "The admin token can move")).to_have_count(0)

    log_in(page, zoe)
    panel, dialog = page.locator(".transfer-form:visible"), page.get_by_role("dialog")
    page.get_by_role("link", name="Wallet").click()
    page.get_by_role("tab", name="Deposit").click()
    panel.get_by_label("Asset").select_option("EUR")
    expect(panel).to_contain_text(OWN)
    expect(panel).to_contain_text("Burg <GmbH>")
    look(page, "bank-deposit")
    ann.go("Bank")
    ann.press("Book a bank transfer", ann.page)
    ann.fill(Amount="250,50", transaction_id="in-1", Payment_reference=panel.locator("code").last.inner_text().lower())
    look(ann.page, "bank-book")
    ann.press("Review")
    ann.confirm("Book", code=True)
    assert [one["asset"] for one in zoe.send("GET", "deposits")["deposits"]] == ["BTC"]
    approve(ben, f"Book a bank transfer of 250.5 EUR for {zoe.account}")
    expect(line(page, "+250.5")).to_contain_text("Credited")
    ann.press("Book a bank transfer", ann.page)
    ann.fill(Amount="250.5", transaction_id="in-1", Customer=zoe.name)
    ann.press("Review")
    ann.confirm("Book")
    expect(ann.page.locator(".toast")).to_contain_text("already booked")

    page.get_by_role("button", name="Withdraw EUR").click()
    panel.get_by_role("button", name="Add address").click()
    dialog.get_by_label("IBAN").fill(IBAN.replace("19", "91"))
    dialog.get_by_label("Account holder").fill(HOLDER)
    dialog.get_by_label("Authenticator code").fill(code := zoe.app.code())
    dialog.get_by_role("button", name="Add", exact=True).click()
    expect(dialog).to_contain_text("This is not a valid IBAN.")
    look(page, "bank-payee")
    assert zoe.refusal("POST", "payees", {"asset": "EUR", "address": IBAN, "code": code}) == "input"
    dialog.get_by_label("IBAN").fill("gb29 nwbk 6016 1331 9268 19")
    dialog.get_by_label("Authenticator code").fill(code)
    desk.answer()
    panel.get_by_label("Amount").fill("101")
    panel.get_by_role("button", name="Continue").click()
    expect(dialog).to_contain_text(HOLDER)
    look(page, "bank-withdrawal")
    dialog.get_by_label("Authenticator code").fill(zoe.app.code())
    desk.answer()

    bank = ModelBank(opening=50_000, clock=venue.clock)
    bank.add(25_050, id="in-1")
    assert pay_out(ann, bank, "100", IBAN, HOLDER)[0][:3] == (HOLDER, IBAN, 10_000)
    import_statement(ann, ben, bank.camt(), "Already booked", "Confirmed payout")
    expect(line(page, "−101")).to_contain_text("Completed")

    # Nobody has sent the opening balance, so it cannot go back.
    ann.go("Reviews")
    opening = ann.row("unassigned", "Opening balance")
    expect(opening.get_by_role("button")).to_have_text(["Assign"])
    ann.press("Assign", opening)
    expect(ann.dialog.get_by_label("It belongs to").locator("option:checked")).to_contain_text("fee account")
    ann.press("Review")
    ann.confirm("Assign", code=True)
    approve(ben, "500 EUR")
    expect(opening).to_have_count(0)

    assert exctl(cluster, "events", "export", "--to", cluster.folder / "events")[0] == 0
    for text in ((cluster.folder / "events").read_text(), str(support.ask("GET", "withdrawals"))):
        assert IBAN in text and "Lovelace" not in text
    ann.close()
    ben.close()
