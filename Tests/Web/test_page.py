"""The page as it is served: its files, its policy, its size, its forms, and what it does without the chart library."""

import gzip
import pathlib
import re

import pytest
from castle import ROOT, Cluster, exchange, free_ports
from desk import ALL_PICTURES, PICTURES, Desk, Venue, resize
from playwright.sync_api import Browser, BrowserContext, expect

SITE = ROOT / "web"
SIZES = [(1440, 900), (1366, 700), (1180, 800), (768, 1024), (390, 844), (360, 740)]


def lean(text: str) -> str:
    """A script or style sheet without comments and indentation."""
    text = re.sub(r"^ *(//.*|/\*(?:(?!\*/)[\s\S])*\*/)$", "", text, flags=re.MULTILINE)
    return "".join(f"{line.lstrip(' ')}\n" for line in text.splitlines() if line.strip(" "))


def test_files_are_those_of_the_folder_and_kept_by_browsers(venue: Venue) -> None:
    port = venue.cluster.client_ports[0]
    status, headers, page = exchange(port, "GET", "/")
    assert status == 200 and headers["Cache-Control"] == "no-cache"
    assert exchange(port, "GET", "/", headers={"If-None-Match": headers["ETag"]})[0] == 304
    build = re.search(rb'data-build="(\w{16})"', page)[1].decode()
    for file in SITE.rglob("*.*"):
        if file.is_dir() or "operator" in str(file.relative_to(SITE)) or file.name in ("index.html", "boot.js"):
            continue
        status, headers, body = exchange(port, "GET", f"/web/{build}/{file.relative_to(SITE)}")
        assert status == 200 and "immutable" in headers["Cache-Control"] and "X-MBX-USED-WEIGHT" not in headers
        if file.suffix in (".js", ".css"):
            assert body.decode() == lean(file.read_text()), f"{file} is older in the program"
    status, headers, _ = exchange(port, "GET", "/web/0123456789abcdef/js/main.js")
    assert (status, headers["Cache-Control"], headers["Connection"]) == (404, "no-store", "close")
    for path in ("/web/", f"/web/{build}/", f"/web/{build}/../../etc/passwd", f"/web/{build}/operator.html"):
        assert exchange(port, "GET", path)[0] == 404, path
    assert exchange(port, "POST", "/")[0] == 404
    about = exchange(port, "GET", "/castle/v1/web")[2]
    assert about["name"] == "Castle" and about["addresses"] == []


def test_the_page_fits_its_budget(
        context: BrowserContext, venue: Venue, capsys: pytest.CaptureFixture[str]) -> None:
    received = []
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
    PICTURES.mkdir(parents=True, exist_ok=True)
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
            desk.page.screenshot(path=PICTURES / f"{page}-{width}-{theme}.png")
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
            page.goto(f"http://127.0.0.1:{port}/")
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
