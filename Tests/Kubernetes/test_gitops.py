"""An installation through `helm template`, whose namespace is lost and rebuilt from the same manifests."""

import secrets
import signal
import time

import pytest

from installation import VOTERS, eventually, reachable, run
from object_store import REGION, shipped_policy
from test_operations import wait_for_backup
from traders import Market

SECRETS = {"cluster.secret": secrets.token_hex(32), "admin.token": secrets.token_hex(32)}


@pytest.fixture(scope="module")
def prepare(castle, store):
    """Returns a function that creates the Secrets in a new namespace."""
    keys = {name: store.add_user(shipped_policy(name, "venue")) for name in ("backup", "restore")}
    castle.values = {
        "existingSecret": "own",
        "backup": {"url": "s3://venue/castle", "endpoint": reachable(store.url), "region": REGION,
                   "existingSecret": "backup"}}

    def create():
        castle.set_secret("own", SECRETS)
        for name, (key, password) in keys.items():
            castle.set_secret(name, {"AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": password})

    create()
    return create


def apply(castle, **values):
    """Runs the guide's commands. Returns the preflight job's log if it rejects the values."""
    checks = castle.template("--show-only", "templates/preflight.yaml", **values)
    created = castle.kubectl("apply", "-f", "-", "-o", "name", input=checks)
    job, = (name for name in created.split() if name.startswith("job"))
    status = eventually(120, "the job does not end", lambda: (
        (found := castle.get(job)["status"]).keys() & {"succeeded", "failed"} and found))
    if "failed" in status:
        return castle.log(job)
    castle.kubectl("apply", "-f", "-", input=castle.template("--no-hooks", **values))
    return None


def rebuild(castle, prepare):
    castle.__exit__()
    run("kubectl", "delete", "namespace", castle.namespace)
    castle.__enter__()
    prepare()


def test_an_unreachable_destination_delays_the_first_start(castle, store, prepare):
    store.process.send_signal(signal.SIGSTOP)
    try:
        assert apply(castle) is None
        for pod in VOTERS:
            castle.wait_log(pod, "waiting to learn whether the backup destination holds an exchange")
        time.sleep(10)
        assert castle.ready_pods() == []
    finally:
        store.process.send_signal(signal.SIGCONT)
    castle.wait_ready()


@pytest.fixture(scope="module")
def market(castle):
    return Market(castle)


def test_a_second_apply_is_checked_too(castle, market):
    with market.trading():
        assert "LEADER_TIMEOUT_MS" in apply(castle, settings={"leader-timeout-ms": 7})
        assert apply(castle) is None
    wait_for_backup(castle)


def test_a_rebuilt_namespace_founds_no_exchange_until_it_is_restored(castle, store, prepare, market):
    exchange = castle.statuses()[0]["exchangeId"]
    rebuild(castle, prepare)
    assert apply(castle) is None
    castle.expect_refusal(contents=["founder"])
    assert f'set backup.existingExchanges to ["{exchange}"]' in castle.log("castle-0")
    assert {key.split("/")[1] for key in store.keys("venue")} == {exchange}
    assert apply(castle, restore={"enabled": True, "existingSecret": "restore"}) is None
    castle.wait_ready()
    with market.trading():
        wait_for_backup(castle)


def test_a_new_exchange_is_founded_once_all_old_ones_are_named(castle, store, prepare, market):
    first, second = sorted({key.split("/")[1] for key in store.keys("venue")})
    rebuild(castle, prepare)
    assert apply(castle, backup=castle.values["backup"] | {"existingExchanges": [first]}) is None
    castle.wait_log("castle-0", "the backup destination holds an exchange. To continue it")
    assert apply(castle, backup=castle.values["backup"] | {"existingExchanges": f"{first}, {second}"}) is None
    castle.wait_ready()
    assert castle.try_exec("exctl", "account", "show", market.traders[0].name).returncode == 1
