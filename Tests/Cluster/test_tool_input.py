"""Extreme options make the tools report an error instead of crashing."""

import os
import subprocess

import pytest

from castle import BUILD, free_ports
from kafka import Brokers

MOST = 2**63 - 1


def run(folder, program, words):
    """Runs a tool without the caller's cluster settings, and returns its exit code and standard error."""
    (folder / "token").write_text("token")
    environment = {name: value for name, value in os.environ.items() if not name.startswith("CASTLE_")}
    done = subprocess.run(
        [BUILD / program, *words.split()], cwd=folder, env=environment, capture_output=True, text=True, timeout=60)
    return done.returncode, done.stderr


@pytest.mark.parametrize("words", [
    "steady --open=0", "steady --open=-1", f"steady --open={MOST}", "steady --open=1 --commands=9",
    "size --dir=d --accounts=-1", f"engine --commands=9 --pace={MOST}", f"history --dir=d --days={MOST}",
    f"history --dir=d --orders=99 --event-days={MOST}", "replay --generate=-1", "repair --exnode=none --seconds=5000"])
def test_exbench_names_the_option_that_is_out_of_range(tmp_path, words):
    code, error = run(tmp_path, "exbench", words)
    assert code == 64 and words.split()[-1].split("=")[0] + " must be" in error, error


def test_exbench_needs_an_admin_url_for_each_node(tmp_path):
    url = f"http://127.0.0.1:{free_ports(1)[0]}"
    code, error = run(tmp_path, "exbench", f"load --urls {url},{url} --admin-urls {url} --admin-token-file token")
    assert code == 1 and "list the same nodes" in error, error


def test_a_directory_is_not_a_workload(tmp_path):
    code, error = run(tmp_path, "exbench", "match --orders . none.so")
    assert code == 64 and "is not a version 1 workload" in error, error


def test_a_topic_name_that_librdkafka_rejects_is_an_error(tmp_path):
    cluster = f"--admin-urls http://127.0.0.1:{free_ports(1)[0]} --admin-token-file token"
    with Brokers("events") as brokers:
        code, error = run(tmp_path, "exctl", f"events export --to kafka://{brokers.address}/{'t' * 600} {cluster}")
    assert code == 1 and "check its name" in error, error
