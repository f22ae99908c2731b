"""Films the operators' page while somebody pulls the plug of the leading node: the moving picture of the README.

    make run                                             in another terminal
    pip install pillow && python3 Tests/Web/film.py docs/kill.webp

Needs a demo that runs (CASTLE_ADMIN_PORT, CASTLE_DEMO_DIR as for `make run`). Each frame is what the browser shows.
"""

import io
import os
import pathlib
import sys
import time

from PIL import Image, ImageDraw
from playwright.sync_api import Locator, Page, sync_playwright

SIZE = {"width": 1200, "height": 640}
# Milliseconds between two frames, and how long the last one stays.
PACE, REST = 250, 2500


class Film:
    """Frames of a page, and how long each is shown."""

    def __init__(self, page: Page) -> None:
        self.page, self.frames, self.times = page, [], []

    def take(self, seconds: float, mark: Locator | None = None) -> None:
        """Films for so long. A ring stands around what is about to be pressed."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            begun = time.monotonic()
            frame = Image.open(io.BytesIO(self.page.screenshot())).convert("RGB")
            if mark and (box := mark.bounding_box()):
                around = [box["x"] - 8, box["y"] - 6, box["x"] + box["width"] + 8, box["y"] + box["height"] + 6]
                ImageDraw.Draw(frame).rounded_rectangle(around, 8, outline="#e0ac47", width=3)
            self.frames.append(frame)
            self.page.wait_for_timeout(max(0, PACE - 1000 * (time.monotonic() - begun)))
            self.times.append(PACE)

    def save(self, path: pathlib.Path) -> None:
        self.times[-1] = REST
        self.frames[0].save(path, save_all=True, append_images=self.frames[1:], duration=self.times, loop=0,
                            quality=60, method=6, minimize_size=True)


def open_page(page: Page, port: int, token: str) -> Locator:
    """The line of the leading node on the page of another: that one goes on."""
    for node in (0, 1):
        page.goto(f"http://127.0.0.1:{port + node}/")
        page.get_by_label("Admin token").fill(token)
        page.get_by_role("button", name="Log in").click()
        page.locator(".health.good").wait_for()
        leader = page.locator(".nodes tbody tr", has_text="Leader")
        leader.wait_for()
        if leader.locator("td").first.inner_text().strip() != str(node + 1):
            break
    return leader


def record(page: Page, port: int, token: str) -> Film:
    kill = open_page(page, port, token).get_by_role("button")
    page.wait_for_timeout(2000)
    film = Film(page)
    film.take(2)
    film.take(1, kill)
    kill.click()
    yes = page.get_by_role("dialog").get_by_role("button", name="Kill")
    film.take(2.5, yes)
    yes.click()
    film.take(7)
    while not page.locator(".health.good").count():
        film.take(0.5)
    film.take(2)
    return film


def main() -> None:
    folder = pathlib.Path(os.environ.get("CASTLE_DEMO_DIR", "data/demo"))
    port = int(os.environ.get("CASTLE_ADMIN_PORT", "7081"))
    with sync_playwright() as tools:
        browser = tools.chromium.launch(executable_path="/usr/bin/chromium-headless-shell")
        page = browser.new_page(viewport=SIZE, color_scheme="dark")
        film = record(page, port, (folder / "admin.token").read_text().strip())
        browser.close()
    path = pathlib.Path(sys.argv[1])
    film.save(path)
    print(f"{path}: {len(film.frames)} frames, {path.stat().st_size // 1024} KB")


if __name__ == "__main__":
    main()
