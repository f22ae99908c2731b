"""The support cases of the manual, in the console, with two-person approval."""

import pytest
from bank import Bank
from browser import PASSWORD
from console import Console
from people import Operator
from playwright.sync_api import expect
from test_money import line
from test_retail import look

ROLES = ["treasury", "risk", "admin"]


@pytest.fixture(scope="module")
def bank(venue):
    running = Bank(venue.cluster)
    running.post("deposits", account="2", asset="EUR", amount="1000", id="capital")
    return running


@pytest.fixture
def pair(browser, venue, request):
    """Two operators' consoles."""
    names = [f"{name}-{request.node.name[-20:]}" for name in ("ann", "ben")]
    links = [venue.change("people", {"name": name, "roles": ROLES})["link"] for name in names]
    consoles = [
        Console(browser, venue.cluster).as_operator(Operator(venue.cluster, name, link, clock=venue.clock))
        for name, link in zip(names, links, strict=True)]
    venue.change("policy", {"others": 1})
    yield consoles
    for one in consoles:
        one.close()


def approve(console, text):
    console.go("Reviews")
    console.press("Approve", console.row("proposals", text))
    console.confirm("Approve", code=True)


def visit(console, account, tab=""):
    console.page.evaluate(f"location.hash = '#customers/{account}/{tab}'")


def test_deposits_are_moved_recalled_and_told_apart(desk, bank, pair):
    (ann, ben), wrong, right = pair, bank.customer("wrong"), bank.customer("right")
    bank.book(wrong, "1/71", 700)
    visit(ann, wrong.account)
    ann.press("Correct", ann.row("movements", "1/71"))
    ann.press("Review")
    expect(ann.dialog).to_contain_text("Right customer must be entered")
    ann.fill(Right_customer="right@example.com", Amount="701")
    ann.press("Review")
    expect(ann.dialog).to_contain_text("Amount exceeds what is left to correct")
    ann.fill(Amount="500")
    look(ann.page, "support-correct")
    ann.press("Review")
    expect(ann.dialog).to_contain_text(f"500 EUR is debited from {wrong.account} and credited to {right.account}")
    ann.confirm("Book correction", code=True)
    assert bank.balance(right) == 0
    approve(ben, f"by 500 EUR from {wrong.account} to {right.account}")
    expect(ann.row("movements", "Correction of deposit-")).to_contain_text(f"to {right.account}")

    ann.press("Correct", ann.row("movements", "1/71"))
    ann.dialog.get_by_label("What happened").select_option("recall")
    ann.fill(Amount="200")
    ann.press("Review")
    ann.confirm("Book correction", code=True)
    approve(ben, "Left to correct: 200 EUR")

    bank.book(right, "17/1", 30)
    ann.go("Reviews")
    expect(ann.row("held", "17/1")).to_contain_text(f"resembles 1/71 (700 EUR for {wrong.account})")
    ann.press("Release", ann.row("held", "17/1"))
    ann.confirm("Release", code=True)
    approve(ben, f"1/71, 700 EUR for {wrong.account}")
    assert (bank.balance(wrong), bank.balance(right)) == (0, 530)

    page = desk.page
    page.locator(".header-account").click()
    page.get_by_label("Username or email").fill("right@example.com")
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.locator("dialog .button:not(.quiet)").click()
    page.get_by_role("link", name="Wallet").click()
    expect(line(page, "+500")).to_contain_text("Correction")

    # The bank recalls a transfer that the customer has spent.
    spent = bank.book(right, "TX-9", 60)
    bank.post("transfers", asset="EUR", amount="570", id="spent", to=wrong.account, **{"from": right.account})
    bank.correct(f"deposit-{spent['id']}", 60, recall=True)
    expect(page.locator(".wallet-debt")).to_contain_text("You owe 40 EUR")
    visit(ann, right.account)
    expect(ann.page.get_by_text("Owes 40 EUR")).to_be_visible()
    bank.book(right, "TX-10", 40)
    expect(page.locator(".wallet-debt")).to_be_hidden()


def test_a_trade_is_compensated_and_an_account_recovered(venue, bank, pair):
    (ann, ben), buyer = pair, venue.customer()
    stamp = int(venue.clock.time() * 1000)
    order = buyer.sign({"symbol": "BTCUSDT", "side": "BUY", "type": "MARKET", "quantity": "0.01"}, stamp)
    trade = buyer.send_signed("POST", "/api/v3/order", order)["fills"][0]["tradeId"]
    visit(ann, buyer.name, "trading")
    row = ann.row("trades", "maker")
    expect(row.locator("[data-label=Trade]")).to_have_text(str(trade))
    ann.press("Compensate", row)
    ann.dialog.get_by_label("Paid by").select_option("maker")
    ann.fill(Amount="25")
    ann.press("Review")
    ann.confirm("Book correction", code=True)
    approve(ben, f"trade-BTCUSDT-{trade} by 25 USDT from maker to {buyer.name}")

    stolen = bank.customer("thief")
    bank.post("people/thief@example.com/lock", note="called the hotline")
    visit(ann, stolen.account)
    expect(ann.page.locator(".customer")).to_contain_text("called the hotline")
    ann.press("Recover account", ann.page)
    ann.fill(email_address="owner@example.com")
    ann.press("Review")
    ann.confirm("Recover account", code=True)
    ben.go("Reviews")
    expect(ben.row("proposals", "owner@example.com")).to_contain_text("called the hotline")
    approve(ben, "owner@example.com")
    assert bank.get("people/owner@example.com")["state"] == "active"
