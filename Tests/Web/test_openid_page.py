"""Login, sign-up and linking through an independent OpenID Connect provider on another site."""

import re
from collections.abc import Iterator

import pytest
from browser import PASSWORD, customer, totp
from castle import Cluster
from desk import Desk
from playwright.sync_api import BrowserContext, Page, expect
from providers import Independent

Site = tuple[Cluster, Independent]


@pytest.fixture(scope="module")
def site() -> Iterator[Site]:
    # Both tests come from one address, and together they exceed its ten attempts a minute.
    cluster = Cluster(nodes=1, extra=["--request-weight-per-minute", "60000"])
    with Independent(f"http://127.0.0.1:{cluster.client_ports[0]}") as provider:
        cluster.extra += provider.flags(cluster.folder)
        with cluster:
            cluster.admin("POST", "/admin/v1/policy", {"signUp": "open"})
            cluster.wait_shown()
            yield cluster, provider


@pytest.fixture
def page(context: BrowserContext, site: Site) -> Iterator[Page]:
    # The provider's login form refers to a style sheet on the internet.
    context.route(re.compile("^https:"), lambda route: route.abort())
    desk = Desk(context.new_page(), site[1].site + "/")
    yield desk.page
    assert not desk.complaints, desk.complaints


def press(page: Page, name: str) -> None:
    page.get_by_role("dialog").get_by_role("button", name=name, exact=True).click()


def authorize(page: Page, subject: str) -> None:
    page.get_by_placeholder("sub").fill(subject)
    page.get_by_role("button", name="Authorize").click()


def open_login(page: Page, site: Site) -> None:
    with page.expect_response("**/castle/v1/venue"):
        page.goto(site[1].site)
    expect(page.locator(".header-link")).to_have_text("Live")
    page.locator(".header-account").click()


def test_a_visitor_signs_up_and_sets_a_first_password(page: Page, site: Site) -> None:
    site[1].add_user("neo", "neo@example.com")
    page.goto(site[1].site + "/#signup")
    press(page, "Continue with Acme <ID>")
    page.get_by_role("button", name="Deny").click()
    expect(page.get_by_role("dialog")).to_contain_text("The sign-in at Acme <ID> was cancelled")
    open_login(page, site)
    press(page, "Continue with Acme <ID>")
    authorize(page, "neo")
    expect(page.get_by_role("dialog")).to_contain_text("Create an account for neo@example.com?")
    assert "code" not in page.url
    press(page, "Create account")
    expect(page.locator(".header-account")).to_have_text("Log out")
    page.goto(site[1].site + "/#settings")
    page.get_by_role("button", name="Log in again").click()
    authorize(page, "neo")
    page.get_by_role("button", name="Set", exact=True).click()
    expect(page.get_by_label("Password", exact=True).and_(page.locator("input"))).to_be_hidden()
    page.get_by_label("New password").fill(PASSWORD)
    press(page, "Change")
    expect(page.get_by_role("button", name="Unlink")).to_be_visible()


def test_a_customer_links_the_provider_and_still_needs_the_code(page: Page, site: Site) -> None:
    cluster, provider = site
    provider.add_user("trinity", "trinity@example.com")
    secret, codes = customer(cluster, "trinity@example.com").add_factor()
    page.goto(provider.site + "/#openid")
    # A link alone must not start a login.
    press(page, "Continue with Acme <ID>")
    authorize(page, "trinity")
    expect(page.get_by_role("dialog")).to_contain_text("Log in with your password, then link the provider")

    open_login(page, site)
    page.get_by_label("Username or email").fill("trinity@example.com")
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    press(page, "Log in")
    page.get_by_label("Authenticator code").fill(codes[0])
    press(page, "Log in")
    expect(page.locator(".header-account")).to_have_text("Log out")
    page.goto(provider.site + "/#settings")
    page.get_by_role("button", name="Link", exact=True).click()
    authorize(page, "trinity")
    page.get_by_role("dialog").get_by_label("Password").fill(PASSWORD)
    page.get_by_label("Authenticator code").fill(codes[1])
    press(page, "Link")
    expect(page.get_by_text("Linked: trinity@example.com")).to_be_visible()

    # A page that loses its session adds a notice to the open dialog, which would move the button during the click.
    with page.expect_response("**/castle/v1/logout"):
        page.locator(".header-account").click()
    page.context.clear_cookies()
    open_login(page, site)
    press(page, "Continue with Acme <ID>")
    authorize(page, "trinity")
    page.get_by_label("Authenticator code").fill(totp(secret, step=1))
    press(page, "Log in")
    expect(page.locator(".header-account")).to_have_text("Log out")
