"""The operators' console: what it says of three real nodes, and each change that it makes."""

import json
import pathlib
import re
import subprocess
import threading
from collections.abc import Iterator

import pytest
from castle import BUILD, Cluster, until
from console import Console
from desk import picture, resize
from people import Operator
from playwright.sync_api import Browser, BrowserContext, Page, expect


class Plug(threading.Thread):
    """Kills whom the console names, and starts them again, as demo/demo.sh does."""

    def __init__(self, cluster: Cluster, folder: pathlib.Path) -> None:
        super().__init__(daemon=True)
        self.cluster, self.wish, self.done, self.killed = cluster, folder / "kill", threading.Event(), []

    def run(self) -> None:
        while not self.done.wait(0.1):
            if self.wish.exists() and (text := self.wish.read_text().strip()):
                self.wish.unlink()
                self.cluster.kill(int(text) - 1)
                self.killed.append(int(text))


@pytest.fixture(scope="module")
def demo(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Cluster, Plug]]:
    """Three nodes of a demo, with a witness that places orders."""
    folder = tmp_path_factory.mktemp("drill")
    patch = pytest.MonkeyPatch()
    patch.setenv("EXNODE_DRILL_DEMO", str(folder))
    with Cluster() as cluster:
        maker = cluster.customer("maker", BTC=1000, USDT=50_000_000)
        maker.order("BTCUSDT", "BUY", price="59990", quantity="100")
        maker.order("BTCUSDT", "SELL", price="60010", quantity="100")
        witness = cluster.customer("witness", BTC=10, USDT=1_000_000)
        urls = ",".join(f"http://127.0.0.1:{port}" for port in cluster.client_ports)
        program = subprocess.Popen(
            [BUILD / "exbench", "witness", "--urls", urls, "--output", folder / "count.json"],
            env={"CASTLE_API_KEY": witness.key, "CASTLE_SECRET_KEY": witness.secret})
        plug = Plug(cluster, folder)
        plug.start()
        try:
            yield cluster, plug
        finally:
            plug.done.set()
            plug.join()
            program.kill()
            program.wait()
            patch.undo()


@pytest.fixture
def console(context: BrowserContext, demo: tuple[Cluster, Plug]) -> Iterator[Page]:
    """The console of the first node, logged in; afterwards no policy may have been broken."""
    cluster = demo[0]
    until(60, "a node is away", lambda: len(cluster.alive()) == 3 or None)
    page = context.new_page()
    complaints: list[str] = []
    page.on("pageerror", lambda error: complaints.append(str(error)))
    page.on("console", lambda line: "Content Security" in line.text and complaints.append(line.text))
    page.goto(f"http://127.0.0.1:{cluster.admin_ports[0]}/")
    page.get_by_label("Admin token").fill(f" {cluster.token}\n")
    page.get_by_role("button", name="Log in").click()
    expect(page.get_by_role("status").first).to_be_visible()
    yield page
    assert not complaints, complaints


def row(page: Page, panel: str, text: str):
    return page.locator(f".{panel} tbody tr", has_text=text)


def count(page: Page, name: str) -> int:
    text = page.locator(".demo-counts > div", has_text=re.compile(name)).locator("strong").inner_text()
    return int(text.replace(",", ""))


def test_wrong_token_is_told_and_nothing_is_kept(context: BrowserContext, demo: tuple[Cluster, Plug]) -> None:
    page = context.new_page()
    page.goto(f"http://127.0.0.1:{demo[0].admin_ports[0]}/")
    page.get_by_label("Admin token").fill("not the token at all")
    page.get_by_role("button", name="Log in").click()
    expect(page.get_by_role("alert")).to_have_text("Invalid admin token for this node.")
    assert page.evaluate("JSON.stringify([localStorage, sessionStorage, document.cookie])") == '[{},{},""]'


