"""Three people open a venue as the manual says, from the first invitation to the first withdrawal."""

import re

import wallets
from browser import Browser
from castle import BUILD, Cluster
from guides import read
from people import PASSWORD, App, Clock, type_in

DAY = 86_400
# The pages of docs/operating, in the order in which their examples build on each other.
PAGES = ("users", "audit", "customer-data", "funds")


def manual():
    """The commands of the manual's sections on people and money, in their order."""
    text = "".join(map(read, PAGES)).replace("\\\n", "")
    return [line for block in re.findall(r"```console\n(.*?)```", text, re.S) for line in block.splitlines()]


class Ada:
    """The customer, at the exchange's page."""

    def __init__(self, cluster, clock, link):
        self.clock, self.browser = clock, Browser(cluster)
        self.browser.accept(link, PASSWORD)
        setup = self.browser.send("POST", "factor", {"password": PASSWORD})
        self.app = App(setup["secret"], clock)
        self.browser.send("POST", "factor/confirm", {"setup": setup["setup"], "code": self.app.code()})

    def log_in(self):
        self.browser = Browser(self.browser.cluster)
        self.browser.login("ada@example.com", PASSWORD, code=self.app.code())

    def address(self):
        self.log_in()
        return self.browser.send("GET", "deposits/address?asset=BTC&network=BTC")["address"]

    def enter(self, address):
        """The number of an address in her book."""
        entry = {"asset": "BTC", "network": "BTC", "address": address, "label": "my own", "code": self.app.code()}
        return self.browser.send("POST", "payees", entry)["number"]

    def withdraw(self, payee, amount):
        """The id of what she asks for the next day."""
        self.log_in()
        return self.browser.send(
            "POST", "withdrawals", {"payee": payee, "amount": amount, "code": self.app.code()})["id"]


class Opening:
    """What the readers of the manual do and see."""

    def __init__(self, cluster, clock):
        self.cluster, self.clock = cluster, clock
        self.environment = {
            "PATH": f"{BUILD.resolve()}:/usr/bin:/bin", "CASTLE_ADMIN_TOKEN_FILE": "admin.token",
            "CASTLE_ADMIN_URLS": ",".join(f"http://127.0.0.1:{port}" for port in cluster.admin_ports)}
        self.links, self.apps, self.shown = {}, {}, {}
        self.ada = self.wallet = self.payee = self.payment = None

    def code(self, screen):
        who = self.environment["CASTLE_ADMIN_TOKEN_FILE"]
        if who not in self.apps:
            self.apps[who] = App(re.search(r"enter this secret: (\w+)", screen)[1], self.clock)
        return self.apps[who].code()

    def run(self, command):
        if setting := re.fullmatch(r"export (\w+)=(\S+)", command):
            self.environment[setting[1]] = setting[2]
            return
        name = self.environment["CASTLE_ADMIN_TOKEN_FILE"].removesuffix(".login")
        typed = command.replace("LINK", self.links.get(name, "LINK")).replace(" ID", f" {self.payment}")
        answers = {
            "New password": lambda _: PASSWORD, "Repeat the password": lambda _: PASSWORD,
            "Password": lambda _: PASSWORD, "Authenticator code": self.code}
        status, screen = type_in(typed, self.environment, self.cluster.folder, answers)
        assert status == 0, f"{typed}\n{screen}"
        assert PASSWORD not in screen
        self.shown[command] = screen
        if link := re.search(r"Ask (\w+) to run:\n  exctl accept (\S+)", screen):
            self.links[link[1]] = link[2]
        if page := re.search(r"in a browser:\n  http://\S+/#invitation=(\S+)", screen):
            self.ada = Ada(self.cluster, self.clock, page[1])

    def between(self, command):
        """What happens elsewhere before a command."""
        if command == "exctl deposit list --account c4":
            token = (self.cluster.folder / "hot-1.token").read_text().strip()
            self.wallet = wallets.connector(self.cluster, token)
            self.wallet.turn()
            self.wallet.chain.add(network="BTC", address=self.ada.address(), tag="", asset="BTC", amount="1.5")
            self.wallet.turn()
        if command == "exctl login ben" and self.wallet:
            wallets.settle(self.cluster, self.wallet)
            self.payee = self.ada.enter(wallets.wallet.new_address("BTC"))
            self.clock.move(DAY)
            self.payment = self.ada.withdraw(self.payee, "0.5")
        if command == "exctl withdrawal list --account c4":
            wallets.settle(self.cluster, self.wallet)


def test_three_people_open_a_venue_as_the_manual_says():
    cluster = Cluster()
    clock = Clock(cluster)
    with cluster.environment(clock.variables), cluster:
        opening = Opening(cluster, clock)
        commands = manual()
        assert len(commands) > 30
        for command in commands:
            opening.between(command)
            opening.run(command)
        shown = opening.shown
        assert "ann (risk,admin)" in shown["exctl whoami"]
        assert "1000" in shown["exctl deposit c4 USDT 1000 --id ada-1"]
        assert "records are intact" in shown["exctl audit verify trail.jsonl"]
        assert re.search(r"user \d+\) deposit.book user 4", shown["exctl audit tail"]), shown["exctl audit tail"]
        for name in ("ann", "ben", "cleo"):
            assert (cluster.folder / f"{name}.login").stat().st_mode & 0o777 == 0o600
        assert "1.50000000" in shown["exctl deposit list --account c4"]
        assert "requested" in shown["exctl withdrawal list --state requested"]
        assert "confirmed" in shown["exctl withdrawal list --account c4"]
        assert re.search(r"BTC +1\.00010000 +1\.00010000 ", shown["exctl report totals"]), shown["exctl report totals"]
        assert cluster.check_hashes()
