"""The files of consecutive periods hold each movement once, with its time in UTC, when the clocks change."""

import datetime
import re
import zoneinfo

from browser import customer
from castle import Cluster
from console import Console
from desk import Desk, log_in
from people import Clock
from playwright.sync_api import Browser, Locator, Page, expect

ZONE = zoneinfo.ZoneInfo("Europe/Berlin")
NAME = "ada@example.com"


def last_sunday(month: int) -> datetime.date:
    """The day of next year on which Berlin's clocks change."""
    last = datetime.date(datetime.date.today().year + 1, month, 31)
    return last - datetime.timedelta(last.isoweekday() % 7)


def saved(page: Page, button: Locator) -> str:
    with page.expect_download() as download:
        button.click()
    return download.value.path().read_text("utf-8-sig")


def statement(page: Page, day: datetime.date, layout: str) -> str:
    page.get_by_role("button", name="Statement").click()
    dialog = page.get_by_role("dialog")
    dialog.get_by_label("Format").select_option(layout)
    for field in dialog.locator("input[type=date]").all():
        field.fill(str(day))
    table = saved(page, dialog.get_by_role("button", name="Download"))
    expect(page.locator("dialog")).to_have_count(0)
    return table


def audit(page: Page, day: datetime.date) -> str:
    for field in page.locator("main input[type=date]").all():
        field.fill(str(day))
    return saved(page, page.get_by_role("button", name="Export CSV"))


def test_each_deposit_is_in_the_files_of_its_day_only(browser: Browser) -> None:
    days = [last_sunday(month) + datetime.timedelta(later) for month in (3, 10) for later in (0, 1)]
    # Half an hour before and after the end of a Sunday that has 23 or 25 hours.
    times = [datetime.datetime.combine(day, datetime.time(hour, 30), ZONE)
             for day, hour in zip(days, (23, 0, 23, 0), strict=True)]
    cluster = Cluster(nodes=1)
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        customer(cluster, NAME)
        account = cluster.admin("GET", f"/admin/v1/people/{NAME}")["account"]
        for time in times:
            clock.move(int(time.timestamp() - clock.time()))
            cluster.admin("POST", "/admin/v1/deposits", {
                "account": account, "asset": "USDT", "amount": "1", "id": f"paid-{time.date()}"})

        console = Console(browser, cluster, timezone_id=ZONE.key).with_token(cluster.token)
        console.go("Audit")
        desk = Desk(console.context.new_page(), f"http://127.0.0.1:{cluster.client_ports[0]}/")
        page = desk.page
        page.goto(f"{desk.url}#wallet")
        page.locator(".header-account").click()
        log_in(page, NAME)
        for day in days:
            for table in (statement(page, day, "ledger"), statement(page, day, "koinly"), audit(console.page, day)):
                assert set(re.findall(r"paid-([\d-]+)", table)) == {str(day)}, table

        movements = page.locator(".movements")
        expect(movements.locator("tbody tr")).to_have_count(len(times))
        rows = saved(page, movements.get_by_role("button", name="CSV")).splitlines()[:0:-1]
        for row, time in zip(rows, times, strict=True):
            written = datetime.datetime.fromisoformat(row.split(",")[0])
            assert written.tzinfo == datetime.UTC and abs(written - time) < datetime.timedelta(minutes=10), row
        console.close()
        assert not desk.complaints, desk.complaints
