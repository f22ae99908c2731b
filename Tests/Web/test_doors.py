"""The ways in: signing up, links that the exchange sends, and what the operators announce to everybody."""

import re

import pytest
from browser import PASSWORD, Browser, customer, totp
from castle import Cluster, free_ports, until
from desk import Desk, Venue
from mail_server import Mailbox
from playwright.sync_api import BrowserContext, Page, expect


def test_the_login_form_asks_for_a_password_if_the_settings_did_not_arrive(desk: Desk) -> None:
    desk.page.route("**/castle/v1/web", lambda route: route.fulfill(json={}))
    desk.open().page.locator(".header-account").click()
    expect(desk.page.get_by_role("dialog").get_by_label("Password")).to_be_visible()


def test_somebody_signs_up_and_logs_in(desk: Desk, venue: Venue) -> None:
    page = desk.page
    page.locator(".header-account").click()
    assert page.get_by_role("button", name="Sign up").count() == 0, "nobody may sign up yet"
    venue.change("policy", {"signUp": "open"})
    desk.open()
    until(30, "nobody asked", lambda: desk.state("state.venue.signUp") == "open")
    page.locator(".header-account").click()
    page.get_by_role("button", name="Sign up").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Email address").fill(" Neo@Example.com ")
    dialog.get_by_label("New password").fill("short")
    dialog.get_by_role("button", name="Sign up").click()
    expect(dialog.locator(".wrong").last).not_to_be_empty()
    dialog.get_by_label("New password").fill(PASSWORD)
    dialog.get_by_role("button", name="Sign up").click()
    expect(page.locator(".header-account")).to_have_text("Log out")


def test_a_link_chooses_a_new_password_and_stands_in_no_history(desk: Desk, venue: Venue) -> None:
    # A link that somebody handed over counts at once only where there is a second factor.
    secret, _ = customer(venue.cluster, "trinity@example.com").add_factor()
    link = venue.change("people/trinity@example.com/link", {})["link"]
    page, password = desk.page, "another horse, 8 batteries"
    page.goto(f"{venue.url}#password={link.split('=')[-1]}")
    page.get_by_role("textbox", name="New password").fill(password)
    assert "password" not in page.url
    page.get_by_role("dialog").get_by_role("button", name="Log in").click()
    page.get_by_label("Authenticator code").fill(totp(secret, step=1))
    page.get_by_role("dialog").get_by_role("button", name="Log in").click()
    expect(page.get_by_label("Username or email")).to_be_visible()
    new = {"name": "trinity@example.com", "password": password}
    assert Browser(venue.cluster).refusal("POST", "login", new) == "code", "the new password is wrong"
    page.get_by_role("button", name="Back").click()
    page.goto(f"{venue.url}#password={link.split('=')[-1]}")
    page.get_by_role("textbox", name="New password").fill(password)
    page.get_by_role("dialog").get_by_role("button", name="Log in").click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("link")


def test_a_forgotten_password_says_where_help_is(desk: Desk) -> None:
    desk.page.locator(".header-account").click()
    desk.page.get_by_role("button", name="Forgot password?").click()
    expect(desk.page.get_by_role("dialog")).to_contain_text("This exchange does not send email.")


@pytest.mark.parametrize("stops", [True, False])
def test_an_announcement_stands_on_every_page_until_it_was_read(
    context: BrowserContext, desk: Desk, venue: Venue, stops: bool
) -> None:
    text = f"We move <i>house</i> {stops}"
    venue.change("notice", {"text": text, "until": "2099-01-01", "stops": stops})
    desk.open()
    notice = desk.page.locator(".notice")
    expect(notice).to_contain_text(text)
    assert bool(re.search("is unavailable", notice.inner_text())) == stops
    assert desk.page.evaluate("document.documentElement.scrollHeight") <= 900, "the page is pushed out of sight"
    notice.get_by_role("button").click()
    desk.open()
    until(30, "nobody asked", lambda: desk.state("state.venue.notice !== null"))
    expect(notice).to_be_hidden()
    venue.change("notice", {"text": None})


def log_in(page: Page, name: str) -> None:
    """Fills the dialog for logging in, which is open."""
    dialog = page.get_by_role("dialog", name="Log in", exact=True)
    dialog.get_by_label("Username or email").fill(name)
    dialog.get_by_label("Password", exact=True).fill(PASSWORD)
    dialog.locator(".button:not(.quiet)").click()


def test_mailed_links_open_move_and_lock_an_account(context: BrowserContext) -> None:
    port, name, other = free_ports(1)[0], "ada@example.com", "ada@example.org"
    url = f"http://127.0.0.1:{port}"
    with Mailbox() as mailbox:
        mails = ["--mail-url", f"smtp://127.0.0.1:{mailbox.port}", "--mail-from", "venue@castle.example"]
        with Cluster(nodes=1, extra=["--shared-listen", f"127.0.0.1:{port}", "--public-url", url, *mails]) as cluster:
            cluster.wait_level()
            cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
            venue = Venue(cluster, port)
            desk = Desk(context.new_page(), venue.url).open()
            until(30, "nobody asked", lambda: desk.state("state.venue.signUp") == "open")
            page = desk.page
            dialog = page.get_by_role("dialog")

            page.locator(".header-account").click()
            page.get_by_role("button", name="Sign up").click()
            dialog.get_by_label("Email address").fill(name)
            dialog.get_by_role("button", name="Send link").click()
            expect(dialog).to_contain_text("Check your email")
            dialog.get_by_role("button", name="Close").click()
            page.goto(f"{url}/#signup={mailbox.token(name, 'signup')}")
            page.get_by_role("textbox", name="New password").fill(PASSWORD)
            dialog.get_by_role("button", name="Log in").click()
            expect(page.locator(".header-account")).to_have_text("Log out")

            page.evaluate("location.hash = 'settings'")
            page.locator(".settings-line", has_text=name).get_by_role("button", name="Change").click()
            dialog.get_by_label("Username or email").fill(other)
            dialog.get_by_label("Password").fill(PASSWORD)
            dialog.get_by_role("button", name="Change").click()
            expect(dialog).to_have_count(0)
            page.goto(f"{url}/#email={mailbox.token(other, 'email')}")
            dialog.get_by_role("button", name="Confirm new email").click()
            expect(dialog).to_contain_text("Log in with your new email")
            dialog.get_by_role("button", name="Close").last.click()
            log_in(page, other)
            expect(page.locator(".header-account")).to_have_text("Log out")

            page.goto(f"{url}/#freeze={mailbox.token(other, 'freeze')}")
            dialog.get_by_role("button", name="Lock my account").click()
            expect(dialog).to_contain_text("Your account is locked")
            dialog.get_by_role("button", name="Close").last.click()
            page.locator(".header-account").click()
            log_in(page, other)
            expect(dialog.get_by_role("alert")).to_contain_text("locked")
