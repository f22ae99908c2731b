"""The proof of liabilities in the browser: the public page, and the check in the wallet."""

import json
import subprocess
import sys
from collections.abc import Iterator

import pytest
from axe_playwright_python.sync_playwright import Axe
from castle import Cluster
from desk import PAINTED, WIDTHS, Desk, Venue, picture, resize
from money import COLD, Owner, open_money
from playwright.sync_api import Browser, Route, expect
from test_exctl import ok


@pytest.fixture(scope="module")
def venue(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Venue]:
    published = tmp_path_factory.mktemp("reserves") / "proof"
    with Cluster(nodes=1, extra=["--reserves-file", str(published)]) as cluster:
        cluster.published = published
        yield Venue(cluster, cluster.client_ports[0])


def test_a_customer_verifies_both_accounts_and_a_forged_path_fails(browser: Browser, venue: Venue, tmp_path) -> None:
    cluster = venue.cluster
    open_money(cluster)
    owner = Owner(cluster, "ada", BTC=10, USDT=250)
    venue.change("accounts", {"name": "desk", "parent": owner.account})
    venue.change("transfers", {"from": owner.account, "to": "desk", "asset": "BTC", "amount": "1.5", "id": "t"})
    venue.change("custody/holdings", {"asset": "BTC", "amount": "1009.9"})
    context = browser.new_context(viewport={"width": 1440, "height": 900}, color_scheme="dark")
    desk = Desk(context.new_page(), venue.url)
    page = desk.page
    page.goto(f"{venue.url}#reserves")
    expect(page.locator(".reserves")).to_contain_text("has not published a proof")

    ok(cluster, "reserves", "build", "--file", str(cluster.published), "--block-height", "BTC=870000",
       "--wallet-address", f"BTC={COLD}")
    page.evaluate("location.hash = 'wallet'")
    page.get_by_role("link", name="Proof of liabilities").click()
    expect(page.locator(".reserves tbody tr", has_text="BTC")).to_contain_text("1,009.90099.99%")
    expect(page.locator(".reserves tbody tr", has_text="USDT")).to_contain_text("Not reported")
    expect(page.locator(".reserves")).to_contain_text("What this proof does not show")
    expect(page.locator(".reserves")).to_contain_text(f"BTC at block 870000{COLD}")

    def save(name: str) -> str:
        with page.expect_download() as download:
            page.get_by_text(name, exact=True).click()
        download.value.save_as(tmp_path / download.value.suggested_filename)
        return download.value.suggested_filename

    def inspect(name: str) -> None:
        for width in reversed(WIDTHS):
            resize(page, width)
            assert page.evaluate("document.documentElement.scrollWidth") <= width
            for theme in ("light", "dark"):
                page.emulate_media(color_scheme=theme)
                page.evaluate(PAINTED)
                picture(page, f"{name}-{width}-{theme}", full_page=True)
        assert not Axe().run(page).response["violations"]

    files = [save("Download the script"), save("Download the summary")]
    inspect("reserves")

    context.add_cookies([{"name": name, "value": value, "url": venue.url} for name, value in owner.cookies.items()])
    page.evaluate("localStorage.setItem('castle.choices', JSON.stringify({ isPerson: true }))")
    page.get_by_role("link", name="Open the wallet").click()
    page.reload()
    panel = page.locator(".inclusion")
    panel.get_by_role("button", name="Verify my balances").click()
    expect(panel).to_contain_text("Verified in this browser")
    expect(panel.locator("tbody tr")).to_have_text(["BTC8.5", "USDT250"])
    inspect("inclusion")
    files.append(save("Download my proof"))
    done = subprocess.run([sys.executable, *files], cwd=tmp_path, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0 and "BTC 8.50000000" in done.stdout, done.stderr
    panel.get_by_label("Account").select_option(label="desk")
    expect(panel.locator("tbody tr")).to_have_text(["BTC1.5"])

    # The main account's valid proof is served for the sub-account.
    page.route("**/reserves/proof*", lambda route: route.fulfill(path=tmp_path / files[-1]))
    panel.get_by_role("button", name="Verify my balances").click()
    expect(panel.locator(".sell")).to_contain_text("belongs to another account")
    expect(panel.locator("table")).to_have_count(0)
    page.unroute("**/reserves/proof*")

    # Another account's valid proof is served for the main account.
    panel.get_by_role("button", name="Verify my balances").click()
    expect(panel.locator("tbody tr")).to_have_text(["BTC1.5"])
    with page.expect_download() as download:
        panel.get_by_text("Download my proof", exact=True).click()
    download.value.save_as(tmp_path / "desk.json")
    page.route("**/reserves/proof*", lambda route: route.fulfill(path=tmp_path / "desk.json"))
    panel.get_by_label("Account").select_option(label="This account")
    expect(panel.locator(".sell")).to_contain_text("belongs to another account")
    expect(panel.locator("table")).to_have_count(0)

    forgeries = {
        "does not lead to the published root": lambda leaves: leaves[0].update(amount="2"),
        "negative": lambda leaves: leaves[0]["path"][0].update(sum="-1"),
        "overflows": lambda leaves: [one.update(sum="92233720368.54775807") for one in leaves[0]["path"]],
        "counted twice": lambda leaves: leaves.append(leaves[0])}
    for problem, forge in forgeries.items():
        forged = json.loads((tmp_path / files[-1]).read_text())
        forge(forged["assets"][0]["leaves"])

        def respond(route: Route, _request: object, body: dict = forged) -> None:
            route.fulfill(json=body)

        page.route("**/reserves/proof*", respond)
        panel.get_by_role("button", name="Verify my balances").click()
        expect(panel.locator(".sell")).to_contain_text(problem)
        expect(panel.locator("table")).to_have_count(0)
    assert not desk.complaints and not desk.elsewhere
    context.close()
