"""An operator finishes a restore in the console, while the site tells customers that the exchange is closed."""

from console import Console
from playwright.sync_api import expect
from restorable import Restorable
from test_bank import IBAN
from test_retail import look


def test_the_console_lists_and_confirms_the_steps_after_a_restore(browser, context):
    with Restorable() as cluster:
        bank = {"asset": "USDT", "network": "SEPA"}
        cluster.post("networks", **bank, addressFormat="iban", withdrawals=True, sharedAddress=IBAN, creditMax="1000")
        cluster.customer("anna", USDT=100)
        cluster.post("withdrawals/request", **bank, account="anna", amount="30", fee="0", address=IBAN, id="out")
        cluster.post("withdrawals/approve", id="out")
        cluster.save()
        cluster.lose_everything_later("restore", "--closed")
        site = context.new_page()
        site.goto(f"http://localhost:{cluster.client_ports[0]}/")
        expect(site.locator("body")).to_contain_text("closed for maintenance")
        look(site, "restore-closed")

        console = Console(browser, cluster).with_token(cluster.token)
        panel = console.page.locator("main .restore")
        expect(panel).to_contain_text("The last kept log entry is")
        look(console.page, "restore-steps")
        console.go("Reviews")
        expect(console.row("payments", "anna")).to_contain_text("Held after a restore")
        console.go("Overview")
        console.press("Open the exchange", panel)
        console.submit("Open the exchange")
        expect(console.dialog).to_contain_text("restore confirm access")
        console.page.keyboard.press("Escape")
        for text in ("Locks", "on SEPA", "without a network"):
            console.press("Confirm", console.row("restore", text))
            console.confirm("Confirm")
            expect(console.row("restore", text)).to_have_count(0)
        console.press("Open the exchange", panel)
        console.confirm("Open the exchange")
        expect(panel).to_be_hidden()
        expect(console.page.locator("main")).to_contain_text("Opened the restored exchange")
        expect(site.locator("body")).not_to_contain_text("closed for maintenance")
        console.close()