@pytest.mark.parametrize("theme", ["dark", "light"])
def test_nobody_is_shut_out_of_the_console(browser: Browser, demo: tuple[Cluster, Plug], theme: str) -> None:
    from axe_playwright_python.sync_playwright import Axe

    context = browser.new_context(color_scheme=theme, bypass_csp=True)
    page = context.new_page()
    page.goto(f"http://127.0.0.1:{demo[0].admin_ports[0]}/")
    expect(page.get_by_label("Admin token")).to_be_visible()
    findings = []
    for name in ("entry", "overview"):
        page.evaluate(f"location.hash = '{name}'")
        for width in (1440, 390):
            resize(page, width)
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} {width} scrolls sideways"
            found = Axe().run(page).response["violations"]
            findings += [f"{name} {width}: {one['id']}: {node['html'][:150]}" for one in found for node in one["nodes"]]
        if name == "entry":
            page.get_by_label("Admin token").fill(demo[0].token)
            page.get_by_role("button", name="Log in").click()
            expect(page.locator(".nodes tbody tr")).to_have_count(3)
    context.close()
    assert not findings, "\n".join(findings)


def test_market_halts_and_resumes(console: Page, demo: tuple[Cluster, Plug]) -> None:
    def status() -> str:
        return demo[0].public("/api/v3/exchangeInfo?symbol=ETHUSDT")["symbols"][0]["status"]

    for verb, state in (("Halt", "HALT"), ("Resume", "TRADING")):
        row(console, "markets", "ETH/USDT").get_by_role("button", name=verb).click()
        # Nothing happens before somebody has read what will.
        assert status() != state
        console.get_by_role("dialog").get_by_role("button", name=verb).click()
        until(30, f"the market is not {state}", lambda state=state: status() == state or None)


def test_roles_are_changed(console: Page, demo: tuple[Cluster, Plug]) -> None:
    demo[0].admin("POST", "/admin/v1/people", {"name": "cleo", "roles": ["support", "risk"]})
    console.get_by_role("link", name="Operators").click()
    row(console, "people", "cleo").get_by_role("button", name="Roles").click()
    dialog = console.get_by_role("dialog")
    dialog.get_by_label("risk").uncheck()
    dialog.get_by_label("auditor").check()
    dialog.get_by_role("button", name="Set roles").click()
    expect(row(console, "people", "cleo")).to_contain_text("support, auditor")
    assert demo[0].admin("GET", "/admin/v1/people/cleo")["roles"] == ["support", "auditor"]


def test_a_proposal_shows_its_fields_and_what_they_replace(
    console: Page, browser: Browser, demo: tuple[Cluster, Plug]
) -> None:
    cluster = demo[0]
    link = cluster.admin("POST", "/admin/v1/people", {"name": "maker", "roles": ["admin"]})["link"]
    maker = Operator(cluster, "maker", link).login()
    network = {"asset": "ETH", "network": "SHARED"}
    cluster.admin("POST", "/admin/v1/networks", {**network, "sharedAddress": "ours"})
    cluster.admin("POST", "/admin/v1/policy", {"others": 1})
    proposed = maker.ask("POST", "networks", {**network, "sharedAddress": "<b>theirs</b>"}, code=maker.recovery[0])
    cluster.admin("POST", "/admin/v1/policy", {"others": 0})
    console.get_by_role("link", name="Reviews").click()
    expect(row(console, "proposals", "<b>theirs</b> (was ours)")).to_be_visible()
    # The admin token is no person, so it cannot decide.
    expect(row(console, "proposals", "theirs").get_by_role("button")).to_have_count(0)
    link = cluster.admin("POST", "/admin/v1/people", {"name": "checker", "roles": ["risk"]})["link"]
    checker = Console(browser, cluster).as_operator(Operator(cluster, "checker", link))
    checker.go("Reviews")
    checker.press("Approve", checker.row("proposals", "theirs"))
    expect(checker.dialog).to_contain_text("<b>theirs</b> (currently ours)")
    checker.close()
    assert maker.ask("POST", f"proposals/{proposed[1]['proposal']}/refuse", code=maker.recovery[1])[0] == 200


