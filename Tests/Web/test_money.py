"""Money in the page: an address is entered, an amount leaves with a code, a deposit is seen and credited, and what the
operators close is closed."""

import json
import re
from collections.abc import Iterator

import pytest
from castle import until
from console import Console
from desk import WIDTHS, Desk, Venue, picture, resize
from money import COLD, Owner, open_money
from playwright.sync_api import Browser, Page, StorageState, expect


@pytest.fixture(scope="module")
def owner(venue: Venue) -> Owner:
    """Somebody with 10 BTC, an address in the book and a second factor."""
    open_money(venue.cluster)
    addresses = [f"bc1q{letter * 38}" for letter in "acdefghjkl"]
    venue.change("custody/addresses", {"network": "BTC", "addresses": addresses})
    return Owner(venue.cluster, "ada", venue.clock)


@pytest.fixture(scope="module")
def cookie(browser: Browser, venue: Venue, owner: Owner) -> StorageState:
    """What a browser keeps of a login by name, password and code."""
    context = browser.new_context()
    log_in(Desk(context.new_page(), venue.url).open().page, owner)
    kept = context.storage_state()
    context.close()
    return kept


@pytest.fixture
def wallet(browser: Browser, venue: Venue, cookie: StorageState) -> Iterator[Page]:
    """The owner's wallet, in a page that goes on with the login."""
    context = browser.new_context(viewport={"width": 1440, "height": 900}, storage_state=cookie)
    desk = Desk(context.new_page(), venue.url).open()
    desk.page.evaluate("location.hash = 'wallet'")
    expect(desk.page.locator(".wallet-balances")).to_contain_text("BTC")
    yield desk.page
    assert not desk.complaints, desk.complaints
    assert not desk.elsewhere, desk.elsewhere
    context.close()


def log_in(page: Page, owner: Owner) -> None:
    from browser import PASSWORD

    page.locator(".header-account").click()
    page.get_by_label("Username or email").fill(owner.name)
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    page.locator("dialog .button:not(.quiet)").click()
    # The code is asked for once the password was right.
    page.get_by_label("Authenticator code").fill(owner.app.code())
    page.locator("dialog .button:not(.quiet)").click()
    expect(page.locator("dialog")).to_have_count(0)


def line(page: Page, text: str):
    return page.get_by_role("table", name="Deposits, withdrawals and transfers").locator("tbody tr", has_text=text)


def test_a_withdrawal_tells_what_arrives_and_takes_a_code(wallet: Page, owner: Owner) -> None:
    panel = wallet.get_by_label("Deposit and withdraw", exact=True).first
    expect(panel.get_by_label("Send to")).to_contain_text("cold")
    panel.get_by_label("Amount").fill("4")
    panel.get_by_role("button", name="Continue").click()
    expect(panel).to_contain_text("Your remaining daily limit is 3 BTC.")
    panel.get_by_label("Amount").fill(" 0,5 BTC ")
    panel.get_by_role("button", name="Continue").click()
    dialog = wallet.get_by_role("dialog")
    expect(dialog).to_contain_text(COLD)
    expect(dialog).to_contain_text("0.4999 BTC")
    dialog.get_by_label("Authenticator code").fill("000000")
    dialog.get_by_role("button", name="Withdraw").click()
    expect(dialog.locator(".wrong").last).not_to_be_empty()
    dialog.get_by_label("Authenticator code").fill(owner.app.code())
    dialog.get_by_role("button", name="Withdraw").click()
    expect(dialog).to_have_count(0)
    # The first one of an account is always looked at; until it is sent it can be taken back.
    row = line(wallet, "−0.5 BTC")
    expect(row).to_contain_text("Pending approval")
    expect(panel).to_contain_text("2.5 BTC")
    row.get_by_role("button", name="Cancel").click()
    wallet.get_by_role("dialog").get_by_role("button", name="Cancel withdrawal").click()
    expect(row).to_contain_text("Cancelled")
    made = owner.send("GET", "withdrawals")["withdrawals"]
    assert [(one["amount"], one["state"]) for one in made] == [("0.50000000", "cancelled")], json.dumps(made)


def test_a_transfer_has_a_visible_cause(wallet: Page, owner: Owner, venue: Venue, browser: Browser) -> None:
    other = venue.customer()
    for payer, payee, amount in ((other.name, owner.account, "7"), (owner.account, other.name, "2")):
        venue.change("transfers", {
            "from": payer, "to": payee, "asset": "USDT", "amount": amount, "id": f"gift-{amount}"})
    by_key = Desk(browser.new_context().new_page(), venue.url).open().log_in(other, "999,995.00").page
    by_key.evaluate("location.hash = 'wallet'")
    for page, amounts in ((wallet, ("+7", "−2")), (by_key, ("−7", "+2"))):
        for amount in amounts:
            expect(line(page, f"{amount} USDT")).to_contain_text(re.compile(f"Transfer.*gift-{amount[1]}"))
    by_key.context.close()
    console = Console(browser, venue.cluster).with_token(venue.cluster.token)
    console.page.evaluate(f"location.hash = 'customers/{owner.account}'")
    expect(console.row("movements", "gift-7")).to_contain_text(f"Transfer from {other.name}")
    expect(console.row("movements", "gift-2")).to_contain_text(f"Transfer to {other.name}")
    expect(console.row("movements", "ada-BTC")).to_contain_text("Booked by hand")
    with console.page.expect_download() as download:
        console.press("Download statement", console.page)
    assert re.search("transfer,USDT,7.*gift-7", download.value.path().read_text())
    console.close()
    venue.change("transfers", {"from": owner.account, "to": other.name, "asset": "USDT", "amount": "5", "id": "rest"})


