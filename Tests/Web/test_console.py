"""A day's work in the operator console, done in Chromium alone, and a picture of each of its views."""

import csv
import io
import subprocess
from collections.abc import Iterator

import pytest
from axe_playwright_python.sync_playwright import Axe
from browser import PASSWORD as CUSTOMER_PASSWORD
from browser import Browser as CustomerBrowser
from castle import BUILD, Cluster, Refused, exchange, until
from console import Console
from desk import ALL_PICTURES, PAINTED, picture, resize
from money import COLD, open_money
from people import App, Clock, Operator
from playwright.sync_api import Browser, expect

EMAIL, NAME = "ada@example.com", "<b>Ada</b> \u202eLovelace"
CUT_TABLES = "[...document.querySelectorAll('.list-scroll')].some((box) => box.scrollWidth > box.clientWidth)"


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    """Three nodes with a trade, open orders, held deposits and deposits without a valid tag."""
    with Cluster() as cluster:
        def post(path: str, **body):
            return cluster.admin("POST", f"/admin/v1/{path}", body)

        maker, taker = (cluster.customer(name, BTC=10, ETH=10, USDT=500_000) for name in ("maker", "taker"))
        for price in ("59990", "59980", "59970"):
            maker.order("BTCUSDT", "BUY", price=price, quantity="1")
        taker.order("BTCUSDT", "SELL", price="59990", quantity="0.25")
        open_money(cluster)
        post("policy", signUp="approval")
        post("networks", asset="ETH", network="ETH", deposits=True, withdrawals=True, sharedAddress="shared",
             creditMax="5", confirmations=1, tagPattern="C[0-9]+", networkFeeMax="1", addressPattern=".+")
        tag = cluster.admin("GET", "/admin/v1/customers/taker")["addresses"][0]["tag"]
        for digit, amount in (("a", "7"), ("b", "8"), ("c", "9")):
            post("custody/deposits", network="ETH", txId=digit * 64, address="shared", tag=tag, asset="ETH",
                 amount=amount, confirmations=3)
        for digit, wrong in (("e", "<i>memo</i>;=1+1"), ("f", ""), ("0", "")):
            with pytest.raises(Refused):
                post("custody/deposits", network="ETH", txId=digit * 64, address="shared", tag=wrong, asset="ETH",
                     amount="0.25", confirmations=3)
        post("custody/holdings", asset="BTC", amount="21", network="BTC", wallet="cold")
        yield cluster


@pytest.fixture
def console(browser: Browser, cluster: Cluster) -> Iterator[Console]:
    one = Console(browser, cluster).with_token(cluster.token)
    yield one
    one.close()


def sign_up(cluster: Cluster, email: str) -> CustomerBrowser:
    customer = CustomerBrowser(cluster)
    customer.send("POST", "signup", {"name": email, "password": CUSTOMER_PASSWORD})
    customer.login(email, CUSTOMER_PASSWORD)
    return customer


def withdraw(cluster: Cluster, customer: CustomerBrowser, account: str, amount: str) -> None:
    """Funds the customer, who then withdraws for the first time."""
    cluster.admin("POST", "/admin/v1/deposits", {"account": account, "asset": "BTC", "amount": "3", "id": account})
    payee = customer.send("POST", "payees", {"asset": "BTC", "address": COLD, "password": CUSTOMER_PASSWORD})
    setup = customer.send("POST", "factor", {"password": CUSTOMER_PASSWORD})
    app = App(setup["secret"])
    customer.send("POST", "factor/confirm", {"setup": setup["setup"], "code": app.code()})
    customer.send("POST", "withdrawals", {"payee": payee["number"], "amount": amount, "code": app.code()})


def list_market(console: Console) -> None:
    console.go("Markets")
    console.press("List asset", console.page)
    console.fill(Ticker=" dot\n")
    console.press("Review")
    console.confirm("List asset")
    console.press("List market", console.page)
    console.fill(Tick_size="0", Step_size="1,234", Taker_fee="0,2 %", Slippage_limit="2,5 %")
    console.press("Review")
    expect(console.dialog.locator(".control", has_text="Step size")).to_contain_text("Write either 1234 or 1.234.")
    console.fill(Step_size="0,01")
    console.press("Review")
    console.press("List market")
    # The node's error appears beside its field, and the other fields keep their text.
    expect(console.dialog.locator(".control", has_text="Tick size")).to_contain_text("Tick size must be above 0.")
    expect(console.dialog.get_by_label("Taker fee")).to_have_value("0,2 %")
    console.fill(Tick_size="0.001 usdt")
    console.press("Review")
    expect(console.dialog).to_contain_text("DOTUSDT appears to customers as halted.")
    console.confirm("List market")
    expect(console.row("markets", "DOT/USDT")).to_contain_text("Halted2.5 %")


