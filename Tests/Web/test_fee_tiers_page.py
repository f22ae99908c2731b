"""Fee tiers in the browser: an operator sets them in the console, and a customer sees their tier."""

import time

from axe_playwright_python.sync_playwright import Axe
from castle import ROOT, Cluster
from desk import Desk, Venue, picture, resize
from playwright.sync_api import Browser, expect
from test_console import Console


def set_tiers(console: Console, cluster: Cluster) -> None:
    console.go("Markets")
    console.press("Edit tiers", console.page)
    console.dialog.get_by_label("Count volume in").select_option("USDT")
    console.fill(Tier_1_minimum_volume="0", Tier_1_taker_fee="0,1", Tier_1_maker_fee="0.1 %",
                 Tier_2_minimum_volume="1 000 000", Tier_2_maker_rebate="0.01")
    console.page.keyboard.press("Enter")
    expect(console.dialog.locator(".effect")).to_contain_text("Tier 2 needs a minimum volume and a taker fee.")
    console.press("Back")
    console.fill(Tier_2_taker_fee="0.08")
    picture(console.page, "fee-tiers-form")
    console.page.keyboard.press("Enter")
    expect(console.dialog.locator(".effect")).to_contain_text("keeps at least 7 USDT of a trade of 10,000 USDT")
    assert cluster.admin("GET", "/admin/v1/fee-tiers")["tiers"] == []
    console.confirm("Save tiers")
    expect(console.row("fee-tiers", "Tier 2")).to_contain_text("≥ 1,000,000 USDT0.01 % rebate0.08 %")
    assert not Axe().run(console.page).response["violations"]
    expect(console.row("markets", "BTC/USDT")).to_contain_text("By tier")
    console.press("Fees", console.row("markets", "BTC/USDT"))
    expect(console.dialog).to_contain_text("Fee tiers override this market's fees.")
    console.page.keyboard.press("Escape")


def follow_new_tiers(desk: Desk, cluster: Cluster) -> None:
    """The page shows a new fee without any input, and the old one again at the next input."""
    tiers = [{name: tier[name] for name in ("volume", "maker", "taker")}
             for tier in cluster.admin("GET", "/admin/v1/fee-tiers")["tiers"]]
    desk.field("Amount", "0.01")
    ticket = desk.page.locator(".ticket")
    expect(ticket).to_contain_text("0.00001000 BTC")
    time.sleep(4)  # Longer than the pause between two requests on input.
    cluster.admin("POST", "/admin/v1/fee-tiers", {"asset": "USDT", "tiers": [{**tiers[0], "taker": "0.004"}]})
    expect(ticket).to_contain_text("0.00004000 BTC")
    cluster.admin("POST", "/admin/v1/fee-tiers", {"asset": "USDT", "tiers": tiers})
    desk.field("Amount", "0.02")
    expect(ticket).to_contain_text("0.00002000 BTC", timeout=10_000)


def test_an_operator_sets_tiers_and_a_customer_sees_the_next_one(browser: Browser) -> None:
    with Cluster(nodes=1, extra=["--web-vendor-dir", str(ROOT / ".build" / "web-vendor")]) as cluster:
        venue = Venue(cluster, cluster.client_ports[0])
        console = Console(browser, cluster).with_token(cluster.token)
        set_tiers(console, cluster)

        taker = venue.customer()
        taker.order("BTCUSDT", "BUY", price="60010", quantity="0.1")
        context = browser.new_context(viewport={"width": 1440, "height": 900})
        visitor = context.new_page()
        visitor.goto(f"{venue.url}#fees")
        expect(visitor.locator(".fees .fee-tiers tbody tr").last).to_contain_text("0.01 % rebate")
        visitor.close()
        desk = Desk(context.new_page(), venue.url).open().log_in(taker, "993,999.00")
        follow_new_tiers(desk, cluster)
        desk.page.evaluate("location.hash = 'wallet'")
        panel = desk.page.locator(".wallet .fee-tiers")
        expect(panel).to_contain_text("Your tierTier 1")
        expect(panel).to_contain_text("Trade 993,999 USDT more today to reach tier 2 tomorrow.")
        expect(panel.locator("tbody tr").last).to_contain_text("0.01 % rebate")
        for width in (390, 1440):
            resize(desk.page, width)
            assert desk.page.evaluate("document.documentElement.scrollWidth") <= width
            picture(panel, f"fee-tiers-{width}")
        assert not Axe().run(desk.page).response["violations"]
        assert not desk.complaints, desk.complaints
        context.close()

        console.page.evaluate(f"location.hash = 'customers/{taker.name}/trading'")
        expect(console.page.locator("main .fee-tier")).to_contain_text("6,001 USDT")
        console.go("Markets")
        console.press("Remove tiers", console.page)
        console.confirm("Remove tiers")
        expect(console.page.locator("main .fee-tiers")).to_contain_text("No fee tiers.")
        console.close()