def test_a_deposit_is_seen_and_credited(wallet: Page, owner: Owner, venue: Venue) -> None:
    wallet.get_by_role("button", name="Deposit BTC").click()
    panel = wallet.get_by_label("Deposit and withdraw", exact=True).first
    address = panel.locator("code").inner_text()
    assert address == owner.send("GET", "deposits/address?asset=BTC")["address"]
    expect(panel.get_by_role("img", name="QR code of the deposit address")).to_be_visible()
    expect(panel).to_contain_text("2 confirmations")
    held = wallet.locator(".wallet-balances tbody tr", has_text="BTC").locator("td").nth(1)
    before = float(held.inner_text().replace(",", ""))
    found = {"network": "BTC", "txId": "9ab0c0ffee", "output": 1, "address": address, "asset": "BTC", "amount": "0.125"}
    for confirmations, said in ((1, "1/2 confirmations"), (2, "Credited")):
        venue.change("custody/deposits", {**found, "confirmations": confirmations})
        expect(line(wallet, "+0.125 BTC")).to_contain_text(said)
    until(30, "the balance stays", lambda: float(held.inner_text().replace(",", "")) == before + 0.125 or None)
    expect(wallet.locator(".allocation li")).to_have_text("BTC 100.0 %")


def test_an_address_is_entered_and_its_name_stays_text(wallet: Page, owner: Owner) -> None:
    wallet.get_by_role("tab", name="Addresses").click()
    wallet.get_by_role("button", name="Add address").last.click()
    dialog = wallet.get_by_role("dialog")
    dialog.get_by_label("Address").fill("no address")
    dialog.get_by_label("Label").fill("<b>mine</b>")
    dialog.get_by_label("Authenticator code").fill(owner.app.code())
    dialog.get_by_role("button", name="Add").click()
    expect(dialog.locator(".wrong").first).not_to_be_empty()
    dialog.get_by_label("Address").fill(f" {COLD.replace('q', 'p')}\n")
    dialog.get_by_label("Authenticator code").fill(owner.app.code())
    dialog.get_by_role("button", name="Add").click()
    entered = wallet.locator(".payee", has_text="<b>mine</b>")
    expect(entered).to_contain_text(COLD.replace("q", "p"))
    entered.get_by_role("button", name="Delete").click()
    wallet.get_by_role("dialog").get_by_role("button", name="Delete").click()
    expect(entered).to_have_count(0)


def test_a_statement_is_a_table_of_every_change(wallet: Page) -> None:
    wallet.get_by_role("button", name="Statement").click()
    with wallet.expect_download() as download:
        wallet.get_by_role("dialog").get_by_role("button", name="Download").click()
    table = download.value.path().read_text("utf-8-sig")
    assert table.startswith("time,kind,asset,in,out,") and ",deposit,BTC,10.00000000," in table
    assert download.value.suggested_filename.startswith("statement-20")
    wallet.get_by_role("button", name="Statement").click()
    wallet.get_by_role("dialog").get_by_label("Format").select_option("koinly")
    with wallet.expect_download() as download:
        wallet.get_by_role("dialog").get_by_role("button", name="Download").click()
    table = download.value.path().read_text("utf-8-sig")
    assert table.startswith("Date,Sent Amount,") and " UTC,,,10.00000000,BTC," in table


def test_dust_is_shown_and_given_up_to_close_an_account(desk: Desk, venue: Venue, owner: Owner) -> None:
    from browser import PASSWORD

    leaver = Owner(venue.cluster, "leaver", venue.clock, BTC="0.00000917")
    log_in(desk.page, leaver)
    desk.page.evaluate("location.hash = 'settings'")
    desk.page.get_by_role("button", name="Close account").click()
    dialog = desk.page.get_by_role("dialog")
    expect(dialog).to_contain_text("neither sold nor withdrawn: 0.00000917 BTC")
    dialog.get_by_label("I give up these balances").check()
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    dialog.get_by_label("Authenticator code").fill(leaver.app.code())
    picture(desk.page, "person-dust")
    desk.answer()
    assert venue.cluster.admin("GET", f"/admin/v1/people/{leaver.name}")["state"] == "closed"


