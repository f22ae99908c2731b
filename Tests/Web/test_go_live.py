"""The go-live page is followed word for word at a terminal, and its last step in the browser.

`make test-packages` sets CASTLE_SYSTEM to a new Debian system that has only Castle's package. The pages are then
followed there, and on to the market maker.
"""

import json
import os
import re
import shlex
from pathlib import Path

import pytest
from browser import PASSWORD
from castle import ROOT, until
from desk import Desk, plug_in_authenticator
from guides import commands, read
from people import App, type_in
from playwright.sync_api import expect
from test_money import line

SYSTEM = os.environ.get("CASTLE_SYSTEM")


class Reader:
    """Supplies what the page leaves to its reader: codes, placeholders and the customer's steps."""

    def __init__(self, page, url, folder):
        self.desk, self.page, self.folder, self.apps = Desk(page, url), page, folder, {}
        self.dialog, self.panel = page.get_by_role("dialog"), page.locator(".transfer-form:visible")

    def code(self, screen):
        """Operators act in a fixed order: each accepts and logs in, and then each makes one change."""
        secret = re.findall(r"enter this secret: (\w+)", screen)[[0, 0, 1, 1, 0, 1, 0][screen.count("code: ") - 1]]
        return self.apps.setdefault(secret, App(secret)).code()

    def press(self, name):
        (self.dialog if self.dialog.count() else self.page).get_by_role("button", name=name, exact=True).first.click()

    def go(self, name):
        self.page.get_by_role("link", name=name, exact=True).first.click()

    def sign_up(self, _screen):
        """Returns the deposit address of a new, verified customer."""
        page, mail = self.page, self.folder / "mail.log"
        page.goto(self.desk.url)
        self.go("Sign up")
        self.dialog.get_by_label("Email address").fill("nora@example.com")
        self.press("Send link")
        expect(self.dialog).to_contain_text("Check your email")
        page.goto(until(30, mail.read_text, lambda: re.search(r"\S+#signup=\S+", mail.read_text()))[0])
        page.get_by_role("textbox", name="New password").fill(PASSWORD)
        self.desk.answer()
        with page.context.expect_page() as opened:
            self.go("Verify your identity")
        opened.value.get_by_role("button", name="Pass").click()
        expect(opened.value.locator("body")).to_contain_text("You are verified.")
        opened.value.close()
        self.go("Wallet")
        page.get_by_role("tab", name="Deposit").click()
        self.panel.get_by_label("Asset").select_option("USDT")
        expect(self.panel).to_contain_text("only USDT")
        return self.panel.locator("code").inner_text()

    def withdraw(self, screen):
        page = self.page
        expect(line(page, "+1,000")).to_contain_text("Credited", timeout=90_000)
        self.go("Convert")
        self.panel.get_by_label("To", exact=True).select_option("LTC")
        self.panel.get_by_label("Amount").fill("1000")
        self.press("Review")
        self.desk.answer()
        expect(self.panel).to_contain_text("You converted 998 USDT to 12.462525 LTC.")
        page.goto(f"{self.desk.url}#settings/security")
        self.press("Add passkey")
        self.dialog.get_by_label("Password").fill(PASSWORD)
        self.press("Add passkey")
        self.press("I have saved this")
        self.go("Wallet")
        self.press("Withdraw LTC")
        self.panel.get_by_role("button", name="Add address").click()
        self.dialog.get_by_label("Address", exact=True).fill(re.findall(r"rltc1\w+", screen)[-1])
        self.desk.answer()
        self.panel.get_by_label("Amount").fill("5")
        self.press("Continue")
        self.desk.answer()
        return ""

    def watch(self, _screen):
        """Waits until the overview has shown three prices for ETH."""
        self.go("Markets")
        cell, seen = self.page.get_by_role("row").filter(has_text="ETH/USDT").get_by_role("cell").nth(1), set()
        until(600, lambda: f"the price does not move: {seen}",
              lambda: seen.update(re.findall(r"[\d,.]+", cell.inner_text())) or len(seen) >= 3, pause=1)
        return ""


