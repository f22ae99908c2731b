"""The installed, stripped programs report a crash, and the manual's procedure recovers from one on every node.

A trap is injected by overwriting a function in a copy of a program, so the released binary has no code for it.
"""

import contextlib
import datetime
import fcntl
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import types

import pytest
from castle import BUILD, Cluster, Customer, Refused, Unanswered, Worker, until
from guides import commands
from test_exctl import ok
from test_install import said

ILLEGAL_INSTRUCTION = {"x86_64": b"\x0f\x0b", "aarch64": bytes(4)}[platform.machine()]
ENDLESS_RECURSION = {
    "x86_64": b"\xe8\xfb\xff\xff\xff", "aarch64": b"\xfd\x7b\xbf\xa9\xff\xff\xff\x97"}[platform.machine()]
# For each thread, the mangled name of a function that only an accepted amendment reaches.
FUNCTIONS = {"core": "8ExchangeV11reduceOrder", "publisher": "11HistoryRowsV7amended"}


def patched(prefix, folder, function, code=ILLEGAL_INSTRUCTION, program="exnode"):
    """Copies an installation, puts `code` at the start of a program's function, and returns the programs' folder."""
    binary = shutil.copytree(prefix, folder / "castle") / "bin" / program
    assert ".symtab" not in (sections := said("readelf", "--sections", "--wide", binary))
    start, offset = (int(number, 16) for number in re.search(r" \.text +PROGBITS +(\w+) (\w+)", sections).groups())
    addresses = re.findall(rf"^(\w+) [tT] .*{function}", said("nm", prefix / f"lib/castle/{program}.debug"), re.M)
    assert addresses, f"{function} was renamed or inlined; choose another function"
    with binary.open("r+b") as file:
        for address in addresses:
            file.seek(int(address, 16) - start + offset)
            file.write(code)
    return binary.parent


@contextlib.contextmanager
def shell(folder, variables):
    """Yields a function that runs commands in one Bash session, and returns their output."""
    output = folder / "shell.txt"
    with output.open("a") as log, subprocess.Popen(
            ["bash", "-eu", "-o", "pipefail"], stdin=subprocess.PIPE, stdout=log, stderr=log, text=True,
            env=os.environ | variables, start_new_session=True) as bash:
        def run(script):
            output.write_text("")
            print(f"{{\n{script}\n}} </dev/null; echo FINISHED", file=bash.stdin, flush=True)
            until(300, output.read_text, lambda: bash.poll() is not None or "FINISHED" in output.read_text())
            assert bash.poll() is None, output.read_text()[-4000:]
            return output.read_text().replace("FINISHED", "")

        try:
            yield run
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(bash.pid, signal.SIGKILL)


class Trader(Worker):
    """Sends orders with distinct prices, and records the acknowledged ones."""

    def __init__(self, customer):
        super().__init__()
        self.customer, self.price, self.acknowledged = customer, 10_000, set()

    def one(self):
        self.price += 1
        with contextlib.suppress(Refused, Unanswered):
            self.customer.order("BTCUSDT", "BUY", node=self.price % 3, timeout=3, quantity="0.001", price=self.price,
                                timeInForce="IOC", newClientOrderId=f"private-{self.price}")
            self.acknowledged.add(self.price)


def amend(customer, order, node=0):
    parameters = {"symbol": "BTCUSDT", "orderId": order, "newQty": "0.005", "newClientOrderId": "private"}
    return customer.send("PUT", "/api/v3/order/amend/keepPriority", parameters, node, timeout=5)


# In the second case, the nodes flush their stores and compact their logs as often as they can.
@pytest.mark.parametrize(("thread", "drills"), [
    ("core", {}), ("publisher", {"FLUSH_KIB": "1", "SEGMENT_KIB": "16", "KEPT_KIB": "16", "HASH_INTERVAL": "16"})])
