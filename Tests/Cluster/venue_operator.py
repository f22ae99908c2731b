"""venue_operator: an operator who follows the remedies that `exctl restore status` prints.

Not here: the connectors' findings (chain_operator, test_ethereum_model).
"""

import re
import shlex
import time

from test_exctl import ok


def finish_restore(model, between):
    """Takes the first open step until none is left, and calls `between` before each."""
    venue = model.venue
    for _ in range(10):
        steps = ok(venue, "restore", "status")["steps"]
        if not steps:
            return
        between()
        step = steps[0]
        print("   ", step["step"], step["network"])
        if "`excustody reconcile`" in step["remedy"]:
            reconcile(model, step["network"])
            continue
        if step["step"] == "access":
            repeat_access(model)
        elif "Import a statement" in step["remedy"]:
            # The statement must end after the second in which the cluster has resumed.
            time.sleep(3)
            model.bank.import_statement()
        ok(venue, *shlex.split(re.findall(r"`exctl (.*?)`", step["remedy"])[-1]))
    raise AssertionError(f"the printed remedies do not end: {steps}")


def repeat_access(model):
    """Invites the lost customers again, and repeats the provider's verdicts."""
    for person in model.people.values():
        if not person.exists():
            person.invite()
        verdicts = model.provider.verdicts(person)
        if "approved" in verdicts:
            model.venue.post(f"people/{person.login}/level", level=2)
        if "fraud" in verdicts:
            # A new link, which the operator keeps, revokes an invitation.
            action = "link" if person.exists()["state"] == "invited" else "lock"
            model.venue.post(f"people/{person.login}/{action}")


def reconcile(model, network):
    if network == model.coins.network:
        model.coin_operator.recover([])
        model.coins.connector.start()
    else:
        with model.ether.mining():
            model.ether_operator.reconcile()
        model.ether.connector.start()