def test_two_operators_run_the_venue_while_a_node_dies(browser: Browser, cluster: Cluster, tmp_path) -> None:
    def admin(path: str):
        return cluster.admin("GET", f"/admin/v1/{path}")

    def operator(name: str, *roles: str) -> Operator:
        invited = cluster.admin("POST", "/admin/v1/people", {"name": name, "roles": roles})
        return Operator(cluster, name, invited["link"])

    operators = operator("maria", "admin", "risk"), operator("jonas", "admin", "treasury")
    cluster.admin("POST", "/admin/v1/policy", {"others": 1})
    ada = sign_up(cluster, EMAIL)
    ada.send("PUT", "profile", {"name": NAME})
    account = admin(f"people/{EMAIL}")["account"]
    maria, jonas = (Console(browser, cluster, node).as_operator(one) for node, one in enumerate(operators))

    list_market(maria)
    maria.press("Fees", maria.row("markets", "DOT/USDT"))
    maria.fill(Maker_fee="0.05")
    maria.press("Review")
    expect(maria.dialog).to_contain_text("0.1 % → 0.05 %")
    maria.confirm("Save", code=True)
    expect(maria.page.locator(".toast")).to_contain_text("Proposal")
    assert admin("symbols/DOTUSDT")["commissions"] == []
    jonas.go("Reviews")
    jonas.press("Approve", jonas.row("proposals", "maria"))
    jonas.confirm("Approve", code=True)
    jonas.go("Markets")
    expect(jonas.row("markets", "DOT/USDT")).to_contain_text("0.05 %0.2 %")
    jonas.press("Resume", jonas.row("markets", "DOT/USDT"))
    jonas.confirm("Resume")
    assert admin("symbols/DOTUSDT")["status"] == "TRADING"

    maria.go("Customers")
    expect(maria.page.locator("nav a", has_text="Customers").locator(".count")).to_have_text("1")
    maria.press("Approve", maria.row("signups", account))
    maria.confirm("Approve", code=True)
    expect(maria.page.locator(".signups")).to_contain_text("No pending sign-ups.")
    withdraw(cluster, ada, account, "0.5")

    # The leader dies, and neither operator's console is served by it.
    if cluster.leader() != 2:
        cluster.admin("POST", "/admin/v1/leader/transfer", {"to": 3})
    until(30, "node 3 does not lead", lambda: cluster.leader() == 2)
    cluster.kill(2)
    jonas.page.reload()
    jonas.go("Overview")
    expect(jonas.page.locator(".health")).to_contain_text("No response from node 3")
    expect(jonas.page.locator(".nodes")).to_contain_text("Leader")

    jonas.go("Reviews")
    jonas.press("Review", jonas.row("withdrawals", account))
    for text in (COLD, "First withdrawal", f"Credited 3 BTC to {account} manually.", "Never"):
        expect(jonas.dialog).to_contain_text(text)
    jonas.confirm("Approve", code=True)
    expect(jonas.page.locator(".toast")).to_have_text("Approved the withdrawal of 0.5 BTC.")
    assert [one["state"] for one in admin(f"withdrawals?account={account}")["withdrawals"]] == ["approved"]

    maria.search(f" {COLD.upper()}\n")
    maria.row("customers", "Address").get_by_role("link", name=account).click()
    maria.page.get_by_role("tab", name="Funding").click()
    expect(maria.row("sent", COLD)).to_contain_text("0.5 BTC")
    maria.press("Show personal data", maria.page)
    maria.confirm("Show personal data")
    expect(maria.page.locator(".customer")).to_contain_text("<b>Ada</b> \\u202eLovelace")
    maria.press("Set level", maria.page)
    maria.dialog.get_by_label("Verification level").select_option("2")
    maria.press("Review")
    expect(maria.dialog).to_contain_text("from 0 to 2, with no expiry. This level allows no withdrawals.")
    maria.confirm("Set level")
    maria.press("Reset 2FA", maria.page)
    maria.confirm("Reset 2FA", code=True)
    assert admin(f"people/{EMAIL}")["level"] == 2
    assert f"person={account}" in admin("proposals")["proposals"][0]["named"]
    maria.press("Lock", maria.page)
    maria.fill(Reason='=1+1,"odd" case')
    maria.confirm("Lock")
    expect(maria.page.locator(".customer")).to_contain_text("Locked")
    assert ada.refusal("GET", "me") == "login"

    maria.go("Audit")
    maria.page.get_by_label("User").fill(EMAIL)
    with maria.page.expect_download() as table:
        maria.press("Export CSV", maria.page)
    rows = list(csv.DictReader(io.StringIO(table.value.path().read_text(encoding="utf-8-sig"))))
    assert {row["Concerns"] for row in rows} == {account}
    assert ("jonas", "withdrawal.approved") in [(row["By"], row["Action"]) for row in rows]
    assert [row["By"] for row in rows if '=1+1,"odd"%20case' in row["Details"]] == ["maria"]
    with maria.page.expect_download() as chain:
        maria.press("Export verifiable log", maria.page)
    chain.value.save_as(tmp_path / "audit.jsonl")
    assert '"action":"symbol.add"' in (tmp_path / "audit.jsonl").read_text()
    subprocess.run([BUILD / "exctl", "audit", "verify", tmp_path / "audit.jsonl"], check=True)

    # After an expired session, the form comes back with its text.
    maria.go("Markets")
    maria.press("List asset", maria.page)
    maria.fill(Ticker="KEPT")
    cluster.admin("POST", "/admin/v1/people/maria/end-sessions", {})
    expect(maria.page.get_by_role("alert")).to_contain_text("Your session has ended.")
    expect(maria.as_operator(operators[0]).dialog.get_by_label("Ticker")).to_have_value("KEPT")
    cluster.admin("POST", "/admin/v1/policy", {"others": 0})
    cluster.serve(2)
    maria.close()
    jonas.close()