def test_what_operators_close_is_closed(wallet: Page, venue: Venue, browser: Browser) -> None:
    console = browser.new_page()
    console.goto(f"http://127.0.0.1:{venue.cluster.admin_ports[0]}/#settings")
    console.get_by_label("Admin token").fill(venue.cluster.token)
    console.get_by_role("button", name="Log in").click()
    for verb in ("Close", "Open"):
        console.get_by_role("button", name=f"{verb} withdrawals: BTC, BTC").click()
        console.get_by_role("dialog").get_by_role("button", name=verb).click()
        expect(console.get_by_role("dialog")).to_have_count(0)
        venue.cluster.wait_level()
        wallet.evaluate("location.hash = 'trade'")
        wallet.evaluate("location.hash = 'wallet'")
        closed = wallet.get_by_text("BTC withdrawals are suspended.")
        expect(closed).to_be_visible() if verb == "Close" else expect(closed).to_be_hidden()
    console.close()


@pytest.mark.parametrize("theme", ["dark", "light"])
def test_nobody_is_shut_out_of_wallet_and_settings(
    browser: Browser, venue: Venue, cookie: StorageState, theme: str
) -> None:
    from axe_playwright_python.sync_playwright import Axe

    context = browser.new_context(color_scheme=theme, bypass_csp=True, storage_state=cookie)
    page = Desk(context.new_page(), venue.url).open().page
    findings = []
    # What comes last of each.
    marks = {"wallet": ".allocation li", "deposit": ".transfer-address code", "addresses": ".payee",
             "settings": ".settings-line:has-text('ada@example.com')"}
    for name, mark in marks.items():
        if name in ("wallet", "settings"):
            page.evaluate(f"location.hash = '{name}'")
        else:
            page.get_by_role("tab", name=name.capitalize()).click()
        expect(page.locator(mark).first).to_be_visible()
        for width in WIDTHS:
            resize(page, width)
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} {width} scrolls sideways"
            assert page.locator(".movements").evaluate("(one) => one.scrollWidth <= one.clientWidth"), f"{name} {width}"
            picture(page, f"person-{name}-{width}-{theme}", full_page=True)
            found = Axe().run(page).response["violations"]
            findings += [f"{name} {width}: {one['id']}: {node['html'][:150]}" for one in found for node in one["nodes"]]
    context.close()
    assert not findings, "\n".join(findings)


@pytest.fixture(scope="module")
def no_litecoin_addresses(venue: Venue, owner: Owner) -> None:
    venue.change("assets", {"name": "LTC"})
    venue.change("networks", {
        "asset": "LTC", "network": "LTC", "deposits": True, "default": True, "confirmations": 2,
        "addressPattern": "ltc1[a-z0-9]{20,60}", "creditMax": "1000", "networkFeeMax": "1"})
    venue.cluster.wait_shown()


@pytest.mark.usefixtures("no_litecoin_addresses")
@pytest.mark.parametrize("order", [("LTC", "BTC"), ("BTC", "LTC")], ids="-".join)
def test_a_late_rejection_for_another_asset_does_not_hide_the_deposit_address(
    wallet: Page, owner: Owner, order: tuple[str, str]
) -> None:
    panel = wallet.locator(".transfer-form:visible")
    wallet.get_by_role("tab", name="Deposit").click()
    panel.get_by_label("Asset").select_option("LTC")
    expect(panel.get_by_role("alert")).to_contain_text("No deposit address is available.")
    panel.get_by_label("Asset").select_option("BTC")
    expect(panel.locator("code")).to_have_count(1)

    held = {}
    wallet.route("**/deposits/address?*", lambda route: held.setdefault(route.request.url[-3:], route))
    for asset in ("LTC", "BTC"):
        panel.get_by_label("Asset").select_option(asset)
    # Playwright runs route handlers only during one of its calls.
    until(30, "the page did not request both addresses", lambda: wallet.title() and len(held) == 2)
    for asset in order:
        held[asset].continue_()
        held[asset].request.response().finished()
        # The page has handled the response by the time that another request returns.
        wallet.evaluate("fetch('/api/v3/ping').then(() => {})")
    expect(panel.locator("code")).to_have_text(owner.send("GET", "deposits/address?asset=BTC")["address"])
    expect(panel.get_by_role("alert")).to_have_count(0)


def test_who_logs_in_next_sees_nothing_of_who_was_there_before(wallet: Page, owner: Owner, venue: Venue) -> None:
    wallet.get_by_role("button", name="Deposit BTC").click()
    panel = wallet.get_by_label("Deposit and withdraw", exact=True).first
    address = panel.locator("code").inner_text()
    # Its answer takes the cookie away, whoever's it is by then.
    with wallet.expect_response("**/castle/v1/logout"):
        wallet.get_by_role("button", name="Log out").click()
    expect(panel).to_be_hidden()
    log_in(wallet, Owner(venue.cluster, "ben", venue.clock))
    expect(panel.locator("code")).to_have_count(1)
    expect(panel.locator("code")).not_to_have_text(address)
    expect(wallet.get_by_role("table", name="Deposits, withdrawals and transfers").locator("tbody tr")).to_have_count(1)