def follow(context, script, folder, shell=lambda script: script):
    """Runs the pages' commands with their reader, and checks the result. `shell` chooses the system."""
    script = re.sub(r"(?m)^(exctl|eth)(.* )(LINK|NUMBER|ADDRESS|ID)\b", r"read -rp '\3: '\n\1\2$REPLY", script)
    script = script.replace("getnewaddress\n", "getnewaddress; read -p 'Next: '\n")
    reader = Reader(context.new_page(), re.search(r"public-url = (\S+)", script)[1] + "/", folder)
    plug_in_authenticator(reader.page)
    answers = {
        "assword": lambda _: PASSWORD, "Authenticator code": reader.code, "ADDRESS": reader.sign_up,
        "LINK": lambda screen: re.findall(r"exctl accept (\S+)", screen)[-1], "Next": reader.withdraw,
        "NUMBER": lambda screen: re.findall(r"proposal approve (\d+)", screen)[-1],
        "ID": lambda screen: re.findall(r"(\S+) +requested ", screen)[-1], "Watch": reader.watch}
    start = "set -euo pipefail; trap 'kill $(jobs -p); wait' EXIT\n"
    status, screen = type_in(shell(start + script), {}, ROOT, answers, seconds=2400 if SYSTEM else 900)
    assert status == 0, screen[-4000:]

    assert "DANGER" in screen and '"amount": 4.99900000' in screen
    assert sorted(re.findall(r"(?m)^(\w+) .* UTC +covered$", screen)) == ["ETH", "LTC", "USDT"], screen[-1500:]
    events = [json.loads(text)["data"] for text in (folder / "webhooks.log").read_text().splitlines()]
    seen = iter((event["type"], event.get("state", event.get("asset"))) for event in events)
    assert all(step in seen for step in [
        ("customerSignedUp", "active"), ("customerLevelChanged", "active"), ("fundsMoved", "USDT"), ("trade", None),
        ("withdrawalChanged", "requested"), ("withdrawalChanged", "confirmed")]), events
    assert not reader.desk.complaints, reader.desk.complaints


def test_the_go_live_page_leads_to_a_customer_who_deposits_converts_and_withdraws(context, tmp_path):
    assert len(re.findall(r"(?m)^## ", read("go-live"))) <= 12
    follow(context, commands(tmp_path, ("tutorial", "go-live")), tmp_path)


def in_system(command):
    return f". scripts/common.sh; . scripts/debian.sh; root={shlex.quote(SYSTEM)}; {command}"


def as_new_user(script):
    return in_system(
        "inside chroot --userspec=nobody:nogroup $root env -i -C /try HOME=/try PATH=/usr/bin:/bin "
        f"PIP_CERT=/try/ca.pem bash -c {shlex.quote(script)}")


@pytest.mark.skipif(not SYSTEM, reason="make test-packages runs it")
def test_the_package_leads_to_moving_prices(context):
    pages = ("tutorial", "go-live", "liquidity")
    for page in pages:
        assert Path(SYSTEM, f"usr/share/doc/castle/manual/operating/{page}.md").read_text() == read(page)
    named = " ".join(re.findall(r"(?m)^sudo apt install (.*)", read("go-live") + read("liquidity")))
    status, screen = type_in(in_system(f"add --no-install-recommends {named}"), {}, ROOT, {}, seconds=900)
    assert status == 0, screen
    # The system must trust whatever stands between this machine and PyPI.
    Path(SYSTEM, "try/ca.pem").write_text(Path("/etc/ssl/certs/ca-certificates.crt").read_text())
    script = commands("data/manual", pages, programs="$PWD/.build/release") + "read -p 'Watch: '\n"
    follow(context, script, Path(SYSTEM, "try/data/manual"), as_new_user)
