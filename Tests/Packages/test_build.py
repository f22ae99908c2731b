"""The manifest and the build script produce the same programs wherever and however often they run."""

import json
import os
import shutil
import subprocess

import pytest

from castle import ROOT

STALE = "fatal error: file 'errno.h' has been modified since the precompiled header was built"


def manifest(folder, **variables):
    folder.mkdir(parents=True, exist_ok=True)
    shutil.copy(ROOT / "Package.swift", folder)
    command = ["swift", "package", "dump-package"]
    return json.loads(subprocess.check_output(command, cwd=folder, env=os.environ | variables))


def test_a_clone_below_a_directory_named_checkouts_has_the_programs(tmp_path):
    assert "exnode" in [product["name"] for product in manifest(tmp_path / "checkouts/castle")["products"]]


def test_the_scripts_get_the_programs_in_another_package_s_checkout(tmp_path):
    (tmp_path / "workspace-state.json").touch()
    products = manifest(tmp_path / "checkouts/castle", CASTLE_TARGETS="exnode")["products"]
    assert [product["name"] for product in products] == ["exnode"]


def test_every_dependency_has_an_exact_version(tmp_path):
    dependencies = manifest(tmp_path)["dependencies"]
    assert {kind for one in dependencies for kind in one["sourceControl"][0]["requirement"]} == {"exact"}


@pytest.mark.parametrize(("errors", "status", "uses_header"), [
    ([STALE], 0, [True, True, True]),
    ([STALE, STALE], 0, [True, True, False, False]),
    (["error: missing return"], 1, [True, True]),
], ids=["stale header", "rejected header", "other error"])
def test_two_builds_change_their_flags_at_most_once(tmp_path, errors, status, uses_header):
    shutil.copytree(ROOT / "scripts", tmp_path / "scripts")
    (tmp_path / "errors").write_text("\n".join(errors))
    # Each call fails with the next error, while there is one.
    (tmp_path / "swift").write_text('#!/bin/sh\necho "$@" >>calls\n! sed -n "$(wc -l <calls)p" errors | grep .\n')
    (tmp_path / "swift").chmod(0o755)
    first, second = (
        subprocess.run([tmp_path / "scripts/build.sh"], capture_output=True, text=True, check=False,
                       env=os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}", "CC": "true"})
        for _ in range(2))
    assert (first.returncode, second.returncode) == (status, 0)
    assert errors[0] in first.stdout + first.stderr
    assert ["-include-pch" in call for call in (tmp_path / "calls").read_text().splitlines()] == uses_header
