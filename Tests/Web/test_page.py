"""The page as it is served: its files, its policy, its size, its forms, and what it does without the chart library."""

import gzip
import json
import os
import pathlib
import re
import subprocess

import pytest
from castle import ROOT, Cluster, exchange, free_ports
from desk import ALL_PICTURES, Desk, Venue, picture, resize
from playwright.sync_api import Browser, BrowserContext, expect

SITE = ROOT / "web"
SIZES = [(1440, 900), (1366, 700), (1180, 800), (768, 1024), (390, 844), (360, 740)]


# Exits with 0 if each pair of scripts on standard input has the same syntax tree.
COMPARE = """
const tree = (text) => JSON.stringify(require('acorn').parse(text, { ecmaVersion: 'latest', sourceType: 'module' }),
  (key, value) => (key === 'start' || key === 'end' ? undefined : typeof value === 'bigint' ? `${value}` : value));
for (const [name, source, served] of JSON.parse(require('fs').readFileSync(0, 'utf8'))) {
  require('assert').ok(tree(source) === tree(served), `${name} differs from its source`);
}"""
RULES = """(text) => {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync(text);
  return [...sheet.cssRules].map((rule) => rule.cssText.replace(/\\s*([,()])\\s*/g, '$1').replace(/\\s+/g, ' '));
}"""


def test_files_are_those_of_the_folder_and_kept_by_browsers(context: BrowserContext, venue: Venue) -> None:
    port = venue.cluster.client_ports[0]
    status, headers, page = exchange(port, "GET", "/")
    assert status == 200 and headers["Cache-Control"] == "no-cache"
    assert exchange(port, "GET", "/", headers={"If-None-Match": headers["ETag"]})[0] == 304
    build = re.search(rb'data-build="(\w{16})"', page)[1].decode()
    scripts, blank = [], context.new_page()
    for file in SITE.rglob("*.*"):
        name = str(file.relative_to(SITE))
        if name.startswith("messages/") or file.suffix == ".html" or name == "boot.js":
            continue
        if "operator" in name:
            console = exchange(venue.cluster.admin_ports[0], "GET", "/")[2].decode()
            address = venue.cluster.admin_ports[0], "GET", re.search(r"/web/[\w-]+/", console)[0] + name
        else:
            address = port, "GET", f"/web/{build}/{name}"
        status, headers, body = exchange(*address)
        assert status == 200 and "immutable" in headers["Cache-Control"] and "X-MBX-USED-WEIGHT" not in headers, name
        if file.suffix == ".css":
            assert blank.evaluate(RULES, body.decode()) == blank.evaluate(RULES, file.read_text()), name
        elif file.suffix == ".js" and name not in ("js/text/messages.js", "js/text/more.js"):
            scripts.append([name, file.read_text(), body.decode()])
    subprocess.run(["node", "-e", COMPARE], input=json.dumps(scripts), text=True, check=True,
                   env={**os.environ, "NODE_PATH": "/usr/share/nodejs"})
    status, headers, _ = exchange(port, "GET", "/web/0123456789abcdef/js/main.js")
    assert (status, headers["Cache-Control"], headers["Connection"]) == (404, "no-store", "close")
    for path in ("/web/", f"/web/{build}/", f"/web/{build}/../../etc/passwd", f"/web/{build}/operator.html"):
        assert exchange(port, "GET", path)[0] == 404, path
    assert exchange(port, "POST", "/")[0] == 404
    about = exchange(port, "GET", "/castle/v1/web")[2]
    assert about["name"] == "Castle" and about["addresses"] == []


@pytest.mark.parametrize("language", ["en", "de", "es"])
def test_the_page_fits_its_budget(
        context: BrowserContext, venue: Venue, capsys: pytest.CaptureFixture[str], language: str) -> None:
    received = []
    context.add_cookies([{"name": "castle-language", "value": language, "url": venue.url}])
    page = context.new_page()
    tools = context.new_cdp_session(page)
    # The page's own processor time, not what it waited for a busy machine.
    tools.send("Performance.enable", {"timeDomain": "threadTicks"})
    # A copy that the page cuts short, because another one was faster, has no size.
    page.on("requestfinished", lambda one: received.append(one))
    desk = Desk(page, venue.url).open()
    spent = {one["name"]: one["value"] for one in tools.send("Performance.getMetrics")["metrics"]}["TaskDuration"]
    desk.chart()
    page.wait_for_load_state("networkidle")
    sizes = {one.url: one.sizes()["responseBodySize"] for one in received if one.response().status == 200}
    library = sum(size for url, size in sizes.items() if "/vendor/" in url)
    own = sum(size for url, size in sizes.items() if "/web/" in url or url == desk.url) - library
    with capsys.disabled():
        print(f"\nown files {own}, library {library}, all {sum(sizes.values())} bytes in {len(sizes)} answers; "
              f"{spent * 1000:.0f} ms of processor time until the book stands")
    assert own <= 60_000 and library <= 50_000 and sum(sizes.values()) <= 130_000
    # More of them take more rounds of loading.
    assert len(sizes) <= 66
    # Four times what it takes on a quiet machine.
    assert spent <= 1.6


