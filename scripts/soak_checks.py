"""The soak test's verdicts on the load's samples, on elections and on the quiet customer's requests."""

import dataclasses
from collections.abc import Sequence

from sustained import SHED, Call, Record

# How long after a kill the cluster may execute nothing, in seconds.
FAILOVER_SECONDS = 3
# How long after a killed node is ready again its requests may still fail, in seconds. This is the clients' timeout.
TIMEOUT_SECONDS = 15


@dataclasses.dataclass
class Kill:
    """A killed node. Times are Unix seconds, and `ready` is None until the node serves again."""

    node: int
    role: str
    time: float
    ready: float | None = None

    def explains_freeze(self, begin: float, end: float) -> bool:
        return self.time <= end and begin <= self.time + FAILOVER_SECONDS - 1

    def explains_error(self, begin: float, end: float) -> bool:
        return self.time <= end and (self.ready is None or begin <= self.ready + TIMEOUT_SECONDS)


def stalled_seconds(samples: Sequence[Record]) -> set[int]:
    """Returns the seconds that the load generator missed because it did not run itself."""
    return {one["second"] + after for one in samples if one["lateMs"] >= 900 for after in (0, 1)}


def load_problems(samples: Sequence[Record], kills: Sequence[Kill]) -> list[str]:
    """Returns the freezes and errors that no kill explains, and the gaps in streams."""
    problems, stalled = [], stalled_seconds(samples)
    for sample in samples[1:]:
        second, end = sample["second"], sample["time"] / 1000
        if sample["executed"] == 0 and second not in stalled:
            if not any(kill.explains_freeze(end - 1, end) for kill in kills):
                problems.append(f"freeze: nothing was executed in second {second}")
        errors = sample["failed"] + sample["unanswered"]
        if errors and not any(kill.explains_error(end - 1, end) for kill in kills):
            problems.append(f"{errors} requests failed in second {second}: {sample['firstError'] or 'no response'}")
        if sample["streamGaps"]:
            problems.append(f"a depth stream had a gap in second {second}")
    for counter in ("streamMessages", "userEvents"):
        if not any(sample[counter] for sample in samples[-30:]):
            problems.append(f"the last 30 seconds had no {counter}")
    return problems


def election_problems(elections: Sequence[float], kills: Sequence[Kill], start: float) -> list[str]:
    """Returns the elections that did not follow the kill of a leader. `elections` has the times when they were seen."""
    killed = [kill.time for kill in kills if kill.role == "leader"]
    return [
        f"there was an election without a fault in second {seen - start:.0f}" for seen in elections
        if not any(time <= seen <= time + TIMEOUT_SECONDS for time in killed)]


def quiet_problems(calls: Sequence[Call], kills: Sequence[Kill], start: float) -> list[str]:
    """Returns the shed cancels, and the other failed cancels that no kill explains."""
    cancels = [call for call in calls if call.kind == "cancel"]
    problems = [] if cancels else ["the quiet customer cancelled no order"]
    for call in cancels:
        is_explained = any(kill.explains_error(call.time, call.time + call.seconds) for kill in kills)
        if call.outcome == str(SHED) or (call.outcome != "ok" and not is_explained):
            problems.append(f"the quiet customer's cancel failed in second {call.time - start:.0f}: {call.outcome}")
    return problems
