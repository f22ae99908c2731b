"""make run CHAIN=ethereum: a new customer deposits USDT, buys ETH and withdraws both."""

import json
import re
import subprocess
import time

import pytest
from browser import PASSWORD
from castle import free_ports, until
from desk import IS_FULL, Desk, plug_in_authenticator, review
from playwright.sync_api import expect
from test_demo import Demo, demo_ports
from test_money import line


@pytest.fixture
def start(tmp_path, monkeypatch):
    def run():
        runs.append(Demo(tmp_path, ports, command=("make", "-s", "run", "CHAIN=ethereum")))
        runs[-1].wait("Castle is ready.", seconds=180)
        return runs[-1]

    runs, ports = [], demo_ports()
    monkeypatch.setenv("CASTLE_CHAIN_PORT", str(free_ports(1)[0]))
    # A passkey needs a host name. Authenticator codes would make the test wait for each new one.
    monkeypatch.setenv("EXNODE_PUBLIC_URL", f"http://localhost:{ports[0]}")
    yield run
    for demo in runs:
        if demo.process.poll() is None:
            demo.stop()


@pytest.mark.skipif(not IS_FULL, reason="runs in make test-web")
def test_a_new_customer_deposits_usdt_buys_eth_and_withdraws_both(context, start):
    demo = start()
    desk = Desk(context.new_page(), f"http://localhost:{demo.ports[0]}/")
    page, dialog, panel = desk.page, desk.page.get_by_role("dialog"), desk.page.locator(".transfer-form:visible")
    plug_in_authenticator(page)

    def shell(command):
        return subprocess.check_output(["bash", "-ec", f". ./demo.env; {command}"], cwd=demo.folder, text=True).strip()

    def press(label):
        (dialog if dialog.count() else page).get_by_role("button", name=label, exact=True).first.click()

    def is_covered():
        return re.findall(r"^(ETH|USDT) .* UTC +covered$", shell("exctl report totals"), re.M) == ["ETH", "USDT"]

    page.goto(desk.url)
    page.locator(".overview").get_by_role("link", name="Sign up").click()
    dialog.get_by_label("Email address").fill("nora@example.com")
    dialog.get_by_role("textbox", name="password").fill(PASSWORD)
    desk.answer()
    demo.wait_customer("nora@example.com", "active", 1)
    page.get_by_role("link", name="Wallet").click()
    page.get_by_role("link", name="Add a passkey or an authenticator app").click()
    press("Add passkey")
    dialog.get_by_label("Password").fill(PASSWORD)
    press("Add passkey")
    press("I have saved this")

    page.get_by_role("link", name="Wallet").click()
    press("Deposit USDT")
    for words in ("only USDT on the Ethereum (ERC20) network", "Many other networks", "Finality (15–20 min"):
        expect(panel).to_contain_text(words)
    review(page, "ethereum-deposit")
    shell(f"./testchain send USDT 500.25 {panel.locator('code').inner_text()}")
    expect(line(page, "+500.25 USDT")).to_contain_text("Credited", timeout=60_000)

    page.get_by_role("link", name="Markets").click()
    page.get_by_role("link", name="ETH/USDT").click()
    desk.ready()
    page.get_by_role("tab", name="Market", exact=True).click()
    desk.field("Amount", "0.1")
    press("Buy ETH")
    desk.answer(".buying")
    desk.told("Filled")

    # An address has ten attempts per minute, and the demo's own logins and the sign-up have used most of them.
    time.sleep(60)
    address = shell("./testchain address")
    page.get_by_role("link", name="Wallet").click()
    press("Withdraw ETH")
    press("Add address")
    dialog.get_by_label("Address", exact=True).fill("0x" + "0" * 40)
    press("Add")
    expect(dialog).to_contain_text("not a valid")
    dialog.get_by_label("Address", exact=True).fill(address.lower())
    desk.answer()
    # The demo gives a new customer 1 ETH, so this withdrawal needs the purchase.
    for asset, amount, arrives in (("ETH", "1.05", "1.049"), ("USDT", "100.000001", "99.000001")):
        press(f"Withdraw {asset}")
        panel.get_by_label("Amount").fill(amount)
        press("Continue")
        expect(dialog).to_contain_text(f"accepts {asset} on Ethereum (ERC20)")
        desk.answer()
        for waiting in json.loads(shell("exctl withdrawal list --state requested -o json"))["withdrawals"]:
            shell(f"exctl withdrawal approve {waiting['id']}")
        expect(line(page, f"−{amount} {asset}")).to_contain_text("Completed", timeout=60_000)
        assert shell(f"./testchain balance {asset} {address}") == arrives
    until(60, "ETH or USDT is not covered", is_covered)

    demo.stop()
    demo = start()
    shell(f"exctl withdrawal request demo ETH 1 --network ETH --address {address} --id x; exctl withdrawal approve x")
    until(60, "the second run pays nothing", lambda: shell(f"./testchain balance ETH {address}") == "2.049")
