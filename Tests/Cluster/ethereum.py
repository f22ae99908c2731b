"""ethereum: excustody between the Ethereum test chain and a cluster.

Not here: the chain (ethereum_chain), the scenarios (the test_ethereum files).
"""

import collections
import contextlib
import functools
import itertools
import subprocess
import threading
from decimal import Decimal

from castle import BUILD, LIMITS, until
from chain import Connector, Network
from ethereum_chain import FINALITY, Chain, derive, new_address, to_checksum_address

FEE, UNIT = Decimal("0.001"), Decimal("1e-8")
Request = collections.namedtuple("Request", "account asset address amount")


class EthereumConnector(Connector):
    folder_name = "ethereum"

    def __init__(self, network, token_name, *arguments, **settings):
        self.network, self.token_name = network, token_name
        super().__init__(*arguments, **settings)

    def chain_settings(self, node):
        subprocess.run(
            [BUILD / "excustody", "mnemonic", "generate", self.folder / "words"], check=True, capture_output=True)
        self.words = (self.folder / "words").read_text().strip()
        return {
            "chain": "ethereum", "chain_id": 1337, "start_block": 1, "mnemonic_file": "words",
            "hot_address": derive(self.words, 1).address, "tokens": f"{self.token_name}:{node.token}:6",
            "collect_min": f"{self.network}:0.1, {self.token_name}:5", "cold_address": new_address(),
            "address_stock": 2, "poll_milliseconds": 30}

    def secret(self, name, text):
        """Writes a file that only its owner can read, and returns its name."""
        (self.folder / name).touch(0o600)
        (self.folder / name).write_text(text)
        return name


