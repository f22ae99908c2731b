#!/usr/bin/env python3
"""Runs beside a connector. `save` backs its journal up every hour, and `restore` brings a copy back.

Further arguments are those of `exctl backup journal` and `exctl backup restore-journal`.
"""

import os
import subprocess
import sys
import time
from pathlib import Path
from typing import NoReturn

import pod
from pod import VOLUME, Failure, log

# The container is ready while this file exists.
SAVED = Path("/dev/shm/journal-is-saved")
SAVE_SECONDS = 3600
RETRY_SECONDS = 15


def command(verb: str, direction: str) -> list[str]:
    return ["exctl", "backup", verb, str(VOLUME / "journal"), "--name", os.environ["JOURNAL_NAME"],
            direction, os.environ["BACKUP_TO"], *sys.argv[2:]]


def save() -> NoReturn:
    reported = None
    while True:
        done = subprocess.run(command("journal", "--to"), capture_output=True, text=True)
        text = (done.stdout + done.stderr).strip()
        if text != reported:
            log(reported := text)
        if done.returncode == 0:
            SAVED.touch()
        else:
            SAVED.unlink(missing_ok=True)
        time.sleep(SAVE_SECONDS if SAVED.exists() else RETRY_SECONDS)


def main() -> None:
    if sys.argv[1:2] == ["save"]:
        save()
    if sys.argv[1:2] != ["restore"]:
        raise Failure("usage: journal.py save [--keep PERIOD] | restore [--before TIME]")
    os.execvp("exctl", command("restore-journal", "--from"))


if __name__ == "__main__":
    pod.run(main)
