"""Checks that a restore without options has recorded itself, and holds the funds."""

# Every data set has this withdrawal, but the snapshot of release 0.1 precedes it.
REQUESTED = {"id": "out-requested", "account": "taker", "asset": "USDT", "amount": "10", "address": "T-requested"}


def check_holds(release):
    status = release.cluster.ctl("restore", "status")
    assert (status["restored"], status["closed"]) == (True, False)
    assert {"access", "manual"} <= {one["step"] for one in status["steps"]}

    who, path = "token", f"withdrawals?id={REQUESTED['id']}"
    if release.send(who, "GET", path)[0] == 403:
        # This state requires operators to log in.
        who = next(name for name, user in release.users.items() if "treasury" in user.get("roles", ""))
        release.log_in(who)
    if not release.admin(who, "GET", path)["withdrawals"]:
        release.admin(who, "POST", "withdrawals/request", REQUESTED)
    # The lost entries may have paid it, so it must not be refunded.
    _, refund = release.send(who, "POST", "withdrawals/reject", {"id": REQUESTED["id"]}, with_code=who != "token")
    assert refund.get("code") == "restored", refund
