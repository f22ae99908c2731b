"""watch.py SERVER [NODE]: keeps the secrets of its parent process up to date, and stops a node that cannot join."""

import os
import signal
import sys

import pod
import secret_files
from identity import Probation


def main() -> None:
    server = int(sys.argv[1])
    probation = Probation(pod.own_voter(), int(sys.argv[2])) if sys.argv[2:] else None
    while os.getppid() == server:
        secret_files.refresh(server)
        if probation and probation.must_stop():
            os.kill(server, signal.SIGTERM)


if __name__ == "__main__":
    pod.run(main)
