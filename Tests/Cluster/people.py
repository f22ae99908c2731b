"""people: operators for the tests: their apps' codes, their logins over HTTP, and somebody who types at a terminal.

Not here: what has to hold (test_people).
"""

import base64
import contextlib
import hashlib
import hmac
import json
import os
import pty
import select
import signal
import subprocess
import time

from castle import exchange, until

PASSWORD = "seven tall ships at dawn"
STEP = 30
# Seconds by which the exchange's time may be behind that of a test.
LAG = 2


class Clock:
    """The clocks of all nodes of a cluster, which a test moves on together: a day passes within seconds."""

    def __init__(self, cluster):
        self.cluster, self.file, self.ahead = cluster, cluster.folder / "clock", 0

    def variables(self, _):
        """For `cluster.environment`, in which the nodes have to be started."""
        return {"EXNODE_DRILL_CLOCK": str(self.file)}

    def time(self):
        return time.time() + self.ahead

    def move(self, seconds):
        """Returns when the exchange's time has followed."""
        self.ahead += seconds
        new = self.file.with_suffix(".new")
        new.write_text(str(self.ahead))
        new.replace(self.file)

        def is_there():
            told = [self.cluster.public("/api/v3/time", node)["serverTime"] / 1000 for node in self.cluster.alive()]
            return min(told) > self.time() - LAG

        until(60, "the exchange's time stays behind", is_there)
        self.cluster.wait_ready()

    def finish_call(self, symbol, seconds):
        """Moves in steps that are too short for an outage, until the call has ended within this time."""
        node = self.cluster.alive()[0]
        for _ in range(seconds // 4):
            # A write puts each step into the log.
            self.cluster.admin("POST", "/admin/v1/features", {"refused": []}, node)
            if "auction" not in self.cluster.public(f"/api/v3/exchangeInfo?symbol={symbol}", node)["symbols"][0]:
                return
            self.move(4)
        raise AssertionError(f"the call of {symbol} does not end")


class App:
    """An authenticator app (RFC 6238), which gives out each code once."""

    def __init__(self, secret, clock=None):
        self.secret = base64.b32decode(secret + "=" * (-len(secret) % 8))
        self.last, self.given, self.clock = 0, 0, clock

    def at(self, step):
        digest = hmac.new(self.secret, step.to_bytes(8, "big"), hashlib.sha1).digest()
        start = digest[19] & 15
        return f"{(int.from_bytes(digest[start:start + 4], 'big') & 0x7FFFFFFF) % 1_000_000:06}"

    def code(self):
        """The next one. The exchange takes codes half a minute early, so most need no waiting."""
        now = self.clock.time if self.clock else time.time
        # The first code confirms the factor. That uses up the step in which it arrives, which may be the present one.
        self.last = max(self.last + 1, int(now()) // STEP + (1 if self.given == 1 else 0))
        self.given += 1
        if self.clock and now() // STEP + 1 < self.last:
            self.clock.move(STEP)
        until(2 * STEP, "time stands still", lambda: (now() - LAG) // STEP + 1 >= self.last)
        return self.at(self.last)


class Operator:
    """Somebody who was invited, and has accepted."""

    def __init__(self, cluster, name, link, node=0, clock=None):
        self.cluster, self.name, self.token = cluster, name, None
        sent = {"token": link, "password": PASSWORD}
        shown = self.ask("POST", "accept", sent, node)
        assert shown[0] == 200, shown
        self.secret = shown[1]["secret"]
        self.app = App(self.secret, clock)
        self.recovery = self.ask(
            "POST", "accept", {**sent, "setup": shown[1]["setup"], "code": self.app.code()}, node)[1]["recoveryCodes"]

    def ask(self, method, path, body=None, node=0, code=None):
        """Status and answer."""
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        if code:
            headers["X-Castle-Code"] = code
        raw = json.dumps(body if body is not None else {}).encode() if method == "POST" else b""
        status, _, answer = exchange(self.cluster.admin_ports[node], method, f"/admin/v1/{path}", raw, headers)
        return status, answer

    def proven(self, path, body=None, node=0):
        """Does what takes a fresh code."""
        status, answer = self.ask("POST", path, body, node, self.app.code())
        assert status == 200, answer
        return answer

    def login(self, node=0):
        status, answer = self.ask(
            "POST", "login", {"name": self.name, "password": PASSWORD, "code": self.app.code()}, node)
        assert status == 200, answer
        self.token = answer["token"]
        return self


def type_in(command, environment, folder, answers, seconds=120):
    """Runs a command at a terminal of its own; whenever it ends with one of the questions, types the answer. Returns
    its exit code and what the terminal showed."""
    master, slave = pty.openpty()
    process = subprocess.Popen(
        ["bash", "-c", command], cwd=folder, env={**os.environ, **environment}, stdin=slave, stdout=slave,
        stderr=slave, start_new_session=True)
    os.close(slave)
    shown, read, end = "", 0, time.time() + seconds
    try:
        while time.time() < end:
            if select.select([master], [], [], 0.1)[0]:
                try:
                    shown += os.read(master, 65_536).decode(errors="replace")
                except OSError:  # nobody has the terminal any more
                    break
            for question, answer in answers.items():
                if shown[read:].endswith(question + ": "):
                    read = len(shown)
                    os.write(master, (answer(shown) + "\n").encode())
        return process.wait(timeout=10), shown.replace("\r\n", "\n")
    finally:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        os.close(master)
