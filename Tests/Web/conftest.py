"""What all tests of the web page share: three nodes behind one address, a quiet market, and a browser."""

import pathlib
import shutil
import sys
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, BrowserContext, expect, sync_playwright

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Cluster"))
from castle import ROOT, Cluster, ended, free_ports
from desk import Desk, Venue
from people import Clock

# As long as a click waits: on a busy machine a password alone can take the usual five seconds.
expect.set_options(timeout=30_000)


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    # The full browser needs twice the CPU time, because it builds a window for each context.
    program = shutil.which("chromium-headless-shell")
    assert program, "Chromium is missing; run apt-get install chromium-headless-shell"
    with sync_playwright() as tools:
        running = tools.chromium.launch(executable_path=program)
        yield running
        running.close()


@pytest.fixture(scope="module")
def venue() -> Iterator[Venue]:
    port = free_ports(1)[0]
    extra = ["--shared-listen", f"127.0.0.1:{port}", "--web-vendor-dir", str(ROOT / ".build" / "web-vendor")]
    cluster = Cluster(extra=extra)
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        yield Venue(cluster, port, clock)
    while ended:
        shutil.rmtree(ended.pop())


@pytest.fixture
def context(browser: Browser) -> Iterator[BrowserContext]:
    made = browser.new_context(viewport={"width": 1440, "height": 900}, color_scheme="dark")
    yield made
    made.close()


@pytest.fixture
def desk(context: BrowserContext, venue: Venue) -> Iterator[Desk]:
    """A page that is open; afterwards nothing may have been wrong with it."""
    one = Desk(context.new_page(), venue.url).open()
    yield one
    assert not one.complaints, one.complaints
    assert not one.elsewhere, one.elsewhere