def test_a_reload_keeps_the_login_and_no_script_can_read_the_token(console: Console, cluster: Cluster) -> None:
    page = console.page
    page.reload()
    expect(page.locator(".nodes tbody tr")).to_have_count(3)
    assert cluster.token not in page.evaluate("JSON.stringify([localStorage, sessionStorage])")
    assert page.evaluate("document.cookie") == ""
    assert [(one["httpOnly"], one["sameSite"]) for one in console.context.cookies()] == [(True, "Strict")]
    other = console.context.new_page()
    other.goto(page.url)
    expect(other.get_by_label("Admin token")).to_be_visible()
    page.bring_to_front()
    cookie = console.context.cookies()[0]
    copy = {"Authorization": "Ticket " + page.evaluate("sessionStorage.getItem('castle.console')"),
            "Cookie": f"{cookie['name']}={cookie['value']}"}

    def status_of_copy() -> int:
        return exchange(cluster.admin_ports[1], "GET", "/admin/v1/whoami", b"", copy)[0]

    assert status_of_copy() == 200
    console.press("Log out", page)
    expect(page.get_by_label("Admin token")).to_be_visible()
    until(30, "a copy of the ticket works on another node", lambda: status_of_copy() == 401)
    assert console.context.cookies() == []


def test_an_unattended_console_logs_out(browser: Browser) -> None:
    venue = Cluster(nodes=1)
    clock = Clock(venue)
    with venue.environment(clock.variables), venue:
        link = venue.admin("POST", "/admin/v1/people", {"name": "ida", "roles": ["admin"]})["link"]
        operator = Operator(venue, "ida", link, clock=clock)
        attended, unattended = (Console(browser, venue).as_operator(operator) for _ in range(2))
        # Only the exchange's time passes, so the node must end the session.
        unattended.page.wait_for_timeout(2000)
        for _ in range(2):
            clock.move(8 * 60)
            with attended.page.expect_response(lambda response: "x-castle-active" in response.request.headers):
                attended.page.keyboard.press("Shift")
            unattended.page.wait_for_timeout(1500)
        expect(unattended.page.get_by_role("button", name="Log in")).to_be_visible()
        expect(attended.page.get_by_role("button", name="Log out")).to_be_visible()

        # The admin token has no session, so the page ends its login.
        by_token = Console(browser, venue).with_token(venue.token)
        by_token.page.clock.install()
        by_token.page.clock.fast_forward("15:01")
        expect(by_token.page.get_by_role("button", name="Log in")).to_be_visible()
        for console in attended, unattended, by_token:
            console.close()


def test_a_failed_logout_can_be_retried(console: Console) -> None:
    page = console.page
    failure = {"error": "not executed: the cluster has no leader"}
    page.route("**/tickets/end", lambda route: route.fulfill(status=503, json=failure), times=1)
    console.press("Log out", page)
    expect(console.dialog).to_contain_text("Not executed: the cluster has no leader.")
    console.press("Try again")
    expect(page.get_by_label("Admin token")).to_be_visible()
    expect(page.get_by_text("this browser only")).to_have_count(0)
    assert console.context.cookies() == []


