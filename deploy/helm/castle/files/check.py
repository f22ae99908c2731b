#!/usr/bin/env python3
"""`helm test`: checks that the nodes are healthy and agree, that customers can reach them, and that backups work."""

import argparse
import subprocess

import backup_ready
import pod
from pod import Failure, log

# The exit codes of curl for a connection that is rejected or times out.
UNREACHABLE = (7, 28)


def exctl(*words: str) -> str | None:
    done = subprocess.run(["exctl", *words], capture_output=True, text=True)
    log(done.stdout.strip())
    return done.stderr.strip() if done.returncode != 0 else None


def service(url: str, is_fenced: bool) -> str | None:
    """The request carries no secret, and the nodes' certificate need not name the Service."""
    done = subprocess.run(
        ["curl", "--silent", "--show-error", "--fail", "--insecure", "--noproxy", "*", "--max-time", "10",
         f"{url}/api/v3/ping"], capture_output=True, text=True)
    if not is_fenced:
        return f"the Service does not respond at {url}: {done.stderr.strip()}" if done.returncode != 0 else None
    if done.returncode in UNREACHABLE:
        return None
    return ("this pod reaches the client port, so the cluster does not enforce the NetworkPolicy, and any pod can claim"
            " a customer's address; use a network plugin that enforces it")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--service", required=True, help="the URL of the customers' Service")
    parser.add_argument("--fenced", action="store_true", help="only the ingress controller may reach the Service")
    parser.add_argument("--backup", action="store_true", help="the release takes backups")
    options = parser.parse_args()
    problems = [exctl("health", "--wait", "30") or exctl("verify"), service(options.service, options.fenced)]
    if options.backup and not backup_ready.is_complete():
        problems.append("no node confirms that the backup has recently been complete; see the backup pod's log")
    if any(problems):
        raise Failure("; ".join(filter(None, problems)))
    log("all checks have passed")


if __name__ == "__main__":
    pod.run(main)