class Ethereum(Network):
    """Deposits and withdrawals of ETH and a token on a running cluster. Use it in a `with` statement."""

    def __init__(self, cluster, assets=("ETH", "USDT"), **settings):
        self.cluster, self.options, self.network = cluster, settings, assets[0]
        self.node, self.connector = Chain(), None
        self.provider = self.node.provider
        self.tokens = dict(zip(assets, (None, self.node.token), strict=True))
        # The expected outcome: the deposits, and the withdrawals by id.
        self.deposits, self.withdrawals = [], {}
        self.addresses, self.numbers = {}, itertools.count()
        # The funds on the exchange's addresses that belong to no account.
        self.own_funds = collections.Counter()
        # The deposit addresses with funds that Castle does not know.
        self.unlisted = []

    def __enter__(self):
        with contextlib.ExitStack() as cleanup:
            cleanup.callback(self.__exit__)
            listed = {one["name"]: one["scale"] for one in self.admin("GET", "assets")["assets"]}
            for asset in self.tokens:
                if asset not in listed:
                    self.post("assets", name=asset, scale=8)
                self.open(asset, listed.get(asset, 8))
            self.connector = EthereumConnector(
                *self.tokens, self.cluster, self.node, self.new_token("ethereum"), **self.options)
            self.key = functools.cache(functools.partial(derive, self.connector.words))
            self.hot, self.gas = self.key(1).address, self.key(2).address
            self.cold = self.connector.settings["cold_address"]
            self.add_own(self.network, 2, self.hot)
            self.add_own(self.network, 1, self.gas)
            self.node.finalize()
            self.connector.start()
            self.connector.wait_health()
            cleanup.pop_all()
        return self

    def __exit__(self, *_):
        if self.connector:
            self.connector.close()
        self.provider.__exit__()

    def open(self, asset, scale=8):
        terms = {"creditMax": str(2**61 // 10**scale)} | ({"fee": str(FEE)} if scale == 8 else {})
        if self.tokens[asset] and scale > 6:
            terms |= {"step": "0.000001", "exactStep": True}
        self.set_terms(
            asset, deposits=True, withdrawals=True, default=True, addressFormat="eip55", confirmations=1,
            **LIMITS | terms)

    def set_terms(self, asset, **terms):
        self.post("networks", asset=asset, network=self.network, **terms)

    # -- the chain

    def scale(self, asset):
        return 10**6 if self.tokens[asset] else 10**18

    def pay(self, asset, amount, address):
        return self.node.world.pay(self.tokens[asset], address, int(Decimal(amount) * self.scale(asset)))

    def add_own(self, asset, amount, address):
        self.own_funds[asset] += Decimal(amount)
        return self.pay(asset, amount, address)

    def on_chain(self, asset, address):
        return Decimal(self.node.world.balance(self.tokens[asset], address)) / self.scale(asset)

    def wait_round(self):
        """Waits until the connector has begun and ended a round."""
        target = self.provider.rounds + 2
        until(90, lambda: self.connector.log()[-3000:], lambda: self.provider.rounds >= target, pause=0.005)

    def mine_blocks(self, count=FINALITY + 1, only=None):
        for _ in range(count):
            self.node.mine(only=only)
            self.wait_round()

    def mine_until(self, check, seconds=90):
        return until(
            seconds, lambda: f"{self.connector.get('/health')}\n{self.connector.log()[-3000:]}",
            lambda: check() or self.mine_blocks(1), pause=0)

    @contextlib.contextmanager
    def mining(self, mine=None):
        """Mines in the background, for the commands that wait for blocks."""
        def run():
            while not done.wait(0.2):
                (mine or self.node.mine)()

        done, thread = threading.Event(), threading.Thread(target=run)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()

    def in_pool(self, name):
        """Waits until the withdrawal's current transaction is broadcast, and returns it."""
        def find():
            current = self.withdrawal(name)["txId"][2:]
            return next((tx for tx in list(self.node.pool.values()) if tx.hash.hex() == current), None)

        return until(60, lambda: self.connector.log()[-3000:], find)

    # -- customers

    def expect(self, account, asset, amount):
        self.deposits.append((account, asset, Decimal(amount) // UNIT * UNIT))

    def deposit(self, account, amount, asset="USDT"):
        self.expect(account, asset, amount)
        return self.pay(asset, amount, self.addresses[account])

    def fund(self, name):
        """Creates an account with 10 ETH and 1,000 tokens, and waits until they are collected."""
        self.account(name)
        for asset, amount in zip(self.tokens, (10, 1000), strict=True):
            self.deposit(name, amount, asset)
        self.settle()
        return name

    def withdraw(self, account, amount, asset="USDT", address=None):
        """Requests and approves a withdrawal, by default to a new address, and returns its id."""
        name, address = f"{account}-{next(self.numbers)}", address or new_address()
        self.post(
            "withdrawals/request", account=account, asset=asset, amount=str(amount), fee=str(FEE),
            network=self.network, address=address, id=name)
        self.withdrawals[name] = Request(account, asset, to_checksum_address(address), Decimal(amount))
        self.approve(name)
        return name

    def return_deposit(self, deposit, address):
        self.post("deposits/return", id=deposit["id"], address=address)
        self.withdrawals[f"return-{deposit['id']}-1"] = Request(
            None, deposit["asset"], address, Decimal(deposit["amount"]))

    def fail_reverted(self, name):
        self.mine_until(lambda: f"reverted:{name}" in self.findings())
        self.post("withdrawals/fail", id=name)
        del self.withdrawals[name]

    # -- the outcome

    def expected(self, account, asset):
        requests = [one for one in self.withdrawals.values() if one.asset == asset]
        return (
            sum(amount for *key, amount in self.deposits if key == [account, asset])
            + sum(one.amount for one in requests if one.address == self.addresses[account])
            - sum(one.amount + FEE for one in requests if one.account == account))

    def is_quiet(self):
        """Returns whether every transaction is final, and the connector has had a block to start another."""
        return not self.node.pool and not any(block.transactions for block in self.node.blocks[self.node.final:])

    def settle(self, seconds=90):
        self.mine_blocks(1)
        self.mine_until(lambda: self.is_quiet() and not any(
            one["state"] in ("approved", "sending", "sent") for one in self.listed("withdrawals")), seconds)

    def payments(self):
        """Returns the hot address's transfers to others, as (asset, recipient, amount) by hash."""
        names = {token: asset for asset, token in self.tokens.items()}
        return {
            one.hash: (names[one.token], one.recipient, Decimal(one.amount) / self.scale(names[one.token]))
            for one in self.node.transfers() if one.sender == self.hot and one.recipient != self.cold}

    def check(self, seconds=90, stolen=()):
        """Settles, and compares the payments, the balances and the reserves with the chain."""
        self.settle(seconds)
        self.connector.wait_health()
        paid = {name: one for name, one in self.payments().items() if name not in stolen}
        assert sorted(paid.values()) == sorted(one[1:] for one in self.withdrawals.values())
        confirmed = [one for one in self.listed("withdrawals") if one["state"] == "confirmed"]
        assert [paid.pop(one["txId"]) for one in confirmed] == [self.withdrawals[one["id"]][1:] for one in confirmed]
        for account, asset in itertools.product(self.addresses, self.tokens):
            assert self.balance(account, asset) == self.expected(account, asset), (account, asset)
        for asset in self.tokens:
            self.check_reserve(asset)
        assert not self.admin("GET", "custody/reversals")["reversals"]
        self.check_signatures()

    def check_reserve(self, asset):
        listed = self.listed("custody/addresses/list", "addresses")
        own = {self.hot, self.gas, *self.addresses.values(), *self.unlisted, *(one["address"] for one in listed)}
        held = sum(sum(self.on_chain(asset, one) for one in wallet) // UNIT * UNIT for wallet in (own, [self.cold]))
        reserve = self.reserve(asset)
        assert (reserve["held"], reserve["inFlight"]) == (held, 0), (asset, held, reserve)
        surplus = held + reserve["arrears"] + reserve["debtsUncovered"] - self.own_funds[asset] - sum(
            reserve[name] for name in ("owed", "uncredited", "unassigned"))
        # Each deposit and fee of ETH leaves less than one unit.
        rounded = 0 if self.tokens[asset] else len(self.deposits) + len(self.listed("custody/fees"))
        assert 0 <= surplus <= rounded * UNIT, (asset, surplus, reserve)

    def check_signatures(self):
        """Checks that eth-account makes the same bytes for the hot, gas and first deposit addresses."""
        keys = {key.address: key for key in (self.key(1), self.key(2), self.key(0, 0), self.key(0, 1))}
        for raw, tx in list(self.provider.sent.items()):
            assert tx.gas * tx.max_fee_per_gas <= 10**16, "fee-max is exceeded"
            if key := keys.get(to_checksum_address(tx.sender)):
                assert raw == key.sign_transaction({
                    "chainId": 1337, "nonce": tx.nonce, "to": tx.to, "value": tx.value, "data": tx.data, "gas": tx.gas,
                    "maxFeePerGas": tx.max_fee_per_gas, "maxPriorityFeePerGas": tx.max_priority_fee_per_gas,
                }).raw_transaction.to_0x_hex()