def test_a_folder_takes_the_place_of_the_files_and_off_means_off(browser: Browser, tmp_path: pathlib.Path) -> None:
    (tmp_path / "index.html").write_text("<p>BUILD</p>")
    (tmp_path / ".hidden").write_text("no")
    with Cluster(nodes=1, extra=["--web-dir", str(tmp_path)]) as cluster:
        port = cluster.client_ports[0]
        assert exchange(port, "GET", "/")[2] == b"<p>folder</p>"
        (tmp_path / "index.html").write_text("<p>other</p>")
        assert exchange(port, "GET", "/")[2] == b"<p>other</p>"
        assert exchange(port, "GET", "/web/folder/.hidden")[0] == 404
        assert exchange(port, "GET", "/web/folder/../index.html")[0] == 404
    with Cluster(nodes=1, extra=["--web", "off"]) as cluster:
        assert exchange(cluster.client_ports[0], "GET", "/")[0] == 404


def test_without_the_library_all_but_the_chart_works(context: BrowserContext, venue: Venue) -> None:
    page = context.new_page()
    page.route("**/vendor/*", lambda route: route.fulfill(status=404))
    Desk(page, venue.url).open()
    expect(page.locator(".chart-missing", has_text="not installed")).to_be_visible()
    page.get_by_role("button", name="Depth").click()
    expect(page.locator(".chart-depth canvas")).to_be_visible()
    assert page.locator(".ticket-go").is_visible()


@pytest.mark.parametrize("theme", ["dark", "light"])
def test_every_width_shows_what_matters_and_nobody_is_shut_out(browser: Browser, venue: Venue, theme: str) -> None:
    """No sideways scroll, the button on the first screen, and no finding of axe."""
    from axe_playwright_python.sync_playwright import Axe

    customer = venue.customer()
    findings = []
    context = browser.new_context(color_scheme=theme, bypass_csp=True)
    desk = Desk(context.new_page(), venue.url).open().log_in(customer)
    desk.place("BUY", "59990", "0.05")
    desk.placed(1)
    desk.chart()
    for page, mark in (("trade", ".orders"), ("wallet", ".wallet-balances"), ("orders", ".history")):
        desk.page.evaluate(f"location.hash = '{page}'")
        expect(desk.page.locator(f"{mark} tbody tr").first).to_be_visible()
        for width, height in SIZES if page == "trade" or ALL_PICTURES else SIZES[::4]:
            desk.live()
            resize(desk.page, width, height)
            place = f"{page} {width} {theme}"
            assert desk.page.evaluate("document.documentElement.scrollWidth") <= width, f"{place} scrolls sideways"
            if page == "trade" and width >= 390:
                box = desk.page.locator(".ticket-go").bounding_box()
                assert box["y"] + box["height"] <= height - (50 if width < 760 else 0), f"{place}: no button in sight"
            picture(desk.page, f"{page}-{width}-{theme}")
            if width in (1440, 390):
                found = Axe().run(desk.page).response["violations"]
                findings += [f"{place}: {one['id']}: {node['html'][:150]}" for one in found for node in one["nodes"]]
    context.close()
    assert not findings, "\n".join(findings)


def test_nodes_of_two_versions_answer_while_the_page_loads(browser: Browser, tmp_path: pathlib.Path) -> None:
    port = free_ports(1)[0]
    (tmp_path / "logo.svg").write_text('<svg xmlns="http://www.w3.org/2000/svg"></svg>')
    with Cluster(extra=["--shared-listen", f"127.0.0.1:{port}"]) as cluster:
        # Another file makes another version of all.
        cluster.kill(2)
        cluster.start(2, **{"--web-logo": tmp_path / "logo.svg", "--web-name": 'The "Old" Harbour'})
        cluster.wait_ready()
        for _ in range(4):
            context = browser.new_context()
            page = context.new_page()
            page.goto(f"http://127.0.0.1:{port}/#trade")
            page.locator(".ticket-go").wait_for(timeout=40_000)
            context.close()
        context = browser.new_context()
        page = context.new_page()
        page.goto(f"http://127.0.0.1:{cluster.client_ports[2]}/")
        page.locator(".header-home img").wait_for(timeout=40_000)
        manifest = page.locator("link[rel=manifest]").get_attribute("href")
        named = page.request.get(f"http://127.0.0.1:{cluster.client_ports[2]}{manifest}").json()
        assert named["name"] == named["short_name"] == 'The "Old" Harbour'
        context.close()


def test_an_open_page_offers_a_reload_after_the_files_have_changed(browser: Browser, tmp_path: pathlib.Path) -> None:
    (tmp_path / "logo.svg").write_text('<svg xmlns="http://www.w3.org/2000/svg"></svg>')
    with Cluster(nodes=1) as cluster:
        context = browser.new_context()
        desk = Desk(context.new_page(), Venue(cluster, cluster.client_ports[0]).url).open()
        cluster.kill(0)
        cluster.serve(0, **{"--web-logo": tmp_path / "logo.svg"})
        desk.page.evaluate("location.hash = 'markets'")
        offer = desk.page.get_by_role("dialog", name="Reload")
        offer.wait_for()
        assert desk.notes("bad") == []
        offer.get_by_role("button", name="Reload").click()
        desk.page.locator(".page.overview").wait_for()
        context.close()


def test_compression_is_only_for_who_takes_it(venue: Venue) -> None:
    port = venue.cluster.client_ports[0]
    plain = exchange(port, "GET", "/")[2]
    _, headers, packed = exchange(port, "GET", "/", headers={"Accept-Encoding": "gzip"})
    assert headers["Content-Encoding"] == "gzip" and gzip.decompress(packed) == plain
