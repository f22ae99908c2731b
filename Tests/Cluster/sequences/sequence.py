"""One run of a scenario: sends its requests and their mutants, and judges the responses."""

import contextlib
import json
import time

from castle import Refused

from .values import Values


class Unavailable(Exception):
    """A 503, a 504 or a missed deadline, which an overloaded machine can cause as well as a request."""


class Abandoned(Exception):
    """A mutant has changed the state so that the scenario cannot continue."""


class Result(dict):
    """A response in a mutated sequence, which may lack the field that the scenario needs."""

    def __missing__(self, name):
        raise Abandoned


def parse(raw):
    """Parses JSON strictly. By itself, Python accepts NaN and encoded surrogates."""
    def reject(constant):
        raise ValueError(constant)

    try:
        return json.loads(raw.decode(), parse_constant=reject)
    except ValueError as error:
        raise AssertionError(f"invalid JSON ({error}): {raw[:2000]}") from None


class Sequence(Values):
    """Every request of a plain sequence must succeed. A mutated one tolerates rejections."""

    def __init__(self, venue, seed, style, is_mutated):
        super().__init__(seed, style)
        self.venue, self.is_mutated = venue, is_mutated
        # At a low rate, a scenario is more likely to reach its last steps.
        self.mutates_numbers, self.mutation_rate = self.flag(), self.one(0.2, 0.5, 1)
        self.node = self.choice(venue.alive())
        self.connections, self.cleanup = {}, contextlib.ExitStack()
        # The latest value of each parameter and the latest client of each API, for the reads after the scenario.
        self.known, self.clients = {}, {}

    def fork(self):
        """Returns a generator for work that depends on timing, so that this one draws the same values in a replay."""
        return Values(self.random(), self.style)

    def request(self, operation, fields, send):
        """Returns the response's body. `send(fields, values)` returns its status and body."""
        values = self.fork()
        if not self.is_mutated:
            return self.checked(operation, fields, send, values)
        body = {}
        for variant in [*self.mutants(fields, values), fields]:
            with contextlib.suppress(Refused):
                body = self.checked(operation, variant, send, values)
                # Extreme numbers can stay, but later requests refer to the original texts.
                if self.mutates_numbers:
                    break
        return Result(body) if isinstance(body, dict) else body

    def mutants(self, fields, values):
        if values.random() >= self.mutation_rate:
            return []
        if self.mutates_numbers:
            mutants = [values.with_extreme_numbers(fields, share) for share in (0.8, 0.4, 0.2, 0.1)]
        else:
            mutants = [values.with_extreme_sizes(fields) for _ in range(min(2 * len(fields), 10))]
        return [mutant for mutant in mutants if mutant != fields]

    def checked(self, operation, fields, send, values):
        self.venue.requests += 1
        record = [f"node {self.node + 1}: {operation}", fields, "no response"]
        self.venue.last_requests.append(record)
        status, body = record[2] = send(fields, values)
        self.venue.check_alive()
        error = Refused(status, body)
        if status in (503, 504) or error.code == -1021:
            raise Unavailable(f"{operation}: {error}")
        # The admin API returns 502 if the mail server rejects a mutant's address. A plain sequence still fails.
        is_bad_recipient = status == 502 and "the email was not accepted: RCPT failed: 553" in str(error)
        assert status < 500 or is_bad_recipient, f"{operation}: {error}"
        if status >= 400:
            raise error
        self.venue.succeeded.add(operation)
        return body

    @contextlib.contextmanager
    def unmutated(self):
        """Sends no mutants, and raises every rejection."""
        before, self.is_mutated = self.is_mutated, False
        try:
            yield
        finally:
            self.is_mutated = before

    def optional(self):
        """Tolerates a rejection, for values that are legal one by one but need not be legal together."""
        return contextlib.suppress(Refused, Abandoned)

    def expect_rejection(self, status, code, client, row, **fields):
        """Checks the response of an operation that cannot succeed by design."""
        try:
            with self.unmutated():
                client(row, **fields)
        except Refused as error:
            assert (error.status, error.code) == (status, code), f"{row}: {error}"
            self.venue.succeeded.add(f"{client.api} {row}")
        else:
            raise AssertionError(f"{row} is now supported; add it to a scenario")

    def wait(self, problem, check):
        """Waits for an effect of earlier requests, which a mutant may have prevented."""
        state, start = self.getstate(), time.monotonic()

        def poll():
            if self.is_mutated and time.monotonic() > start + 4:
                raise Abandoned
            with self.unmutated():
                return check()

        try:
            return self.venue.wait(problem, poll)
        finally:
            self.setstate(state)
