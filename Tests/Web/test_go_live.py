"""The go-live page is followed word for word at a terminal, and its last step in the browser."""

import json
import re

from browser import PASSWORD
from castle import ROOT, until
from desk import Desk, plug_in_authenticator
from guides import commands
from people import App, type_in
from playwright.sync_api import expect
from test_money import line

# The tutorial's last command before the go-live page takes over.
INSTALLED = "echo 'cluster-state = existing' >>castle.conf\n"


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


def test_the_go_live_page_leads_to_a_customer_who_deposits_converts_and_withdraws(context, tmp_path):
    assert len(re.findall(r"(?m)^## ", (ROOT / "docs/operating/go-live.md").read_text())) <= 12
    script = commands(tmp_path, ("tutorial", "go-live"))
    script = script[:script.index(INSTALLED)] + INSTALLED + script[script.index(". ../../demo/"):]
    script = re.sub(r"(?m)^(exctl|eth)(.* )(LINK|NUMBER|ADDRESS|ID)\b", r"read -rp '\3: '\n\1\2$REPLY", script)
    script = script.replace("../../", f"{ROOT}/")
    script = script.replace("getnewaddress\n", "getnewaddress; read -p 'Next: '\n")
    reader = Reader(context.new_page(), re.search(r"public-url = (\S+)", script)[1] + "/", tmp_path)
    plug_in_authenticator(reader.page)
    answers = {
        "assword": lambda _: PASSWORD, "Authenticator code": reader.code, "ADDRESS": reader.sign_up,
        "LINK": lambda screen: re.findall(r"exctl accept (\S+)", screen)[-1], "Next": reader.withdraw,
        "NUMBER": lambda screen: re.findall(r"proposal approve (\d+)", screen)[-1],
        "ID": lambda screen: re.findall(r"(\S+) +requested ", screen)[-1]}
    start = "set -euo pipefail; trap 'kill $(jobs -p); wait' EXIT\n"
    status, screen = type_in(start + script, {}, ROOT, answers, seconds=900)
    assert status == 0, screen[-4000:]

    assert "DANGER" in screen and '"amount": 4.99900000' in screen
    assert sorted(re.findall(r"(?m)^(\w+) .* UTC +covered$", screen)) == ["ETH", "LTC", "USDT"], screen[-1500:]
    events = [json.loads(text)["data"] for text in (tmp_path / "webhooks.log").read_text().splitlines()]
    seen = iter((event["type"], event.get("state", event.get("asset"))) for event in events)
    assert all(step in seen for step in [
        ("customerSignedUp", "active"), ("customerLevelChanged", "active"), ("fundsMoved", "USDT"), ("trade", None),
        ("withdrawalChanged", "requested"), ("withdrawalChanged", "confirmed")]), events
    assert not reader.desk.complaints, reader.desk.complaints