def test_the_console_opens_and_logs_out_without_a_quorum(browser: Browser) -> None:
    with Cluster() as cluster:
        cluster.kill(1)
        cluster.kill(2)
        console = Console(browser, cluster).with_token(cluster.token)
        page = console.page
        expect(page.locator(".nodes tbody tr")).to_have_count(3, timeout=30_000)
        console.press("Log out", page)
        expect(console.dialog).to_contain_text("The logout was not confirmed", timeout=30_000)
        console.press("Log out here only")
        expect(page.get_by_role("alert")).to_contain_text("logged out of this browser only", timeout=30_000)
        assert page.evaluate("sessionStorage.length") == 0
        console.close()


def test_removing_an_operator_lists_the_credentials_that_they_created(browser: Browser) -> None:
    with Cluster() as cluster:
        link = cluster.admin("POST", "/admin/v1/people", {"name": "leaver", "roles": ["admin"]})["link"]
        key = Operator(cluster, "leaver", link).login().proven("accounts", {"name": "desk"})["apiKey"]
        cluster.admin("POST", "/admin/v1/people/leaver/lock", {})
        console = Console(browser, cluster).with_token(cluster.token)
        console.go("Operators")
        console.press("Remove", console.page.locator("main tr", has_text="leaver"))
        console.press("Remove")
        listed = console.page.get_by_role("dialog", name="Credentials that still work")
        expect(listed.get_by_role("listitem")).to_have_text([f"The API key {key[:8]}… of desk"])
        console.close()


def test_a_finding_of_a_connector_is_shown_and_dismissed(console: Console, cluster: Cluster) -> None:
    stolen = f"transaction {'e' * 64} paid <b>3</b> from the hot wallet, but is not in the journal"
    for name, text in [("theft", stolen), ("locked", "the wallet is locked")]:
        cluster.admin("POST", "/admin/v1/custody/findings", {
            "network": "BTC", "id": name, "text": text, "dismissible": name == "theft"})
    console.go("Finance")
    expect(console.row("findings", "is locked").get_by_role("button")).to_have_count(0)
    console.press("Dismiss", console.row("findings", stolen))
    console.confirm("Dismiss")
    expect(console.page.locator(".findings tbody tr")).to_have_count(1)
    console.go("Overview")
    expect(console.page.locator(".summary")).to_contain_text("Findings of connectors1")
    cluster.admin("POST", "/admin/v1/custody/findings/remove", {"network": "BTC", "id": "locked"})


def test_one_order_is_cancelled_and_a_delisting_expires_the_rest(console: Console, cluster: Cluster) -> None:
    seller = cluster.customer("seller", ETH=10)
    ids = [seller.order("ETHUSDT", "SELL", price=price, quantity="1")["orderId"] for price in ("3100", "3200", "3300")]
    console.go("Orders")
    console.press("Cancel", console.row("orders", "3,200"))
    console.confirm("Cancel order")
    assert [one["orderId"] for one in seller.get("/api/v3/openOrders")] == [ids[0], ids[2]]
    console.go("Markets")
    console.press("Delist", console.row("markets", "ETH/USDT"))
    expect(console.dialog).to_contain_text("2 orders of 1 customer")
    console.press("Review")
    console.confirm("Delist")
    expect(console.row("markets", "ETH/USDT")).to_contain_text("Delisted")
    assert seller.get("/api/v3/openOrders") == []


def test_deposits_are_released_returned_and_assigned(console: Console, cluster: Cluster) -> None:
    console.go("Reviews")
    console.press("Release", console.row("held", "7 ETH"))
    console.confirm("Release")
    console.press("Return", console.row("held", "8 ETH"))
    console.fill(Return_address=" the sender\n")
    console.press("Review")
    console.confirm("Return")
    expect(console.row("payments", "thesender")).to_contain_text("Waiting for a wallet")
    console.press("Assign", console.row("unassigned", "<i>memo</i>"))
    console.fill(Customer=" TAKER\n")
    console.press("Review")
    expect(console.dialog).to_contain_text("The amount is credited to taker.")
    console.confirm("Assign")
    console.press("Dismiss", console.row("unassigned", "ffffff"))
    console.fill(Reason="José’s refund – <i>sent</i>;=1+1")
    console.confirm("Dismiss")
    expect(console.page.locator(".unassigned tbody tr")).to_have_count(1)
    console.press("Assign an unlisted deposit", console.page)
    console.fill(Customer="nobody", Transaction="0x" + "D" * 64, Amount="1,5")
    console.press("Review")
    expect(console.dialog.locator(".control", has_text="Customer")).to_contain_text("No such account: nobody.")
    console.fill(Customer="taker")
    console.press("Review")
    console.confirm("Assign")
    console.search("a" * 64)
    console.row("customers", "Transaction").get_by_role("link", name="taker").click()
    expect(console.row("balances", "ETH")).to_contain_text("18.75")
    console.go("Audit")
    with console.page.expect_download() as table:
        console.press("Export CSV", console.page)
    exported = table.value.path().read_text(encoding="utf-8-sig")
    assert "José’s refund – <i>sent</i>;'=1+1" in exported