def test_the_manual_recovers_from_an_entry_that_crashes_every_node(prefix, tmp_path, thread, drills):
    programs = patched(prefix, tmp_path, FUNCTIONS[thread])
    script = commands(tmp_path, ("tutorial", "crashes", "after-restore")).replace(str(BUILD), str(programs))
    tutorial, procedure = re.split(r"(?m)^(?=symbols=)", script)
    first_port = int(re.search(r"--client-listen 127.0.0.1:\$\(\((\d+)", script)[1])
    nodes = types.SimpleNamespace(client_ports=range(first_port + 1, first_port + 6), tls=None)

    def logs():
        return "".join(path.read_text() for path in tmp_path.glob("node?.log"))

    with shell(tmp_path, {f"EXNODE_DRILL_{name}": value for name, value in drills.items()}) as run:
        def exchange_ids():
            return set(re.findall(r'"exchangeId": "(\w+)"', run("exctl status -o json")))

        run(tutorial)
        made = json.loads(run("exctl account create private-name -o json"))
        run("exctl deposit private-name USDT 1000 --id private-id")
        customer = Customer(nodes, "private-name", made["apiKey"], made["secretKey"], made["accountId"])
        order = customer.order("BTCUSDT", "BUY", quantity="0.01", price="9000")["orderId"]
        old_ids = exchange_ids()
        with Trader(customer) as trader:
            until(60, "no orders", lambda: len(trader.acknowledged) >= 30)
            with contextlib.suppress(Refused, Unanswered):
                amend(customer, order)
            until(60, logs, lambda: logs().count("crash: SIG") >= 2)
        run("kill -9 $(cat node?.pid) 2>/dev/null || true; wait")
        crashes = logs().count("crash: SIG")
        run("start 1; start 2; start 3")
        until(60, logs, lambda: logs().count("crash: frame 1:") >= crashes + 2)

        output = run(procedure)
        build = re.search(r"Build ID: (\w+)", output)[1]
        reports = re.findall(rf"SIGILL in thread {thread} of exnode [\d.]+, build {build}\n"
                             rf"(?:.*\n)*?.*thread {thread} was applying entry (\d+)(?:, command (\d+))?\n", logs())
        (entry, number), = set(reports)
        assert bool(number) == (thread == "core")
        # Bash can report the crashed jobs between any two commands.
        first_frame = re.search(r"(?m)^\S+ at \S+:\S+$", output)[0]
        assert FUNCTIONS[thread] in first_frame
        assert f"{thread.title()}Thread" in output
        trigger = f"{number}: amendOrder account={customer.account} symbol=BTCUSDT order={order} quantity=0.005 "
        assert re.search(rf"(?m)^{entry} .*\n(  .*\n)*?  command \d*{trigger}", output), output
        discarded = (tmp_path / "discarded.txt").read_text()
        assert trigger in discarded and f"Discarded: index {entry} to" in discarded
        assert "clientOrderId=private " in (tmp_path / "details.txt").read_text()
        assert "amendOrder" in run('exctl log inspect "node$node/discarded-1" --count 1')

        kept = {int(float(one["price"])) for one in customer.orders("BTCUSDT", node=3)}
        listed = {int(price) for price in re.findall(r" price=(\d+)", discarded)}
        assert trader.acknowledged <= kept | listed and len(kept) > 30
        assert customer.get("/api/v3/order", node=4, symbol="BTCUSDT", orderId=order)["origQty"] == "0.01000000"
        with pytest.raises(Refused) as refusal:
            amend(customer, order, node=3)
        assert refusal.value.status == 400
        assert customer.cancel("BTCUSDT", node=4, orderId=order)["status"] == "CANCELED"
        run("exctl health --wait 60")
        assert len(old_ids) == 1 and len(old_ids | exchange_ids()) == 2

        assert "more entries follow" in run('exctl log inspect "node$((node % 3 + 1))" --count 1')
        everything = run('for o in table json; do exctl log inspect "node$((node % 3 + 1))" --count 9999 -o $o; done')
        assert "placeOrder" in everything
        assert not any(text in everything + discarded for text in ("private", customer.key[:8], customer.secret[:8]))


def test_a_backup_is_restored_to_the_index_before_a_crashing_entry(prefix, tmp_path):
    exctl, backups = patched(prefix, tmp_path, FUNCTIONS["core"], program="exctl") / "exctl", str(tmp_path / "backups")
    with Cluster(nodes=1, folder=tmp_path) as cluster:
        customer = cluster.customer("anna", USDT=1000)
        ok(cluster, "backup", "once", "--to", backups)
        amend(customer, customer.order("BTCUSDT", "BUY", quantity="0.01", price="9000")["orderId"])
        ok(cluster, "verify")
        ok(cluster, "backup", "once", "--to", backups)
    restore = [exctl, "snapshot", "restore", backups, "--id", "2", "--data-dir"]
    crashed = subprocess.run([*restore, tmp_path / "all"], check=False, capture_output=True, text=True, timeout=120)
    before = int(re.search(r"exctl: crash: thread main was applying entry (\d+)", crashed.stderr)[1]) - 1
    assert f"at index {before}," in said(*restore, tmp_path / "before", "--to-index", str(before), "--skip-later-log")


def test_a_stack_overflow_is_reported_in_the_format_of_the_log(prefix, tmp_path):
    programs = patched(prefix, tmp_path, FUNCTIONS["core"], ENDLESS_RECURSION)
    cluster = Cluster(nodes=1, folder=tmp_path, extra=["--log-format", "json"])
    cluster.build = lambda _: programs
    with cluster:
        customer = cluster.customer("anna", USDT=1000)
        order = customer.order("BTCUSDT", "BUY", quantity="0.01", price="9000")["orderId"]
        with pytest.raises(Unanswered):
            amend(customer, order)
        assert cluster.processes[0].wait(30) == -signal.SIGSEGV
    lines = [json.loads(line) for line in cluster.log(0).splitlines()]
    report = [line["message"] for line in lines if line["level"] == "critical"]
    assert report[0].startswith("crash: SIGSEGV in thread core") and report[1].endswith(", command 1")
    assert any(line.startswith("crash: frame 0: exnode+0x") for line in report)
    started, crashed = (datetime.datetime.fromisoformat(line["time"]) for line in (lines[0], lines[-1]))
    assert 0 <= (crashed - started).total_seconds() < 600


def test_a_node_ends_even_if_nobody_reads_its_report(prefix, tmp_path):
    cluster = Cluster(nodes=1, folder=tmp_path)
    cluster.build = lambda _: prefix / "bin"
    os.mkfifo(tmp_path / "node1.log")
    with open(tmp_path / "node1.log", "r+b", buffering=0) as pipe, cluster:
        fcntl.fcntl(pipe, fcntl.F_SETFL, os.O_NONBLOCK)
        while pipe.write(b"."):
            pass
        assert cluster.kill(0, signal.SIGABRT) == -signal.SIGABRT


def test_a_crash_starts_no_process_that_could_keep_the_ports(tmp_path, monkeypatch):
    monkeypatch.setenv("SWIFT_BACKTRACE", "enable=yes")
    with Cluster(nodes=1, folder=tmp_path) as cluster:
        cluster.processes[0].send_signal(signal.SIGSEGV)
        assert cluster.processes[0].wait(30) == -signal.SIGSEGV
    assert "crash: frame" in cluster.log(0).splitlines()[-1]
