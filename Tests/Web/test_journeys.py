"""A rebranded exchange, used in Chromium alone: a customer's first day in German, and a review queue with passkeys."""

import base64
import re
import shutil
import time
from collections.abc import Iterator

import pytest
from browser import PASSWORD, customer
from castle import ROOT, Cluster, ended, free_ports, until
from console import Console
from desk import ALL_PICTURES, Desk, Venue, plug_in_authenticator, review
from mail_server import Mailbox
from money import COLD, Owner, open_money
from people import PASSWORD as OPERATOR_PASSWORD
from people import App, Clock, Operator
from playwright.sync_api import Browser, expect

NAME = "Hafenbörse <&>"
LOGO = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 24 24"><circle cx="12" cy="12" r="12" fill="#0b6e4f"/>
<path d="M8 6v12M16 6v12M8 12h8" stroke="#fff" stroke-width="2.5"/></svg>"""
PIXEL = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg=="


@pytest.fixture(scope="module")
def mailbox() -> Iterator[Mailbox]:
    with Mailbox() as made:
        yield made


@pytest.fixture(scope="module")
def venue(tmp_path_factory: pytest.TempPathFactory, mailbox: Mailbox) -> Iterator[Venue]:
    folder, port = tmp_path_factory.mktemp("branding"), free_ports(1)[0]
    (folder / "branding.conf").write_text(
        f"name = {NAME}\naccent = #0b6e4f\nasset-eth = Äther\nsupport-url = mailto:hilfe@castle.example\n")
    (folder / "logo.svg").write_text(LOGO)
    (folder / "icon-eth.png").write_bytes(base64.b64decode(PIXEL))
    (folder / "messages-fr.json").write_text('{"header": {"logIn": "<b>Se connecter</b>"}}')
    cluster = Cluster(extra=[
        "--shared-listen", f"127.0.0.1:{port}", "--public-url", f"http://localhost:{port}", "--branding-dir",
        str(folder), "--mail-url", f"smtp://127.0.0.1:{mailbox.port}", "--mail-from", "venue@castle.example",
        "--web-vendor-dir", str(ROOT / ".build" / "web-vendor")])
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        made = Venue(cluster, port, clock)
        made.url = f"http://localhost:{port}/"
        open_money(cluster)
        made.change("allowances", {"asset": "BTC", "level": 1, "amount": "3"})
        made.change("policy", {"signUp": "open"})
        yield made
    while ended:
        shutil.rmtree(ended.pop())


def test_an_added_language_falls_back_to_english_and_can_be_left(browser: Browser, venue: Venue) -> None:
    page = browser.new_context(locale="fr-CA").new_page()
    page.goto(venue.url)
    expect(page.locator(".header-account")).to_have_text("<b>Se connecter</b>")
    page.get_by_role("link", name="Language").click()
    page.get_by_label("Language", exact=True).select_option("es")
    expect(page.locator("html")).to_have_attribute("lang", "es")
    expect(page.get_by_role("link", name="Mercados")).to_be_visible()
    page.context.close()


def test_a_customer_signs_up_in_german_adds_a_passkey_trades_and_withdraws(
    browser: Browser, venue: Venue, mailbox: Mailbox
) -> None:
    context = browser.new_context(locale="de-DE", viewport={"width": 1440, "height": 900})
    desk, name = Desk(context.new_page(), venue.url), "greta@example.com"
    page, dialog = desk.page, desk.page.get_by_role("dialog")
    plug_in_authenticator(page)

    def press(label: str) -> None:
        (dialog if dialog.count() else page).get_by_role("button", name=label, exact=True).first.click()

    page.goto(venue.url)
    expect(page.get_by_role("heading", level=1)).to_contain_text(NAME)
    expect(page.locator(".overview tr", has_text="Bitcoin")).to_contain_text("60.010,00")
    expect(page.locator(".overview tr", has_text="Äther").locator("img")).to_have_js_property("naturalWidth", 1)
    sign_up = page.locator(".overview").get_by_role("link", name="Registrieren")
    expect(sign_up).to_have_css("background-color", "rgb(11, 110, 79)")
    review(page, "de-markets")
    sign_up.click()
    dialog.get_by_label("E-Mail-Adresse").fill(name)
    press("Link senden")
    press("Schließen")
    page.goto(f"{venue.url}#signup={mailbox.token(name, 'signup')}")
    [(_, mail)] = mailbox.mails
    assert "Passwort" in mailbox.to(name)[0]
    assert NAME in mail["Subject"] and "Hafenbörse &lt;&amp;&gt;" in mail.get_body(("html",)).get_content()
    page.get_by_role("textbox", name="Neues Passwort").fill(PASSWORD)
    press("Anmelden")
    expect(page.locator(".header-account")).to_have_text("Abmelden")
    account = venue.cluster.admin("GET", f"/admin/v1/people/{name}")["account"]
    venue.change("deposits", {"account": account, "asset": "USDT", "amount": "50000", "id": name})

    page.get_by_role("link", name="Wallet").click()
    page.get_by_role("link", name="Passkey oder Authenticator-App hinzufügen").click()
    press("Passkey hinzufügen")
    dialog.get_by_label("Passwort").fill(PASSWORD)
    review(page, "de-passkey")
    press("Passkey hinzufügen")
    press("Ich habe sie gespeichert")
    expect(page.locator(".passkeys .settings-line")).to_have_count(1)
    expect(page.locator(".settings")).to_contain_text("50.000 USDT")
    review(page, "de-security")
    for link, view in (("API-Schlüssel", "de-keys"), ("Darstellung", "de-display")):
        page.get_by_role("link", name=link).click()
        review(page, view)

    press("Abmelden")
    page.locator(".header-account").click()
    dialog.locator("[name=name]").fill(name)
    dialog.get_by_label("Passwort", exact=True).fill(PASSWORD)
    press("Anmelden")
    expect(page.locator(".header-account")).to_have_text("Abmelden")

    page.get_by_role("link", name="Märkte").click()
    page.keyboard.press("Tab")
    page.get_by_role("link", name="BTC/USDT").press("Enter")
    expect(page.get_by_role("button", name="Zum Orderformular springen")).to_be_focused()

    desk.open()
    expect(page.locator(".ticket-facts")).to_contain_text("50.000,00")
    page.keyboard.press("Tab")
    expect(page.get_by_role("button", name="Zum Orderformular springen")).to_be_focused()
    page.keyboard.press("Enter")
    assert page.evaluate("!!document.activeElement.closest('.ticket')")
    desk.field("Preis", "60.020")
    desk.field("Menge", "0,25")
    press("BTC kaufen")
    expect(page.locator(".ticket")).to_contain_text(re.compile("60020 oder 60,02"))
    desk.field("Preis", "60.020,00")
    press("BTC kaufen")
    desk.told("0,25")
    review(page, "de-trade")

    page.get_by_role("link", name="Wallet").click()
    panel = page.locator(".transfer-form:visible")
    panel.get_by_label("Zahlungslink").fill(f"BITCOIN:{COLD.upper()}?amount=0.125&label=Tresor")
    expect(dialog.get_by_label("Adresse", exact=True)).to_have_value(COLD)
    press("Hinzufügen")
    expect(panel.get_by_label("Betrag")).to_have_value("0,1251")
    expect(page.locator(".allocation")).to_contain_text("USDT")
    review(page, "de-wallet")
    press("Weiter")
    review(page, "de-withdraw")
    press("Auszahlen")
    expect(page.locator(".movements")).to_contain_text("−0,1251 BTC")
    [made] = venue.cluster.admin("GET", f"/admin/v1/withdrawals?account={account}")["withdrawals"]
    assert (made["amount"], made["address"], made["state"]) == ("0.12500000", COLD, "requested")
    mailbox.to(name, "0,125")
    venue.change("withdrawals/reject", {"id": made["id"], "note": "unusual"})
    page.get_by_role("link", name="Einstellungen").click()
    expect(page.locator(".settings")).to_contain_text("Ihre Auszahlung von 0,1251 BTC wurde abgelehnt und erstattet.")
    assert not desk.complaints and not desk.elsewhere, (desk.complaints, desk.elsewhere)
    context.close()


def test_a_german_customer_reads_the_cause_of_a_rejection(browser: Browser, venue: Venue) -> None:
    # The previous customer has the same address, and may have used up its login attempts for this minute.
    venue.clock.move(60)
    context = browser.new_context(locale="de-DE", viewport={"width": 1440, "height": 900})
    desk, name = Desk(context.new_page(), venue.url), "jan@example.com"
    page, dialog = desk.page, desk.page.get_by_role("dialog")
    customer(venue.cluster, name)
    account = venue.cluster.admin("GET", f"/admin/v1/people/{name}")["account"]
    venue.change("deposits", {"account": account, "asset": "USDT", "amount": "50000", "id": name})
    desk.open()
    page.locator(".header-account").click()
    dialog.locator("[name=name]").fill(name)
    dialog.get_by_label("Passwort", exact=True).fill(PASSWORD)
    desk.answer()
    expect(page.locator(".ticket-facts")).to_contain_text("50.000,00")

    venue.change("assets/BTC/limit", {"orderMax": "0.1"})
    desk.field("Preis", "59.000,00")
    desk.field("Menge", "0,25")
    page.locator(".ticket-go").click()
    desk.told("Die Order überschreitet die Obergrenze für eine einzelne Order in diesem Asset.")
    venue.change("assets/BTC/limit", {"orderMax": "0"})

    page.goto(f"{venue.url}#settings/security")
    page.get_by_role("button", name="Konto schließen").click()
    dialog.get_by_label("Passwort").fill(PASSWORD)
    dialog.get_by_role("button", name="Konto schließen").click()
    expect(dialog).to_contain_text("Ihr Konto hat noch ein Guthaben")
    # A node of an earlier release sends no key.
    page.route("**/castle/v1/me", lambda route: route.fulfill(status=409, json={"code": "state", "error": "No."})
               if route.request.method == "DELETE" else route.continue_())
    dialog.get_by_label("Passwort").fill(PASSWORD)
    dialog.get_by_role("button", name="Konto schließen").click()
    expect(dialog).to_contain_text("No.")
    assert not desk.complaints, desk.complaints
    context.close()


def accept(console: Console, link: str, name: str, clock: Clock) -> None:
    """Uses an invitation, and logs in."""
    page = console.page
    page.goto("about:blank")
    page.goto(link)
    page.get_by_label("New password").fill(OPERATOR_PASSWORD)
    console.press("Continue", page)
    app = App(page.locator("code").inner_text(), clock)
    review(page, "console-accept")
    page.get_by_label("Authenticator code").fill(app.code())
    console.press("Continue", page)
    expect(page.get_by_role("status")).to_contain_text(f"The login of {name} is ready.")
    console.press("Log in", page)
    page.get_by_label("Password").fill(OPERATOR_PASSWORD)
    page.get_by_label("Authenticator code").fill(app.code())
    console.enter()


def test_two_operators_invite_a_third_and_approve_ten_withdrawals_in_a_minute(browser: Browser, venue: Venue) -> None:
    cluster = venue.cluster
    venue.change("allowances", {"asset": "BTC", "level": 0, "amount": "100"})
    owner = Owner(cluster, "whale", venue.clock, BTC=100)
    program = owner.program()
    consoles = []
    for node, (name, roles) in enumerate((("maria", ["admin", "risk"]), ("jonas", ["admin", "treasury"]))):
        link = venue.change("people", {"name": name, "roles": roles})["link"]
        operator = Operator(cluster, name, link, clock=venue.clock)
        consoles.append(Console(browser, cluster, node).as_operator(operator))
        consoles[-1].add_passkey()
    maria, jonas = consoles
    assert maria.page.title() == f"Operators · {NAME} operator console"
    maria.go("Settings")
    maria.press("Edit", maria.page.locator(".policy"))
    maria.dialog.get_by_label("Approvals by other operators").select_option("1")
    maria.press("Review")
    expect(maria.dialog).to_contain_text("The admin token can still move funds without approval.")
    maria.confirm("Save")
    maria.go("Operators")

    maria.press("Invite operator", maria.page)
    maria.fill(Username="sam")
    maria.dialog.get_by_role("checkbox", name=re.compile("^support")).check()
    maria.confirm("Invite operator")
    for console in consoles:
        console.go("Reviews")
    proposal = maria.row("proposals", "Invite a user named sam with the role support.")
    expect(proposal).to_contain_text("Waiting for another operator")
    expect(proposal.get_by_role("button", name="Approve")).to_have_count(0)
    review(maria.page, "console-proposal")
    jonas.press("Approve", jonas.row("proposals", "sam"))
    jonas.confirm("Approve")
    maria.go("Operators")
    maria.press("Invitation link", maria.row("people", "sam"))
    maria.press("Issue link")
    link = maria.dialog.locator("code").inner_text()
    maria.confirm("Close")
    sam = Console(browser, cluster)
    accept(sam, link, "sam", venue.clock)
    sam.go("Markets")
    expect(sam.row("markets", "BTC/USDT")).to_be_visible()
    expect(sam.page.get_by_role("button", name="List asset")).to_have_count(0)

    # Each amount is above the single-approver limit.
    for number in range(10):
        query = program.sign({"coin": "BTC", "address": COLD, "amount": f"6.{number}1"}, int(venue.clock.time() * 1000))
        program.send_signed("POST", "/sapi/v1/capital/withdraw/apply", query)
    start = time.monotonic()
    for console in maria, jonas:
        console.go("Reviews")
        for number in range(10):
            console.press("Review", console.row("withdrawals", f"6.{number}1 BTC"))
            console.confirm("Approve")
    # Only `make test-web` has the machine to itself.
    assert time.monotonic() - start < 60 or not ALL_PICTURES
    found = cluster.admin("GET", f"/admin/v1/withdrawals?account={owner.account}")["withdrawals"]
    assert [one["state"] for one in found] == ["approved"] * 10

    maria.go("Customers")
    maria.press("Invite customer", maria.page)
    maria.dialog.get_by_role("textbox").fill("not an email")
    maria.press("Invite customer")
    expect(maria.dialog).to_contain_text("Email must be an address such as")
    maria.dialog.get_by_role("textbox").fill(" new@example.com ")
    maria.press("Invite customer")
    expect(maria.page.locator("dialog code")).to_contain_text(f"{venue.url}#invitation=")
    maria.confirm("Close")

    jonas.page.goto(f"{jonas.page.url.split('#')[0]}#customers/{owner.account}/funding")
    expect(jonas.row("payees", COLD)).to_be_visible()
    jonas.press("Book funds", jonas.page)
    jonas.dialog.get_by_label("Asset").select_option("USDT")
    jonas.fill(Amount="1 250,5", Reference="SEPA-7")
    jonas.press("Review")
    jonas.confirm("Book funds")
    maria.go("Reviews")
    maria.press("Approve", maria.row("proposals", f"Credit 1,250.5 USDT to {owner.account} manually."))
    maria.confirm("Approve")
    jonas.press("Password link", jonas.page)
    jonas.press("Issue link")
    expect(jonas.page.locator("dialog code")).to_contain_text(f"{venue.url}#password=")
    jonas.confirm("Close")
    jonas.press("Close account", jonas.page)
    jonas.confirm("Close account")
    expect(jonas.page.get_by_role("link", name=re.compile(r"Proposal \d+ open"))).to_be_visible()
    maria.press("Approve", maria.row("proposals", f"Close the account of {owner.account}"))
    maria.confirm("Approve")
    assert cluster.admin("GET", f"/admin/v1/people/{owner.name}")["state"] == "closed"
    maria.go("Audit")
    expect(maria.page.locator("main")).to_contain_text(f"Credited 1,250.5 USDT to {owner.account} manually.")
    review(maria.page, "console-audit")

    cluster.kill(0)
    maria.go("Reviews")
    expect(maria.page.locator(".stale-warning")).to_contain_text("Everything below may be out of date.")
    review(maria.page, "console-stale")
    maria.page.get_by_role("link", name="node 2").click()
    until(30, "the link leads elsewhere", lambda: maria.page.url.endswith(f":{cluster.admin_ports[1]}/#reviews"))
    for console in maria, jonas, sam:
        console.close()