def test_settings_change_only_what_was_edited(console: Console, cluster: Cluster) -> None:
    before = [cluster.admin("GET", f"/admin/v1/{path}") for path in ("policy", "networks")]
    console.go("Settings")
    for place, label, value in (
        (console.page.locator(".policy"), "Hours", "48"), (console.row("networks", "BTC"), "Withdrawal_fee", "0,0002"),
        (console.row("allowances", "BTC"), "Level_2", "1 500"), (console.page.locator(".limits"), "Stop", "1,000"),
    ):
        console.press("Edit", place)
        console.fill(**{label: value})
        console.press("Review")
        expect(console.dialog.locator(".effect dt")).to_have_count(1)
        console.confirm("Save")
    before[0]["newAddressHours"], before[1]["networks"][0]["fee"] = 48, "0.00020000"
    assert [cluster.admin("GET", f"/admin/v1/{path}") for path in ("policy", "networks")] == before
    expect(console.row("allowances", "BTC")).to_contain_text("301,5000")
    assert cluster.admin("GET", "/admin/v1/settings")["limits"]["maxAlgoOrders"] == 1000
    cluster.admin("POST", "/admin/v1/policy", {"newAddressHours": 0})


def test_a_limit_of_zero_reads_as_no_limit(console: Console) -> None:
    console.go("Settings")
    console.press("Edit", console.row("networks", "BTC"))
    console.fill(Maximum_withdrawal="3")
    console.press("Review")
    expect(console.dialog).to_contain_text("No limit → 3 BTC")


def test_every_view_fits_and_is_accessible(browser: Browser, cluster: Cluster) -> None:
    grace = sign_up(cluster, "grace@example.com")
    sign_up(cluster, "waiting@example.org")
    cluster.admin("POST", "/admin/v1/people/grace@example.com/unlock", {})
    account = cluster.admin("GET", "/admin/v1/people/grace@example.com")["account"]
    withdraw(cluster, grace, account, "2")
    console = Console(browser, cluster, bypass_csp=True).with_token(cluster.token)
    page, findings = console.page, []
    looks = [(1440, "dark"), (768, "dark"), (390, "light")]
    if ALL_PICTURES:
        looks += [(390, "dark"), (768, "light"), (1440, "light")]

    def look(name: str) -> None:
        expect(page.get_by_text("Loading…").filter(visible=True)).to_have_count(0)
        for width, theme in looks:
            resize(page, width)
            page.emulate_media(color_scheme=theme)
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} {width} scrolls sideways"
            until(30, f"{name} {width} cuts off a table", lambda: not page.evaluate(CUT_TABLES))
            if (width, theme) in ((1440, "dark"), (390, "light")):
                page.evaluate(PAINTED)
                found = Axe().run(page).response["violations"]
                findings.extend(f"{name} {width} {one['id']}: {at['html']}" for one in found for at in one["nodes"])
            is_whole = not console.dialog.count()
            picture(page, f"console-{width}-{name}-{theme}", animations="disabled", full_page=is_whole)

    tabs = [f"customers/{account}/{tab}" for tab in ("balances", "trading", "funding", "access", "audit")]
    for name in ("overview", "customers", *tabs, "orders", "money", "people", "audit", "settings", "markets",
                 "reviews"):
        page.evaluate(f"async () => {{ location.hash = '{name}'; await new Promise((go) => onhashchange = go) }}")
        look(name.replace(f"s/{account}/", "-"))
    console.press("Review", console.row("withdrawals", account))
    look("review")
    page.keyboard.press("Escape")
    console.go("Settings")
    console.press("Edit", console.row("networks", "BTC"))
    console.fill(Withdrawal_fee="much")
    console.press("Review")
    look("form")
    console.close()
    assert not findings, "\n".join(findings)
