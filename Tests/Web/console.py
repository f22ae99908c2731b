"""console: the operator console as an operator uses it."""

from castle import Cluster, until
from desk import plug_in_authenticator
from people import PASSWORD, Operator
from playwright.sync_api import Browser, Locator, Page, expect


class Console:
    """A tab with the console of one node."""

    def __init__(self, browser: Browser, cluster: Cluster, node: int = 0, port: int = 0, **options) -> None:
        self.context = browser.new_context(viewport={"width": 1440, "height": 900}, **options)
        self.page, self.complaints, self.codes = self.context.new_page(), [], []
        self.page.on("pageerror", lambda error: self.complaints.append(str(error)))
        self.page.on("console", lambda line: "Content Security" in line.text and self.complaints.append(line.text))
        self.page.goto(f"http://localhost:{port or cluster.admin_ports[node]}/")
        self.dialog = self.page.get_by_role("dialog").first

    def with_token(self, token: str) -> "Console":
        self.page.get_by_label("Admin token").fill(token)
        return self.enter()

    def as_operator(self, operator: Operator) -> "Console":
        # Recovery codes stand in for authenticator codes, which would each take 30 seconds.
        self.codes = operator.recovery
        self.page.get_by_role("tab", name="Personal login").click()
        self.page.get_by_label("Username").fill(operator.name)
        self.page.get_by_label("Password").fill(PASSWORD)
        self.page.get_by_label("Authenticator code").fill(self.codes.pop())
        return self.enter()

    def enter(self) -> "Console":
        self.page.get_by_role("button", name="Log in").click()
        expect(self.page.get_by_role("button", name="Log out")).to_be_visible()
        return self

    def go(self, name: str) -> None:
        self.page.locator("nav").get_by_role("link", name=name).click()
        expect(self.page.locator("nav [aria-current=page]")).to_contain_text(name)

    def row(self, panel: str, text: str) -> Locator:
        return self.page.locator(f"main .{panel} tbody tr", has_text=text)

    def fill(self, **fields: str) -> None:
        for label, value in fields.items():
            self.dialog.get_by_label(label.replace("_", " ")).fill(value)

    def press(self, name: str, within: Locator | Page | None = None) -> None:
        (within or self.dialog).get_by_role("button", name=name, exact=True).click()

    def submit(self, name: str, code: bool = False) -> None:
        self.press(name)
        if code:
            prompt = self.page.get_by_role("dialog", name="Verification")
            prompt.get_by_label("Code").fill(self.codes.pop())
            self.press("Continue", prompt)

    def confirm(self, name: str, code: bool = False) -> None:
        self.submit(name, code)
        dialogs = self.page.locator("dialog")
        until(30, dialogs.all_inner_texts, lambda: not dialogs.count())

    def add_passkey(self) -> None:
        plug_in_authenticator(self.page)
        self.go("Operators")
        self.press("Add passkey", self.page)
        self.fill(Name_of_the_passkey="Laptop", Your_password=PASSWORD)
        self.confirm("Add passkey", code=True)
        expect(self.row("passkeys", "Laptop")).to_be_visible()

    def search(self, text: str) -> None:
        self.go("Customers")
        self.page.get_by_label("Find a customer").fill(text)
        self.page.keyboard.press("Enter")

    def close(self) -> None:
        self.context.close()
        assert not self.complaints, self.complaints
