"""A day's bank work in the console takes a fixed number of steps, whatever the number of transfers."""

from bank import Bank
from console import Console
from model_bank import ModelBank, cents, iban
from people import Operator
from playwright.sync_api import expect
from test_bank_page import HOLDER, approve, import_statement, pay_out
from test_retail import look


def test_a_day_of_50_transfers_and_30_payouts_takes_six_second_factors_and_no_typed_amount(browser, venue):
    cluster, books, bank = venue.cluster, Bank(venue.cluster), ModelBank(clock=venue.clock)
    customers = books.accounts(50)
    for number, one in enumerate(customers):
        bank.add(20_000 + number, f"<i>x</i> {one.tag.lower()}" if number else "rent", name=HOLDER, iban=iban(number))
    for number, one in enumerate(customers[1:31]):
        books.book(one, bank.add(9_000, one.tag).id, 90)
        books.request(one, 10 + number, iban(number))
    operators = [
        Operator(cluster, name, books.post("people", name=name, roles=roles)["link"], clock=venue.clock)
        for name, roles in (("ann", ["treasury", "risk", "admin"]), ("ben", ["treasury", "admin"]))]
    books.post("policy", others=1, requiresPeople=True)
    ann, ben = (Console(browser, cluster).as_operator(one) for one in operators)
    before = len(ann.codes + ben.codes)

    assert len(pay_out(ann, bank, "30 payouts, 735 EUR")) == 30
    import_statement(
        ann, ben, bank.csv(german=True), "Deposit49 lines,", "Confirmed payout30 lines,", "<i>x</i>", HOLDER)
    ann.go("Reviews")
    ann.press("Assign", ann.row("unassigned", "rent"))
    ann.dialog.get_by_label("Customer", exact=True).fill(customers[0].account)
    ann.press("Review")
    ann.confirm("Assign", code=True)
    approve(ben, "200 EUR")
    ben.go("Bank")
    expect(ben.row("banks", "SEPA")).to_contain_text("Reconciled")
    look(ben.page, "bank-page")
    assert before - len(ann.codes + ben.codes) == 6
    totals = operators[0].login().ask("GET", "custody/holdings")[1]["holdings"]
    assert [cents(one["owed"]) for one in totals if one["asset"] == "EUR"] == [bank.balance()]
    ann.close()
    ben.close()