def test_withdrawal_is_decided_and_its_text_stays_text(console: Page, demo: tuple[Cluster, Plug]) -> None:
    cluster = demo[0]
    for name in ("approved", "rejected"):
        cluster.admin("POST", "/admin/v1/withdrawals/request", {
            "account": "witness", "asset": "USDT", "amount": "2500", "address": f"<b>{name}</b>", "id": f"wd-{name}"})
    console.get_by_role("link", name="Reviews").click()
    for name, verb in (("approved", "Approve"), ("rejected", "Reject")):
        line = row(console, "withdrawals", f"<b>{name}</b>")
        expect(line).to_contain_text("2,500 USDT")
        line.get_by_role("button", name="Review").click()
        expect(console.get_by_role("dialog")).to_contain_text(f"<b>{name}</b>")
        if verb == "Reject":
            console.get_by_role("dialog").get_by_role("button", name=verb).click()
            expect(console.get_by_role("dialog")).to_contain_text("will return to the available balance of witness")
        console.get_by_role("dialog").get_by_role("button", name=verb).click()
        expect(line).to_have_count(0)
        found = cluster.admin("GET", f"/admin/v1/withdrawals?id=wd-{name}")["withdrawals"]
        assert [one["state"] for one in found] == [name], json.dumps(found)


def test_money_problems_are_shown_and_resolved(console: Page, demo: tuple[Cluster, Plug]) -> None:
    def post(path: str, **body):
        return demo[0].admin("POST", f"/admin/v1/{path}", body)

    expect(console.locator(".summary")).to_contain_text("51,000,000 USDT not covered")
    post("networks", asset="BTC", network="BTC", deposits=True, sharedAddress="shared", tagPattern="C[0-9]+",
         confirmations=1, creditMax="1000", networkFeeMax="1", addressPattern=".+")
    report = {"network": "BTC", "txId": "ab12", "address": "shared", "tag": "C10014", "asset": "BTC", "amount": "3"}
    post("custody/deposits", **report, confirmations=9)
    post("custody/deposits", **report, confirmations=0)
    post("withdrawals/request", account="maker", asset="BTC", amount="1", address="risky", id="wd-risky")
    console.get_by_role("link", name="Reviews").click()
    expect(row(console, "withdrawals", "risky")).to_contain_text("Deposit reversed")
    post("withdrawals/approve", id="wd-risky")
    console.get_by_role("link", name="Finance").click()
    expect(row(console, "holdings", "USDT")).to_contain_text("No wallet report")
    console.get_by_role("link", name="Reviews").click()
    for line, verb in ((row(console, "payments", "risky"), "Reject"), (row(console, "reversals", "ab12"), "Clear")):
        line.get_by_role("button", name=verb).click()
        console.get_by_role("dialog").get_by_role("button", name=verb).click()
        expect(line).to_have_count(0)
    assert demo[0].admin("GET", "/admin/v1/custody/reversals")["reversals"] == []


@pytest.mark.parametrize("theme", ["dark", "light"])
def test_killed_node_costs_no_order(console: Page, demo: tuple[Cluster, Plug], theme: str) -> None:
    cluster, plug = demo
    console.emulate_media(color_scheme=theme)
    health = console.locator(".health")
    expect(health).to_contain_text("All nodes healthy")
    until(30, "no order was found", lambda: count(console, "Found") > 10 or None)
    leader, earlier = cluster.leader() + 1, len(plug.killed)
    victim = leader if leader != 1 else 2
    row(console, "nodes", f":{cluster.client_ports[victim - 1]}").get_by_role("button").click()
    console.get_by_role("dialog").get_by_role("button", name="Kill").click()
    expect(health).to_contain_text(f"No response from node {victim} since")
    expect(health).to_contain_text("One more node failure will stop the exchange.")
    until(30, "another node was killed", lambda: plug.killed[earlier:] == [victim])
    before = count(console, "acknowledged")
    until(30, "no order went through", lambda: count(console, "acknowledged") > before + 20 or None)
    expect(console.locator(".demo-counts")).to_contain_text("Found on 2 nodes")
    for width in (1440, 768):
        resize(console, width)
        assert console.evaluate("document.documentElement.scrollWidth") <= width
        picture(console, f"operator-{theme}-{width}", full_page=True)
    assert count(console, "Lost") == 0
    cluster.start(victim - 1)
    expect(health).to_contain_text("All nodes healthy", timeout=60_000)
    until(60, "the node that was away lacks orders",
          lambda: (count(console, "Found on 3") >= before and count(console, "Lost") == 0) or None)
